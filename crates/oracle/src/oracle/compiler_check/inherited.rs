//! Recognises a panic by which a function that is inherited from a dependency rejects its caller's input. The project did
//! not choose that way to revert, and cannot change it.

use crate::{
    attack::Lab,
    proof::{Cause, Grounds, Violation},
};
use alloy_primitives::U256;
use bellwether_evm::evm::{Call, CallTarget, Failure, FailureKind};
use bellwether_world::{
    harness::Action,
    input::{CallId, Type},
};

/// Whether the last call fails in this way. `None` if the check is the project's, or the function is unknown.
pub(super) fn rejects_input(lab: &Lab<'_>, violation: &Violation, grounds: &Grounds) -> Option<bool> {
    let harness = lab.harness;
    let is_foreign = |id| harness.build.source(id).is_dependency();
    let last = lab.last.as_ref().filter(|_| is_foreign(violation.place.source))?;
    let mut executor = harness.executor();
    executor.set_detailed(true);
    let call = harness.call(Action::Call(last.transaction), last.before.moment());
    let outcome = executor.execute(&last.before, &call);

    // The sender may have had the call forwarded, by a wallet or a proposal.
    let sent =
        lab.sequence.transactions.iter().map(|transaction| transaction.calldata(&harness.calls)).collect::<Vec<_>>();
    let is_sent =
        |input: &[u8]| !input.is_empty() && sent.iter().any(|it| it.windows(input.len()).any(|window| window == input));
    let nodes = executor.observation().calls.nodes();
    let entry = nodes.iter().rfind(|node| !node.success && (node.depth == 0 || is_sent(&node.input)))?;
    let target = harness.calls.at(entry.target).unwrap_or(last.transaction.call.target);
    let function = harness.calls.instance(target).interface.by_selector(entry.selector()?)?.id;
    if !is_foreign(harness.definition(CallId { target, function })?.0) {
        return Some(false);
    }

    // An enumeration such as `getRoleMember(role, index)` has no valid index once its list is empty.
    let function = harness.calls.function(CallId { target, function });
    let takes_index = function.inputs.iter().any(|input| matches!(input.ty, Type::Uint(_)));
    if violation.cause == Cause::Panic(0x32) && takes_index && !function.can_change_state() {
        return Some(true);
    }
    // A library's collection may raise the panic of an empty array itself, in place of a custom error.
    let is_explicit =
        |it: &Failure| it.kind == FailureKind::Panic(0x31) && harness.programs.get(it.program).is_in_source(it.pc);
    if matches!(grounds, Grounds::OtherArguments(_) | Grounds::FromTheStart)
        || executor.observation().failures.iter().any(is_explicit)
    {
        return Some(true);
    }
    let is_forwarded = entry.input != nodes[0].input;
    let direct = Call {
        sender: entry.caller,
        target: CallTarget::Account(entry.target, entry.input.clone()),
        value: U256::ZERO,
        ..call
    };
    Some(is_forwarded && !outcome.output.is_empty() && executor.execute(&last.start, &direct).output == outcome.output)
}
