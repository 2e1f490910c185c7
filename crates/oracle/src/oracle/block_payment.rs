//! Shared logic of the `timestamp` and `block-number` oracles: payouts and random numbers that depend on a block value.

use super::{call_sites, execution::Execution, interface::Needs, violations::Violations};
use crate::{
    attack::Lab,
    judge::{
        Judgement,
        block::{self, Draw},
    },
    proof::{Cause, Checked::Violated, Grounds, Mover, Proof, Reason, Violation},
};
use bellwether_evm::evm::{FailureKind, Instruments, Status};

const DRAWN: Cause = Cause::Other("block value is a predictable source of randomness");

/// The block field that an oracle varies, and its messages.
pub(super) struct BlockPayment {
    pub(super) mover: Mover,
    /// The message for an ether payout.
    pub(super) pays_ether: &'static str,
    /// The message for a token payout.
    pub(super) pays_tokens: &'static str,
}

impl BlockPayment {
    pub(super) fn needs() -> Needs {
        let instruments = Instruments { calls_out: true, token_moves: true, ..Instruments::default() };
        Needs { every_transaction: true, instruments, ..Needs::default() }
    }

    pub(super) fn report_violations(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        if execution.outcome.status != Status::Success || execution.call.scripted.is_some() {
            return;
        }
        let pays = |kind| matches!(kind, FailureKind::CallOut { pays: true, .. });
        call_sites::report(execution, violations, pays, self.pays_ether);
        call_sites::report(execution, violations, call_sites::is_first_move(), self.pays_tokens);
        for place in violations.block_reads(execution, self.mover) {
            violations.add(place, DRAWN);
        }
    }

    pub(super) fn prove(&self, violation: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        if violation.cause == DRAWN {
            return self.prove_draw(violation, lab).map(Violated);
        }
        Some(block::payout(lab, self.mover, violation).map_violation(|(moved, attack)| {
            lab.conclude(Grounds::Moved { mover: self.mover, moved }).shown_by(attack)
        }))
    }

    fn prove_draw(&self, violation: &Violation, lab: &mut Lab<'_>) -> Option<Proof> {
        let (draw, is_entropy, word) = block::draw_at(lab, self.mover, violation.place)?;
        let is_random_number = is_entropy && matches!(draw, Draw::StoresNumber);
        let assumption =
            (!is_random_number).then(|| Reason::IntendedEffect.as_in("the number may only be an id or a count"));
        Some(lab.conclude(Grounds::Drawn(word)).assuming(assumption))
    }
}
