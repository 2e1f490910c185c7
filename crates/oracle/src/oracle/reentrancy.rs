//! `reentrancy`: a callee re-enters while the contract's state is stale (SWC-107). Triage runs the same calls one after
//! the other, which must leave the attacker with less ether or a smaller internal balance. Read-only reentrancy, and a
//! storage value that no sequential order produces, are patterns without harm.

use super::{
    call_sites,
    execution::Execution,
    interface::{Needs, Oracle},
    meta::{OracleMeta, oracle_meta},
    traits::Traits,
    violations::Violations,
};
use crate::{
    attack::Lab,
    judge::{
        Judgement,
        gain::reentry::{self, Reentry},
        stale,
    },
    proof::{Cause, Grounds, OutOfOrder, Reason, Violation},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{CallNode, FailureKind, Instruments, Status};
use bellwether_world::world::{ACTORS, INITIAL_BALANCE, attacker, is_actor, users};

const META: OracleMeta = oracle_meta!("reentrancy", "Reentrancy");

#[derive(Debug)]
pub(super) struct Reentrancy;

/// A transaction that pays one user this many times is a candidate, whatever the user deposited.
const MIN_PAYMENTS: usize = 2;

/// The messages for a gain of ether, and for a gain through a hook.
const PAID: &str = "call can be re-entered for a gain";
const HOOKED: &str = "call of a hook can be re-entered for a gain";
/// The message for a gain of internal balance during a payment.
const CREDITED: &str = "payment can be re-entered for a gain";
/// The message for stale state without a gain.
const OUT_OF_ORDER: &str = "call can be re-entered while state is not up to date";

/// Whether some users re-entered, and either `paid` is paid several times, or `paid` and those users together have more
/// ether than at the start.
fn gains(execution: &Execution<'_>, paid: Address) -> bool {
    let called_back: Vec<Address> = users().filter(|user| execution.called_back(*user)).collect();
    let together = called_back.iter().copied().chain((!called_back.contains(&paid)).then_some(paid));
    let (count, wealth) = together
        .fold((0, U256::ZERO), |(count, sum), user| (count + 1, sum.saturating_add(execution.balance_after(user))));
    // A transaction with a callback always records its call tree.
    let is_payment = |call: &&CallNode| call.depth > 0 && call.target == paid && call.success && !call.value.is_zero();
    let payments = execution.calls().nodes().iter().filter(is_payment).count();
    !called_back.is_empty() && (payments >= MIN_PAYMENTS || wealth > INITIAL_BALANCE * U256::from(count))
}

impl Oracle for Reentrancy {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits { fix: Some("Update state before the external call, or add a reentrancy guard."), ..Traits::default() }
    }

    fn needs(&self) -> Needs {
        Needs { instruments: Instruments { calls_out: true, ..Instruments::default() }, ..Needs::default() }
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        if execution.outcome.status != Status::Success {
            return;
        }
        // A payment to an EOA is a candidate. If an actor has code, the attack has run and must show a gain.
        let is_attacked = ACTORS.iter().any(|actor| execution.before().has_code(actor.address));
        let is_sought = |kind| match kind {
            FailureKind::CallOut { to, may_act: true, .. } if is_attacked => gains(execution, to),
            FailureKind::CallOut { to, pays: true, may_act: true, .. } => is_actor(to),
            _ => false,
        };
        call_sites::report(execution, violations, is_sought, PAID);
        // An EOA could re-enter if it had code. An attacker's contract must have done so.
        let may_call_back = |to: Address| match execution.call.scripted.as_deref() {
            Some(scripted) => scripted.account == to && execution.called_back(to),
            None => is_actor(to),
        };
        let is_paid = |kind| match kind {
            FailureKind::CallOut { to, pays: true, speaks: false, may_act: true, .. } => may_call_back(to),
            _ => false,
        };
        call_sites::report(execution, violations, is_paid, CREDITED);
        let is_called = |kind| match kind {
            FailureKind::CallOut { to, may_act: true, .. } => may_call_back(to),
            _ => false,
        };
        call_sites::report(execution, violations, is_called, OUT_OF_ORDER);
        // The attacker's contract accepts the hook, or re-enters from it.
        let scripted = execution.call.scripted.as_deref().filter(|scripted| !attacker::lets_calls_fail(scripted));
        let hooked =
            scripted.filter(|scripted| attacker::only_answers(scripted) || execution.called_back(scripted.account));
        if let Some(hooked) = hooked {
            let is_hook = |kind| matches!(kind, FailureKind::CallOut { to, speaks: true, may_act: true, .. } if to == hooked.account);
            call_sites::report(execution, violations, is_hook, HOOKED);
        }
    }

    fn prove(&self, violation: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        Some(match violation.cause {
            Cause::Other(OUT_OF_ORDER) => stale::stale_state(lab, violation).map_violation(|(found, attack)| {
                // Any function that calls out before it counts ends in another state, so that alone is no pattern.
                let assumption = matches!(found, OutOfOrder::Left { .. }).then(|| Reason::IntendedEffect.implied());
                lab.conclude(Grounds::OutOfOrder(Box::new(found)))
                    .with_harm(false)
                    .assuming(assumption)
                    .shown_by(attack)
            }),
            // The gain may be an internal balance instead of ether.
            Cause::Other(HOOKED | CREDITED) => reentry::any_gain(lab, violation)
                .map_violation(|attack| lab.conclude(Grounds::Credited).shown_by(attack)),
            _ => reentry::ether_gain(lab, violation)
                .map_violation(|Reentry { gain, attack }| lab.conclude(Grounds::Reentered { gain }).shown_by(attack)),
        })
    }
}
