//! [`Shrinks`] is the task that shrinks the reported findings of one session. Shrinking is scheduled like fuzzing: a worker
//! takes it from the queue for a slice, and stops at its next transaction when a build arrives or the campaign is paused. Its
//! transactions do not count as those of the loop. A session has at most one such task, which shrinks one finding after the
//! other, and can report the improvements of a slow one on the way.

use super::{
    model::Session,
    shrink_queue::{Condition, Job},
};
use crate::{session::triage::Triage, work::Meter};
use alloy_primitives::U256;
use bellwether_evm::evm::Executor;
use bellwether_finding::{self as finding, Finding, Shrinker};
use bellwether_fork::budget::{self, Interrupted, catch};
use bellwether_oracle::{
    attack::{ID_BITS, numbers},
    oracle::OracleSet,
};
use bellwether_source::project::Config;
use bellwether_world::{
    harness::{Checkpoints, Harness},
    input::Sequence,
};
use std::{collections::BTreeSet, ops::ControlFlow, sync::Arc};

/// Transactions in one slice: about ten candidates of a sequence of two dozen calls, of which half have to be run. Heuristic.
const SLICE: u64 = 128;
/// Gas in one slice, which ends earlier for a contract whose calls take milliseconds. Heuristic.
const SLICE_GAS: u64 = 100_000_000;
/// The most candidates that are triaged in one slice. Heuristic.
const CLAIMS: u64 = 4;
/// Gas that shrinking one finding may take, as much as about 200,000 plain transfers. Heuristic, far above what the
/// fixtures need.
const FINDING_GAS: u64 = 4_000_000_000;
/// The least gas between two reports of a finding's shorter sequence, each of which needs triage. Heuristic.
const REPORT_GAS: u64 = 20_000_000;

/// The most calls of a finding that is made ordinary. Nobody reads the numbers of a longer one.
const EXAMPLE_CALLS: usize = 24;

/// Shrinks a finding on the calling thread, for a regression test that cannot wait for the campaign.
pub fn shrunk(finding: &Finding, config: &Config) -> Arc<Finding> {
    let (finding, no_events) = (Arc::new(finding.clone()), Arc::new(|_| ()));
    let session = Arc::new(Session::new(finding.harness.clone(), config.clone(), finding.discovery.seed, 0, no_events));
    Triage::of(&session).publish(finding.clone());
    let (mut shrinks, mut executor) = (Shrinks::new(session.clone()), finding.harness.executor());
    while !shrinks.run(&mut executor, &|| false).done {}
    session.findings.get(&finding.violation).unwrap_or(finding)
}

/// The task that shrinks the findings of a session.
pub struct Shrinks {
    session: Arc<Session>,
    oracles: OracleSet,
    /// The states along the last candidate, so that the next slice need not run the setup again.
    checkpoints: Checkpoints,
}

/// The result of a slice.
#[derive(Debug, Clone, Copy, Default)]
pub struct Slice {
    /// Transactions that were run.
    pub transactions: u64,
    /// The gas that they used.
    pub gas: u64,
    /// Whether all findings are shrunk.
    pub done: bool,
}

impl Slice {
    /// Counts a transaction. Breaks if the candidate's replay must stop.
    fn count(&mut self, gas: u64, stop: &dyn Fn() -> bool) -> ControlFlow<()> {
        self.transactions += 1;
        self.gas += gas;
        if stop() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }

    fn is_over(&self) -> bool {
        self.transactions >= SLICE || self.gas >= SLICE_GAS
    }
}

impl Shrinks {
    pub fn new(session: Arc<Session>) -> Self {
        let mut oracles = session.oracles();
        oracles.may_search = false;
        Self { oracles, session, checkpoints: Checkpoints::default() }
    }

    pub fn session(&self) -> &Arc<Session> {
        &self.session
    }

    /// Shrinks for a slice, or until `stop` holds.
    pub fn run(&mut self, executor: &mut Executor, stop: &dyn Fn() -> bool) -> Slice {
        let mut slice = Slice::default();
        while !slice.is_over() && !stop() {
            let Some(mut job) = self.session.shrinks.next() else {
                let Some(old) = self.session.shrinks.next_recheck() else {
                    self.checkpoints = Checkpoints::default();
                    slice.done = true;
                    break;
                };
                Triage::of(&self.session).recheck(&old);
                self.session.shrinks.finish_recheck();
                slice.transactions += SLICE;
                continue;
            };
            let (meter, before) = (Meter::start(), slice.transactions);
            let has_ended = self.shrink(executor, &mut job, &mut slice, stop);
            job.head_start = job.head_start.saturating_sub(meter.read(slice.transactions - before));
            match has_ended.then(|| catch(|| self.finish(executor, &job))) {
                Some(Ok(None)) => {}
                Some(Ok(Some(again))) => self.session.shrinks.put_back(again),
                Some(Err(Interrupted)) => self.session.shrinks.put_back(job),
                None => {
                    if self.session.settings.reports_improvements && job.gas >= job.reported_at + REPORT_GAS && !stop()
                    {
                        job.reported_at = job.gas;
                        if let Some(shorter) = self.best_of(&job) {
                            Triage::of(&self.session).improve(shorter);
                        }
                    }
                    self.session.shrinks.put_back(job);
                }
            }
            budget::check();
        }
        slice
    }

