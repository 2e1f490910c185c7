//! The edits that quick fixes make to a source. They find comments and code by lexemes, and keep the file's indentation and
//! line endings.

use super::{
    lexer::{Lexeme, lexemes},
    span::Span,
};

const LINE_BREAKS: [char; 2] = ['\n', '\r'];

/// The text to insert at the start of a line in order to put a line comment above it. `None` if the line begins within a
/// comment or a string.
pub fn comment_above(text: &str, line_start: usize, comment: &str) -> Option<String> {
    if lexemes(text).any(|(_, range)| range.start < line_start && line_start < range.end) {
        return None;
    }
    Some(format!("{}{comment}{}", indentation(&text[line_start..]), line_ending(text, line_start)))
}

/// The text to insert at the start of a declaration in order to put line comments above it.
pub fn comment_before(text: &str, start: usize, comment: &str) -> String {
    let before = &text[start_of_line(text, start)..start];
    let (indent, ending) = (indentation(before), line_ending(text, start));
    // A comment that follows code would belong to that code.
    let opening = if before == indent { String::new() } else { format!("{ending}{indent}") };
    opening + &String::from_iter(comment.lines().flat_map(|line| [line, ending, indent]))
}

/// The replacements that move a variable's declaration, with its comments, behind a later one. `None` if either shares a
/// line with other code.
pub fn move_behind(text: &str, moved: Span, last: Span) -> Option<Vec<(Span, String)>> {
    let lines = lines_of(text, moved)?;
    let end = lines_of(text, last)?.end;
    Some(vec![(lines, String::new()), (Span::new(end, end), lines.text(text).to_owned())])
}

/// The whole lines of a declaration, with the comments right above it and those behind its `;`.
fn lines_of(text: &str, declaration: Span) -> Option<Span> {
    let all = Vec::from_iter(lexemes(text));
    let first = all.iter().position(|(_, range)| range.start == declaration.start as usize)?;
    let is_semicolon = |at: &usize| all[*at].0 == Lexeme::Symbol && text[all[*at].1.clone()] == *";";
    let mut last = (first..all.len()).find(is_semicolon)?;
    let breaks_before = |at: usize| line_breaks(&text[all[at - 1].1.end..all[at].1.start]);

    // The earliest of the declaration and its comments that starts a line.
    let mut opening = None;
    for at in (1..=first).rev() {
        if breaks_before(at) > 0 {
            opening = Some(at);
        }
        let is_documentation = ["///", "/**"].iter().any(|marker| text[all[at - 1].1.clone()].starts_with(marker));
        if all[at - 1].0 != Lexeme::Comment || breaks_before(at) > 1 && !is_documentation {
            break;
        }
    }
    while last + 1 < all.len() && breaks_before(last + 1) == 0 {
        last += 1;
        if all[last].0 != Lexeme::Comment {
            return None;
        }
    }
    let line_end = all[last].1.end + text[all[last].1.end..].find(LINE_BREAKS)?;
    let end = line_end + line_ending(text, line_end).len();
    Some(Span::new(start_of_line(text, all[opening?].1.start) as u32, end as u32))
}

fn line_breaks(space: &str) -> usize {
    space.matches(LINE_BREAKS).count() - space.matches("\r\n").count()
}

fn start_of_line(text: &str, offset: usize) -> usize {
    text[..offset].rfind(LINE_BREAKS).map_or(0, |at| at + 1)
}

/// What starts a new line below the one at an offset, at the same indentation.
pub fn line_break(text: &str, offset: usize) -> String {
    let line_start = text[..offset].rfind(LINE_BREAKS).map_or(0, |at| at + 1);
    format!("{}{}", line_ending(text, offset), indentation(&text[line_start..]))
}

fn indentation(line: &str) -> &str {
    &line[..line.len() - line.trim_start_matches([' ', '\t']).len()]
}

/// The ending of the line at an offset, or else of the first line.
fn line_ending(text: &str, offset: usize) -> &'static str {
    let next = text[offset..].find(LINE_BREAKS).map(|at| offset + at).or_else(|| text.find(LINE_BREAKS));
    let rest = next.map_or("", |at| &text[at..]);
    ["\r\n", "\r"].into_iter().find(|ending| rest.starts_with(ending)).unwrap_or("\n")
}
