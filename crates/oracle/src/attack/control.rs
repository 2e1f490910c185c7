//! Whether a control run counts as evidence, and why an experiment could not run.

use super::{effects::callee, lab::Lab};
use crate::{
    experiment::{Intervention, Scenario},
    proof::{Checked, Skip, Violation},
};
use bellwether_evm::{code::Stage, evm::Status};
use bellwether_world::world::is_actor;

pub const NOT_CHECKED: &str = Skip::PARTLY_CHECKED;
const REVIEW: &str = "review it by hand, or switch that oracle off";

impl Lab<'_> {
    /// Runs a scenario after interventions. It holds if the violation is gone although every call reached the same code
    /// as in the lab's sequence.
    pub(crate) fn control(
        &mut self,
        scenario: &Scenario,
        interventions: &[Intervention],
        violation: &Violation,
    ) -> Checked<(), ()> {
        let skipped = || Checked::skipped(NOT_CHECKED, "a control run did not reach the same calls", REVIEW);
        let Some(run) = self.runner.run(&self.vary(scenario, interventions)) else { return skipped() };
        if (self.detect)(&self.runner.executor, &run.last().outcome).iter().any(|(_, shown)| shown == violation) {
            return Checked::Violated(());
        }
        let Some(actual) = &self.last else { return Checked::NotApplicable };
        let is_same = run.records.iter().all(|record| {
            let to = callee(&self.harness.calls, &record.transaction);
            !record.outcome.is_void()
                && (is_actor(to) || self.is_same_code(&actual.before.code(to), &run.last().before.code(to)))
        });
        if is_same && run.last().outcome.status != Status::Refused { Checked::Held(()) } else { skipped() }
    }

    /// Whether two runtime codes are the same contract's. Their immutables may differ.
    pub(crate) fn is_same_code(&self, one: &[u8], other: &[u8]) -> bool {
        let programs = |code: &[u8]| self.harness.programs.recognise(code, Stage::Runtime);
        one == other || one.len() == other.len() && programs(one) == programs(other)
    }

    /// Why some run could not be made, as a phrase that follows "the attacks". `is_unfunded` says that a needed token balance
    /// could not be set.
    pub(crate) fn gap(&self, is_unfunded: bool) -> Option<Skip> {
        let (reason, remedy) = if self.runner.is_exhausted() {
            ("ran out of budget", REVIEW)
        } else if self.is_undeployed {
            ("need the planned setup, which fails", "give its arguments in `[world]`")
        } else if is_unfunded {
            ("need to raise a token balance that no single slot stores", REVIEW)
        } else if self.has_mock_authority {
            (
                "depend on what a mock allows their sender",
                "put the real contract in `[world]`, or its file in `include`",
            )
        } else {
            return None;
        };
        Some(Skip::new(NOT_CHECKED, reason, remedy))
    }
}
