//! Finds the findings that need a world to be wired in another way than planned.

use super::{case::Case, confirmed::Confirmed};
use alloy_primitives::{Address, U256};
use bellwether_oracle::oracle::traits;
use bellwether_world::{
    harness::Harness,
    input::{Field, InstanceId, Origin, Sequence, Setup, SetupStep, Transaction, Type},
    world::{is_deployer, is_initializer},
};

/// Whether a user's check fails only with a dependency that is missing or of the wrong kind.
pub(super) fn is_needed(case: &Case, mut shows: impl FnMut(&Sequence) -> bool) -> bool {
    let Confirmed { harness, sequence, violation, .. } = &case.confirmed;
    if traits(violation.oracle).user_check.is_none() || sequence.transactions.is_empty() {
        return false;
    }
    let is_rewiring = |at: &usize| {
        let call = &sequence.transactions[*at];
        *at + 1 < sequence.transactions.len()
            && is_deployer(call.sender)
            && passes_wrong_kind(harness, call)
            && case.transactions().get(*at).is_some_and(|step| step.is_restricted(harness))
    };
    let mut control = case.without(&Vec::from_iter((0..sequence.transactions.len()).filter(is_rewiring)));
    if !harness.has_fixed_setup() {
        wire_as_planned(case, &mut control);
    }
    control != *sequence && !shows(&control)
}

/// Gives a sequence the dependencies of the planned setup, and leaves all else as it is.
fn wire_as_planned(case: &Case, sequence: &mut Sequence) {
    let harness = &case.confirmed.harness;
    let mut own = sequence.setup.steps().to_vec();
    let mut steps = Vec::new();
    for planned in harness.planned_setup(&sequence.setup).steps() {
        let original = planned.as_call();
        if let Some(at) = own.iter().position(|step| step.call_id() == original.call) {
            steps.extend(own.drain(..at));
            let mut call = own.remove(0).as_call();
            restore_dependencies(case, &mut call, &original);
            // With another sender, a later call may be the one that sets the dependency, so that is restored too.
            if call.sender != original.sender
                && let Some(late) = late_call(sequence, &original)
            {
                restore_dependencies(case, late, &original);
            }
            steps.push(SetupStep::of_call(call));
        } else if planned.transaction().is_none() {
            steps.push(planned.clone());
        } else if passes_dependency(harness, &original) {
            match late_call(sequence, &original) {
                Some(late) => restore_dependencies(case, late, &original),
                None if is_initializer_of_main(harness, &original) => {}
                None => steps.push(planned.clone()),
            }
        }
    }
    steps.extend(own);
    sequence.setup = Setup::new(steps).unwrap_or_else(|| sequence.setup.clone());
}

/// The first transaction that calls the function of a setup step. The last one does not count: it may check its own arguments.
fn late_call<'s>(sequence: &'s mut Sequence, step: &Transaction) -> Option<&'s mut Transaction> {
    let (_, earlier) = sequence.transactions.split_last_mut()?;
    earlier.iter_mut().find(|call| call.call == step.call)
}

fn is_initializer_of_main(harness: &Harness, call: &Transaction) -> bool {
    is_initializer(&harness.build, Some(harness.contract), harness.calls.function(call.call))
}

/// Puts back each dependency of `original` that `step` replaces by one of another kind.
fn restore_dependencies(case: &Case, step: &mut Transaction, original: &Transaction) {
    let harness = &case.confirmed.harness;
    let calls = &harness.calls;
    let function = calls.function(step.call);

    for (field, word) in original.words(calls) {
        let Some(planned) = instance_in(harness, original, &field, word) else { continue };
        let Some(given) = step.word(&field).map(address).filter(|given| *given != address(word)) else { continue };
        let is_alike =
            calls.at(given).is_some_and(|id| calls.instance(id).contract == calls.instance(planned).contract);
        if !is_alike
            && !field.leaf(function).is_some_and(|ty| fits(harness, given, ty))
            && !answers_all_calls(case, given)
        {
            step.set_word(function, &field, word);
        }
    }
}

/// Whether contracts call an instance, and only with functions that it has. The plan may have guessed the wrong one.
fn answers_all_calls(case: &Case, account: Address) -> bool {
    let calls = &case.confirmed.harness.calls;
    let Some(interface) = calls.at(account).map(|id| &calls.instance(id).interface) else { return false };
    let nodes = case.transactions().iter().flat_map(|step| &step.nodes);
    let asked = nodes.filter(|node| node.depth > 0 && node.code == account);
    let mut selectors = asked.filter_map(|node| node.selector()).peekable();
    selectors.peek().is_some() && selectors.all(|selector| interface.by_selector(selector).is_some())
}

/// Whether a call gives the main instance a dependency.
fn passes_dependency(harness: &Harness, call: &Transaction) -> bool {
    let mut words = call.words(&harness.calls).into_iter();
    call.call.target == InstanceId::MAIN
        && words.any(|(field, word)| instance_in(harness, call, &field, word).is_some())
}

/// Whether a call passes an unrelated instance for a contract type of which the world has a real instance.
fn passes_wrong_kind(harness: &Harness, call: &Transaction) -> bool {
    let calls = &harness.calls;
    call.words(calls).into_iter().any(|(field, word)| {
        let Some(ty @ Type::Contract { name, .. }) = field.leaf(calls.function(call.call)) else { return false };
        calls.has_real_instance_of(name) && calls.at(address(word)).is_some() && !fits(harness, address(word), ty)
    })
}

/// The instance that an address argument names.
fn instance_in(harness: &Harness, call: &Transaction, field: &Field, word: U256) -> Option<InstanceId> {
    field.leaf(harness.calls.function(call.call)).filter(|ty| ty.is_address())?;
    harness.calls.at(address(word))
}

/// Whether an instance has a contract type. A stand-in has any.
fn fits(harness: &Harness, account: Address, ty: &Type) -> bool {
    let calls = &harness.calls;
    let has_type = |name: &String| calls.fitting().get(name).is_some_and(|fitting| fitting.contains(&account));
    matches!(ty, Type::Contract { name, .. } if has_type(name))
        || calls.at(account).is_some_and(|id| calls.instance(id).origin == Origin::StandIn)
}

fn address(word: U256) -> Address {
    Address::from_word(word.into())
}
