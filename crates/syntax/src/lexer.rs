//! Splits Solidity text with solar's lexer. The text need not compile, and may be half-typed.

use solar_parse::{
    Cursor,
    lexer::token::{RawLiteralKind, RawTokenKind},
};
use std::ops::Range;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Lexeme {
    Comment,
    /// An identifier, a keyword or a number.
    Word,
    /// A string, with its prefix and quotes.
    String,
    /// An operator, punctuation, or a character that Solidity does not know.
    Symbol,
}

/// The lexemes of a text with their byte ranges, without white space. An unclosed block comment runs to the end of the text.
/// An unclosed string ends with its line, so that the rest of the file keeps its meaning while a string is typed.
pub(super) fn lexemes(text: &str) -> impl Iterator<Item = (Lexeme, Range<usize>)> {
    let mut end = 0;
    std::iter::from_fn(move || {
        let rest = text[end..].trim_start();
        let token = Cursor::new(rest).slop();
        let mut length = token.len as usize;
        let lexeme = match token.kind {
            RawTokenKind::Eof => return None,
            RawTokenKind::LineComment { .. } | RawTokenKind::BlockComment { .. } => Lexeme::Comment,
            RawTokenKind::Literal { kind: RawLiteralKind::Str { .. } } => {
                length = line_break(&rest[..length]).unwrap_or(length);
                Lexeme::String
            }
            RawTokenKind::Ident | RawTokenKind::Literal { .. } => Lexeme::Word,
            _ => Lexeme::Symbol,
        };
        let start = text.len() - rest.len();
        end = start + length;
        Some((lexeme, start..end))
    })
}

/// The first line break in a string that no backslash escapes.
fn line_break(string: &str) -> Option<usize> {
    let is_escaped = |before: &str| {
        let before = before.strip_suffix('\r').unwrap_or(before);
        (before.len() - before.trim_end_matches('\\').len()) % 2 == 1
    };
    string.match_indices(['\n', '\r']).map(|(offset, _)| offset).find(|offset| !is_escaped(&string[..*offset]))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #![proptest_config(ProptestConfig {
            failure_persistence: None, rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default()
        })]

        #[test]
        fn lexemes_cover_all_but_white_space(text in "(hex|//|/\\*|\\*/|[a1.e'\"\\\\\r\n {}=>é🦀\0]){0,30}") {
            let mut end = 0;
            for (_, range) in lexemes(&text) {
                prop_assert!(text[end..range.start].trim().is_empty() && !text[range.clone()].is_empty());
                end = range.end;
            }
            prop_assert!(text[end..].trim().is_empty());
        }
    }
}
