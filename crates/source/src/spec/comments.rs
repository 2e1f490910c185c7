//! Finds the annotations in the documentation comments of a source.

use super::{
    annotation::{Annotation, AnnotationId, Kind},
    lexer::is_word,
    macros::Macros,
    parser::{Parsed, SyntaxError, parse},
};
use crate::syntax::{Comments, Span};
use std::collections::BTreeMap;

/// The keywords and their descriptions.
pub(super) const KEYWORDS: [(&str, &str); 11] = [
    ("invariant", "Holds after every call of the contract"),
    ("if_succeeds", "Holds after the function or statement succeeds"),
    ("if_updated", "Holds after every write to the variable"),
    ("if_assigned", "Holds after an assignment to this part of the variable"),
    ("assert", "Holds before the statement"),
    ("let", "Names a value for later annotations in the block"),
    ("define", "Defines a function for annotations"),
    ("const", "Defines a constant for annotations"),
    ("macro", "Applies a set of annotations"),
    ("require", "Makes the fuzzer discard calls for which it is false"),
    ("try", "Makes the fuzzer try to make it true"),
];
const TAG: &str = "@custom:scribble";
/// The maximum number of annotations per file.
const MAX_ANNOTATIONS: usize = 4_096;

/// The annotations of a source, with macros expanded. An annotation with a syntax error is [`Kind::Invalid`].
pub(crate) fn read(file: &str, text: &str, macros: &Macros<'_>) -> Vec<Annotation> {
    let mut all = Vec::new();
    for (anchor, (offset, comment)) in documentation(text) {
        let mut from = 0;
        while let Some(start) = comment[from..].find('#').map(|at| from + at) {
            let Some(Parsed { kind, message, end }) = parsed(&comment, from, start) else {
                from = start + 1;
                continue;
            };
            from = end;
            let span = Span::new(offset + start as u32, offset + end as u32);
            let written = Annotation { id: AnnotationId::new(file, 0), span, anchor, member: None, message, kind };
            all.extend(macros.expand(written));
        }
    }
    if let Some(last) = all.get_mut(MAX_ANNOTATIONS) {
        last.kind = Kind::Invalid(format!("only the first {MAX_ANNOTATIONS} annotations of a file are read"));
    }
    let numbered = (0..=MAX_ANNOTATIONS as u16).zip(all);
    numbered.map(|(index, it)| Annotation { id: AnnotationId::new(file, index), ..it }).collect()
}

/// Parses the annotation at a `#`, unless the `#` is part of prose. The text before `from` is already parsed.
fn parsed(comment: &str, from: usize, start: usize) -> Option<Parsed> {
    let line = comment[..start].rfind(['\n', '\r']).map_or(0, |at| at + 1);
    let before = comment[if comment[..from].ends_with(';') { line.max(from) } else { line }..start].trim();
    let is_tagged = before.ends_with(TAG);
    let word = comment[start + 1..].split(|it| !is_word(it)).next().unwrap_or_default();
    if !is_tagged && !before.is_empty() {
        return None;
    }
    let invalid = |SyntaxError { message, end }| Parsed { kind: Kind::Invalid(message), message: None, end };
    let distances = KEYWORDS.iter().map(|(keyword, _)| (strsim::levenshtein(word, keyword), keyword));
    match distances.min()? {
        (1..=2, keyword) if keyword.len() > 6 => {
            let message = format!("`#{word}` is not an annotation; did you mean `#{keyword}`?");
            Some(invalid(SyntaxError { message, end: start + 1 + word.len() }))
        }
        (distance, _) => (distance == 0 || is_tagged).then(|| parse(comment, start).unwrap_or_else(invalid)),
    }
}

/// The comment blocks that contain a `#`, keyed by the offset of the code that follows. Each has its own offset, and
/// its text with the comment markers blanked.
fn documentation(text: &str) -> BTreeMap<u32, (u32, String)> {
    let mut blocks = BTreeMap::new();
    if !text.contains('#') {
        return blocks;
    }
    let comments = Comments::of(text);
    let spans = Vec::from_iter(comments.spans());
    for run in spans.chunk_by(|one, next| Span::new(one.end, next.start).text(text).trim().is_empty()) {
        let (start, end) = (run[0].start, run[run.len() - 1].end);
        if !Span::new(start, end).text(text).contains('#') {
            continue;
        }
        let mut block = String::new();
        for comment in run {
            block.push_str(Span::new(start + block.len() as u32, comment.start).text(text));
            block.push_str(&without_markers(comment.text(text)));
        }
        let anchor = text.len() - text[end as usize..].trim_start().len();
        blocks.insert(anchor as u32, (start, block));
    }
    blocks
}

/// Blanks the comment markers, preserving the length. A non-doc comment becomes all spaces.
fn without_markers(comment: &str) -> String {
    let blank = |line: &str, markers: &[char]| {
        let rest = line.trim_start_matches([' ', '\t']).trim_start_matches(markers);
        " ".repeat(line.len() - rest.len()) + rest
    };
    match comment.strip_prefix("/**").and_then(|rest| rest.strip_suffix("*/")) {
        Some(inside) => {
            format!("   {}  ", String::from_iter(inside.split_inclusive(['\n', '\r']).map(|line| blank(line, &['*']))))
        }
        None if comment.starts_with("///") => blank(comment, &['/']),
        None => " ".repeat(comment.len()),
    }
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
            found("// #assert a;\n/* #assert a; */\n/// # Usage\n/// see #assert and #12\nf('/// #assert a;');"),
            []
        );
    }

    #[test]
    fn an_error_does_not_affect_other_annotations() {
        let expected = [
            ("#invarient", "`#invarient` is not an annotation; did you mean `#invariant`?"),
            ("#assert a", "expected `;` at its end"),
            ("#assert b;", "b"),
        ];
        assert_eq!(
            found("/// #invarient x;\n/// #assert a\n/// #assert b;\nf();"),
            expected.map(|(a, b)| (a, b.to_owned()))
        );
    }
}
