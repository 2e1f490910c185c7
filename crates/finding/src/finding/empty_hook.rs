//! A dependency may leave its access control to a hook that the project overrides, as UUPS does with `_authorizeUpgrade`. If an
//! unauthorised call gets through an inherited function that never looks at its sender, and that calls one empty hook, that hook is
//! the place to fix. The optimizer leaves no trace of it, so it is found in the sources.

use crate::{
    compile::{Build, Node, NodeKind, SourceId, Span},
    evm::{Call, Snapshot, Status},
    experiment::OUTSIDER,
    harness::{Action, Harness},
    input::Transaction,
    oracle::{Place, PlaceKind},
    syntax::{ContractDeclaration, tokens::tokens},
    witness::Culprit,
};
use std::collections::BTreeMap;

/// The head of the only empty function of the project that the inherited function of an unauthorised call runs. `before` is the state
/// before that call.
pub(super) fn empty_hook(harness: &Harness, call: &Transaction, before: &Snapshot) -> Option<(Place, Culprit)> {
    let build = &harness.build;
    let (source, span) = harness.definition(call.call).filter(|(source, _)| build.source(*source).foreign)?;
    let (inherited, own): (Vec<_>, Vec<_>) = build
        .semantics()
        .bases_of(build.contract(harness.contract_of(call.call.target)?))
        .into_iter()
        .partition(|(source, _)| build.source(*source).foreign);
    let calls = build.source(source).ast.nodes.iter().filter(|it| it.kind == NodeKind::Call && span.contains(it.span));
    let overrides = calls.filter_map(|it| most_derived(build, &own, &it.name));
    let empty = BTreeMap::from_iter(overrides.filter(|it| is_empty(build, *it)).map(|it| (&it.1.name, it)));
    let [(source, hook)] = Vec::from_iter(empty.into_values())[..] else { return None };
    // A hook that the dependency leaves empty itself is optional, and so is no check.
    let is_optional = most_derived(build, &inherited, &hook.name).is_some_and(|it| is_empty(build, it));
    if is_optional || !ignores_sender(harness, call, before) {
        return None;
    }
    let length = hook.span.text(&build.source(source).text).find('(')?;
    let place =
        Place { source, span: Span::new(hook.span.start, hook.span.start + length as u32), kind: PlaceKind::Span };
    let caller = harness.calls.function(call.call).name.clone();
    Some((place, Culprit::EmptyHook { hook: hook.name.clone(), caller }))
}

/// Whether a call also succeeds for an account without a history, and looks nothing up under that account.
fn ignores_sender(harness: &Harness, call: &Transaction, before: &Snapshot) -> bool {
    let mut executor = harness.executor();
    executor.set_detailed(true);
    let call = Call { sender: OUTSIDER, ..harness.call(Action::Call(call), before.moment()) };
    let outcome = executor.run(&before.with_balance(OUTSIDER, call.value), &call);
    let is_key = |bytes: &[u8]| bytes.windows(20).any(|it| it == OUTSIDER.as_slice());
    outcome.status == Status::Success && !executor.observation().preimages.iter().any(|it| is_key(&it.bytes))
}

/// The first definition of a function in these contracts.
fn most_derived<'a>(
    build: &'a Build,
    contracts: &[(SourceId, &ContractDeclaration)],
    name: &str,
) -> Option<(SourceId, &'a Node)> {
    contracts.iter().find_map(|(source, contract)| {
        let ast = &build.source(*source).ast;
        let mut functions = ast.nodes.iter().filter(|it| it.kind == NodeKind::Function && it.name == name);
        functions.find(|it| ast.contract_at(it.span).is_some_and(|it| it.name == contract.name)).map(|it| (*source, it))
    })
}

/// Whether a function has neither a statement nor a modifier.
fn is_empty(build: &Build, (source, function): (SourceId, &Node)) -> bool {
    let source = build.source(source);
    matches!(&tokens(function.span.text(&source.text))[..], [.., open, close] if (open.text, close.text) == ("{", "}"))
        && !source.ast.nodes.iter().any(|it| it.kind == NodeKind::Invocation && function.span.contains(it.span))
}
