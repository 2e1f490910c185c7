//! Abbreviates long values for display: `1e18`, `2^256 − 1`, `0x1234…abcd`. The result is lossy and is never parsed.

use alloy_primitives::U512;
use bellwether_source::secrets;

/// The most digits that are printed in full. Heuristic: amounts below a million with 18 decimals.
const MAX_DIGITS: usize = 24;
/// The fewest trailing zeros for scientific notation. Heuristic.
const MANY_ZEROS: usize = 9;
/// The most significant digits in scientific notation. Heuristic.
const MAX_FRONT: usize = 4;
/// The longest hex string that is printed in full: `0x` and eight bytes.
const MAX_HEX: usize = 18;
const ZERO_ADDRESS: &str = "0x0000000000000000000000000000000000000000";
/// The shortest string that is recognised in a word. Heuristic: three bytes are seldom printable by chance.
const MIN_TEXT: usize = 3;
/// A number is printed relative to a power of two if the distance fits in this many bits. Heuristic.
const NEAR: usize = 40;

/// Abbreviates a decimal or hex number, optionally followed by a unit. Other text is unchanged.
#[must_use]
pub fn short(text: &str) -> String {
    if text == ZERO_ADDRESS {
        return "address(0)".to_owned();
    }
    // The first and last digits would not tell 0x10000 from 0x20000.
    if text.len() == ZERO_ADDRESS.len() && text.starts_with(&ZERO_ADDRESS[..ZERO_ADDRESS.len() - 10]) {
        return format!("address(0x{})", text[2..].trim_start_matches('0').to_lowercase());
    }
    let (word, unit) = text.split_at(text.find(' ').unwrap_or(text.len()));
    // The first and last digits of a secret could not be masked later.
    if word.starts_with(|first: char| first.is_ascii_digit() || first == '-')
        && let Some(label) = secrets::label_in(word)
    {
        return label + unit;
    }
    if let Some(hex) = word.strip_prefix("0x") {
        let is_long = word.len() > MAX_HEX && hex.bytes().all(|byte| byte.is_ascii_hexdigit());
        return match is_long {
            true => padded_text(hex).unwrap_or_else(|| format!("{}…{}{unit}", &word[..6], &word[word.len() - 4..])),
            false => text.to_owned(),
        };
    }
    let (sign, digits) = word.strip_prefix('-').map_or(("", word), |digits| ("-", digits));
    let is_number = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    match is_number.then(|| short_number(sign, digits)).flatten() {
        Some(number) => format!("{number}{unit}"),
        None => text.to_owned(),
    }
}

/// The quoted string in a word of printable ASCII with zero padding: `"PriceFeed"`.
fn padded_text(hex: &str) -> Option<String> {
    let bytes = alloy_primitives::hex::decode(hex).ok().filter(|bytes| bytes.len() == 32)?;
    let text = std::str::from_utf8(&bytes).ok()?.trim_end_matches('\0');
    (text.len() >= MIN_TEXT && text.bytes().all(|byte| (b' '..=b'~').contains(&byte))).then(|| format!("{text:?}"))
}

/// The short form of a number that has one.
fn short_number(sign: &str, digits: &str) -> Option<String> {
    let front = digits.trim_end_matches('0');
    if digits.len() - front.len() >= MANY_ZEROS && (1..=MAX_FRONT).contains(&front.len()) {
        return Some(format!("{sign}{}", scientific(front, digits.len())));
    }
    if digits.len() <= MAX_DIGITS {
        return None;
    }
    let magnitude = U512::from_str_radix(digits, 10).ok()?;
    let about = || format!("≈{sign}{}", scientific(&digits[..MAX_FRONT], digits.len()));
    Some(near_power(sign, magnitude).unwrap_or_else(about))
}

/// Scientific notation for a number with these leading digits and this length: `1.5e18`.
fn scientific(front: &str, digits: usize) -> String {
    let (first, rest) = front.split_at(1);
    let point = if rest.is_empty() { "" } else { "." };
    format!("{first}{point}{rest}e{}", digits - 1)
}

/// A number relative to a nearby power of two, if any: `2^255`, `2^256 − 1`, `-2^255 + 3`.
fn near_power(sign: &str, magnitude: U512) -> Option<String> {
    let bits = magnitude.bit_len();
    let [lower, upper] = [bits - 1, bits].map(|bits| U512::from(1).checked_shl(bits).unwrap_or(U512::MAX));
    let (above, below) = (magnitude - lower, upper - magnitude);
    let (more, less) = if sign.is_empty() { ('+', '−') } else { ('−', '+') };
    match (above.bit_len() <= NEAR, below.bit_len() <= NEAR) {
        (true, _) if above.is_zero() => Some(format!("{sign}2^{}", bits - 1)),
        (true, _) => Some(format!("{sign}2^{} {more} {above}", bits - 1)),
        (false, true) => Some(format!("{sign}2^{bits} {less} {below}")),
        (false, false) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloy_primitives::U256;

    #[test]
    fn long_values_are_abbreviated() {
        let half: U256 = U256::from(1) << 255;
        for (whole, expected) in [
            ("0".to_owned(), "0"),
            ("1700000000".to_owned(), "1700000000"),
            ("1000000000000000000".to_owned(), "1e18"),
            ("-1500000000000000000".to_owned(), "-1.5e18"),
            ("1234500000000000000".to_owned(), "1234500000000000000"),
            (U256::MAX.to_string(), "2^256 − 1"),
            (half.to_string(), "2^255"),
            (format!("-{half}"), "-2^255"),
            ((half - U256::from(1)).to_string(), "2^255 − 1"),
            ((half + U256::from(7)).to_string(), "2^255 + 7"),
            (format!("-{}", half - U256::from(1)), "-2^255 + 1"),
            ("123456789012345678901234567890".to_owned(), "≈1.234e29"),
            (U256::from_be_bytes([0x5a; 32]).to_string(), "≈4.086e76"),
            (ZERO_ADDRESS.to_owned(), "address(0)"),
            (format!("0x{:040x}", 0x20000), "address(0x20000)"),
            (format!("0x{}", "12ab".repeat(16)), "0x12ab…12ab"),
            ("0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed".to_owned(), "0x5aAe…eAed"),
            (format!("0x50726963654665{}", "0".repeat(50)), "\"PriceFe\""),
            (format!("0x5072{}", "0".repeat(60)), "0x5072…0000"),
            ("0x0123456789abcdef".to_owned(), "0x0123456789abcdef"),
            ("79228162514264337593543950335 wei".to_owned(), "2^96 − 1 wei"),
            ("1.5 ether".to_owned(), "1.5 ether"),
            ("alice".to_owned(), "alice"),
            ("true".to_owned(), "true"),
            ("\"0x1234567890123456789\"".to_owned(), "\"0x1234567890123456789\""),
            ("length 3".to_owned(), "length 3"),
            (String::new(), ""),
        ] {
            assert_eq!(short(&whole), expected, "{whole}");
        }
    }
}
