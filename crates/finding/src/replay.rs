//! Replays a saved finding on the current code. It is fixed only if its calls reached the same contracts and did not
//! fail. A replay that is cut short is repaired where possible, and is otherwise inconclusive.

mod obstacle;
mod relocate;

pub use obstacle::{NOT_REPLAYED, RESTORE_WORLD};

use super::{model::Finding, provisional::awaited_file, saved::Saved, shows::last_violations};
use bellwether_oracle::{
    oracle::{OracleSet, Violation},
    proof::{Checked, Skip},
};
use bellwether_source::{compile::Build, project::Level};
use bellwether_world::{
    harness::Harness,
    input::{Adapted, Sequence},
};
use obstacle::{Obstacle, with_planned_arguments};

/// The most repairs of one sequence. Heuristic.
const MAX_REPAIRS: usize = 8;

impl Saved {
    /// Replays the finding's calls. `confirm` makes the finding from the violations of a sequence's last call.
    /// `NotApplicable` means that the failing function was deleted.
    pub fn replay(
        &self,
        harness: &Harness,
        oracles: &mut OracleSet,
        adapted: &Adapted,
        mut confirm: impl FnMut(&mut OracleSet, &Sequence, &[Violation]) -> Checked<(), Finding>,
    ) -> Checked<(), Finding> {
        let mut run = |sequence: &Sequence| {
            let violations = last_violations(harness, &mut harness.executor(), oracles, sequence);
            confirm(oracles, sequence, &violations)
        };
        let sequence = harness.calls.conform(adapted.sequence.clone());
        let mut result = run(&sequence);
        if adapted.is_last_deleted && !result.is_violated() {
            return Checked::NotApplicable;
        }
        if result.is_held() && !adapted.knows_addresses {
            let mut guesses = relocate::guesses(harness, &sequence).into_iter();
            let found = guesses.find_map(|guess| run(&guess).violation().filter(|now| !self.is_lowered_by(now)));
            result = found.map_or(result, Checked::Violated);
        }
        let mut lost = adapted.replaced.as_ref();
        if result.is_held()
            && let Some(obstacle) = Obstacle::first(self, harness, &sequence)
        {
            lost = lost.or(adapted.removed.as_ref());
            result = self.repair(harness, obstacle, &mut run);
        }
        // A new parameter of the setup may block the calls only because it is zero.
        if result.is_held()
            && !adapted.is_whole
            && let Some(filled) = with_planned_arguments(harness, &sequence, |_| true)
        {
            let found = run(&filled).violation();
            let found =
                found.or_else(|| self.repair(harness, Obstacle::first(self, harness, &filled)?, run).violation());
            result = found.map_or(result, Checked::Violated);
        }
        if result.is_held()
            && self.level.is_some_and(Level::is_serious)
            && let Some(file) = awaited_file(harness, &sequence)
        {
            let reason = format!("it passes on a provisional build of {file}, and the final build may differ");
            result = Checked::skipped(NOT_REPLAYED, reason, "let the compilation finish");
        }
        match (result, lost) {
            (Checked::Violated(now), _) if !self.is_lowered_by(&now) => Checked::Violated(now),
            (Checked::Skipped(skip), _) => Checked::Skipped(skip),
            (_, Some(contract)) => {
                let reason = format!("its calls need a `{}`, which the world no longer has", contract.escape_debug());
                Checked::Skipped(Skip::new(NOT_REPLAYED, reason, RESTORE_WORLD))
            }
            (result, None) => result,
        }
    }

    /// Why the finding cannot be replayed on a build, if its contract or its test has no bytecode there.
    pub fn not_compiled(&self, build: &Build) -> Option<Skip> {
        let file = self.files().find(|file| build.failed.contains(*file))?;
        let is_due = build.later.contains(file) || build.pending.values().any(|files| files.contains(file));
        Some(match is_due {
            true => Skip::new(NOT_REPLAYED, format!("{file} is not compiled yet"), "wait for the compiler"),
            false => Skip::new(NOT_REPLAYED, format!("{file} does not compile"), "fix its errors"),
        })
    }

    /// Removes one obstacle after the other, until the calls fail or run to their end.
    fn repair(
        &self,
        harness: &Harness,
        mut obstacle: Obstacle,
        mut run: impl FnMut(&Sequence) -> Checked<(), Finding>,
    ) -> Checked<(), Finding> {
        for _ in 0..MAX_REPAIRS {
            let Some(sequence) = obstacle.repaired.take() else { break };
            let result = run(&sequence);
            match result.is_held().then(|| Obstacle::first(self, harness, &sequence)).flatten() {
                Some(next) => obstacle = next,
                None => return result,
            }
        }
        Checked::Skipped(obstacle.skip)
    }
}
