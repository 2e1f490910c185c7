//! Text on the page: inline code, and invisible or bidirectional characters, which could make a source look like other code.

use maud::{Markup, html};

/// Replaces invisible and bidirectional characters with their code points.
pub(super) fn visible(page: &str) -> String {
    let mut shown = String::with_capacity(page.len());
    for letter in page.chars() {
        match letter {
            '\r' => {}
            '\n' | '\t' => shown.push(letter),
            _ if is_deceptive(letter) => shown.push_str(&format!("\u{27e8}U+{:04X}\u{27e9}", u32::from(letter))),
            _ => shown.push(letter),
        }
    }
    shown
}

fn is_deceptive(letter: char) -> bool {
    let turns =
        matches!(letter, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{200e}' | '\u{200f}' | '\u{61c}');
    let hides = matches!(letter, '\u{200b}'..='\u{200d}' | '\u{2060}' | '\u{feff}');
    turns || hides || letter.is_control()
}

/// Renders backquoted spans as code elements, and escapes everything.
pub(super) fn with_code(text: &str) -> Markup {
    if !text.matches('`').count().is_multiple_of(2) {
        return html! { (text) };
    }
    html! {
        @for (index, part) in text.split('`').enumerate() {
            @if index % 2 == 0 { (part) } @else { code { (part) } }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invisible_characters_are_shown() {
        assert_eq!(
            visible("a\u{202e}b\u{0}c\u{200b}"),
            "a\u{27e8}U+202E\u{27e9}b\u{27e8}U+0000\u{27e9}c\u{27e8}U+200B\u{27e9}"
        );
    }

    #[test]
    fn backquotes_become_code_elements() {
        assert_eq!(with_code("`a<b` is `c`").0, "<code>a&lt;b</code> is <code>c</code>");
        assert_eq!(with_code("one ` alone").0, "one ` alone");
    }
}
