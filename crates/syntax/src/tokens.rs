//! A [`Token`] is a word, a number, a string or one other character of text that has no build: a file that is being edited, a
//! script, or generated code. Comments and white space are not tokens. For compiled code, ask `Semantics`.

use super::lexer::{Lexeme, lexemes};

/// A token and its position.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Token<'a> {
    pub text: &'a str,
    pub start: usize,
    /// The number of braces open around it.
    pub depth: usize,
}

impl Token<'_> {
    pub fn end(&self) -> usize {
        self.start + self.text.len()
    }

    pub fn is_word(&self) -> bool {
        self.text.starts_with(is_word)
    }

    pub fn is_string(&self) -> bool {
        self.text.starts_with(['"', '\''])
    }
}

/// The tokens of a text, in order. A brace has the depth of the text outside of it.
pub fn tokens(text: &str) -> Vec<Token<'_>> {
    let (mut tokens, mut depth) = (Vec::new(), 0_usize);
    let mut add = |start: usize, end: usize| {
        let text = &text[start..end];
        depth = depth.saturating_sub(usize::from(text == "}"));
        tokens.push(Token { text, start, depth });
        depth += usize::from(text == "{");
    };
    for (lexeme, range) in lexemes(text) {
        let written = &text[range.clone()];
        match lexeme {
            Lexeme::Comment => {}
            Lexeme::Word => add(range.start, range.end),
            Lexeme::String => {
                let quote = range.start + written.find(['"', '\'']).unwrap_or(0);
                if quote > range.start {
                    add(range.start, quote);
                }
                add(quote, range.end);
            }
            Lexeme::Symbol => {
                for (offset, letter) in written.char_indices() {
                    add(range.start + offset, range.start + offset + letter.len_utf8());
                }
            }
        }
    }
    tokens
}

/// The text without comments, and without the white space that separates no words.
pub fn without_comments(text: &str) -> String {
    let (mut code, mut previous) = (String::with_capacity(text.len()), Lexeme::Symbol);
    for (lexeme, range) in lexemes(text).filter(|(lexeme, _)| *lexeme != Lexeme::Comment) {
        if lexeme != Lexeme::Symbol && previous != Lexeme::Symbol {
            code.push(' ');
        }
        code.push_str(&text[range]);
        previous = lexeme;
    }
    code
}

/// The offset of an identifier's first occurrence outside of strings and comments.
pub fn find_word(text: &str, word: &str) -> Option<usize> {
    lexemes(text).map(|(_, range)| range).find(|range| text[range.clone()] == *word).map(|range| range.start)
}

/// Renames an identifier, except in strings and comments.
pub fn renamed(text: &str, from: &str, to: &str) -> String {
    let (mut renamed, mut end) = (String::with_capacity(text.len()), 0);
    for token in tokens(text).iter().filter(|token| token.text == from) {
        renamed.push_str(&text[end..token.start]);
        renamed.push_str(to);
        end = token.end();
    }
    renamed + &text[end..]
}

/// The texts between `pragma solidity` and the next semicolon.
pub fn pragmas(text: &str) -> Vec<&str> {
    let tokens = tokens(text);
    let starts =
        tokens.windows(2).filter(|pair| pair[0].text == "pragma" && pair[1].text == "solidity" && pair[0].depth == 0);
    starts
        .filter_map(|pair| {
            let end = tokens.iter().find(|token| token.start > pair[1].start && token.text == ";")?;
            Some(text[pair[1].end()..end.start].trim())
        })
        .collect()
}

fn is_word(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_' || c == '$'
}

/// The length of the string at the start of `text`, quotes included.
pub fn string_length(text: &str) -> usize {
    lexemes(text).next().map_or(text.len(), |(_, range)| range.end)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn texts(text: &str) -> Vec<&str> {
        tokens(text).into_iter().map(|token| token.text).collect()
    }

    #[test]
    fn comments_hide_what_looks_like_code() {
        assert_eq!(texts("a /* } */ b // }\nc /** \" */ d"), ["a", "b", "c", "d"]);
        assert_eq!(texts("a // b\r\nc /* never closed"), ["a", "c"]);
    }

    #[test]
    fn strings_are_one_token() {
        assert_eq!(texts(r#"x = "}\"//" + '{"' ;"#), ["x", "=", r#""}\"//""#, "+", r#"'{"'"#, ";"]);
        assert_eq!(texts("a = \"open\nb"), ["a", "=", "\"open", "b"]);
        assert_eq!(texts("unicode\"🦀}\" é"), ["unicode", "\"🦀}\"", "é"]);
    }

    #[test]
    fn comments_and_spacing_do_not_change_the_code() {
        for (one, other) in [
            ("x = y + 1;", "x=y  +\n 1 ;"),
            ("return x; // note\n}", "return /* the */ x;}"),
            ("return/**/x", "return x"),
            ("s = \"//  no\"; t", "s=\"//  no\";t"),
            ("a = \"\\\"/*\"; // b", "a=\"\\\"/*\";"),
        ] {
            assert_eq!(without_comments(one), without_comments(other));
        }
        assert_ne!(without_comments("return x"), without_comments("returnx"));
        assert_ne!(without_comments("\"a  b\""), without_comments("\"a b\""));
    }

    #[test]
    fn a_brace_has_the_outer_depth() {
        let depths: Vec<_> = tokens("a { b { } } } c").into_iter().map(|token| (token.text, token.depth)).collect();
        assert_eq!(depths, [("a", 0), ("{", 0), ("b", 1), ("{", 1), ("}", 1), ("}", 0), ("}", 0), ("c", 0)]);
    }

    #[test]
    fn only_complete_version_pragmas_are_found() {
        let text =
            "// pragma solidity 0.1;\npragma abicoder v2; pragma\n solidity >=0.8.0\n<0.9.0 ;pragma solidity ^0.8.4;";
        assert_eq!(pragmas(text), [">=0.8.0\n<0.9.0", "^0.8.4"]);
        assert!(pragmas("pragma solidity ^0.8.0").is_empty());
    }
}
