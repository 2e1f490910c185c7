//! Splits tokens at brackets and separators. An unclosed bracket extends to the last token.

use crate::tokens::Token;

pub(super) type Tokens<'a> = &'a [Token<'a>];

/// The text of a token; empty past the end.
pub(super) fn text(tokens: Tokens<'_>, at: usize) -> &str {
    tokens.get(at).map_or("", |token| token.text)
}

pub(super) fn skip(tokens: Tokens<'_>, count: usize) -> Tokens<'_> {
    tokens.get(count..).unwrap_or_default()
}

/// Splits before the first of `ends` outside brackets, or before an unmatched closing bracket.
pub(super) fn until<'a>(tokens: Tokens<'a>, ends: &[&str]) -> (Tokens<'a>, Tokens<'a>) {
    let mut depth = 0;
    let end = tokens.iter().position(|token| {
        let is_end = depth == 0 && ends.contains(&token.text);
        match token.text {
            "(" | "[" | "{" => depth += 1,
            ")" | "]" | "}" => depth -= 1,
            _ => {}
        }
        is_end || depth < 0
    });
    tokens.split_at(end.unwrap_or(tokens.len()))
}

/// The tokens inside the bracket that these start with, and those after it.
pub(super) fn group(tokens: Tokens<'_>) -> (Tokens<'_>, Tokens<'_>) {
    let (inside, rest) = until(skip(tokens, 1), &[]);
    (inside, skip(rest, 1))
}

/// The items of a comma-separated list.
pub(super) fn items(mut tokens: Tokens<'_>) -> Vec<Tokens<'_>> {
    let mut items = Vec::new();
    while !tokens.is_empty() {
        let (item, rest) = until(tokens, &[","]);
        items.push(item);
        tokens = skip(rest, 1);
    }
    items
}
