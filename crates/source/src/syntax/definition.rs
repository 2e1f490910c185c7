//! A [`Definition`] answers questions about one contract, function or variable from its tokens, so comments and strings never
//! change the answer.

use super::{
    comments::Comments,
    span::Span,
    tokens::{Token, tokens},
};

pub struct Definition<'a> {
    source: &'a str,
    start: u32,
    head: Vec<Token<'a>>,
    /// The tokens of the body, including its braces.
    body: Vec<Token<'a>>,
}

impl<'a> Definition<'a> {
    /// The definition that the AST has at this span.
    pub fn at(source: &'a str, span: Span) -> Self {
        let mut head = tokens(span.text(source));
        let has_body = head.last().is_some_and(|last| last.text == "}");
        let open = head.iter().rposition(|token| has_body && (token.depth, token.text) == (0, "{"));
        let body = head.split_off(open.unwrap_or(head.len()));
        Self { source, start: span.start, head, body }
    }

    /// The first occurrence of a name or keyword before the body.
    pub(crate) fn in_head(&self, word: &str) -> Option<Span> {
        self.span(std::slice::from_ref(self.head.iter().find(|token| token.text == word)?))
    }

    /// Whether it is declared with a keyword such as `pure` or `private`.
    pub fn is(&self, keyword: &str) -> bool {
        self.in_head(keyword).is_some()
    }

    /// Everything before the body.
    pub fn head(&self) -> Option<Span> {
        self.span(&self.head)
    }

    /// The statements of the body, without the last semicolon.
    pub fn statements(&self) -> Option<Span> {
        match &self.body[..] {
            [_, statements @ .., Token { text: ";", .. }, _] | [_, statements @ .., _] => self.span(statements),
            _ => None,
        }
    }

    pub fn words(&self) -> impl Iterator<Item = &'a str> {
        self.head.iter().chain(&self.body).map(|token| token.text)
    }

    /// The word after a NatSpec tag in the comments directly above it.
    pub fn tag(&self, tag: &str) -> Option<&'a str> {
        let before = self.source.get(..self.start as usize)?;
        let gap = &before[tokens(before).last().map_or(0, Token::end)..];
        let comments = Comments::of(gap);
        let docs = comments.spans().filter_map(|span| {
            let text = span.text(gap);
            text.strip_prefix("///").or_else(|| text.strip_prefix("/**")?.strip_suffix("*/"))
        });
        let words = docs.flat_map(str::split_whitespace).map(|word| word.trim_matches('*'));
        words.filter(|word| !word.is_empty()).skip_while(|word| *word != tag).nth(1)
    }

    fn span(&self, tokens: &[Token<'_>]) -> Option<Span> {
        Some(Span::new(self.start + tokens.first()?.start as u32, self.start + tokens.last()?.end() as u32))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comments_and_strings_are_not_code() {
        let text =
            "/// @t old\nuint a; // @t no\n/** @t\n * V1*/ function f() /* pure { */ m(P({a: 'pure'})) { g(); // h\n }";
        let definition = Definition::at(text, Span::new(text.find("function").unwrap() as u32, text.len() as u32));
        assert!(definition.is("m") && !definition.is("pure"));
        assert!(definition.head().unwrap().text(text).ends_with("}))"));
        assert_eq!(definition.statements().unwrap().text(text), "g()");
        assert_eq!(definition.tag("@t"), Some("V1"));
    }
}
