//! Decides which parts of a variable's value are secrets. The value decides; a name such as `API_KEY` only lowers the
//! thresholds, all of which are heuristics.

use crate::names::{KEYS, PASSWORDS, PRIVATE, words};
use alloy_primitives::U256;
use regex::Regex;
use std::{path::Path, sync::LazyLock};

/// The shortest secret, in bytes. A shorter one would also match unrelated text.
pub(super) const MIN_LENGTH: usize = 8;
/// The fewest words of a mnemonic (BIP-39).
const MIN_WORDS: usize = 12;
/// The shortest token that counts as random, and the fewest changes between digits, lower and upper case in it.
const MIN_RANDOM_LENGTH: usize = 16;
const MIN_CHANGES: usize = 5;
/// The length from which few changes suffice.
const LONG_TOKEN: usize = 20;
/// The most bits of an ordinary number: a `uint160` price in decimal, less than a 128-bit key in hex, and a `uint64`
/// under the name of a key.
const MAX_DECIMAL_BITS: usize = 160;
const MAX_HEX_BITS: usize = 120;
const MAX_NAMED_BITS: usize = 64;

static ADDRESS: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"0x[0-9a-fA-F]{40}(?-u:\b)").expect("a valid pattern"));
/// The password and the named parameters of a URL.
static URL_FIELD: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"://[^/:@]*:(?<password>[^/@]+)@|[?&](?<name>[A-Za-z_-]+)=(?<value>[^&#,; ]+)")
        .expect("a valid pattern")
});

/// What a name says about its value.
#[derive(Clone, Copy, PartialEq)]
enum Hint {
    None,
    Key,
    Password,
}

/// The secrets in the value of a variable.
pub(super) fn secrets_in(name: &str, value: &str) -> Vec<String> {
    let value = value.trim();
    let is_url = value.contains("://");
    let is_path = value.contains(['/', '\\']) && (value.contains('.') || Path::new(value).exists());
    let hint = Hint::of(name);
    let without_addresses = ADDRESS.replace_all(value, " ");
    let is_in_token = |c: char| c.is_ascii_alphanumeric() || "_-+.".contains(c) || c == '/' && !is_url && !is_path;
    let tokens = Vec::from_iter(without_addresses.split(|c| !is_in_token(c)).filter(|token| !token.is_empty()));

    let mut secrets = Vec::from_iter(tokens.iter().copied().filter(|token| is_secret_token(token, hint)));
    let pieces = value.split([',', ';', '|', '"', '\n']).map(str::trim);
    secrets.extend(pieces.chain([value]).filter(|piece| is_mnemonic(piece)));
    if is_url {
        secrets.extend(url_credentials(value));
    } else if hint.covers(value) && !tokens.iter().all(|token| number(token).is_some()) && !Path::new(value).exists() {
        secrets.push(value);
    }
    secrets.sort_unstable();
    secrets.dedup();
    secrets.into_iter().map(str::to_owned).collect()
}

/// Whether a name says that its value is secret. A bare `key` or `token` does not: it may be that of a mapping, or an ERC-20.
pub(super) fn is_name_of_secret(name: &str) -> bool {
    match Hint::of(name) {
        Hint::None => false,
        Hint::Key => PRIVATE.is_in(name),
        Hint::Password => true,
    }
}

/// The value of a decimal number, or of a hex number with `0x`.
pub(super) fn number(token: &str) -> Option<U256> {
    let (digits, radix) = token.strip_prefix("0x").map_or((token, 10), |digits| (digits, 16));
    let is_plain = !digits.is_empty() && digits.chars().all(|digit| digit.is_digit(radix));
    U256::from_str_radix(digits, radix.into()).ok().filter(|_| is_plain)
}

pub(super) fn is_mnemonic(text: &str) -> bool {
    let is_word = |word: &&str| word.chars().all(|letter| letter.is_ascii_lowercase() || !letter.is_ascii());
    let words = Vec::from_iter(text.split([' ', ',']).filter(|word| !word.is_empty()));
    words.len() >= MIN_WORDS && words.iter().all(is_word)
}

impl Hint {
    fn of(name: &str) -> Self {
        if PASSWORDS.is_in(name) {
            Self::Password
        } else if words(name).last().is_some_and(|word| KEYS.has(word)) {
            Self::Key
        } else {
            Self::None
        }
    }

    /// Whether this text is a secret under such a name, although it does not look random.
    fn covers(self, text: &str) -> bool {
        match self {
            _ if text.len() < MIN_LENGTH => false,
            Self::None => false,
            Self::Key => text.len() >= LONG_TOKEN || text.contains(|c: char| c.is_ascii_digit()),
            Self::Password => true,
        }
    }
}

fn is_secret_token(token: &str, hint: Hint) -> bool {
    let Some(number) = number(token) else { return looks_random(token) };
    if number.to_string().ends_with("000000") {
        return false;
    }
    if hint != Hint::None {
        return number.bit_len() > MAX_NAMED_BITS;
    }
    // A limit such as `type(uint256).max`, or a padded address or string.
    let hex = if token.starts_with("0x") { token.to_ascii_lowercase() } else { format!("{number:x}") };
    let is_padded = ["0", "f"].iter().any(|digit| hex.contains(&digit.repeat(16)));
    !is_padded && number.bit_len() > if token.starts_with("0x") { MAX_HEX_BITS } else { MAX_DECIMAL_BITS }
}

fn looks_random(token: &str) -> bool {
    let changes = |text: &str| text.as_bytes().windows(2).filter(|pair| is_change(pair[0], pair[1])).count();
    let is_long_and_mixed = |run: &str| run.len() >= LONG_TOKEN && changes(run) > 0 && run.contains(char::is_numeric);
    token.len() >= MIN_RANDOM_LENGTH && changes(token) >= MIN_CHANGES
        || token.split(|c: char| !c.is_ascii_alphanumeric()).any(is_long_and_mixed)
}

/// Whether two neighbours could not be in one capitalised word or in one number.
fn is_change(first: u8, second: u8) -> bool {
    let are_alphanumeric = first.is_ascii_alphanumeric() && second.is_ascii_alphanumeric();
    are_alphanumeric && first.is_ascii_digit() != second.is_ascii_digit()
        || first.is_ascii_lowercase() && second.is_ascii_uppercase()
}

fn url_credentials(url: &str) -> impl Iterator<Item = &str> {
    URL_FIELD.captures_iter(url).filter_map(|field| {
        let (hint, text) = match field.name("password") {
            Some(password) => (Hint::Password, password.as_str()),
            None => (Hint::of(&field["name"]), field.name("value")?.as_str()),
        };
        (hint.covers(text) && !ADDRESS.is_match(text)).then_some(text)
    })
}
