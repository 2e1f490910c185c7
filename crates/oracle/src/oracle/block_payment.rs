//! Shared logic of the `timestamp` and `block-number` oracles: payouts and random numbers that depend on a block value.

use super::{
    call_sites,
    execution::Execution,
    interface::{Needs, Trial},
    violations::Violations,
    weight::Weight,
};
use crate::{
    experiment::{Intervention, Override, Run},
    judge::block::{self, Draw},
    witness::{Cause, Evidence, Getter, Grounds, Mover, Replay, Violation},
};
use bellwether_evm::evm::{FailureKind, Instruments, Status};
use bellwether_source::project::Level;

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

    pub(super) fn weigh(&self, violation: &Violation, trial: &mut Trial<'_>) -> Option<Weight> {
        if violation.cause == DRAWN {
            return self.triage_draw(violation, trial);
        }
        let (moved, attack) = block::payout(trial, self.mover, violation).conclude(trial)?;
        Some(Weight::at_most(Level::Warning, Grounds::Moved { mover: self.mover, moved }).shown_by(attack))
    }

    fn triage_draw(&self, violation: &Violation, trial: &mut Trial<'_>) -> Option<Weight> {
        let (draw, is_entropy) = block::draw_at(trial, self.mover, violation.place)?;
        match draw {
            Draw::StoresNumber if is_entropy => {}
            Draw::StoresNumber => trial.lower(Level::Information, "the block number may only count turns"),
            Draw::StoresWord => trial.lower(Level::Information, "the stored hash may only be an id"),
            Draw::ReturnsNumber => trial.lower(Level::Information, "the number is only returned"),
        }
        let because = "Over the next blocks, the result of the same call rises and falls. Anyone can predict it, so it must \
                       not serve as a secret or a random number.";
        Some(Weight::at_most(Level::Warning, Grounds::Always(because)))
    }

    pub(super) fn evidence(&self, violation: &Violation, replay: &Replay<'_>) -> Result<Evidence, &'static str> {
        if violation.cause == DRAWN {
            return Err("no payout depends on the random number");
        }
        let token = (violation.cause == Cause::Other(self.pays_tokens))
            .then(|| replay.moved_tokens())
            .transpose()?
            .map(|it| it.0);
        let (table, (mut runner, scenario)) = (&replay.harness.calls, replay.experiment()?);
        let mut paid_at = |moment| {
            let run = runner
                .run(&scenario.with(table, &[Intervention::Override(0, Override::Block(moment))]))
                .filter(Run::succeeded)?;
            Some(block::recipients(&mut runner, run.last(), token.map(|token| table.instance(token).address)))
        };
        let paid = paid_at(replay.call.moment).ok_or("nobody is paid any more")?;
        let evidence = self.mover.others(replay.call.moment, replay.before.moment()).find_map(|(_, moment)| {
            let who = *paid.difference(&paid_at(moment)?).next()?;
            Some(Evidence::Moved { moment, who, tokens: token.map(|token| Getter::balance(token, who)) })
        });
        evidence.ok_or("the block of the last call does not change who is paid")
    }
}
