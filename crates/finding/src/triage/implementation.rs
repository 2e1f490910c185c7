//! Detects findings that call an implementation contract directly, and not through its proxy. An implementation's own
//! storage is never used, so such calls matter only if they can destroy it.

use super::{
    case::{Case, Executed, Suspicion, callee},
    confirmed::Confirmed,
};
use alloy_primitives::Address;
use bellwether_evm::{
    code::Layout,
    evm::{CallKind, CallNode, FailureKind, Instruments, Snapshot, TEST_ADDRESS},
};
use bellwether_oracle::{
    oracle::{OracleSet, traits},
    proof::Reason,
};
use bellwether_source::names::is_called_initializer;
use bellwether_world::{
    harness::{Action, Harness},
    input::{CallId, InstanceId, Origin, Sequence, Setup, SetupStep, Transaction, Value},
    world::PROXY_SLOTS,
};

/// The selector of a function; `None` for `receive`, `fallback` and the constructor.
type Selector = Option<[u8; 4]>;

/// Suspects a finding whose last call, or a callback of it, goes to an implementation. The control calls its proxy.
pub(super) fn bare(case: &Case, _: &mut OracleSet) -> Option<Suspicion> {
    let confirmed = &case.confirmed;
    let last = confirmed.sequence.transactions.last()?;
    let mut calls = std::iter::once(last).chain(last.callback_calls());
    let direct_call = calls.find(|call| calls_implementation(case, call))?;
    let implementation = direct_call.call.target;
    if is_destroyed(confirmed, implementation) {
        return None;
    }
    let controls = match proxy_of(&confirmed.harness, implementation) {
        Some(proxy) => vec![redirected(&confirmed.sequence, implementation, proxy)],
        None => Vec::new(),
    };
    Some(Suspicion { assumption: Reason::ContradictedDeployment.implied(), controls })
}

/// Suspects a finding in which a privileged call has passed an implementation in place of its proxy, and the last call then uses it.
pub(super) fn as_dependency(case: &Case, _: &mut OracleSet) -> Option<Suspicion> {
    let harness = &case.confirmed.harness;
    let (last, earlier) = case.transactions().split_last()?;
    let setup_frames = case.setup().iter().flat_map(|step| &step.nodes);
    let delegations = Vec::from_iter(setup_frames.filter(|frame| frame.kind == CallKind::Delegate));
    let deployed = &case.setup().last()?.after;
    // After an upgrade without a migration, the setup has never run the proxy's current implementation.
    let is_implementation = |address: &Address| {
        let is_current = |proxy| Address::from_word(deployed.slot(proxy, PROXY_SLOTS[0]).into()) == *address;
        delegations.iter().any(|frame| frame.code == *address || is_current(frame.target))
    };
    let inner_callees = last.nodes.iter().filter(|frame| frame.depth > 0).map(|frame| frame.target);
    let implementations = Vec::from_iter(inner_callees.filter(is_implementation));

    let passes_one = |step: &Executed| {
        implementations.iter().any(|address| step.call.arguments.contains(&Value::Address(*address)))
            && step.is_restricted(harness)
    };
    let passing = Vec::from_iter((0..earlier.len()).filter(|at| passes_one(&earlier[*at])));
    case.suspect(&passing, Reason::ContradictedDeployment.implied())
}

fn calls_implementation(case: &Case, call: &Transaction) -> bool {
    proxy_of(&case.confirmed.harness, call.call.target).is_some() || is_never_initialized(case, call)
}

fn proxy_of(harness: &Harness, implementation: InstanceId) -> Option<InstanceId> {
    let (proxy, _) = harness.calls.deployed().find(|(_, instance)| instance.origin == Origin::Proxy(implementation))?;
    Some(proxy)
}

/// Whether a call goes to an upgradeable instance that no step initializes: a dependency, such as the original of a
/// factory's clones, or a contract whose constructor only set the flag of its initializer.
fn is_never_initialized(case: &Case, call: &Transaction) -> bool {
    let harness = &case.confirmed.harness;
    let target = call.call.target;
    let is_dependency = target != InstanceId::MAIN;
    if !is_dependency && !harness.has_fixed_setup() {
        return false;
    }
    let initializers = initializer_selectors(harness, target);
    if initializers.is_empty() || !is_upgradeable(harness, target) {
        return false;
    }

    // The checks from here on need a run of the sequence.
    let address = callee(harness, call);
    let Some(end_of_setup) = case.setup().last() else { return false };
    let state = &end_of_setup.after;
    if !state.has_code(address) || case.steps().iter().any(|step| initializes(step, address, &initializers)) {
        return false;
    }
    if is_dependency {
        return true;
    }
    // `_disableInitializers()` sets one word, and every initializer reverts from then on.
    let nonzero_words = state.words(address).filter(|word| !word.is_zero()).count();
    nonzero_words == 1 && all_revert_early(harness, target, &initializers, state)
}

