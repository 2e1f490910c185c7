//! A [`Secret`] with its [`Origin`], and the spellings in which execution and output can repeat it.

use super::classify::{is_mnemonic, number};
use alloy_primitives::{U256, hex, keccak256};

/// Where a secret comes from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Origin {
    /// The name of the environment variable, or of the file without its folders.
    pub name: String,
    /// For a file, its path from the project's root.
    pub file: Option<String>,
    /// Whether the secret, or its mnemonic, is the whole value of the variable or the whole text of the file.
    pub is_whole_value: bool,
    /// For a key of a mnemonic, how it is derived.
    pub derivation: Option<Derivation>,
}

/// The place of a key below a mnemonic.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Derivation {
    /// The word list, as `vm.deriveKey` names it.
    pub language: String,
    /// The BIP-32 path without its last level, such as `m/44'/60'/0'/0`.
    pub path: String,
    /// The last level.
    pub index: u32,
}

pub(super) struct Secret {
    pub(super) origin: Origin,
    /// The [`tag`] of its text, or of its mnemonic.
    pub(super) tag: String,
    /// Its text comes first.
    pub(super) spellings: Vec<Spelling>,
}

pub(super) struct Spelling {
    /// Stored files refer to it by this name.
    pub(super) name: String,
    pub(super) text: String,
}

impl Secret {
    /// A part of a variable's value.
    pub(super) fn in_variable(name: &str, value: &str, text: &str) -> Self {
        let origin =
            Origin { name: name.to_owned(), file: None, is_whole_value: text == value.trim(), derivation: None };
        Self { origin, tag: tag(text), spellings: spellings(text) }
    }

    /// A part of a file's text. `path` starts at the project's root.
    pub(super) fn in_file(path: &str, contents: &str, text: &str) -> Self {
        let name = path.rsplit('/').next().unwrap_or(path).to_owned();
        let origin = Origin { name, file: Some(path.to_owned()), is_whole_value: text == contents, derivation: None };
        Self { origin, tag: tag(text), spellings: spellings(text) }
    }

    /// A key of a mnemonic that has this origin.
    pub(super) fn derived(origin: &Origin, mnemonic: &str, derivation: Derivation, key: U256) -> Self {
        let origin = Origin { derivation: Some(derivation), ..origin.clone() };
        Self { origin, tag: tag(mnemonic), spellings: spellings(&format!("{key:#066x}")) }
    }

    pub(super) fn text(&self) -> &str {
        &self.spellings[0].text
    }

    /// What a reader sees in its place. It needs no escaping in any format.
    pub(super) fn label(&self) -> String {
        let kind = if self.origin.derivation.is_some() { "key of " } else { "" };
        let name = self.origin.name.replace(|c: char| !c.is_ascii_alphanumeric() && c != '.', "_");
        format!("[secret {kind}{name}]")
    }
}

/// Tells the values of one variable apart. At 32 bits, it says nothing useful about a key.
pub(super) fn tag(text: &str) -> String {
    hex::encode(&keccak256(text)[..4])
}

pub(super) fn plain_name(variable: &str) -> String {
    variable.replace(|c: char| !c.is_ascii_alphanumeric(), "_")
}

fn spellings(text: &str) -> Vec<Spelling> {
    let mut forms = vec![("text", text.to_owned())];
    if let Some(number) = number(text).or_else(|| number(&format!("0x{text}")).filter(|_| text.len() == 64)) {
        forms.extend([("hex", format!("{number:x}")), ("decimal", number.to_string())]);
    }
    if is_mnemonic(text) {
        forms.push(("words", text.replace([' ', ','], "\", \"")));
    }
    let mut spellings = Vec::<Spelling>::new();
    for (form, text) in forms {
        let quoted = text.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n");
        let encodings = [
            ("-bytes", hex::encode(&text)),
            ("-html", as_html(&text)),
            ("-quoted-html", as_html(&quoted)),
            ("-quoted", quoted),
        ];
        for (encoding, text) in [("", text)].into_iter().chain(encodings) {
            if spellings.iter().all(|other| other.text != text) {
                spellings.push(Spelling { name: format!("{form}{encoding}"), text });
            }
        }
    }
    spellings
}

fn as_html(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}
