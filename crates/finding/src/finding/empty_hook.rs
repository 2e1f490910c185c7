//! A dependency may leave its access control to a hook that the project overrides, as UUPS does with `_authorizeUpgrade`. If an attacker
//! gets through an inherited function that calls one empty hook, that hook is the place to fix. The optimizer leaves no trace of it,
//! so it is found in the sources.

use crate::{
    compile::{Build, Node, NodeKind, SourceId, Span},
    harness::Harness,
    input::Transaction,
    oracle::{Place, PlaceKind},
    syntax::tokens::tokens,
    witness::Culprit,
};
use std::collections::{BTreeMap, VecDeque};

/// The most bases that are searched. It also ends a cycle of contracts that share a name.
const MAX_BASES: usize = 64;

/// The head of the only empty function of the project that the inherited function of a call runs.
pub(super) fn empty_hook(harness: &Harness, call: &Transaction) -> Option<(Place, Culprit)> {
    let build = &harness.build;
    let (source, span) = harness.definition(call.call).filter(|(source, _)| build.source(*source).foreign)?;
    let lineage = lineage(build, &build.contract(harness.contract_of(call.call.target)?).name);
    let calls = build.source(source).ast.nodes.iter().filter(|it| it.kind == NodeKind::Call && span.contains(it.span));
    let overrides = calls.filter_map(|it| most_derived(build, &lineage, &it.name));
    let empty = BTreeMap::from_iter(overrides.filter(|it| is_empty(build, *it)).map(|it| (&it.1.name, it)));
    let [(source, hook)] = Vec::from_iter(empty.into_values())[..] else { return None };
    let length = hook.span.text(&build.source(source).text).find('(')?;
    let place =
        Place { source, span: Span::new(hook.span.start, hook.span.start + length as u32), kind: PlaceKind::Span };
    let caller = harness.calls.function(call.call).name.clone();
    Some((place, Culprit::EmptyHook { hook: hook.name.clone(), caller }))
}

/// The definitions of a contract and of its bases in the project, the most derived first.
fn lineage(build: &Build, contract: &str) -> Vec<(SourceId, Span)> {
    let (mut open, mut found) = (VecDeque::from([contract]), Vec::new());
    while let Some(name) = open.pop_front().filter(|_| found.len() < MAX_BASES) {
        let own = build.contracts.iter().find(|it| it.name == name && !build.source(it.source).foreign);
        let Some(own) = own else { continue };
        found.push((own.source, own.span));
        let declared = build.source(own.source).ast.declarations.contracts.iter().filter(|it| it.name == name);
        open.extend(declared.flat_map(|it| it.bases.iter().rev().map(String::as_str)));
    }
    found
}

fn most_derived<'a>(build: &'a Build, lineage: &[(SourceId, Span)], name: &str) -> Option<(SourceId, &'a Node)> {
    lineage.iter().find_map(|(source, contract)| {
        let mut functions = build.source(*source).ast.nodes.iter().filter(|it| it.kind == NodeKind::Function);
        functions.find(|it| it.name == name && contract.contains(it.span)).map(|it| (*source, it))
    })
}

/// Whether a function has neither a statement nor a modifier.
fn is_empty(build: &Build, (source, function): (SourceId, &Node)) -> bool {
    let source = build.source(source);
    matches!(&tokens(function.span.text(&source.text))[..], [.., open, close] if (open.text, close.text) == ("{", "}"))
        && !source.ast.nodes.iter().any(|it| it.kind == NodeKind::Invocation && function.span.contains(it.span))
}
