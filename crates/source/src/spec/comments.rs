//! Finds the annotations in the comments of a source, and tells them from prose that happens to contain a `#`. The
//! grammar of a single annotation is in `parser`.

use super::{
    annotation::{Annotation, AnnotationId, Kind},
    comment_blocks::{Block, blocks, lines, window, without_tag},
    keywords::is_keyword,
    lexer::{is_word, tokens},
    macros::Macros,
    near_miss::NearMiss,
    parser::{Parsed, SyntaxError, parse},
};
use bellwether_syntax::{self as syntax, Span};
use std::{cell::LazyCell, ops::Range};

const TAG: &str = "@custom:scribble";
/// The most annotations that are checked in one contract, and in one file. They bound solc's time.
const MAX_PER_CONTRACT: usize = 256;
const MAX_PER_FILE: usize = 1_024;
/// The longest label, name or literal, in bytes.
const MAX_TOKEN: usize = 1_000;

/// The annotations of a source, with macros expanded. A syntax error, a near miss and the first annotation of each contract
/// that is over a limit are [`Kind::Invalid`].
pub(crate) fn read(file: &str, text: &str, macros: &Macros<'_>) -> Vec<Annotation> {
    // Most sources have no annotations, and need not be tokenized.
    let contract_ends = LazyCell::new(|| top_level_closing_braces(text));
    let mut annotations = Vec::new();
    let mut current_contract = 0;
    let mut contract_start = 0;
    let mut is_full = false;
    for block in blocks(text) {
        for (span, found) in scan(&block) {
            let contract = contract_ends.partition_point(|end| *end < block.anchor);
            if contract != current_contract {
                current_contract = contract;
                contract_start = annotations.len();
                is_full = false;
            }
            if is_full {
                break;
            }
            for mut annotation in macros.expand(found.into_annotation(file, span, block.anchor)) {
                is_full = annotations.len() - contract_start >= MAX_PER_CONTRACT || annotations.len() >= MAX_PER_FILE;
                if is_full {
                    annotation.kind = too_many();
                    annotations.push(annotation);
                    break;
                }
                if annotation.message.as_ref().is_some_and(|label| label.len() > MAX_TOKEN) {
                    annotation.message = None;
                    annotation.kind = too_long();
                }
                annotations.push(annotation);
            }
        }
    }
    numbered(file, annotations)
}

/// The offsets at which contracts and other top-level declarations end.
fn top_level_closing_braces(text: &str) -> Vec<u32> {
    let mut offsets = Vec::new();
    for token in syntax::tokens::tokens(text) {
        if token.text == "}" && token.depth == 0 {
            offsets.push(token.start as u32);
        }
    }
    offsets
}

/// Gives each annotation its final id. An id has 16 bits for the index, so any further annotations are dropped.
fn numbered(file: &str, annotations: Vec<Annotation>) -> Vec<Annotation> {
    let indexed = (0..=u16::MAX).zip(annotations);
    indexed.map(|(index, annotation)| Annotation { id: AnnotationId::new(file, index), ..annotation }).collect()
}

pub(super) enum Found {
    Annotation(Parsed),
    NearMiss(NearMiss),
}

impl Found {
    /// The id is a placeholder, since the index is known only after macros are expanded.
    fn into_annotation(self, file: &str, span: Span, anchor: u32) -> Annotation {
        let (kind, message) = match self {
            Self::Annotation(parsed) => (parsed.kind, parsed.message),
            Self::NearMiss(miss) => (Kind::Invalid(miss.message), None),
        };
        Annotation { id: AnnotationId::new(file, 0), span, anchor, member: None, message, kind }
    }
}

/// The annotations and near misses of a block, in order, with their spans in the source.
pub(super) fn scan(block: &Block<'_>) -> Vec<(Span, Found)> {
    let mut found = Scanner::documentation(block).scan();
    found.extend(Scanner::plain_comments(block).scan());
    found.sort_by_key(|(span, _)| *span);
    found
}

/// Scans either the doc comments of a block or its plain comments. Offsets are relative to the block.
struct Scanner<'a> {
    block: &'a Block<'a>,
    text: &'a str,
    is_doc: bool,
    /// The end of the last annotation or near miss. It may be on a later line than the one being scanned.
    consumed: usize,
    found: Vec<(Span, Found)>,
}

impl<'a> Scanner<'a> {
    fn documentation(block: &'a Block<'a>) -> Self {
        Self { block, text: &block.documentation, is_doc: true, consumed: 0, found: Vec::new() }
    }

    fn plain_comments(block: &'a Block<'a>) -> Self {
        Self { block, text: &block.plain, is_doc: false, consumed: 0, found: Vec::new() }
    }

    fn scan(mut self) -> Vec<(Span, Found)> {
        let text = self.text;
        for (start, line) in lines(text) {
            let end = start + line.len();
            let first_word = end - without_tag(line).len();
            self.read_near_miss(first_word..end);
            // A second pair of slashes comments an annotation out.
            if self.is_doc && !text[first_word..].starts_with("//") {
                self.read_annotations(start..end, first_word);
            }
        }
        self.found
    }

    /// Records the near miss that a line starts with, unless the line continues an earlier annotation.
    fn read_near_miss(&mut self, line: Range<usize>) {
        let start = line.start;
        if start < self.consumed {
            return;
        }
        if let Some(miss) = NearMiss::at(self.block, self.is_doc, line) {
            self.consumed = miss.end;
            self.found.push((self.block.span(start..miss.end), Found::NearMiss(miss)));
        }
    }

