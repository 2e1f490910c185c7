//! Escapes text that comes from a project, such as revert strings, source lines and file names, for Markdown and terminals.

use bellwether_source::secrets::mask;

/// Escapes all Markdown in a sentence except code spans. Backticks inside a quoted string are escaped too.
pub fn escape_markdown(text: &str) -> String {
    // Escapes would split a secret into parts that are too short to be recognised.
    let text = &*mask(text);
    let (mut markdown, mut rest, mut previous, mut is_quoted) = (String::new(), text, ' ', false);
    while let Some(c) = rest.chars().next() {
        rest = &rest[c.len_utf8()..];
        if c == '`'
            && !is_quoted
            && let Some((code, after)) = rest.split_once('`')
            && !code.is_empty()
            && !after.starts_with('`')
        {
            markdown.push_str(&code_span(code));
            (rest, previous) = (after, c);
            continue;
        }
        let next = rest.chars().next().unwrap_or(' ');
        let is_markup = match c {
            '\\' | '`' | '*' | '[' | '~' | '$' => true,
            '_' => !(previous.is_alphanumeric() && next.is_alphanumeric()),
            '<' | '&' => !matches!(next, ' ' | '&'),
            ':' => rest.starts_with("//"),
            '.' => markdown.ends_with("www"),
            _ => false,
        };
        markdown.extend(is_markup.then_some('\\'));
        markdown.push(if c.is_control() { ' ' } else { c });
        is_quoted ^= c == '"' && previous != '\\';
        previous = c;
    }
    markdown
}

/// A code span that no backquote in `code` can end.
pub fn code_span(code: &str) -> String {
    let longest = code.split(|c| c != '`').map(str::len).max().unwrap_or(0);
    let (fence, space) = ("`".repeat(longest + 1), if longest > 0 { " " } else { "" });
    format!("{fence}{space}{}{space}{fence}", code.replace(char::is_control, " "))
}

/// The text with its control characters, other than line feeds and tabs, written as `\u{1b}`.
pub fn escape_terminal(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for c in text.replace("\r\n", "\n").chars() {
        let reorders = matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
        if reorders || c.is_control() && !matches!(c, '\n' | '\t') {
            escaped.extend(c.escape_unicode());
        } else {
            escaped.push(c);
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_code_spans_stay_markup() {
        for (text, markdown) in [
            ("`a[b] * c` in test_it < 3", "`a[b] * c` in test_it < 3"),
            (r#"revert "*a* _b_ <i> ![c](d) `e`""#, r#"revert "\*a\* \_b\_ \<i> !\[c](d) \`e\`""#),
            ("a ` [b]\n# c", r"a \` \[b] # c"),
        ] {
            assert_eq!(escape_markdown(text), markdown);
        }
        assert_eq!(code_span("f(\"`` [a](b)\")"), "``` f(\"`` [a](b)\") ```");
    }
}
