//! `ether-theft`: an unprivileged account gains ether or tokens at the expense of others (SWC-105), also by `tx.origin`
//! phishing (SWC-115) or front-running (SWC-114).

use super::{
    call_sites,
    execution::Execution,
    interface::{Needs, Oracle, Trial},
    meta::{OracleMeta, oracle_meta},
    traits::Traits,
    violations::Violations,
    weight::Weight,
};
use crate::{
    judge::{
        gain::theft::{self, Theft},
        hijack::{self, Copied, Trick},
    },
    witness::{Cause, Evidence, Getter, Grounds, Replay, Violation},
};
use alloy_primitives::Address;
use bellwether_evm::evm::{Branch, CallTarget, FailureKind, Instruments, Status};
use bellwether_source::project::Level;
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

    fn weigh(&self, violation: &Violation, trial: &mut Trial<'_>) -> Option<Weight> {
        if violation.cause == Cause::Other(PHISHING) {
            let Trick { taken, tricked, attack } = hijack::phishing(trial, violation).conclude(trial)?;
            return Some(Weight::at_most(Level::Warning, Grounds::Tricked { taken, tricked }).shown_by(attack));
        }
        if violation.cause == Cause::Other(FRONT_RUNNING) {
            let Copied { taken, author, attack } = hijack::front_running(trial, violation).conclude(trial)?;
            // A plain theft needs no front-running.
            if theft::theft(trial, violation).is_violated() {
                return None;
            }
            return Some(Weight::at_most(Level::Warning, Grounds::Copied { taken, author }).shown_by(attack));
        }
        let Theft { token, taken, share, only_first, attack } = theft::theft(trial, violation).conclude(trial)?;
        // If only the first caller succeeds, the deployer may well get there first.
        let most = if only_first { Level::Warning } else { Level::Error };
        Some(Weight::at_most(most, Grounds::Taken { token, taken, share, only_first }).shown_by(attack))
    }

    fn evidence(&self, violation: &Violation, replay: &Replay<'_>) -> Result<Evidence, &'static str> {
        if violation.cause == Cause::Other(TOKENS_TAKEN) {
            let (token, thief) = replay.moved_tokens()?;
            return Ok(Evidence::GainsTokens(Getter::balance(token, thief)));
        }
        let thief = users().find(|user| replay.pays(*user)).ok_or("nobody is paid any more")?;
        Ok(Evidence::Gains(thief, None))
    }
}
