//! Finds the lines that use a constant or immutable whose value an edit changes. They count as changed, though their text is not.

use super::edits::{Edit, declarations, scopes};
use crate::{
    compile::{Build, Source, SourceId, Span},
    syntax::tokens::tokens,
};
use std::collections::BTreeSet;

/// The lines in functions that name a changed value, or a constant that is computed from one. `dependents` marks the files that
/// import the edit.
pub(super) fn uses(edit: &Edit, before: &Build, build: &Build, dependents: &[bool]) -> BTreeSet<(SourceId, u32)> {
    let mut names = changed(edit, before);
    if names.is_empty() {
        return BTreeSet::new();
    }
    let sources = (0..).map(SourceId).zip(&build.sources).filter(|(id, it)| dependents[id.0 as usize] && !it.is_test);
    let all = sources.clone().flat_map(|(_, it)| scopes(it).flat_map(move |(name, span)| constants(it, name, span)));
    let mut all = Vec::from_iter(all);
    while let Some(at) = all.iter().position(|it| it.value.iter().any(|word| names.contains(word))) {
        names.insert(all.swap_remove(at).name);
    }
    let mut lines = BTreeSet::new();
    for (id, source) in sources {
        let named = tokens(&source.text).into_iter().filter(|it| names.contains(it.text));
        let spans = named.map(|it| Span::new(it.start as u32, it.end() as u32));
        let is_in_body =
            |span: &Span| source.ast.function_at(*span).is_some_and(|it| it.span.text(&source.text).ends_with('}'));
        lines.extend(spans.filter(is_in_body).map(|span| (id, source.lines.line(span.start))));
    }
    lines
}

/// A constant or immutable.
struct Constant {
    name: String,
    /// The tokens of its initializer.
    value: Vec<String>,
}

/// The names that have another initializer, or that a changed line of a constructor mentions and has to assign.
fn changed(edit: &Edit, before: &Build) -> BTreeSet<String> {
    let Edit { source, contract, .. } = edit;
    let scope = scopes(source).find(|(name, _)| name == contract).filter(|_| edit.is_global());
    let (Some((_, scope)), Some((old, old_scope))) = (scope, edit.before) else { return BTreeSet::new() };
    let mut own = constants(source, contract, scope);
    if edit.function.is_empty() {
        let old = constants(before.source(old), contract, old_scope);
        own.retain(|it| old.iter().any(|old| old.name == it.name && old.value != it.value));
    } else {
        let lines = edit.lines.iter().filter_map(|line| source.code_on(*line));
        let words = BTreeSet::from_iter(lines.flat_map(|it| tokens(it.text(&source.text))).map(|it| it.text));
        own.retain(|it| it.value.is_empty() && words.contains(it.name.as_str()));
    }
    own.into_iter().map(|it| it.name).collect()
}

fn constants(source: &Source, contract: &str, scope: Span) -> Vec<Constant> {
    let code = declarations(source, contract, scope);
    let words = Vec::from_iter(tokens(&code).into_iter().map(|it| it.text.to_owned()));
    let constants = words.split(|it| it == ";").filter_map(|words| {
        let keyword = words.iter().position(|it| it == "constant" || it == "immutable")?;
        let mut parts = words[keyword..].splitn(2, |it| it == "=");
        Some(Constant { name: parts.next()?.last()?.clone(), value: parts.next().unwrap_or_default().to_vec() })
    });
    constants.collect()
}
