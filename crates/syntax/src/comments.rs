//! [`Comments`] are the spans of the comments in a Solidity source. The lexer finds them, so the source need not
//! compile. Their content is not interpreted here.

use super::{
    lexer::{Lexeme, lexemes},
    span::Span,
};

/// The comments of a text, in order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Comments(Vec<Span>);

impl Comments {
    /// Scans a text. A line comment excludes its line ending. An unclosed block comment runs to the end of the text.
    pub fn of(text: &str) -> Self {
        let comments = lexemes(text).filter(|(lexeme, _)| *lexeme == Lexeme::Comment);
        Self(comments.map(|(_, range)| Span::new(range.start as u32, range.end as u32)).collect())
    }

    /// The spans of the comments.
    pub fn spans(&self) -> impl DoubleEndedIterator<Item = Span> {
        self.0.iter().copied()
    }

    /// The first byte from `offset` on that is neither in a comment nor white space.
    pub fn next_code(&self, text: &str, offset: u32) -> Option<u32> {
        let mut at = offset as usize;
        let mut ahead = self.0.iter().filter(|comment| comment.end > offset).peekable();
        loop {
            at += text.get(at..)?.find(|letter: char| !letter.is_whitespace())?;
            match ahead.next_if(|comment| comment.start as usize <= at) {
                Some(comment) => at = at.max(comment.end as usize),
                None => return Some(at as u32),
            }
        }
    }

    /// Whether nothing but comments and white space is in a range.
    pub fn fill(&self, text: &str, range: Span) -> bool {
        self.next_code(text, range.start).is_none_or(|code| code >= range.end)
    }

    /// The text with spaces instead of comments, so that lines and columns stay.
    pub fn blanked(&self, text: &str) -> String {
        let (mut blank, mut before) = (String::with_capacity(text.len()), 0);
        for comment in &self.0 {
            blank.push_str(&text[before..comment.start as usize]);
            let is_kept = |letter: char| if matches!(letter, '\n' | '\r') { letter } else { ' ' };
            blank.extend(comment.text(text).chars().map(is_kept));
            before = comment.end as usize;
        }
        blank + &text[before..]
    }
}

/// The word after a NatSpec tag in the comments directly above the declaration at `start`. solc leaves the comments of struct
/// members, and those of old releases, out of its AST.
pub fn natspec_tag<'a>(source: &'a str, start: u32, tag: &str) -> Option<&'a str> {
    let before = source.get(..start as usize)?;
    let mut comments = Vec::new();
    for (lexeme, range) in lexemes(before) {
        match lexeme {
            Lexeme::Comment => comments.push(&before[range]),
            _ => comments.clear(),
        }
    }
    let docs = comments
        .iter()
        .filter_map(|text| text.strip_prefix("///").or_else(|| text.strip_prefix("/**")?.strip_suffix("*/")));
    let words = docs.flat_map(str::split_whitespace).map(|word| word.trim_matches('*'));
    words.filter(|word| !word.is_empty()).skip_while(|word| *word != tag).nth(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comments_are_found_outside_strings() {
        for (text, comments) in [
            ("a // b\r\nc", vec!["// b"]),
            ("a // b\rc // d\r", vec!["// b", "// d"]),
            ("/* a\n b */ c /**/", vec!["/* a\n b */", "/**/"]),
            ("\"// a\" // b", vec!["// b"]),
            ("'/* \\' */' /* b */", vec!["/* b */"]),
            ("// it's\n// \"so\"", vec!["// it's", "// \"so\""]),
            ("\"open\n// b", vec!["// b"]),
            ("/* open", vec!["/* open"]),
            ("// /* a\nb */", vec!["// /* a"]),
            ("/*/ a */ b", vec!["/*/ a */"]),
            ("a / b * c", vec![]),
            ("\u{e9} // \u{1f600}\n\\", vec!["// \u{1f600}"]),
            ("\"\\", vec![]),
        ] {
            let found: Vec<&str> = Comments::of(text).spans().map(|span| span.text(text)).collect();
            assert_eq!(found, comments, "{text:?}");
        }
    }

    #[test]
    fn next_code_skips_comments() {
        let text = "// a\n /* b */ // c\n\n x";
        let comments = Comments::of(text);
        assert_eq!(comments.next_code(text, 0), Some(21));
        assert_eq!(comments.next_code(text, 9), Some(21));
        assert_eq!(comments.next_code(text, 22), None);
        assert!(comments.fill(text, Span::new(0, 21)) && !comments.fill(text, Span::new(0, 22)));
    }

    #[test]
    fn a_tag_belongs_to_the_next_declaration() {
        let text = "/// @t old\nuint a; // @t no\n/** @t\n * V1*/ function f() {}";
        assert_eq!(natspec_tag(text, text.find("function").unwrap() as u32, "@t"), Some("V1"));
        assert_eq!(natspec_tag(text, text.find("f()").unwrap() as u32, "@t"), None);
    }

    #[test]
    fn blanks_keep_lines() {
        let text = "a // b\n/* c\nd */ e";
        assert_eq!(Comments::of(text).blanked(text), "a     \n    \n     e");
    }
}
