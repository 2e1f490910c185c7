//! The words that can be typed in an annotation.

use super::{
    comment_blocks::{Block, blocks, is_documentation, lines, without_tag},
    keywords::{BUILT_INS, CONTRACT_RULES, FUNCTION_RULES, KEYWORDS, Target, is_keyword},
    lexer::{is_word, tokens},
    visible::{NameKind, Visible, VisibleName},
};
use bellwether_syntax::Span;

/// The completions at an offset of a source, the nearest first, and the number of characters before it that they replace.
/// `None` outside of an annotation.
pub fn annotation_completions<'a>(
    source: &'a str,
    cursor: usize,
    imported: impl IntoIterator<Item = &'a str>,
) -> Option<(usize, Vec<VisibleName<'a>>)> {
    let block = blocks(source).into_iter().rfind(|block| (block.start() as usize) < cursor)?;
    let comment =
        block.comments.iter().find(|comment| (comment.start as usize..=comment.end as usize).contains(&cursor))?;
    let typed = block
        .documentation
        .get(..cursor - block.start() as usize)
        .filter(|_| is_documentation(comment.text(source)))?;
    let before = typed.trim_end_matches(is_word);
    let word = |name, detail: &str| VisibleName { name, kind: NameKind::Keyword, detail: detail.to_owned() };
    let length = typed.len() - before.len();
    if without_tag(lines(before).last()?.1) == "#" {
        let target = target_of(&block);
        let fitting = KEYWORDS.iter().filter(|(_, targets, _)| targets.contains(&target));
        return Some((length, fitting.map(|(name, _, detail)| word(name, detail)).collect()));
    }
    let starts_annotation = |at: &usize| before[at + 1..].split(|it| !is_word(it)).next().is_some_and(is_keyword);
    let start = before.rmatch_indices('#').map(|(at, _)| at).find(starts_annotation)?;
    if tokens(before, start).any(|it| it.text == ";" || it.text.starts_with(['"', '\'']) && it.string().is_none()) {
        return None;
    }
    let (visible, anchor) = (Visible::new(source, imported), block.anchor as usize);
    if let Some(base) = before[start..].strip_suffix('.').filter(|it| !it.ends_with('.')) {
        return Some((length, visible.members(anchor, base)));
    }
    let keyword = tokens(before, start + 1).next()?.text;
    // Neovim does not filter by a prefix that has no letter.
    let sign = typed[before.len()..].chars().next().filter(|letter| !letter.is_alphanumeric());
    let is_allowed = |it: &VisibleName<'_>| match it.name {
        name if sign.is_some_and(|sign| !name.starts_with(sign)) => false,
        "$result" => keyword == "if_succeeds" && block.precedes(&["function"]),
        "old" => keyword.starts_with("if_"),
        _ => it.kind != NameKind::Function || !it.detail.contains(" external"),
    };
    let bound = visible.bound_names(block.start() as usize + start..cursor);
    let built_ins = BUILT_INS.iter().map(|(name, detail)| word(name, detail));
    Some((length, bound.into_iter().chain(visible.names(anchor)).chain(built_ins).filter(is_allowed).collect()))
}

fn target_of(block: &Block<'_>) -> Target {
    if block.precedes(&["contract", "abstract", "interface", "library"]) {
        Target::Contract
    } else if block.precedes(&["function", "constructor", "receive", "fallback"]) {
        Target::Function
    } else {
        Target::Other
    }
}

/// The common rules that fit where a keyword is typed, each with its title and its snippet.
pub fn annotation_snippets(source: &str, cursor: usize) -> &'static [(&'static str, &'static str)] {
    let is_keyword = source.get(..cursor).is_some_and(|typed| typed.trim_end_matches(is_word).ends_with('#'));
    match blocks(source).into_iter().rfind(|block| is_keyword && (block.start() as usize) < cursor) {
        Some(block) if block.precedes(&["contract", "abstract"]) => CONTRACT_RULES,
        Some(block) if block.precedes(&["function"]) => FUNCTION_RULES,
        _ => &[],
    }
}

/// The keyword or name at an offset in an annotation, if something is known about it.
pub fn annotation_word<'a>(
    source: &'a str,
    cursor: usize,
    imported: impl IntoIterator<Item = &'a str>,
) -> Option<(Span, VisibleName<'a>)> {
    let end = source.len() - source.get(cursor..)?.trim_start_matches('#').trim_start_matches(is_word).len();
    let (length, names) = annotation_completions(source, end, imported)?;
    let span = Span::new((end - length) as u32, end as u32);
    Some((span, names.into_iter().find(|it| it.name == span.text(source) && !it.detail.is_empty())?))
}

#[cfg(test)]
mod tests {
    use super::*;

    const BASE: &str = "contract Base { uint private supply; function hidden() private view {}
        /// @custom:storage-location erc7201:base
        struct Main { uint cap; } }";

    fn completed(comment: &str) -> Option<String> {
        let start = format!("contract A is Base {{ struct P {{ uint debt; }} mapping(address => P) all;\n{comment}");
        let source = format!("{start}\nfunction f(uint n) external {{}} function g(uint m) external view {{}} }}");
        let (_, names) = annotation_completions(&source, start.len(), [BASE])?;
        Some(Vec::from_iter(names.iter().map(|name| name.name)).join(" "))
    }

    #[test]
    fn keywords_names_and_members_complete() {
        for (comment, start) in [
            ("/// @dev #if_s", "if_succeeds succeeds_if"),
            ("/// #if_succeeds forall (address a in all)\n/// su", "a n P all supply Main cap A msg"),
            ("/// #if_succeeds 1 < old(all[msg.sender].", "debt"),
            ("/// #if_succeeds this.", "g"),
            ("/// #if_succeeds $", "$result"),
            ("/// #if_succeeds msg.s", "sender"),
        ] {
            let found = completed(comment).unwrap();
            assert!(found.starts_with(start), "{comment}: {found}");
        }
    }

    #[test]
    fn only_keywords_that_fit_the_next_code_complete() {
        for (code, offered, left_out) in [
            ("contract A {}", "invariant", "assert"),
            ("function f() external {}", "succeeds_if", "invariant"),
            ("uint total;", "if_updated", "reverts_if"),
        ] {
            let source = format!("/// #\n{code}");
            let (_, names) = annotation_completions(&source, "/// #".len(), []).unwrap();
            let has = |keyword: &str| names.iter().any(|it| it.name == keyword);
            assert!(has(offered) && !has(left_out), "{code}");
        }
    }

    #[test]
    fn nothing_completes_in_prose_or_in_a_label() {
        for comment in ["/// # Heading", "// #", "/// #assert a; b", "/// #assert \"the "] {
            assert_eq!(completed(comment), None, "{comment}");
        }
    }
}
