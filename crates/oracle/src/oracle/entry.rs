//! The function through which a transaction enters the fuzzed contract, and its source location.

use super::execution::Execution;
use crate::{
    compile::Span,
    evm::CallTarget,
    harness::Harness,
    input::{CallId, Function},
    witness::{Place, PlaceKind},
};

/// The state-changing function of the fuzzed contract that a transaction calls, directly or through a user's contract.
pub(super) fn called<'a>(execution: &Execution<'a>) -> Option<(&'a Harness, &'a Function)> {
    dispatched(execution).filter(|(_, function)| function.can_change_state())
}

/// Like `called`, but includes view functions.
pub(super) fn dispatched<'a>(execution: &Execution<'a>) -> Option<(&'a Harness, &'a Function)> {
    let harness = execution.harness?;
    let CallTarget::Account(to, data) = &execution.call.target else { return None };
    let is_main =
        *to == harness.calls.main().address || execution.call.scripted.as_ref().is_some_and(|it| it.account == *to);
    Some((harness, harness.interface().dispatch(data).filter(|_| is_main)?))
}

/// The head of a function up to its parameters, or the contract's name if a dependency defines it.
pub fn function_place(harness: &Harness, call: CallId) -> Place {
    let own = harness.definition(call).filter(|(source, _)| !harness.build.source(*source).foreign);
    let Some((source, span)) = own else { return contract_place(harness) };
    let length = span.text(&harness.build.source(source).text).find('(').map_or(span.len(), |at| at as u32);
    Place { source, span: Span { start: span.start, end: span.start + length }, kind: PlaceKind::Span }
}

pub(super) fn contract_place(harness: &Harness) -> Place {
    Place { source: harness.compiled().source, span: harness.build.name_span(harness.contract), kind: PlaceKind::Span }
}
