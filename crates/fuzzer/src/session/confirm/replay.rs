//! Replays the findings of earlier builds and processes. Only a conclusive replay clears a finding.

use crate::{
    event::Event,
    session::{findings::Earlier, triage::Triage},
};
use bellwether_finding::{Discovery, Finding, NOT_REPLAYED, RESTORE_WORLD};
use bellwether_fork::{
    budget::{Interrupted, QUICK_BLOCKS, within},
    fork::reads,
    panics::{Activity, InternalError},
};
use bellwether_oracle::{
    oracle::{self, OracleSet, Violation},
    proof::{Checked, Skip},
};
use bellwether_search::corpus::store::KeptFinding;
use bellwether_world::{
    harness::Harness,
    input::{Adapted, Sequence},
};
use std::sync::Arc;

impl Triage<'_> {
    /// Like [`replay_earlier`](Self::replay_earlier), for confirmed findings.
    pub(crate) fn replay(&self, old: &[Arc<Finding>]) -> Vec<String> {
        self.replay_earlier(&Earlier::all(old, false))
    }

    /// Replays findings, and publishes those that reproduce. Returns the obsolete ids: the finding is fixed, or its id
    /// changed because its contract or file was renamed. Findings of a disabled oracle are kept in case it is enabled
    /// again.
    ///
    /// A slow replay is left to the session's shrinking task, so that it delays no fuzzer.
    pub fn replay_earlier(&self, earlier: &[Arc<Earlier>]) -> Vec<String> {
        if earlier.is_empty() {
            return Vec::new();
        }
        let mut oracles = OracleSet::of(&self.session.harness, oracle::all()).under(&self.session.config());
        let mut gone = Vec::new();
        for old in earlier {
            let replay = || {
                let replayed = self.session.contain(Activity::Replaying, || self.replay_one(&mut oracles, old));
                replayed.unwrap_or_else(|| Checked::skipped(NOT_REPLAYED, "its replay panicked", InternalError::REMEDY))
            };
            match within(QUICK_BLOCKS, replay) {
                Ok(result) => gone.extend(self.carry_over(old, result)),
                Err(Interrupted) => gone.extend(self.replay_later(old)),
            }
        }
        self.release_obsolete(gone)
    }

    /// Replays saved findings. Returns the sequences of those that stay undecided, for the fuzzers to start from.
    pub fn replay_kept(&self, kept: &[KeptFinding]) -> Vec<Sequence> {
        self.replay_earlier(&Vec::from_iter(kept.iter().map(|old| Earlier::stored(old.saved.clone()))));
        let undecided = self.session.findings.undecided();
        let open = kept.iter().filter(|old| undecided.iter().any(|(it, _)| it.saved.id == old.saved.id));
        open.filter_map(|old| old.sequence.clone()).collect()
    }

    /// Leaves a finding undecided until the session's shrinking task has replayed it. Returns its id if its code is deleted.
    pub fn replay_later(&self, old: &Arc<Earlier>) -> Option<String> {
        let deleted =
            self.carry_over(old, Checked::skipped(NOT_REPLAYED, "its replay has not finished", "allow more time"));
        self.session.shrinks.push_recheck(old.clone());
        deleted
    }

    /// Replays a finding that was [left for later](Self::replay_later), and reports the result.
    pub(crate) fn recheck(&self, old: &Arc<Earlier>) {
        let mut oracles = OracleSet::of(&self.session.harness, oracle::all()).under(&self.session.config());
        let gone = self.carry_over(old, self.replay_one(&mut oracles, old));
        if let Some(finding) = &old.finding {
            self.session.findings.stop_awaiting(finding);
        }
        for id in self.release_obsolete(Vec::from_iter(gone)) {
            self.session.emit(Event::Fixed { generation: self.session.generation, id });
        }
    }

    /// Sets the findings that are about to be replayed. Fuzzers leave their violations alone until then, so that a shrunk
    /// sequence is not replaced by a long one.
    pub fn await_replay_of(&self, earlier: &[Arc<Earlier>]) {
        self.session.findings.set_awaited(earlier.iter().filter_map(|old| old.finding.clone()).collect());
    }

    pub(super) fn awaits_replay(&self, violation: &Violation) -> bool {
        self.session.findings.awaits(|old| {
            old.violation.oracle == violation.oracle
                && expression(&old.harness, &old.violation) == expression(&self.session.harness, violation)
        })
    }

    /// The findings for the next build to replay: `confirmed`, and those that no replay has decided.
    pub fn with_undecided(&self, confirmed: &[Arc<Finding>]) -> Vec<Arc<Earlier>> {
        let undecided = self.session.findings.undecided().into_iter().map(|(old, _)| old);
        Earlier::all(confirmed, false).into_iter().chain(undecided).collect()
    }

    /// Records the result of a replay. Returns the old id, if the replay was conclusive.
    fn carry_over(&self, old: &Arc<Earlier>, result: Checked<(), Finding>) -> Option<String> {
        let skip = result.skip().filter(|_| !old.is_seed && !old.is_deleted_in(&self.session.harness.build)).cloned();
        let decided = (skip.is_none() && !old.is_seed).then(|| old.saved.id.clone());
        self.session.findings.set_undecided(old, skip);
        // Two old findings may have merged.
        let is_news =
            |now: &Finding| self.session.findings.get(&now.violation).is_none_or(|known| now.rank() < known.rank());
        if let Some(now) = result.violation().filter(is_news) {
            self.publish_as(Arc::new(Finding { shrunk: old.saved.shrunk, ..now }), false);
        }
        decided
    }

    /// Deletes and returns the ids that no finding has any more. A fleet may leave several records with one id.
    fn release_obsolete(&self, mut ids: Vec<String>) -> Vec<String> {
        let (confirmed, undecided) = (self.session.findings(), self.session.findings.undecided());
        ids.retain(|id| confirmed.iter().all(|it| it.id != *id) && undecided.iter().all(|(it, _)| it.saved.id != *id));
        ids.iter().for_each(|id| self.session.archive.release_finding(id));
        ids
    }

    fn replay_one(&self, oracles: &mut OracleSet, old: &Earlier) -> Checked<(), Finding> {
        let (harness, saved) = (&self.session.harness, &old.saved);
        let live = old
            .finding
            .as_ref()
            .map(|finding| Adapted::between(&finding.harness.calls, &harness.calls, &finding.sequence));
        let adapted = match live.map_or_else(|| saved.adapted(&harness.calls), Ok) {
            Ok(adapted) => adapted,
            Err(why) => return Checked::skipped(NOT_REPLAYED, why, RESTORE_WORLD),
        };
        let confirm = |oracles: &mut OracleSet, sequence: &Sequence, violations: &[Violation]| {
            let discovery =
                old.finding.as_ref().map_or(Discovery { elapsed: None, ..saved.discovery }, |it| it.discovery);
            let mut describe = |violation| self.describe(oracles, sequence.clone(), violation, discovery);
            match &old.finding {
                Some(finding) => {
                    self.candidates(finding, violations).into_iter().fold(Checked::Held(()), |so_far, violation| {
                        so_far.or_try(|| {
                            describe(violation).map_or_else(|unproven| unproven.as_checked(), Checked::Violated)
                        })
                    })
                }
                None => saved.identify(&harness.build, violations, describe),
            }
        };
        match reads::with_last_miss(|| saved.replay(harness, oracles, &adapted, confirm)) {
            (Checked::Violated(now), _) if !saved.is_lowered_by(&now) => Checked::Violated(now),
            (_, Some(missing)) => {
                self.session.archive.keep_unconfirmed();
                Checked::Skipped(Skip::new(NOT_REPLAYED, missing.to_string(), ""))
            }
            (result, None) => result,
        }
    }

    /// The violations of a finding's oracle, those with the same expression and cause first.
    fn candidates(&self, old: &Finding, violations: &[Violation]) -> Vec<Violation> {
        let was = expression(&old.harness, &old.violation);
        let mut all =
            Vec::from_iter(violations.iter().copied().filter(|violation| violation.oracle == old.violation.oracle));
        all.sort_by_key(|it| {
            (expression(&self.session.harness, it) != was, it.cause.describe() != old.violation.cause.describe())
        });
        all
    }
}

/// The file and the text of a violation's location, which identify it across builds.
pub fn expression<'a>(harness: &'a Harness, violation: &Violation) -> (&'a str, &'a str) {
    let source = harness.build.source(violation.place.source);
    (&source.name, violation.place.span.text(&source.text))
}
