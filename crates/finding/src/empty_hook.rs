//! A dependency may leave its access control to a hook that the project overrides, as UUPS does with `_authorizeUpgrade`. If an
//! unauthorised call gets through an inherited function that never looks at its sender, and that calls one empty hook, that hook is
//! the place to fix. The optimizer leaves no trace of it, so it is found in the sources.

use bellwether_evm::evm::{Call, Snapshot, Status};
use bellwether_oracle::{
    oracle::{Place, PlaceKind},
    proof::Culprit,
};
use bellwether_source::compile::Span;
use bellwether_syntax::Tree;
use bellwether_world::{
    harness::{Action, Harness},
    input::Transaction,
    world::STRANGER,
};

/// The head of the only empty function of the project that the inherited function of an unauthorised call runs. `before` is the state
/// before that call.
pub(super) fn empty_hook(harness: &Harness, call: &Transaction, before: &Snapshot) -> Option<(Place, Culprit)> {
    let build = &harness.build;
    let inherited = harness.definition(call.call).filter(|(source, _)| build.source(*source).foreign)?;
    let view = build.semantics().view(build.contract(harness.contract_of(call.call.target)?));
    let is_empty = |definition: &Tree<'_>| definition.as_function().is_some_and(|function| function.is_empty());
    let mut hooks = Vec::new();
    for callee in view.semantics.at(inherited).descendants().filter(|node| node.is_callee()) {
        // A hook that the dependency leaves empty itself is optional, and so is no check.
        let is_optional = view.semantics.definitions(callee).iter().any(is_empty);
        for hook in view.targets(callee) {
            if is_empty(&hook) && !build.source(hook.source()).foreign && !hooks.contains(&(hook, is_optional)) {
                hooks.push((hook, is_optional));
            }
        }
    }
    let [(hook, false)] = hooks[..] else { return None };
    if !ignores_sender(harness, call, before) {
        return None;
    }
    let (source, span) = hook.range()?;
    let head = Span::new(span.start, build.source(source).name_in(span, hook.name()).end);
    let place = Place { source, span: head, kind: PlaceKind::Span };
    let caller = harness.calls.function(call.call).name.clone();
    Some((place, Culprit::EmptyHook { hook: hook.name().to_owned(), caller }))
}

/// Whether a call also succeeds for an account without a history, and looks nothing up under that account.
fn ignores_sender(harness: &Harness, call: &Transaction, before: &Snapshot) -> bool {
    let mut executor = harness.executor();
    executor.set_detailed(true);
    let call = Call { sender: STRANGER, ..harness.call(Action::Call(call), before.moment()) };
    let outcome = executor.execute(&before.with_balance(STRANGER, call.value), &call);
    let is_key = |bytes: &[u8]| bytes.windows(20).any(|window| window == STRANGER.as_slice());
    outcome.status == Status::Success
        && !executor.observation().preimages.iter().any(|preimage| is_key(&preimage.bytes))
}
