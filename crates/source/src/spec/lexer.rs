//! Splits the text of an annotation into tokens.

/// The symbols of more than one character, the longest first.
const SYMBOLS: [&str; 13] = ["==>", "...", "==", "!=", "<=", ">=", "&&", "||", "<<", ">>", "**", ":=", "=>"];

/// A word, a number, a string or a symbol, with its offset.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Token<'a> {
    pub(super) text: &'a str,
    pub(super) start: usize,
}

impl Token<'_> {
    pub(super) fn end(self) -> usize {
        self.start + self.text.len()
    }

    pub(super) fn is_word(self) -> bool {
        self.text.starts_with(|first: char| is_word(first) && !first.is_ascii_digit())
    }

    pub(super) fn is_number(self) -> bool {
        self.text.starts_with(|first: char| first.is_ascii_digit())
    }

    /// The content of a closed string.
    pub(super) fn string(&self) -> Option<&str> {
        ['"', '\''].into_iter().find_map(|quote| self.text.strip_prefix(quote)?.strip_suffix(quote))
    }
}

/// The tokens from an offset on.
pub(super) fn tokens(text: &str, mut at: usize) -> impl Iterator<Item = Token<'_>> {
    std::iter::from_fn(move || {
        let rest = text[at..].trim_start();
        let (start, first) = (text.len() - rest.len(), rest.chars().next()?);
        let length = match first {
            '"' | '\'' => bellwether_syntax::tokens::string_length(rest),
            '0'..='9' => number_length(rest),
            _ if is_word(first) => rest.find(|it| !is_word(it)).unwrap_or(rest.len()),
            _ => SYMBOLS.iter().find(|it| rest.starts_with(**it)).map_or(first.len_utf8(), |it| it.len()),
        };
        at = start + length;
        Some(Token { text: &rest[..length], start })
    })
}

pub(super) fn is_word(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || matches!(letter, '_' | '$')
}

/// A point belongs to a number only before a digit, so that `1...5` is a range.
fn number_length(text: &str) -> usize {
    let bytes = text.as_bytes();
    let belongs = |at: usize| match bytes[at] {
        b'.' => bytes.get(at + 1).is_some_and(u8::is_ascii_digit),
        b'-' => matches!(bytes[at - 1], b'e' | b'E') && !text.starts_with("0x"),
        byte => is_word(byte.into()),
    };
    (1..bytes.len()).find(|at| !belongs(*at)).unwrap_or(bytes.len())
}
