//! The mistakes in annotations that show without a compiler, so that an editor can mark them before a save.

use super::{
    annotation::{AssignedStep, Kind},
    comment_blocks::blocks,
    comments::{Found, scan},
    expression::Expression,
    keywords::BUILT_INS,
    lexer::tokens,
    visible::Visible,
};
use crate::project::suggestion;
use bellwether_syntax::{Span, tokens::tokens as code_tokens};
use std::collections::BTreeSet;

/// Solidity's own names, apart from those of integer and bytes types.
const GLOBALS: &str = "abi addmod blobhash block blockhash bool ecrecover gasleft keccak256 msg mulmod now ripemd160 sha256 string super this tx";

/// The syntax errors, near misses and unknown names, each with the span of its annotation. A name counts as unknown only if neither the code
/// nor its imports have that word: solc decides what is visible.
pub fn annotation_mistakes<'a>(source: &'a str, imported: impl IntoIterator<Item = &'a str>) -> Vec<(Span, String)> {
    let mut annotations = Vec::new();
    for block in blocks(source) {
        annotations.extend(scan(&block).into_iter().map(|(span, found)| match found {
            Found::Annotation(parsed) => (span, block.anchor as usize, parsed.kind),
            Found::NearMiss(miss) => (span, block.anchor as usize, Kind::Invalid(miss.message)),
        }));
    }
    if annotations.is_empty() {
        return Vec::new();
    }
    let imported = Vec::from_iter(imported.into_iter().filter(|text| *text != source));
    let mut known = BTreeSet::from_iter(code_tokens(source).into_iter().map(|token| token.text));
    known.extend(GLOBALS.split(' ').chain(BUILT_INS.iter().map(|(name, _)| *name)));
    known.extend(annotations.iter().flat_map(|(.., kind)| declared(kind)));
    let is_known = |name: &str| known.contains(name) || imported.iter().any(|text| text.contains(name));

    let visible = Visible::new(source, imported.iter().copied());
    let mistake = |(span, anchor, kind): &(Span, usize, Kind)| {
        if let Kind::Invalid(message) = kind {
            return Some((*span, message.clone()));
        }
        let describe = |part: &Expression| match part {
            // Some members are built in, so only one that is close to a declared member counts as misspelt.
            Expression::Member(base, member) if !is_known(member) => {
                let members = visible.members(*anchor, &base.to_string());
                let near = suggestion(member, members.iter().map(|it| it.name));
                let is_misspelt = !near.is_empty() && members.iter().all(|it| it.name != member);
                is_misspelt.then(|| format!("`{member}` is not a member of `{base}`{near}"))
            }
            _ => {
                let name = part.name().filter(|name| !part.is_conversion() && !is_known(name))?;
                let names = visible.names(*anchor);
                let near = suggestion(name, names.iter().map(|it| it.name).chain(BUILT_INS.iter().map(|it| it.0)));
                Some(format!("`{name}` is not declared{near}"))
            }
        };
        Some((*span, kind.all_parts().into_iter().find_map(describe)?))
    };
    annotations.iter().filter_map(mistake).collect()
}

/// The word that the error of the annotation at `span` is about, or else the annotation.
pub fn wrong_word(source: &str, span: Span, error: &str) -> Span {
    let of_token = |token: super::lexer::Token<'_>| Span::new(token.start as u32, token.end() as u32);
    let own = || tokens(&source[..span.end as usize], span.start as usize).skip(2);
    let line_end = source[span.end as usize..].find(['\n', '\r']).map_or(source.len(), |end| span.end as usize + end);
    let unexpected = error.rsplit_once(" before `").and_then(|(_, word)| word.strip_suffix('`'));
    let token = if error.contains("expected ") {
        let next = tokens(&source[..line_end], span.end as usize).next().filter(|token| Some(token.text) == unexpected);
        next.or_else(|| own().last())
    } else {
        error.split('`').nth(1).and_then(|word| own().find(|token| token.text == word))
    };
    token.map_or(span, of_token)
}

/// The names that an annotation defines or binds.
fn declared(kind: &Kind) -> Vec<&str> {
    let mut names = Vec::from_iter(kind.all_parts().into_iter().flat_map(Expression::binds).map(String::as_str));
    match kind {
        Kind::Let(name, _) | Kind::Const { name, .. } | Kind::Ghost { name, .. } => names.push(name),
        Kind::Define { name, parameters, .. } => {
            names.extend(parameters.iter().map(|(_, name)| name.as_str()).chain([name.as_str()]));
        }
        Kind::IfAssigned(path, _) => names.extend(path.iter().map(|step| match step {
            AssignedStep::Index(name) | AssignedStep::Member(name) => name.as_str(),
        })),
        _ => {}
    }
    names
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn marked(comment: &str) -> Vec<(String, String)> {
        let source =
            format!("{comment}\ncontract A is Base {{ uint256 total; struct Tab {{ uint256 amount; }} Tab[] tabs; }}");
        let mistakes = annotation_mistakes(&source, ["contract Base { uint256 cap; }"]).into_iter();
        mistakes.map(|(span, error)| (wrong_word(&source, span, &error).text(&source).to_owned(), error)).collect()
    }

    #[test]
    fn a_mistake_is_marked_at_its_word() {
        for (comment, word, error) in [
            ("/// #invariant 0 < totl;", "totl", "`totl` is not declared; did you mean `total`?"),
            (
                "/// #invariant sum(tabs.amout) > 0;",
                "amout",
                "`amout` is not a member of `tabs`; did you mean `amount`?",
            ),
            ("/// #invariant total > 0", "0", "expected `;` at its end"),
            ("/// #invariant total > 0\n/// @notice", "0", "expected `;` before `@`"),
            ("/// #invariant total > );", ")", "expected an expression before `)`"),
        ] {
            assert_eq!(marked(comment), [(word.to_owned(), error.to_owned())]);
        }
    }

    #[test]
    fn a_misspelt_keyword_is_marked() {
        let marks = marked("/// #invarient total > 0;");
        assert!(matches!(&marks[..], [(_, error)] if error.contains("#invariant")), "{marks:?}");
    }

    #[test]
    fn bound_inherited_and_built_in_names_are_known() {
        let comment = "/// #define half(uint256 whole) uint256 = whole / 2;
            /// #invariant forall (uint256 i in 0...3) let j := i in half(j) <= cap + uint8(block.number) + type(int64).max;";
        assert_eq!(marked(comment), []);
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            failure_persistence: None, rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default()
        })]

        #[test]
        fn a_half_typed_annotation_has_at_most_one_mark(length in 0_usize..90) {
            let whole = "/// #invariant {:msg \"é\"} forall (uint256 i in 0...3) total > old(i) ? 1.5 ether : cap;";
            prop_assert!(marked(&String::from_iter(whole.chars().take(length))).len() <= 1);
        }
    }
}
