//! Breaks a statement that is too long for one line where `forge fmt` breaks it, and escapes paths and comments.

use bellwether_syntax::tokens::tokens;
use bellwether_world::input::print;
use std::fmt::Write;

/// The widest line, in bytes: the default of `forge fmt`.
pub(crate) const WIDTH: usize = 120;
pub(crate) const INDENT: &str = "    ";

/// The lines of a statement that starts at this column, with its semicolon.
pub(crate) fn statement(column: usize, code: &str) -> Vec<String> {
    // `forge fmt` lets the semicolon exceed the line width.
    if column + code.len() <= WIDTH {
        return vec![format!("{code};")];
    }
    let lines = match split_assignment(code) {
        Some((left, right)) if column + 4 + right.len() < WIDTH || is_literal(right) => {
            vec![format!("{left} ="), format!("{INDENT}{right};")]
        }
        Some((left, right)) => call(column, &format!("{left} = "), right, ";"),
        None => call(column, "", code, ";"),
    };
    // Operators are broken by rules that this does not follow.
    match lines.iter().any(|line| column + line.len() > WIDTH && !is_literal(line.trim().trim_end_matches([',', ';'])))
    {
        true => vec![format!("{code}; // forgefmt: disable-line")],
        false => lines,
    }
}

/// The lines of an expression between a prefix and a tail. A chain of two calls is broken before the dot.
pub(crate) fn call(column: usize, prefix: &str, code: &str, tail: &str) -> Vec<String> {
    let whole = format!("{prefix}{code}{tail}");
    let Some((callee, arguments)) = split_call(code).filter(|_| column + whole.len() > WIDTH) else {
        return vec![whole];
    };
    match callee.rsplit_once(").").filter(|_| !callee.contains('{')) {
        Some((receiver, function)) => {
            let rest = wrapped(column + 4, &format!(".{function}"), &arguments, tail);
            [format!("{prefix}{receiver})")].into_iter().chain(rest.iter().map(|it| format!("{INDENT}{it}"))).collect()
        }
        None => wrapped(column, &format!("{prefix}{callee}"), &arguments, tail),
    }
}

/// A call at this column: on one line, with its arguments on a line of their own, or with one line for each argument.
pub(crate) fn wrapped(column: usize, head: &str, arguments: &[String], tail: &str) -> Vec<String> {
    let one_line = format!("{head}({}){tail}", arguments.join(", "));
    if column + one_line.len() <= WIDTH || arguments.is_empty() {
        return vec![one_line];
    }
    let named = if let [only] = arguments { only.strip_prefix('{').and_then(|it| it.strip_suffix('}')) } else { None };
    let (open, close, arguments) = named.map_or(("(", ")", arguments.to_vec()), |it| ("({", "})", split_commas(it)));
    let (joined, mut lines) = (arguments.join(", "), Vec::new());
    if column + 4 + joined.len() <= WIDTH {
        lines.push(joined);
    } else {
        for (at, argument) in arguments.iter().enumerate() {
            lines.extend(call(column + 4, "", argument, if at + 1 == arguments.len() { "" } else { "," }));
        }
    }
    let inner = lines.iter().map(|line| format!("{INDENT}{line}"));
    [format!("{head}{open}")].into_iter().chain(inner).chain([format!("{close}{tail}")]).collect()
}

/// The tokens of code, each with the number of brackets of any kind around it.
fn nested(code: &str) -> impl Iterator<Item = (&str, usize, usize)> {
    let mut depth = 0_usize;
    tokens(code).into_iter().map(move |token| {
        depth = depth.saturating_sub(usize::from(matches!(token.text, ")" | "]" | "}")));
        let around = depth;
        depth += usize::from(matches!(token.text, "(" | "[" | "{"));
        (token.text, token.start, around)
    })
}

fn split_assignment(code: &str) -> Option<(&str, &str)> {
    let is_assignment = |start: usize| start > 0 && code[start - 1..].starts_with(" = ");
    let (_, at, _) = nested(code).find(|(text, start, depth)| *text == "=" && *depth == 0 && is_assignment(*start))?;
    Some((&code[..at - 1], &code[at + 2..]))
}

