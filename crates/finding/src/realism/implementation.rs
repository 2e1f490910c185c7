//! An implementation's own storage is never used. Calls of it matter only if they can destroy it.

use super::case::{Case, Executed, Suspicion, callee};
use crate::model::Finding;
use bellwether_evm::{
    code::Layout,
    evm::{CallKind, FailureKind, Instruments, TEST_ADDRESS},
};
use bellwether_oracle::{
    oracle::{OracleSet, traits},
    witness::Assumption,
};
use bellwether_source::names::is_called_initializer;
use bellwether_world::{
    harness::{Action, Harness},
    input::{CallId, InstanceId, Origin, Sequence, Setup, SetupStep, Transaction},
};

/// The last call, or its callback, goes to an implementation. The control calls its proxy.
pub(super) fn bare(case: &Case, _: &mut OracleSet) -> Option<Suspicion> {
    let Finding { harness, sequence, .. } = &case.finding;
    let last = sequence.transactions.last()?;
    let proxy_of = |id| harness.calls.deployed().find(|it| it.1.origin == Origin::Proxy(id)).map(|it| it.0);
    let mut calls = std::iter::once(last).chain(last.callback_calls());
    let target =
        calls.find(|call| proxy_of(call.call.target).is_some() || is_never_initialized(case, call))?.call.target;
    let controls = Vec::from_iter(proxy_of(target).map(|proxy| redirected(sequence, target, proxy)));
    (!is_destroyed(&case.finding, target)).then_some(Suspicion { assumption: Assumption::BareImplementation, controls })
}

/// Whether a call goes to an upgradeable instance that no step initializes: a dependency, such as the original of a
/// factory's clones, or a contract whose constructor only set the flag of its initializer.
fn is_never_initialized(case: &Case, call: &Transaction) -> bool {
    let (harness, target) = (&case.finding.harness, call.call.target);
    let (instance, address) = (harness.calls.instance(target), callee(harness, call));
    let initializers = instance.interface.functions.iter().filter(|function| function.can_change_state());
    let selectors = Vec::from_iter(
        initializers
            .filter(|initializer| is_called_initializer(&initializer.name))
            .map(|initializer| initializer.selector),
    );
    let is_initialized = |step: &Executed| {
        step.nodes.iter().any(|node| node.target == address && node.success && selectors.contains(&node.selector()))
    };
    let is_locked = || {
        let (mut executor, Some(end)) = (harness.executor(), case.setup().last()) else { return false };
        executor.set_detailed(true);
        end.after.words(address).filter(|word| !word.is_zero()).count() == 1
            && instance.interface.functions.iter().filter(|function| selectors.contains(&function.selector)).all(|it| {
                let call = Transaction::with_nothing(CallId { target, function: it.id }, TEST_ADDRESS, &harness.calls);
                harness.world.act(&mut executor, &harness.calls, Action::Call(&call), &end.after);
                let mut frames = executor.observation().calls.nodes().iter();
                frames.all(|it| {
                    !it.success && it.kind != CallKind::Delegate && it.storage.iter().all(|it| it.stored.is_none())
                })
            })
    };
    (target != InstanceId::MAIN || harness.has_fixed_setup())
        && !selectors.is_empty()
        && is_upgradeable(harness, target)
        && case.setup().last().is_some_and(|it| it.after.has_code(address))
        && !case.steps().iter().any(is_initialized)
        && (target != InstanceId::MAIN || is_locked())
}

pub(super) fn is_upgradeable(harness: &Harness, id: InstanceId) -> bool {
    harness.contract_of(id).is_some_and(|it| Layout::is_upgradeable(&harness.build, it))
}

/// Whether the attack, aimed at the code behind an instance, destroys it or runs the attacker's code on it.
pub(super) fn is_destroyed(finding: &Finding, id: InstanceId) -> bool {
    let (harness, mut is_destroyed) = (&finding.harness, false);
    if !traits(finding.violation.oracle).is_unauthorised {
        return false;
    }
    let (mut executor, sequence) = (harness.executor(), on_implementation(finding, id));
    executor.set_instruments(&Instruments { destructions: true, delegates: true, ..Instruments::default() });
    harness.run(&mut executor, sequence.as_ref().unwrap_or(&finding.sequence), |step| {
        is_destroyed = step.executor.observation().failures.iter().any(|it| match it.kind {
            FailureKind::Destroy { .. } => true,
            FailureKind::Delegate { code, .. } => harness.calls.at(code).is_none(),
            _ => false,
        });
    });
    is_destroyed
}

/// The finding's calls, sent to the implementation of a proxy. No real setup calls an implementation.
pub(super) fn on_implementation(Finding { harness, sequence, .. }: &Finding, proxy: InstanceId) -> Option<Sequence> {
    let Origin::Proxy(implementation) = harness.calls.instance(proxy).origin else { return None };
    let is_kept = |step: &&SetupStep| !matches!(step, SetupStep::Call(it) if it.call.target == implementation);
    let setup = Setup::new(sequence.setup.steps().iter().filter(is_kept).cloned().collect())?;
    Some(Sequence { setup, ..redirected(sequence, proxy, implementation) })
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