    /// Reports each finding that is being shrunk with its shortest sequence so far. No task of the session may be running.
    pub fn report_best(&mut self) {
        for job in self.session.shrinks.drain() {
            if let Some(shorter) = self.best_of(&job) {
                Triage::of(&self.session).replace_by_shorter(shorter);
            }
            self.session.shrinks.put_back(job);
        }
    }

    /// The finding with a job's shortest sequence so far, if that is not reported yet and triage accepts it.
    fn best_of(&mut self, job: &Job) -> Option<Finding> {
        let best = job.shrinker.best();
        let reported = self.session.findings.get(&job.first.violation).filter(|reported| reported.sequence != *best)?;
        catch(|| Triage::of(&self.session).claimed(&mut self.oracles, &reported, best)).ok()?.ok()
    }

    /// Reports a finding's shrunk sequence. If triage rejects it, returns a job that shrinks the original again and
    /// triages each candidate.
    fn finish(&mut self, executor: &mut Executor, job: &Job) -> Option<Job> {
        let original = self.session.findings.get(&job.first.violation)?;
        let shorter = Triage::of(&self.session).claimed(&mut self.oracles, &original, job.shrinker.best());
        if let Err(unproven) = &shorter
            && Triage::of(&self.session).confirm_referral(&mut self.oracles, job.shrinker.best(), unproven)
                == Some(true)
        {
            // The smaller amounts need no privilege, and that finding replaces this one.
            return None;
        }
        if shorter.is_err() && job.condition == Condition::Shown {
            let shrinker = Shrinker::of(original.sequence.clone());
            let first = job.first.clone();
            return Some(Job { first, shrinker, condition: Condition::Claimed, gas: 0, reported_at: 0, ..*job });
        }
        let shrunk = Finding { shrunk: true, ..shorter.unwrap_or_else(|_| Finding::clone(&original)) };
        Triage::of(&self.session).replace_by_shorter(Triage::of(&self.session).made_ordinary(
            &mut self.oracles,
            executor,
            &shrunk,
        ));
        // Shrinking may have fitted the calls to invented arguments.
        Triage::of(&self.session).retry(&[&shrunk, &job.first]);
        Triage::of(&self.session).try_on_relatives(&shrunk);
        None
    }

    /// Continues to shrink one finding; true once that is finished.
    fn shrink(&mut self, executor: &mut Executor, job: &mut Job, slice: &mut Slice, stop: &dyn Fn() -> bool) -> bool {
        let Job { first, shrinker, condition, gas, .. } = job;
        let violation = &first.violation;
        let Self { session, oracles, checkpoints } = self;
        let harness = &session.harness;
        let before = slice.gas;
        let first_amounts = amounts(harness, &first.sequence);
        let mut holds = |candidate: &Sequence| {
            if slice.is_over() || stop() {
                return None;
            }
            if first.proof.has_ordinary_amounts && !amounts(harness, candidate).is_subset(&first_amounts) {
                return Some(false);
            }
            let shown = (candidate, violation);
            let shows =
                finding::shows_while(harness, executor, oracles, checkpoints, shown, |gas| slice.count(gas, stop))?;
            if !shows || *condition == Condition::Shown {
                return Some(shows);
            }
            // Triage takes many runs.
            slice.transactions += SLICE / CLAIMS;
            let original = session.findings.get(violation);
            Some(original.is_some_and(|original| {
                original.sequence == *candidate || Triage::of(session).as_good_as(oracles, &original, candidate).is_ok()
            }))
        };
        let ended = shrinker.run(harness, |candidate| catch(|| holds(candidate)).ok().flatten());
        *gas += slice.gas - before;
        ended || *gas >= FINDING_GAS
    }
}

impl Triage<'_> {
    /// A shrunk finding with [ordinary](finding::ordinary) accounts and numbers, as far as triage accepts them.
    pub(super) fn made_ordinary(&self, oracles: &mut OracleSet, executor: &mut Executor, shrunk: &Finding) -> Finding {
        let is_short = shrunk.sequence.transactions.len() <= EXAMPLE_CALLS;
        if !shrunk.level.is_serious() || !is_short || shrunk.proof.has_ordinary_amounts {
            return shrunk.clone();
        }
        let mut checkpoints = Checkpoints::default();
        let mut gas = 0;
        let example = finding::ordinary(&self.session.harness, &shrunk.sequence, |candidate| {
            let count = |used| {
                gas += used;
                if gas < SLICE_GAS { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            };
            let shown = (candidate, &shrunk.violation);
            finding::shows_while(&self.session.harness, executor, oracles, &mut checkpoints, shown, count) == Some(true)
        });
        self.claimed(oracles, shrunk, &example).map_or_else(|_| shrunk.clone(), |it| Finding { shrunk: true, ..it })
    }
}

/// The values and arguments of a sequence's transactions that are too large for an id, and are no account.
fn amounts(harness: &Harness, sequence: &Sequence) -> BTreeSet<U256> {
    let mut amounts = BTreeSet::new();
    for call in &sequence.transactions {
        let numbers = numbers(&harness.calls, call).into_iter().map(|(_, number)| number);
        amounts.extend(numbers.chain([call.value]).filter(|amount| amount.bit_len() > ID_BITS));
    }
    amounts
}
