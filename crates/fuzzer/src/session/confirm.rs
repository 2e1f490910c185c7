//! Confirms violations. A violation becomes a finding only if a replay from a clean world reproduces it.

mod other_ways;
mod proxy;
pub(crate) mod relatives;
pub(super) mod replay;
pub(crate) mod retry;
mod support;
mod test_heir;

use super::{findings::Entrance, model::Session};
use crate::{event::Event, session::triage::Triage};
use bellwether_finding::{self as finding, Confirmed, Discovery, Finding, Rank, Unproven};
use bellwether_fork::budget::catch;
use bellwether_oracle::{
    attack::{LastCall, NOT_CHECKED},
    oracle::{self, OracleSet, Rejection, UserCheck, Violation, traits},
    proof::{Checked, Reason},
};
use bellwether_search::corpus::State;
use bellwether_source::project::Level;
use bellwether_world::input::{Sequence, Transaction};
use std::sync::Arc;

/// Deferred violations earn one triage run for this many transactions. Heuristic.
const EXECUTIONS_PER_TRIAL_RUN: u64 = 16;
/// The initial budget of triage runs for deferred violations. Heuristic.
const FREE_TRIAL_RUNS: u64 = 1_000;

impl Triage<'_> {
    /// Builds the finding for a sequence, with the configured level and suppressions.
    pub(super) fn describe(
        &self,
        oracles: &mut OracleSet,
        sequence: Sequence,
        violation: Violation,
        discovery: Discovery,
    ) -> Result<Finding, Unproven> {
        let confirmed = self.judge(oracles, sequence, violation, discovery)?;
        Ok(self.finding_of(confirmed, oracles, discovery))
    }

    fn finding_of(&self, confirmed: Confirmed, oracles: &mut OracleSet, discovery: Discovery) -> Finding {
        let level = self.session.level(&confirmed.violation);
        confirmed.into_finding(oracles, level, discovery).under(&self.session.config())
    }

    /// Triages a sequence, and adds the assumptions that depend on the project's settings and on other sessions.
    fn judge(
        &self,
        oracles: &mut OracleSet,
        sequence: Sequence,
        violation: Violation,
        discovery: Discovery,
    ) -> Result<Confirmed, Unproven> {
        let (confirmed, runs) =
            self.counting_runs(oracles, |oracles| finding::triage(&self.session.harness, oracles, sequence, violation));
        let confirmed = confirmed?;
        let cost = runs + confirmed.sequence.len() as u64;
        if let Some(annotation) = confirmed.proof.annotation() {
            self.session.shared.tallies().add_counterexample(annotation.id, confirmed.proof.is_contradicted());
        }
        if confirmed.proof.is_contradicted() {
            self.session.findings.defer_invented(violation, cost);
            return Err(self.set_aside(oracles, confirmed, discovery));
        }
        if self.leaves_to_new_deployment(&confirmed, discovery) {
            self.session.findings.defer(violation, cost);
            return Err(Unproven::SetAside);
        }
        if !confirmed.level().is_serious() {
            return Ok(confirmed);
        }
        let config = self.session.config();
        let assumption = self
            .bare_successor(&config)
            .or_else(|| support::assumption(&confirmed, &self.session.harness.build.products(&config)));
        Ok(confirmed.assuming(assumption))
    }

    /// Runs experiments, and counts their transactions.
    fn counting_runs<T>(&self, oracles: &mut OracleSet, run: impl FnOnce(&mut OracleSet) -> T) -> (T, u64) {
        let before = oracles.runs();
        let result = run(oracles);
        let runs = oracles.runs() - before;
        self.session.shared.count_trial_runs(runs);
        (result, runs)
    }

    /// Reports what a contradicted proof says about its world, if the user can correct that.
    fn set_aside(&self, oracles: &mut OracleSet, confirmed: Confirmed, discovery: Discovery) -> Unproven {
        let Some(contradicted) = confirmed.proof.world_assumptions().next_back().cloned() else {
            return Unproven::SetAside;
        };
        match contradicted.reason {
            Reason::MockSeizure => {
                let reason = contradicted.to_string();
                let remedy = "add the token's file to `include` if the real token can do that";
                return Unproven::Rejected(Rejection::of(Checked::skipped(NOT_CHECKED, reason, remedy)));
            }
            // Only the planned setup is worth a note.
            Reason::InferredCallee if confirmed.sequence.setup != self.session.harness.setup => {
                let planned = Sequence { setup: self.session.harness.setup.clone(), ..confirmed.sequence };
                if let Ok(shown) = self.describe(oracles, planned, confirmed.violation, discovery) {
                    self.publish(Arc::new(shown));
                }
            }
            Reason::InferredCallee => {
                let finding = Arc::new(self.finding_of(confirmed, oracles, discovery));
                if self.session.findings.add_refused(finding.clone()) {
                    self.retry(&[&finding]);
                }
            }
            _ => {}
        }
        Unproven::SetAside
    }

    /// Claims a violation, and runs `confirm` if that succeeds: for the first fuzzer that sees it, and never for an
    /// oracle that was disabled meanwhile. `fingerprint` identifies how it was reached. Without `may_retry`, a deferred
    /// violation is claimed only for a new entrance. An interruption releases the claim. Returns the result of `confirm`, or false.
    pub(crate) fn claim(
        &self,
        violation: Violation,
        last: Option<(&State, &Transaction)>,
        may_retry: bool,
        fingerprint: impl FnOnce() -> u64,
        confirm: impl FnOnce() -> bool,
    ) -> bool {
        if self.awaits_replay(&violation) {
            return false;
        }
        let runs = if may_retry { FREE_TRIAL_RUNS + self.session.executions() / EXECUTIONS_PER_TRIAL_RUN } else { 0 };
        self.session.findings.claim(
            violation,
            || self.session.level(&violation) != Level::Off,
            runs,
            |is_invented| {
                last.map(|(state, call)| {
                    if is_invented { Entrance::after(&self.session.harness, state, call) } else { Entrance::of(call) }
                })
            },
            fingerprint,
        ) && catch(confirm).unwrap_or_else(|interrupted| {
            self.session.findings.release(violation);
            interrupted.resume()
        })
    }

    /// Confirms a claimed violation of a transaction on a state. Most candidates are rejected many times before one is
    /// proved, so the oracle first tries on the kept state, and triage replays from a clean world only if it succeeds.
    pub(crate) fn confirm_call(
        &self,
        oracles: &mut OracleSet,
        state: &State,
        transaction: &Transaction,
        violation: Violation,
    ) -> Result<bool, Unproven> {
        let sequence = state.sequence_with(transaction);
        let start = state.ancestors().last().unwrap_or(state).snapshot.clone();
        let last = LastCall { transaction, before: state.snapshot.clone(), start };
        self.confirm_if_claimed(oracles, &sequence, Some(last), violation)
    }

    /// Like `confirm_call`, for any sequence. `last` is the last transaction, or `None` for a bare setup.
    pub(crate) fn confirm_if_claimed(
        &self,
        oracles: &mut OracleSet,
        sequence: &Sequence,
        last: Option<LastCall<'_>>,
        violation: Violation,
    ) -> Result<bool, Unproven> {
        let (proof, runs) =
            self.counting_runs(oracles, |oracles| oracles.prove(&violation, &self.session.harness, sequence, last));
        let unproven = match proof {
            Err(rejection) => Unproven::Rejected(rejection),
            Ok(proof)
                if proof.has_caveats()
                    && (proof.is_contradicted() || self.session.findings.reports(&violation, proof.level())) =>
            {
                Unproven::SetAside
            }
            Ok(_) => return self.confirm(oracles, sequence, violation),
        };
        self.session.findings.defer(violation, runs);
        self.confirm_referral(oracles, sequence, &unproven).ok_or(unproven)
    }

    /// Confirms the other violation that an oracle came across when it rejected this sequence, if any. Returns whether it is new.
    pub(super) fn confirm_referral(
        &self,
        oracles: &mut OracleSet,
        sequence: &Sequence,
        unproven: &Unproven,
    ) -> Option<bool> {
        let Unproven::Rejected(rejection) = unproven else { return None };
        let (other, transactions) = rejection.referral.clone()?;
        if self.session.findings.get(&other).is_some_and(|known| !known.is_provisional()) {
            return None;
        }
        self.confirm(oracles, &Sequence { setup: sequence.setup.clone(), transactions }, other).ok()
    }

    /// Confirms a claimed violation and reports the finding with its full sequence, which is shrunk later. Returns whether it is
    /// new: a finding that is confirmed again and again must not keep the session from going idle.
    pub(crate) fn confirm(
        &self,
        oracles: &mut OracleSet,
        sequence: &Sequence,
        violation: Violation,
    ) -> Result<bool, Unproven> {
        let discovery = self.session.discovery();
        let finding = self.describe(oracles, sequence.clone(), violation, discovery).inspect_err(|unproven| {
            if matches!(unproven, Unproven::NotShown) {
                self.record_unreproduced(sequence, violation);
            } else {
                self.session.findings.defer(violation, 0);
            }
        })?;
        let is_assumed = finding.is_provisional() && finding.proof.varies_world();
        let is_new = self.publish(Arc::new(finding));
        if is_assumed {
            self.session.findings.defer_invented(violation, sequence.len() as u64);
        }
        Ok(is_new)
    }

    fn record_unreproduced(&self, sequence: &Sequence, violation: Violation) {
        tracing::warn!(contract = %self.session.harness.compiled().name, ?violation, "not reproduced from a fresh deployment");
        // Another sequence may reproduce it.
        self.session.findings.defer(violation, sequence.transactions.len() as u64);
        // A test says so in its own verdict.
        if oracle::is_stated(violation.oracle) && self.session.harness.calls.test_rules().is_none() {
            self.session.findings.add_unreproduced(violation);
        }
    }

    /// Like `confirm`, for a sequence that a stage has chosen without showing it to the oracles.
    pub(crate) fn confirm_unclaimed(&self, oracles: &mut OracleSet, sequence: &Sequence, violation: Violation) -> bool {
        if self.awaits_replay(&violation) || self.session.level(&violation) == Level::Off {
            return false;
        }
        let discovery = self.session.discovery();
        self.describe(oracles, sequence.clone(), violation, discovery).is_ok_and(|it| self.publish(Arc::new(it)))
    }

    /// Runs sequences beside the fuzzers, stopping at the first confirmed assertion failure. Returns whether there
    /// was a failure.
    pub fn probe(&self, sequences: &[Sequence]) -> bool {
        if sequences.is_empty() {
            return false;
        }
        let (mut oracles, mut executor) = (self.session.oracles(), self.session.harness.executor());
        executor.set_instruments(oracles.instruments());
        sequences.iter().any(|sequence| {
            let mut failed = None;
            self.session.harness.run(&mut executor, sequence, |step| {
                if let Some(length) = sequence.transactions.len().checked_sub(step.left).filter(|_| failed.is_none()) {
                    if length > 0 {
                        self.session.count();
                    }
                    let mut violations = oracles.judge(step.executor, step.outcome).into_iter();
                    failed = violations
                        .find(|violation| traits(violation.oracle).user_check == Some(UserCheck::Assertion))
                        .map(|violation| (length, violation));
                }
            });
            failed.is_some_and(|(length, violation)| {
                let prefix =
                    Sequence { setup: sequence.setup.clone(), transactions: sequence.transactions[..length].to_vec() };
                self.claim(
                    violation,
                    None,
                    true,
                    || 0,
                    || self.confirm(&mut oracles, &prefix, violation).unwrap_or(false),
                )
            })
        })
    }

    /// Merges findings and coverage that `before` produced after the hand-over.
    pub(crate) fn catch_up(&self, before: &Session) {
        self.replay(&before.take_findings());
        self.session.targets.reach_covered(&self.session.coverage);
        self.session.report_undeployable();
    }

    /// Reports a finding. Returns false if a duplicate of at least the same severity is already known.
    pub fn publish(&self, finding: Arc<Finding>) -> bool {
        self.publish_as(finding, true)
    }

    /// Like `publish`. The finding `is_new` unless an earlier build or run had it.
    fn publish_as(&self, finding: Arc<Finding>, is_new: bool) -> bool {
        if !self.session.findings.insert(finding.clone()) {
            return false;
        }
        if !oracle::is_recomputed(&finding.violation) {
            self.session.archive.add_finding(&finding);
        }
        if !finding.shrunk {
            self.session.shrinks.push(finding.clone(), is_new);
        }
        if finding.level.is_serious() {
            tracing::debug!(transactions = self.session.executions() + self.session.trial_runs(), "an alarm");
        }
        if finding.level != Level::Off {
            self.session.emit(Event::Found { generation: self.session.generation, finding });
        }
        true
    }

    /// The finding with another sequence, if triage accepts that sequence at no lower level and in no less real a world.
    pub(super) fn claimed(
        &self,
        oracles: &mut OracleSet,
        original: &Finding,
        sequence: &Sequence,
    ) -> Result<Finding, Unproven> {
        if original.sequence == *sequence {
            return Ok(Finding::clone(original));
        }
        let confirmed = self.as_good_as(oracles, original, sequence)?;
        Ok(self.finding_of(confirmed, oracles, original.discovery))
    }

    /// Like `claimed`, without the words.
    pub(super) fn as_good_as(
        &self,
        oracles: &mut OracleSet,
        original: &Finding,
        sequence: &Sequence,
    ) -> Result<Confirmed, Unproven> {
        let other = self.judge(oracles, sequence.clone(), original.violation, original.discovery)?;
        let is_as_good =
            other.level() <= original.most && Rank::of(&self.session.harness, &other.proof) <= original.rank();
        if is_as_good { Ok(other) } else { Err(Unproven::SetAside) }
    }

    /// Reports a finding again with a shorter sequence, while its shrinking goes on.
    pub(super) fn improve(&self, shorter: Finding) {
        if let Some(finding) =
            self.session.findings.replace(shorter, || self.session.config()).filter(|it| it.level != Level::Off)
        {
            self.session.emit(Event::Found { generation: self.session.generation, finding });
        }
    }

    /// Reports a finding again, under the same id, with its shrunk sequence. Does nothing if it was taken over by the next
    /// build, where it is shrunk again.
    pub(super) fn replace_by_shorter(&self, shorter: Finding) {
        let replaced = self.session.findings.replace(shorter, || self.session.config());
        let Some(finding) = replaced else { return };
        self.session.archive.add_finding(&finding);
        if finding.level != Level::Off {
            self.session.emit(Event::Shrunk { generation: self.session.generation, finding });
        }
    }
}
