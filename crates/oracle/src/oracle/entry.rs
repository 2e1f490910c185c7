//! The function through which a transaction enters the fuzzed contract, and its source location.

use super::execution::Execution;
use crate::{
    attack::Subject,
    proof::{Place, PlaceKind},
};
use bellwether_evm::evm::CallTarget;
use bellwether_source::compile::Span;
use bellwether_world::{
    harness::Harness,
    input::{CallId, InstanceId},
};

/// The state-changing function of a subject that a transaction calls.
pub(super) fn called<'a>(execution: &Execution<'a>) -> Option<(&'a Harness, CallId)> {
    entered(execution).filter(|(harness, call)| harness.calls.function(*call).can_change_state())
}

/// The function of a subject that a transaction calls. A user's contract relays the call to the main instance.
pub(super) fn entered<'a>(execution: &Execution<'a>) -> Option<(&'a Harness, CallId)> {
    let harness = execution.harness?;
    let CallTarget::Account(to, data) = &execution.call.target else { return None };
    let is_relayed = execution.call.scripted.as_ref().is_some_and(|scripted| scripted.account == *to);
    let target = if is_relayed { InstanceId::MAIN } else { Subject::at(harness, execution.before(), *to)?.id };
    Some((harness, CallId { target, function: harness.calls.instance(target).interface.dispatch(data)?.id }))
}

/// The head of a function up to its parameters, or the contract's name if a dependency defines it.
pub fn function_place(harness: &Harness, call: CallId) -> Place {
    let own = harness.definition(call).filter(|(source, _)| !harness.build.source(*source).foreign);
    let Some((source, span)) = own else { return contract_place(harness) };
    let length = span.text(&harness.build.source(source).text).find('(').map_or(span.len(), |at| at as u32);
    Place { source, span: Span { start: span.start, end: span.start + length }, kind: PlaceKind::Span }
}

/// The name of the fuzzed contract.
pub fn contract_place(harness: &Harness) -> Place {
    Place { source: harness.compiled().source, span: harness.build.name_span(harness.contract), kind: PlaceKind::Span }
}
