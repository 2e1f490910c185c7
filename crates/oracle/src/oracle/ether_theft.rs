//! `ether-theft`: an unprivileged account gains ether or tokens at the expense of others (SWC-105), also by `tx.origin`
//! phishing (SWC-115) or front-running (SWC-114).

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
        gain::theft::{self, Theft},
        hijack::{self, Copied, Trick},
    },
    proof::{
        Cause,
        Checked::{NotApplicable, Violated},
        Grounds, Violation,
    },
};
use alloy_primitives::Address;
use bellwether_evm::evm::{Branch, CallTarget, FailureKind, Instruments, Status};
use bellwether_world::{
    harness::Harness,
    world::{INITIAL_BALANCE, users},
};

const META: OracleMeta = oracle_meta!("ether-theft", "Theft of ether or tokens");

/// Theft of ether.
const TAKEN: &str = "anyone can take ether";
/// Theft of tokens.
pub const TOKENS_TAKEN: &str = "anyone can take tokens";
/// Front-running.
const FRONT_RUNNING: &str = "anyone who sees this call before it is mined can make it first, and take the ether";
/// `tx.origin` phishing.
const PHISHING: &str = "anyone whose contract is called can take ether in the name of the caller";

/// Values with more bits are taken for hashes. Heuristic: only one hash in 2^64 is smaller.
const MIN_HASH_BITS: usize = 192;

#[derive(Debug)]
pub(super) struct EtherTheft;

impl Oracle for EtherTheft {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits { is_unauthorised: true, takes_funds: true, ..Traits::default() }
    }

    fn needs(&self) -> Needs {
        let instruments = Instruments { calls_out: true, token_moves: true, ..Instruments::default() };
        Needs { instruments, ..Needs::default() }
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        if execution.outcome.status != Status::Success {
            return;
        }
        if execution.harness.is_some_and(Harness::reads_origin) {
            let contract = execution.call.scripted.as_ref().map(|scripted| scripted.account);
            let is_called = |of: Address| matches!(execution.call.target, CallTarget::Account(at, _) if at == of);
            let is_recipient = |to: Address| contract.is_none_or(|contract| to == contract && is_called(contract));
            let is_sought = |kind| matches!(kind, FailureKind::CallOut { to, pays: true, .. } if is_recipient(to));
            call_sites::report(execution, violations, is_sought, PHISHING);
        }
        if execution.call.scripted.is_some() {
            return;
        }
        let sender = execution.call.sender;
        let has_profit = |to: Address| {
            to == sender && users().any(|user| user == to) && execution.balance_after(to) > INITIAL_BALANCE
        };
        let is_sought = |kind| matches!(kind, FailureKind::CallOut { to, pays: true, .. } if has_profit(to));
        call_sites::report_unprivileged(execution, violations, is_sought, TAKEN);
        if users().any(|user| user == sender) {
            call_sites::report(execution, violations, call_sites::is_first_move(), TOKENS_TAKEN);
        }
        // The payout may reward knowing a hash preimage.
        let is_hash = |branch: &Branch| branch.left == branch.right && branch.left.bit_len() > MIN_HASH_BITS;
        if execution.observation().branches.iter().any(is_hash) {
            call_sites::report_unprivileged(execution, violations, is_sought, FRONT_RUNNING);
        }
    }

    fn prove(&self, violation: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        Some(match violation.cause {
            Cause::Other(PHISHING) => {
                hijack::phishing(lab, violation).map_violation(|Trick { taken, tricked, attack }| {
                    lab.conclude(Grounds::Tricked { taken, tricked }).shown_by(attack)
                })
            }
            Cause::Other(FRONT_RUNNING) => {
                hijack::front_running(lab, violation).and_then(|Copied { taken, author, attack }| {
                    // A plain theft needs no front-running.
                    if theft::theft(lab, violation).is_violated() {
                        return NotApplicable;
                    }
                    Violated(lab.conclude(Grounds::Copied { taken, author }).shown_by(attack))
                })
            }
            _ => theft::theft(lab, violation).map_violation(|Theft { token, taken, share, only_first, attack }| {
                lab.conclude(Grounds::Taken { token, taken, share, only_first }).shown_by(attack)
            }),
        })
    }
}
