//! [`Names`] are meaningless identifiers. They replace the placeholders of a template, so that a function's name says
//! nothing about its role in the witness.

use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use std::collections::BTreeSet;

/// The letters for each position. They spell no Solidity keyword and no identifier of the templates.
const LETTERS: [&[u8]; 5] = [b"bdfgklmnprstv", b"aiou", b"bdfglmnprst", b"aeiou", b"kvz"];

/// The identifiers that one machine uses.
#[derive(Default)]
pub struct Names(BTreeSet<String>);

impl Names {
    /// Draws an unused identifier.
    pub fn draw(&mut self, rng: &mut ChaCha8Rng) -> String {
        loop {
            let name: String =
                LETTERS.iter().map(|letters| letters[rng.random_range(0..letters.len())] as char).collect();
            if self.0.insert(name.clone()) {
                return name;
            }
        }
    }
}

/// Replaces each `sigil` and the letters after it.
pub fn substitute(text: &str, sigil: char, mut replacement: impl FnMut(&str) -> String) -> String {
    let mut pieces = text.split(sigil);
    let mut result = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let end = piece.find(|letter: char| !letter.is_ascii_alphabetic()).unwrap_or(piece.len());
        result += &replacement(&piece[..end]);
        result += &piece[end..];
    }
    result
}
