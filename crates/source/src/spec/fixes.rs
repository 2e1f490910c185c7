//! An [`AnnotationFix`] turns a near miss into an annotation, corrects a name or a `;` in one, or moves one that stops solc.

use super::{
    comment_blocks::{Block, blocks, is_documentation, lines, without_markers},
    comments::{Found, scan},
    lexer::tokens,
    near_miss::NearMiss,
    unknown_name,
};
use bellwether_syntax::Span;
use bellwether_syntax::edits::line_break;

const INHERITDOC: &str = "@inheritdoc";

/// The edits of a quick fix.
#[derive(Debug)]
pub struct AnnotationFix {
    /// The annotation.
    pub span: Span,
    /// The name of the action.
    pub title: String,
    /// Replacements in the source, in order.
    pub edits: Vec<(Span, String)>,
}

impl AnnotationFix {
    /// The fixes for the near misses of a source, which need not compile.
    pub fn of_near_misses(source: &str) -> Vec<Self> {
        let of_block = |block: Block<'_>| {
            // solc rejects documentation before most other code, and a second comment would replace the NatSpec.
            let may_document = block.documentation.trim_start().chars().next().is_none_or(|letter| letter == '#')
                && !block.documentation.contains('@')
                && block.precedes(&["contract", "abstract", "interface", "library", "function", "constructor"]);
            Vec::from_iter(scan(&block).into_iter().filter_map(|(span, found)| match found {
                Found::NearMiss(miss) => {
                    Self::of_near_miss(&block, span, &miss, if may_document { "///" } else { "////" })
                }
                Found::Annotation(_) => None,
            }))
        };
        blocks(source).into_iter().flat_map(of_block).collect()
    }

    /// The fixes for the annotations that follow `@inheritdoc` in one NatSpec comment. solc takes them for a part of the base's name.
    pub fn of_inherited_documentation(source: &str) -> Vec<Self> {
        blocks(source).iter().filter_map(Self::out_of_natspec).collect()
    }

    /// Moves the annotations between `@inheritdoc` and the next tag to line comments before the code.
    fn out_of_natspec(block: &Block<'_>) -> Option<Self> {
        let tag = block.documentation.find(INHERITDOC)? + INHERITDOC.len();
        let end = block.documentation[tag..].find('@').map_or(block.documentation.len(), |next| tag + next);
        let (source, name) = (block.source, block.span(tag..end));
        let line = source[..block.anchor as usize].rsplit(['\n', '\r']).next()?;
        let indent = &line[..line.len() - line.trim_start().len()];
        let line_end = if source.contains("\r\n") { "\r\n" } else { "\n" };

        let mut edits = Vec::new();
        let mut moved = String::new();
        for (span, found) in scan(block) {
            let comment =
                block.comments.iter().find(|comment| comment.start <= span.start && span.start < comment.end)?;
            if !matches!(found, Found::Annotation(_))
                || !name.contains(span)
                || comment.text(source).starts_with("////")
            {
                continue;
            }
            let text = &block.documentation[(span.start - block.start()) as usize..(span.end - block.start()) as usize];
            moved += &format!("//// {}{line_end}{indent}", Vec::from_iter(text.lines().map(str::trim)).join(" "));
            // A line that holds nothing else goes too.
            let kept = source[..span.start as usize].trim_end_matches([' ', '\t', '/', '*']);
            let is_opening = comment.text(source).starts_with("/*") && comment.start as usize >= kept.len();
            let starts_line = kept.ends_with(['\n', '\r']) && !is_opening;
            let start = if starts_line { kept.trim_end_matches(['\n', '\r']).len() as u32 } else { span.start };
            edits.push((Span::new(start, span.end), String::new()));
        }
        edits.first()?;
        edits.push((Span::new(block.anchor, block.anchor), moved));
        let span = Span::new(block.start(), block.anchor);
        Some(Self { span, title: "Move the annotation out of the NatSpec".to_owned(), edits })
    }

    /// The fix for the annotation at `span`, if it only lacks its `;`, or if its error proposes another name.
    pub fn of_error(source: &str, span: Span, error: &str) -> Option<Self> {
        let rest = source.get(span.end as usize..)?.trim_start_matches([' ', '\t']);
        if error.contains("expected `;`") && (rest.starts_with(['\r', '\n']) || rest.starts_with("*/")) {
            let edits = vec![(Span::new(span.end, span.end), ";".to_owned())];
            return Some(Self { span, title: "Add the missing ;".to_owned(), edits });
        }
        let (wrong, right) = unknown_name::proposal(error)?;
        let uses =
            tokens(source.get(..span.end as usize)?, span.start as usize).skip(2).filter(|token| token.text == wrong);
        let edits =
            Vec::from_iter(uses.map(|used| (Span::new(used.start as u32, used.end() as u32), right.to_owned())));
        (!edits.is_empty()).then(|| Self { span, title: format!("Change {wrong} to {right}"), edits })
    }

    fn of_near_miss(block: &Block<'_>, span: Span, miss: &NearMiss, slashes: &str) -> Option<Self> {
        let keyword = format!("#{}", miss.keyword?);
        let title = format!("Check this comment as {keyword}");
        let mut edits = vec![(block.span(miss.head.clone()), keyword.clone())];
        edits.extend(miss.lacks_semicolon.then(|| (Span::new(span.end, span.end), ";".to_owned())));
        let later = &block.comments[block.comments.partition_point(|comment| comment.end <= span.start)..];
        for comment in later.iter().take_while(|it| it.start < span.end) {
            let (text, opening) = (comment.text(block.source), Span::new(comment.start, comment.start + 2));
            match text {
                _ if is_documentation(text) => {}
                _ if text.starts_with("//") => edits.push((opening, slashes.to_owned())),
                _ if slashes == "///" => edits.push((opening, "/**".to_owned())),
                _ => {
                    // Only line comments can hold an annotation here, so it moves out of the block comment.
                    if !comment.contains(span) {
                        return None;
                    }
                    let words = Vec::from_iter(lines(&block.plain[miss.head.end..miss.end]).map(|(_, it)| it.trim()));
                    let end = if miss.lacks_semicolon { ";" } else { "" };
                    let moved = format!(
                        "{slashes} {keyword} {}{end}{}",
                        words.join(" "),
                        line_break(block.source, comment.start as usize)
                    );
                    let is_alone = text.len() < 2 * span.len() as usize + 16
                        && without_markers(text).trim().len() == span.len() as usize;
                    let next = block.source.len() - block.source[comment.end as usize..].trim_start().len();
                    edits = match is_alone {
                        true => vec![(Span::new(comment.start, next as u32), moved)],
                        false => vec![(Span::new(comment.start, comment.start), moved), (span, String::new())],
                    };
                }
            }
        }
        edits.sort();
        Some(Self { span, title, edits })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::spec::{comments::read, macros::Macros};
    use proptest::prelude::*;

    fn applied(source: &str, fix: &AnnotationFix) -> String {
        fix.edits.iter().rfold(source.to_owned(), |mut text, (span, new)| {
            text.replace_range(span.start as usize..span.end as usize, new);
            text
        })
    }

    #[test]
    fn a_fixed_near_miss_is_an_annotation() {
        for (before, after, code) in [
            ("// #if_succeeds a <\n// b;", "/// #if_succeeds a <\n/// b;", "function"),
            ("/// if_succeeds {:msg \"m\"} a;", "/// #if_succeeds {:msg \"m\"} a;", "function"),
            ("/// @dev #if succeeds a > 1", "/// @dev #if_succeeds a > 1;", "function"),
            ("//ifSucceeds a;", "///#if_succeeds a;", "function"),
            ("/// #ensures a;", "/// #if_succeeds a;", "function"),
            ("/// @invariant a == b;", "/// #invariant a == b;", "contract"),
            ("/* #Invarient a; */", "/** #invariant a; */", "contract"),
            ("/** Doc. */\n// #invariant a;", "/** Doc. */\n//// #invariant a;", "contract"),
            ("/* #assert a; */", "//// #assert a;", "uint x;"),
        ] {
            let source = format!("{before}\n{code}");
            let fixed = applied(&source, &AnnotationFix::of_near_misses(&source)[0]);
            assert_eq!(fixed, format!("{after}\n{code}"));
            assert!(matches!(&read("A", &fixed, &Macros::standard())[..], [only] if only.kind.condition().is_some()));
        }
    }

    #[test]
    fn an_annotation_moves_out_of_inherited_documentation() {
        for (before, after) in [
            ("/// @inheritdoc I\n  /// #if_succeeds a <\n  /// b;", "/// @inheritdoc I\n  //// #if_succeeds a < b;"),
            ("/// @inheritdoc I #if_succeeds a;", "/// @inheritdoc I \n  //// #if_succeeds a;"),
            ("/**\n * @inheritdoc I\n * #if_succeeds a;\n */", "/**\n * @inheritdoc I\n */\n  //// #if_succeeds a;"),
        ] {
            let source = format!("{before}\n  function");
            let fixed = applied(&source, &AnnotationFix::of_inherited_documentation(&source)[0]);
            assert_eq!(fixed, format!("{after}\n  function"));
            assert!(AnnotationFix::of_inherited_documentation(&fixed).is_empty());
        }
        assert!(AnnotationFix::of_inherited_documentation("/// @inheritdoc I\n/// @dev #if_succeeds a;\n").is_empty());
    }

    #[test]
    fn prose_and_commented_out_code_are_no_near_misses() {
        for comment in [
            "// require(a > 0);",
            "/// assert(a == b);",
            "// let x := 1;",
            "// invariant a == b;",
            "/// Invariant: a == b;",
            "/// invariant holds;",
            "/// #Invariants",
            "/// #required for a > 0",
            "/// reverts if a > b;",
            "// #define N 5",
            "/// #1 a > b;",
            "/// @custom:invariant a == b",
            "// /// #invariant a;",
        ] {
            assert_eq!(read("A", &format!("{comment}\ncontract A {{}}"), &Macros::standard()), [], "{comment}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            failure_persistence: None, rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default()
        })]

        #[test]
        fn edits_are_disjoint_and_change_the_source(
            source in r"((//|///|/\*|/\*\*) ?[#@]?(assert|if_suceeds)( a| a>1|é|;|\r\n|\n|\*/){0,5}){1,4}"
        ) {
            for fix in AnnotationFix::of_near_misses(&source) {
                prop_assert!(fix.edits.windows(2).all(|pair| pair[0].0.end <= pair[1].0.start));
                prop_assert_ne!(&applied(&source, &fix), &source);
            }
        }
    }
}
