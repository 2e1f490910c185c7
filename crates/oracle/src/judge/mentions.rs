//! [`Mentions`] over-approximates, from identifiers, which functions call a function or may raise a state variable.

use crate::{
    compile::{Build, ContractId, NodeKind, SourceRange},
    syntax::Definition,
};
use std::collections::BTreeSet;

/// The functions and modifiers in the code of some contracts.
pub(super) struct Mentions<'a>(Vec<Function<'a>>);

pub(super) struct Function<'a> {
    pub(super) range: SourceRange,
    /// Whether a transaction or a deployment can start here.
    pub(super) is_entry: bool,
    is_view: bool,
    name: &'a str,
    words: Vec<&'a str>,
}

impl<'a> Mentions<'a> {
    pub(super) fn of(build: &'a Build, contracts: impl Iterator<Item = ContractId>) -> Self {
        let codes = contracts.map(|id| build.contract(id)).flat_map(|it| [&it.creation, &it.runtime]);
        let ranges =
            BTreeSet::from_iter(codes.flat_map(|code| code.map.iter()).filter_map(|it| Some((it.source?, it.span))));
        let mut seen = BTreeSet::new();
        let functions = ranges.into_iter().filter_map(|(id, span)| {
            let source = build.source(id);
            let node =
                source.ast.function_at(span).filter(|it| it.kind != NodeKind::Getter && seen.insert((id, it.span)))?;
            let definition = Definition::at(&source.text, node.span);
            let is_any = |keywords: &[&str]| keywords.iter().any(|it| definition.is(it));
            Some(Function {
                range: (id, node.span),
                is_entry: is_any(&["constructor"]) || !is_any(&["internal", "private", "modifier"]),
                // A view may return a storage pointer to a function that writes through it.
                is_view: is_any(&["view", "pure", "constant"]) && !is_any(&["storage"]),
                name: &node.name,
                words: definition.words().collect(),
            })
        });
        Self(functions.collect())
    }

    /// The functions that meet a condition, and all their direct and indirect callers.
    pub(super) fn with_callers(&self, is_sought: impl Fn(&Function<'a>) -> bool) -> Vec<&Function<'a>> {
        let (mut found, mut rest): (Vec<_>, Vec<_>) = self.0.iter().partition(|it| is_sought(it));
        let mut next = 0;
        while let Some(name) = found.get(next).map(|it| it.name) {
            found.extend(rest.extract_if(.., |it| it.words.contains(&name)));
            next += 1;
        }
        found
    }
}

impl Function<'_> {
    /// Whether the function's own code may raise a variable from zero. Dividing by it and subtracting from it cannot.
    pub(super) fn may_raise(&self, variable: &str) -> bool {
        let raises = |it: &[&str]| it[1] == variable && !matches!(it, ["/" | "%", ..] | [_, _, "-"]);
        !self.is_view && (self.words.contains(&"sstore") || self.words.windows(3).any(raises))
    }
}
