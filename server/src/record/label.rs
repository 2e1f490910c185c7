//! A [`Label`] identifies a command in a committed file. It leaves out options and values, which may hold keys.

use std::{ffi::OsString, path::Path};

/// Enough for `npx hardhat ignition deploy MODULE`.
const MAX_WORDS: usize = 5;
/// Longer runs of letters and digits are taken for keys.
const MAX_RUN: usize = 24;
const MAX_NAME: usize = 100;

pub(super) struct Label {
    /// The program and its leading plain arguments.
    pub(super) command: String,
    /// The default name of the recording. Commands that differ only in their options get different names.
    pub(super) name: String,
}

impl Label {
    pub(super) fn of(command: &[OsString]) -> Self {
        let program = command.first().and_then(|program| Path::new(program).file_stem());
        let words = program.into_iter().chain(command.iter().skip(1).map(OsString::as_os_str));
        let words = Vec::from_iter(words.map(|word| word.to_string_lossy()));
        let plain = words.iter().take(MAX_WORDS).take_while(|word| is_plain(word)).count();
        let mut command = words[..plain].join(" ");
        let mut name = Vec::from_iter(runs(&command)).join("-").to_lowercase();
        if plain < words.len() || name.len() > MAX_NAME {
            let mut checksum = flate2::Crc::new();
            checksum.update(words.join(" ").as_bytes());
            name = format!("{name:.MAX_NAME$}-{:04x}", checksum.sum() & 0xffff);
            command.push_str(" …");
        }
        Self { command, name }
    }
}

/// Checks the value of `--name`.
pub(super) fn parse_name(name: &str) -> Result<String, String> {
    let is_valid =
        (1..=MAX_NAME).contains(&name.len()) && name.chars().all(|c| c.is_alphanumeric() || "-_".contains(c));
    is_valid.then(|| name.to_owned()).ok_or_else(|| format!("use up to {MAX_NAME} letters, digits, `-` and `_`"))
}

/// Whether a word is a task, a script's name or a relative path.
fn is_plain(word: &str) -> bool {
    !word.starts_with(['-', '/'])
        && !word.contains(":/")
        && word.chars().all(|c| c.is_ascii_alphanumeric() || "-_./:".contains(c))
        && runs(word).all(|run| run.len() <= MAX_RUN)
}

fn runs(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_ascii_alphanumeric()).filter(|run| !run.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn label(command: &str) -> Label {
        Label::of(&Vec::from_iter(command.split(' ').map(OsString::from)))
    }

    #[test]
    fn a_label_holds_no_key() {
        for secret in ["--key abc", "KEY=abc", "https://node.example/abc", &"ab".repeat(32)] {
            assert_eq!(label(&format!("/bin/npx deploy {secret}")).command, "npx deploy …");
        }
    }

    #[test]
    fn a_filtered_run_has_its_own_name() {
        assert_eq!(label("npx hardhat test ./test/A.ts").name, "npx-hardhat-test-test-a-ts");
        assert_ne!(label("npx hardhat test --grep a").name, label("npx hardhat test --grep b").name);
    }
}
