//! A [`Block`] is a run of comments with no code between them. Its text has the comment markers blanked, so that an
//! annotation can span lines and keep its offsets.

use bellwether_syntax::{Comments, Span};
use std::ops::Range;

/// The most bytes that are read for one annotation.
const MAX_BYTES: usize = 32 * 1024;

pub(super) struct Block<'a> {
    pub(super) source: &'a str,
    /// At least one.
    pub(super) comments: Vec<Span>,
    /// The offset of the code that follows.
    pub(super) anchor: u32,
    /// The text of its `///` and `/** */` comments, with spaces for the others.
    pub(super) documentation: String,
    /// The text of the other comments.
    pub(super) plain: String,
}

impl Block<'_> {
    pub(super) fn start(&self) -> u32 {
        self.comments[0].start
    }

    /// The span in the source of a range in the block.
    pub(super) fn span(&self, range: Range<usize>) -> Span {
        Span::new(self.start() + range.start as u32, self.start() + range.end as u32)
    }

    /// Whether the code that follows starts with one of these keywords.
    pub(super) fn precedes(&self, keywords: &[&str]) -> bool {
        let mut words = self.source[self.anchor as usize..].split(|it| !super::lexer::is_word(it));
        words.next().is_some_and(|word| keywords.contains(&word))
    }
}

/// The blocks that have a character without which there is neither an annotation nor a near miss.
pub(super) fn blocks(source: &str) -> Vec<Block<'_>> {
    let spans = Vec::from_iter(Comments::of(source).spans());
    let runs = spans.chunk_by(|one, next| Span::new(one.end, next.start).text(source).trim().is_empty());
    let block = |run: &[Span]| {
        let text = |is_doc: bool| {
            run.iter().fold(String::new(), |mut text, span| {
                text.push_str(Span::new(run[0].start + text.len() as u32, span.start).text(source));
                let comment = span.text(source);
                text + &if is_documentation(comment) == is_doc {
                    without_markers(comment)
                } else {
                    " ".repeat(comment.len())
                }
            })
        };
        let anchor = (source.len() - source[run[run.len() - 1].end as usize..].trim_start().len()) as u32;
        Block { source, comments: run.to_vec(), anchor, documentation: text(true), plain: text(false) }
    };
    runs.filter(|run| run.iter().any(|it| it.text(source).contains(['#', ';', '=', '<', '>']))).map(block).collect()
}

pub(super) fn is_documentation(comment: &str) -> bool {
    comment.starts_with("///") || comment.starts_with("/**") && comment != "/**/"
}

/// Blanks the comment markers, preserving the length.
pub(super) fn without_markers(comment: &str) -> String {
    let blank = |line: &str, marker: char| {
        let rest = line.trim_start_matches([' ', '\t']).trim_start_matches(marker);
        " ".repeat(line.len() - rest.len()) + rest
    };
    let Some(rest) = comment.strip_prefix("/*") else { return blank(comment, '/') };
    let (inside, end) = rest.strip_suffix("*/").map_or((rest, ""), |inside| (inside, "  "));
    format!("  {}{end}", String::from_iter(inside.split_inclusive(['\n', '\r']).map(|line| blank(line, '*'))))
}

/// The lines of a text with their offsets, without line endings.
pub(super) fn lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    text.split(['\n', '\r']).scan(0, |at, line| Some((std::mem::replace(at, *at + line.len() + 1), line)))
}

/// A line from its first word on, after a NatSpec tag that takes free text.
pub(super) fn without_tag(line: &str) -> &str {
    let line = line.trim_start();
    match line.split_once(char::is_whitespace) {
        Some(("@dev" | "@notice" | "@custom:scribble", rest)) => rest.trim_start(),
        _ => line,
    }
}

/// As much of a text from `start` on as one annotation may take.
pub(super) fn window(text: &str, start: usize) -> &str {
    &text[start..text.floor_char_boundary(start + MAX_BYTES)]
}