fn initializer_selectors(harness: &Harness, id: InstanceId) -> Vec<Selector> {
    let functions = harness.calls.instance(id).interface.functions.iter();
    functions
        .filter(|function| function.can_change_state() && is_called_initializer(&function.name))
        .map(|function| function.selector)
        .collect()
}

/// Whether a step calls one of an account's initializers successfully.
fn initializes(step: &Executed, address: Address, initializers: &[Selector]) -> bool {
    step.nodes.iter().any(|frame| frame.target == address && frame.success && initializers.contains(&frame.selector()))
}

/// Whether each of these functions, called with default arguments, reverts before it writes or delegates.
fn all_revert_early(harness: &Harness, target: InstanceId, selectors: &[Selector], state: &Snapshot) -> bool {
    let mut executor = harness.executor();
    executor.set_detailed(true);
    let functions = harness.calls.instance(target).interface.functions.iter();
    for function in functions.filter(|function| selectors.contains(&function.selector)) {
        let call = Transaction::with_nothing(CallId { target, function: function.id }, TEST_ADDRESS, &harness.calls);
        harness.world.act(&mut executor, &harness.calls, Action::Call(&call), state);
        if !executor.observation().calls.nodes().iter().all(reverts_early) {
            return false;
        }
    }
    true
}

fn reverts_early(frame: &CallNode) -> bool {
    let writes_storage = frame.storage.iter().any(|access| access.stored.is_some());
    !frame.success && frame.kind != CallKind::Delegate && !writes_storage
}

pub(super) fn is_upgradeable(harness: &Harness, id: InstanceId) -> bool {
    harness.contract_of(id).is_some_and(|contract| Layout::is_upgradeable(&harness.build, contract))
}

/// Whether the attack, aimed at the code behind an instance, destroys it or runs the attacker's code on it.
pub(super) fn is_destroyed(confirmed: &Confirmed, id: InstanceId) -> bool {
    if !traits(confirmed.violation.oracle).is_unauthorised {
        return false;
    }
    let harness = &confirmed.harness;
    let mut executor = harness.executor();
    executor.set_instruments(&Instruments { destructions: true, delegates: true, ..Instruments::default() });
    let redirected_attack = on_implementation(confirmed, id);
    let attack = redirected_attack.as_ref().unwrap_or(&confirmed.sequence);
    let mut last_step_destroys = false;
    harness.run(&mut executor, attack, |step| {
        let events = &step.executor.observation().failures;
        last_step_destroys = events.iter().any(|event| is_destructive(harness, &event.kind));
    });
    last_step_destroys
}

/// Whether a trace event is a `selfdestruct`, or a `delegatecall` to code that the world did not deploy.
fn is_destructive(harness: &Harness, event: &FailureKind) -> bool {
    match event {
        FailureKind::Destroy { .. } => true,
        FailureKind::Delegate { code, .. } => harness.calls.at(*code).is_none(),
        _ => false,
    }
}

/// The finding's calls, sent to the implementation of a proxy.
pub(super) fn on_implementation(confirmed: &Confirmed, proxy: InstanceId) -> Option<Sequence> {
    let Origin::Proxy(implementation) = confirmed.harness.calls.instance(proxy).origin else { return None };
    // No real setup calls an implementation.
    let mut steps = confirmed.sequence.setup.steps().to_vec();
    steps.retain(|step| !matches!(step, SetupStep::Call(sent) if sent.call.target == implementation));
    let setup = Setup::new(steps)?;
    Some(Sequence { setup, ..redirected(&confirmed.sequence, proxy, implementation) })
}

/// Moves calls between two instances with the same functions.
fn redirected(sequence: &Sequence, from: InstanceId, to: InstanceId) -> Sequence {
    let mut sequence = sequence.clone();
    for transaction in &mut sequence.transactions {
        let mut next = Some(transaction);
        while let Some(call) = next {
            if call.call.target == from {
                call.call.target = to;
            }
            next = call.callback_call_mut();
        }
    }
    sequence
}
