//! Spells numbers, hashes and names as people write them in a test.

use super::print::wrap::grouped;
use alloy_primitives::{B256, U256, keccak256};
use bellwether_source::compile::Build;
use bellwether_world::input::print::solidity_string;

/// The most digits of a number that is written in groups of three.
const MAX_GROUPED_DIGITS: usize = 12;
/// The most characters of a round number, and the greatest distance from one that is written as a sum.
const MAX_ROUND_LENGTH: usize = 7;
const MAX_OFFSET: u64 = 100;
/// The longest name of a contract that also names its variable.
const MAX_NAME: usize = 20;

/// An exact integer literal: `1500`, `86_400`, `15e17`.
pub(super) fn integer(digits: &str) -> String {
    let front = digits.trim_end_matches('0');
    match digits.len() - front.len() {
        zeros @ 6.. if front.len() == 1 || !front.is_empty() && digits.len() > MAX_GROUPED_DIGITS => {
            format!("{front}e{zeros}")
        }
        _ if (5..=MAX_GROUPED_DIGITS).contains(&digits.len()) => grouped(digits),
        _ => digits.to_owned(),
    }
}

/// An exact number as an argument, as people write one near a round value: `1e18 + 1`, `type(uint128).max`, `2 ** 96`.
pub(super) fn integer_argument(number: U256) -> String {
    let digits = number.to_string();
    if digits.len() <= MAX_GROUPED_DIGITS {
        return integer(&digits);
    }
    for offset in (0..=MAX_OFFSET).map(U256::from) {
        for (round, sign) in [(number.checked_sub(offset), '+'), (number.checked_add(offset), '-')] {
            match round.and_then(round_number) {
                Some(round) if offset.is_zero() => return round,
                Some(round) => return format!("{round} {sign} {offset}"),
                None => {}
            }
        }
    }
    integer(&digits)
}

/// A short spelling of a number that has one.
fn round_number(number: U256) -> Option<String> {
    let (bits, decimal) = (number.bit_len(), integer(&number.to_string()));
    match number.count_ones() {
        _ if decimal.len() <= MAX_ROUND_LENGTH => Some(decimal),
        1 => Some(format!("2 ** {}", bits - 1)),
        ones if ones == bits && bits.is_multiple_of(8) => Some(format!("type(uint{bits}).max")),
        _ => None,
    }
}

/// `keccak256("ADMIN_ROLE")`, if the sources compute a word in that way.
pub(super) fn as_hash_of_string(build: &Build, word: B256) -> Option<String> {
    let calls = build.sources.iter().flat_map(|source| source.text.split("keccak256(").skip(1));
    let mut strings = calls.filter_map(|call| {
        let argument = call.trim_start();
        let quote = argument.chars().next().filter(|first| matches!(first, '"' | '\''))?;
        argument.split(quote).nth(1)
    });
    let string = strings.find(|string| keccak256(string) == word)?;
    Some(format!("keccak256({})", solidity_string(string)))
}

/// The name of a variable in mixed case. Abbreviations keep their capitals, except at the start: `usdcVault`, `wrappedETH`.
pub(super) fn variable_name(name: &str) -> String {
    let mut words = name.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty());
    let mut result = words.next().map(with_lowercase_start).unwrap_or_default();
    for word in words {
        let word = with_lowercase_start(word);
        let mut letters = word.chars();
        result.extend(letters.next().into_iter().flat_map(char::to_uppercase).chain(letters));
    }
    result
}

fn with_lowercase_start(word: &str) -> String {
    let Some(first_lowercase) = word.find(char::is_lowercase) else { return word.to_lowercase() };
    let capitals = word.find(|letter: char| !letter.is_ascii_uppercase()).unwrap_or(word.len());
    // The last capital before a lowercase letter starts the next word.
    let end = if capitals > 1 && capitals == first_lowercase { capitals - 1 } else { capitals };
    word[..end].to_lowercase() + &word[end..]
}

/// The name for a contract's variable. A long one would break most lines of the test, so it is cut to its last word.
pub(super) fn short_name(contract: &str) -> &str {
    let stem = contract.strip_suffix("Implementation").filter(|stem| !stem.is_empty()).unwrap_or(contract);
    let starts_word = |at: &usize| {
        let mut letters = stem[*at..].chars();
        letters.next().is_some_and(char::is_uppercase) && letters.next().is_some_and(char::is_lowercase)
    };
    let last_word = stem.char_indices().map(|(at, _)| at).rfind(starts_word);
    match last_word {
        Some(start) if stem.len() > MAX_NAME => &stem[start..],
        _ => stem,
    }
}

/// What a parameter stands for: `token` for `_tokenAddress` or `newToken`.
pub(super) fn noun_of(parameter: &str) -> &str {
    let of_setter = parameter.trim_start_matches('_').strip_prefix("new");
    let parameter = of_setter.filter(|stem| stem.starts_with(char::is_uppercase)).unwrap_or(parameter);
    let stem = ["Address", "Addr"].iter().find_map(|suffix| parameter.trim_end_matches('_').strip_suffix(suffix));
    stem.filter(|stem| stem.trim_matches('_').len() > 1).unwrap_or(parameter)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_argument_near_a_round_value_says_so() {
        let cases = [
            (10_000_000_000_000_001_u128, "1e16 + 1"),
            (999_999_999_999_999_999, "1e18 - 1"),
            (u64::MAX.into(), "type(uint64).max"),
            (u128::from(u64::MAX) - 2, "type(uint64).max - 2"),
            (1 << 96, "2 ** 96"),
            ((1 << 96) + 1, "2 ** 96 + 1"),
            (1_000_001, "1_000_001"),
            (1_700_000_000, "1_700_000_000"),
            (1_234_567_890_123_456_789, "1234567890123456789"),
        ];
        for (number, expected) in cases {
            assert_eq!(integer_argument(U256::from(number)), expected);
        }
    }

    #[test]
    fn a_name_keeps_its_abbreviations() {
        let names = ["StakedUSDeV2", "_xETH", "USDCVault", "ERC20Mock", "WETH9", "MAX_SUPPLY_before", "total_after"];
        let expected = ["stakedUSDeV2", "xETH", "usdcVault", "erc20Mock", "weth9", "maxSupplyBefore", "totalAfter"];
        assert_eq!(names.map(variable_name), expected);
    }

    #[test]
    fn a_variable_is_named_after_what_it_holds() {
        assert_eq!(["_tokenAddress", "newOracle", "newton"].map(noun_of), ["_token", "Oracle", "newton"]);
        let contracts = ["VaultImplementation", "DefaultEmissionManager", "Implementation"];
        assert_eq!(contracts.map(short_name), ["Vault", "Manager", "Implementation"]);
    }

    proptest::proptest! {
        #[test]
        fn integer_literals_are_exact(front in 0..10_000_000_u128, zeros in 0..25_u32) {
            let number = front * 10_u128.pow(zeros);
            let literal = super::integer(&number.to_string()).replace('_', "");
            let (digits, exponent) = literal.split_once('e').unwrap_or((&literal, "0"));
            proptest::prop_assert_eq!(digits.parse::<u128>().unwrap() * 10_u128.pow(exponent.parse().unwrap()), number);
        }
    }
}
