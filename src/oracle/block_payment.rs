//! Payments that a block decides, as the oracles of its time and of its other values tell them: who is paid ether or tokens.

use super::{
    attack,
    evidence::{Evidence, Getter, Replay},
    execution::Execution,
    interface::Needs,
    triage::block::{self, Mover},
    trial::Trial,
    violation::{Cause, Violation},
    violations::Violations,
    weight::{Grounds, Weight},
};
use crate::{
    evm::{FailureKind, Instruments, Status},
    experiment::{Intervention, Override, Run},
    project::Level,
};

/// What decides who is paid, and the words for that.
pub(super) struct BlockPayment {
    pub(super) mover: Mover,
    /// Where ether is paid.
    pub(super) pays_ether: &'static str,
    /// Where tokens are.
    pub(super) pays_tokens: &'static str,
}

impl BlockPayment {
    pub(super) fn needs() -> Needs {
        let instruments = Instruments { calls_out: true, token_moves: true, ..Instruments::default() };
        Needs { instruments, ..Needs::default() }
    }

    pub(super) fn tell(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        if execution.outcome.status != Status::Success || execution.call.scripted.is_some() {
            return;
        }
        let pays = |kind| matches!(kind, FailureKind::CallOut { pays: true, .. });
        attack::tell(execution, violations, pays, self.pays_ether);
        attack::tell(execution, violations, attack::is_first_move(), self.pays_tokens);
    }

    pub(super) fn weigh(&self, violation: &Violation, trial: &mut Trial<'_>) -> Option<Weight> {
        let (moved, attack) = block::payout(trial, self.mover, violation)?;
        Some(Weight::at_most(Level::Warning, Grounds::Moved { mover: self.mover, moved }).shown_by(attack))
    }

    pub(super) fn evidence(&self, violation: &Violation, replay: &Replay<'_>) -> Result<Evidence, &'static str> {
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