    /// Records the annotations that start on a line. A `#` between backticks is an example in prose.
    fn read_annotations(&mut self, line: Range<usize>, first_word: usize) {
        let text = self.text;
        let mut is_quoted = false;
        for (column, sign) in text[line.start..line.end].match_indices(['#', '`']) {
            let at = line.start + column;
            if at < self.consumed {
                continue;
            }
            if sign == "`" {
                is_quoted = !is_quoted;
            } else if !is_quoted {
                let follows_annotation = self.consumed > line.start && text[self.consumed..at].trim_start().is_empty();
                self.read_annotation(at..line.end, at == first_word || follows_annotation);
            }
        }
    }

    /// Records the annotation at the `#` that starts `rest_of_line`, unless the `#` is part of prose. `is_first` says
    /// that no prose comes directly before it.
    fn read_annotation(&mut self, rest_of_line: Range<usize>, is_first: bool) {
        let start = rest_of_line.start;
        let before = &self.text[..start];
        let text = window(self.text, start);
        let word = text[1..].split(|letter| !is_word(letter)).next().unwrap_or_default();
        let is_tagged = before.trim_end().ends_with(TAG);
        let stands_alone = is_first || before.ends_with(char::is_whitespace);
        let may_be_annotation = is_tagged || (is_keyword(word) && stands_alone);
        if !may_be_annotation {
            return;
        }
        if has_overlong_token(text) {
            self.record(start, Parsed { kind: too_long(), message: None, end: 1 + word.len() });
            // The token may hold any number of `#`, which would each be another error.
            self.consumed = rest_of_line.end;
            return;
        }
        match parse(text, 0) {
            Ok(parsed) => self.record(start, parsed),
            Err(SyntaxError { message, end }) => {
                // In the middle of a sentence, as in "see #assert", a keyword that does not parse is prose.
                if is_first || is_tagged || looks_like_code(text) {
                    self.record(start, Parsed { kind: Kind::Invalid(message), message: None, end });
                }
            }
        }
    }

    /// Records an annotation whose `#` is at `start`. `parsed.end` is counted from there.
    fn record(&mut self, start: usize, parsed: Parsed) {
        let end = start + parsed.end;
        self.consumed = end;
        self.found.push((self.block.span(start..end), Found::Annotation(parsed)));
    }
}

/// Whether the annotation that starts a text has a token of more than [`MAX_TOKEN`] bytes.
fn has_overlong_token(text: &str) -> bool {
    tokens(text, 1).take_while(|token| !matches!(token.text, ";" | "#")).any(|token| token.text.len() > MAX_TOKEN)
}

/// Whether the first line of a text has a comparison or a brace.
fn looks_like_code(text: &str) -> bool {
    lines(text).next().is_some_and(|(_, line)| line.contains(['=', '<', '>', '{']))
}

fn too_many() -> Kind {
    Kind::Invalid(format!(
        "only the first {MAX_PER_CONTRACT} annotations of a contract and {MAX_PER_FILE} of a file are \
         checked; join this and the later ones with `&&`, or move them to a base contract in another file"
    ))
}

fn too_long() -> Kind {
    Kind::Invalid(format!("it has a label or a word of more than {MAX_TOKEN} bytes; shorten it"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(text: &str) -> Vec<(&str, String)> {
        let what = |it: &Annotation| match &it.kind {
            Kind::Invalid(why) => why.clone(),
            kind => kind.condition().unwrap().to_string(),
        };
        read("A.sol", text, &Macros::standard()).iter().map(|it| (it.span.text(text), what(it))).collect()
    }

    #[test]
    fn annotations_span_lines_in_each_kind_of_documentation() {
        for end in ["\n", "\r\n", "\r"] {
            let text = format!(
                "/// é{end}/// #assert a >{end}///  b; #assert c;{end}/** @custom:scribble #assert d{end} * * e; */ f();"
            );
            assert_eq!(Vec::from_iter(found(&text).into_iter().map(|it| it.1)), ["a > b", "c", "d * e"], "{end:?}");
        }
    }

    #[test]
    fn prose_and_ordinary_comments_are_not_annotations() {
        assert_eq!(
            found(
                "// /// #assert a;\n/// as in ` #assert a;`\n/// # Usage\n/// see #assert and #12\nf('/// #assert a;');"
            ),
            []
        );
    }

    #[test]
    fn an_error_does_not_affect_other_annotations() {
        let expected = [
            ("#invarient x;", "`#invarient` is not an annotation; did you mean `#invariant`?"),
            ("#assert a", "expected `;` at its end"),
            ("#assert b;", "b"),
        ];
        assert_eq!(
            found("/// #invarient x;\n/// #assert a\n/// #assert b;\nf();"),
            expected.map(|(a, b)| (a, b.to_owned()))
        );
    }

    #[test]
    fn an_annotation_may_follow_a_tag_or_prose() {
        let text = "/// @dev #assert a;\n/// @notice Sets it. #assert b;\nf();";
        assert_eq!(Vec::from_iter(found(text).into_iter().map(|it| it.1)), ["a", "b"]);
    }

    #[test]
    fn a_huge_label_is_one_short_error() {
        let text = format!("/// #assert \"{}\" a;\n/// #assert b;\nf();", "é #assert ".repeat(100_000));
        let expected =
            [("#assert", "it has a label or a word of more than 1000 bytes; shorten it"), ("#assert b;", "b")];
        assert_eq!(found(&text), expected.map(|(a, b)| (a, b.to_owned())));
    }

    #[test]
    fn a_contract_over_the_limit_leaves_room_for_the_next() {
        let text =
            format!("{}contract A {{}}\n/// #invariant b;\ncontract B {{}}", "/// #invariant a;\n".repeat(5_000));
        let all = found(&text);
        assert!(
            matches!(&all[MAX_PER_CONTRACT..], [(_, limit), (_, next)] if limit.contains("only the first") && next == "b")
        );
    }
}
