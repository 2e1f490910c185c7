//! Finds the lines that use a constant or immutable whose value an edit changes. They count as changed, though their text is not.

use super::edits::Edit;
use bellwether_source::compile::{Build, Semantics, SourceId, SourceRange};
use bellwether_syntax::{Tree, tokens::without_comments};
use std::collections::BTreeSet;

/// The lines in functions that use a changed value, or a constant that is computed from one. `dependents` marks the files that
/// import the edit.
pub(super) fn uses(edit: &Edit, before: &Build, build: &Build, dependents: &[bool]) -> BTreeSet<(SourceId, u32)> {
    let semantics = build.semantics();
    let mut changed = changed(edit, &before.semantics(), build);
    if changed.is_empty() {
        return BTreeSet::new();
    }
    let sources =
        (0..).map(SourceId).zip(&build.sources).filter(|(id, source)| dependents[id.0 as usize] && !source.is_test);
    let scopes =
        sources.flat_map(|(id, _)| std::iter::once(semantics.tree(id)).chain(semantics.tree(id).definitions()));
    let definitions = Vec::from_iter(scopes.flat_map(Tree::definitions));

    let mut others = Vec::from_iter(definitions.iter().copied().filter(|definition| is_fixed(*definition)));
    let uses_any =
        |code, values: &[Tree<'_>]| semantics.references(code).iter().any(|used| values.contains(&used.definition));
    while let Some(dependent) = others.iter().position(|constant| uses_any(*constant, &changed)) {
        changed.push(others.swap_remove(dependent));
    }

    let mut lines = BTreeSet::new();
    for function in definitions.into_iter().filter(|definition| definition.body().exists()) {
        let uses = semantics.references(function).into_iter().filter(|used| changed.contains(&used.definition));
        lines.extend(uses.map(|used| (function.source(), build.source(function.source()).lines.line(used.span.start))));
    }
    lines
}

/// The constants and immutables that have another initializer, or that a changed line of a constructor assigns.
fn changed<'a>(edit: &Edit, before: &Semantics<'_>, build: &'a Build) -> Vec<Tree<'a>> {
    let Some(old_place) = edit.before.filter(|_| edit.is_global()) else { return Vec::new() };
    let semantics = build.semantics();
    let code = scope(&semantics, edit.place);
    if !edit.function.is_empty() {
        let on_changed_lines = semantics
            .references(code)
            .into_iter()
            .filter(|used| edit.lines.contains(&edit.source.lines.line(used.span.start)));
        let is_assigned_here = |variable: &Tree<'_>| is_fixed(*variable) && !initializer(*variable).exists();
        return on_changed_lines.map(|used| used.definition).filter(is_assigned_here).collect();
    }
    let value = |semantics: &Semantics<'_>, constant: Tree<'_>| without_comments(semantics.text(initializer(constant)));
    let has_changed = |constant: &Tree<'_>| {
        let old = scope(before, old_place).definitions().find(|old| old.name() == constant.name());
        old.is_some_and(|old| value(before, old) != value(&semantics, *constant))
    };
    code.definitions().filter(|definition| is_fixed(*definition)).filter(has_changed).collect()
}

/// The function, contract or file that an edit covers.
fn scope<'a>(semantics: &Semantics<'a>, range: SourceRange) -> Tree<'a> {
    Some(semantics.at(range)).filter(|node| node.exists()).unwrap_or_else(|| semantics.tree(range.0))
}

fn is_fixed(definition: Tree<'_>) -> bool {
    definition.as_variable().is_some_and(|variable| !variable.has_slot())
}

fn initializer(definition: Tree<'_>) -> Tree<'_> {
    definition.as_variable().map_or(Tree::EMPTY, |variable| variable.value())
}