/// The callee and the arguments of an expression that is one call or a tuple.
fn split_call(code: &str) -> Option<(&str, Vec<String>)> {
    let outer = Vec::from_iter(nested(code).filter(|(.., depth)| *depth == 0));
    let [callee @ .., ("(", open, _), (")", close, _)] = &outer[..] else { return None };
    let is_operator = |text: &str| text.starts_with(|it: char| "+-*/%<>=!&|^?".contains(it));
    callee.iter().all(|(text, ..)| !is_operator(text)).then(|| (&code[..*open], split_commas(&code[open + 1..*close])))
}

fn split_commas(code: &str) -> Vec<String> {
    let commas = nested(code).filter(|(text, _, depth)| *text == "," && *depth == 0).map(|(_, at, _)| at);
    let mut start = 0;
    let part = |end: usize| code[std::mem::replace(&mut start, end + 1)..end].trim().to_owned();
    commas.chain([code.len()]).map(part).filter(|it| !it.is_empty()).collect()
}

/// Whether code is one string or number, which nothing can break.
fn is_literal(code: &str) -> bool {
    matches!(&tokens(code)[..], [_]) || matches!(&tokens(code)[..], [_, text] if text.is_string())
}

/// Inserts Solidity's `_` digit separators into a number.
pub(crate) fn grouped(text: &str) -> String {
    print::grouped(text, '_')
}

/// A path as a string literal: solc takes no `unicode` string there.
pub(crate) fn path_string(path: &str) -> String {
    let mut literal = String::from('"');
    for c in path.chars() {
        let _ = match u32::from(c) {
            0x22 | 0x5c => write!(literal, "\\{c}"),
            0x20..=0x7e => write!(literal, "{c}"),
            code @ ..=0xffff => write!(literal, "\\u{code:04x}"),
            _ => c.encode_utf8(&mut [0; 4]).bytes().try_for_each(|byte| write!(literal, "\\x{byte:02x}")),
        };
    }
    literal + "\""
}

/// A comment line that begins with a space. It contains no character that ends the line or changes the direction of text,
/// which solc rejects, and long arguments are shortened.
pub(crate) fn comment_line(line: &str) -> String {
    const LONGEST: usize = 300;
    let line = line.trim_end();
    let mut text = String::new();
    for c in line.chars().take(LONGEST) {
        if c.is_control() || matches!(c, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{feff}') {
            text.extend(c.escape_unicode());
        } else {
            text.push(c);
        }
    }
    let rest = if line.chars().nth(LONGEST).is_some() { " …" } else { "" };
    if text.is_empty() { text } else { format!(" {text}{rest}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The expected texts are the output of forge 1.7.1.
    #[test]
    fn long_statements_break_as_forge_fmt_breaks_them() {
        let (a, b) = ("a".repeat(46), "b".repeat(58));
        let check = |code: &str, expected: &str| {
            let expand = |text: &str| text.replace('A', &a).replace('B', &b);
            assert_eq!(statement(8, &expand(code)).join("\n"), expand(expected));
        };
        check("vault.skim(A, B)", "vault.skim(\n    A, B\n);");
        check("vault.skim(A, B, c)", "vault.skim(\n    A,\n    B,\n    c\n);");
        check("V(v).skim(A, B)", "V(v)\n    .skim(\n        A,\n        B\n    );");
        check("vault = new V(A, B)", "vault = new V(\n    A, B\n);");
        check("uint256 vaultvault = a.bcd(A, A)", "uint256 vaultvault =\n    a.bcd(A, A);");
        check("f(\"A, (B\", 1234)", "f(\n    \"A, (B\",\n    1234\n);");
    }

    #[test]
    fn paths_and_comments_are_escaped() {
        assert_eq!(path_string("d\u{f6}rfer \"x\".sol"), r#""d\u00f6rfer \"x\".sol""#);
        assert_eq!(comment_line("a\nb\u{202e}"), r" a\u{a}b\u{202e}");
        assert!(comment_line(&"x".repeat(999)).ends_with("x …"));
    }
}
