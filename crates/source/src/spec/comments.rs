//! Finds the annotations in the comments of a source.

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
use std::cell::LazyCell;

const TAG: &str = "@custom:scribble";
/// The most annotations that are checked in one contract, and in one file. They bound solc's time.
const MAX_PER_CONTRACT: usize = 256;
const MAX_PER_FILE: usize = 1_024;
/// The longest label, name or literal, in bytes.
const MAX_TOKEN: usize = 1_000;

/// The annotations of a source, with macros expanded. A syntax error, a near miss and the first annotation of each contract
/// that is over a limit are [`Kind::Invalid`].
pub(crate) fn read(file: &str, text: &str, macros: &Macros<'_>) -> Vec<Annotation> {
    let ends = LazyCell::new(|| {
        let closing = syntax::tokens::tokens(text).into_iter().filter(|token| (token.text, token.depth) == ("}", 0));
        Vec::from_iter(closing.map(|it| it.start as u32))
    });
    let (mut all, mut contract, mut first, mut is_full) = (Vec::new(), 0, 0, false);
    for block in blocks(text) {
        for (span, found) in scan(&block) {
            let owner = ends.partition_point(|end| *end < block.anchor);
            if owner != contract {
                (contract, first, is_full) = (owner, all.len(), false);
            }
            if is_full {
                break;
            }
            let (kind, message) = match found {
                Found::Annotation(parsed) => (parsed.kind, parsed.message),
                Found::NearMiss(miss) => (Kind::Invalid(miss.message), None),
            };
            let id = AnnotationId::new(file, 0);
            for mut it in macros.expand(Annotation { id, span, anchor: block.anchor, member: None, message, kind }) {
                is_full = all.len() - first >= MAX_PER_CONTRACT || all.len() >= MAX_PER_FILE;
                if is_full {
                    let why = format!(
                        "only the first {MAX_PER_CONTRACT} annotations of a contract and {MAX_PER_FILE} of a file are \
                         checked; join this and the later ones with `&&`, or move them to a base contract in another file"
                    );
                    all.push(Annotation { kind: Kind::Invalid(why), ..it });
                    break;
                }
                if it.message.take_if(|label| label.len() > MAX_TOKEN).is_some() {
                    it.kind = too_long();
                }
                all.push(it);
            }
        }
    }
    (0..=u16::MAX).zip(all).map(|(index, it)| Annotation { id: AnnotationId::new(file, index), ..it }).collect()
}

pub(super) enum Found {
    Annotation(Parsed),
    NearMiss(NearMiss),
}

/// The annotations and near misses of a block, in order, with their spans in the source.
pub(super) fn scan(block: &Block<'_>) -> Vec<(Span, Found)> {
    let mut found = Vec::new();
    for (text, is_doc) in [(&block.documentation, true), (&block.plain, false)] {
        let mut from = 0;
        for (start, line) in lines(text) {
            let (head, end) = (start + line.len() - without_tag(line).len(), start + line.len());
            if let Some(miss) = (head >= from).then(|| NearMiss::at(block, is_doc, head..end)).flatten() {
                from = miss.end;
                found.push((block.span(head..from), Found::NearMiss(miss)));
            }
            // A second pair of slashes comments an annotation out.
            if !is_doc || text[head..].starts_with("//") {
                continue;
            }
            let mut is_quoted = false;
            for (at, sign) in line.match_indices(['#', '`']).map(|(at, sign)| (start + at, sign)) {
                is_quoted ^= sign == "`" && at >= from;
                if sign == "`" || is_quoted || at < from {
                    continue;
                }
                let is_first = at == head || from > start && text[from..at].trim_start().is_empty();
                if let Some(parsed) = parsed(text, at, is_first) {
                    from = if parsed.kind == too_long() { end } else { at + parsed.end };
                    found.push((block.span(at..at + parsed.end), Found::Annotation(parsed)));
                }
            }
        }
    }
    found.sort_by_key(|(span, _)| *span);
    found
}

/// Parses the annotation at a `#`, unless the `#` is part of prose. Its end is counted from the `#`.
fn parsed(comment: &str, start: usize, is_first: bool) -> Option<Parsed> {
    let (before, text) = (&comment[..start], window(comment, start));
    let word = text[1..].split(|it| !is_word(it)).next().unwrap_or_default();
    let is_tagged = before.trim_end().ends_with(TAG);
    if !is_tagged && (!is_keyword(word) || !is_first && !before.ends_with(char::is_whitespace)) {
        return None;
    }
    if tokens(text, 1).take_while(|token| !matches!(token.text, ";" | "#")).any(|token| token.text.len() > MAX_TOKEN) {
        return Some(Parsed { kind: too_long(), message: None, end: 1 + word.len() });
    }
    match parse(text, 0) {
        Ok(parsed) => Some(parsed),
        Err(SyntaxError { message, end }) => {
            let is_code = lines(text).next().is_some_and(|(_, line)| line.contains(['=', '<', '>', '{']));
            (is_first || is_tagged || is_code).then_some(Parsed { kind: Kind::Invalid(message), message: None, end })
        }
    }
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
