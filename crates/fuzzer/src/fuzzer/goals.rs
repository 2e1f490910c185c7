//! [`Goals`] are what a fuzzer tries to reach: the open checks, the targets and the uncovered branches, each with the calls that
//! came nearest to it. They measure transactions, and propose none.

pub(super) mod evaluations;
pub(super) mod frontier;
pub(super) mod invariants;
pub(super) mod objectives;
pub(super) mod open_checks;
mod target_calls;
mod target_distance;

use super::{
    facts::{Facts, Feedback},
    progress::{Gain, Progress},
};
use crate::session::Session;
use alloy_primitives::{U256, map::HashSet};
use bellwether_evm::evm::Executor;
use bellwether_oracle::oracle::{Violation, is_stated, traits};
use bellwether_search::{
    corpus::Entry,
    search::{PackedSlots, Search},
};
use bellwether_world::{harness::Harness, input::CallId};
use evaluations::Evaluations;
use frontier::Frontier;
use invariants::Invariants;
use objectives::{MissedObjectives, is_written};
use std::sync::Arc;
use target_calls::TargetCalls;
use target_distance::distance_to_target;

pub(super) struct Goals {
    pub(super) frontier: Frontier,
    pub(super) evaluations: Evaluations,
    pub(super) invariants: Invariants,
    /// The queue of just-missed objectives, with what its solvers know.
    pub(super) search: Search,
    pub(super) missed: MissedObjectives,
    pub(super) target_calls: TargetCalls,
    /// Whether other work waits for the search of a new check in this slice.
    pub(super) puts_check_first: bool,
    /// The version of the targets for which the distances of missed branches were measured.
    steered_for: Option<u64>,
}

impl Goals {
    pub(super) fn new(session: &Session) -> Self {
        let packed = packed_slots(&session.harness);
        Self {
            frontier: Frontier::new(session),
            evaluations: Evaluations::default(),
            invariants: Invariants::default(),
            search: Search::new(
                session.settings.techniques.search(),
                packed,
                session.settings.tuning.clone(),
                session.meter.clone(),
            ),
            missed: MissedObjectives::new(&session.harness),
            target_calls: TargetCalls::of(&session.targets),
            puts_check_first: false,
            steered_for: None,
        }
    }

    /// Continues on the next build, which runs the same code.
    pub(super) fn migrate_to(&mut self, harness: &Harness) {
        self.search.set_packed(packed_slots(harness));
        self.frontier.migrate_to(harness);
    }

    /// Closes the checks that the executor's last call, which was one of this function, has violated.
    pub(super) fn add_violations(
        &mut self,
        session: &Session,
        function: CallId,
        violations: &[Violation],
        executor: &Executor,
        progress: &mut Progress,
    ) {
        for &violation in violations {
            if traits(violation.oracle).fails_tests() {
                self.invariants.record_violation(function, violation);
                if self.frontier.open_checks.add_failure(function, executor.observation()) {
                    progress.add(Gain::Failure);
                }
            }
            if is_stated(violation.oracle) {
                self.frontier.keep_open(session, violation, executor.observation());
                if session.findings.settles(&violation) {
                    self.evaluations.close_broken(executor);
                    self.frontier.close_check((violation.place.source, violation.place.span));
                }
            }
        }
    }

    /// Closes the checks that have failed in another fuzzer of the session, or in the replay of an earlier finding.
    pub(super) fn close_reported(&mut self, session: &Session) {
        if !self.frontier.has_open_check() {
            return;
        }
        for finding in session.findings.all() {
            let violation = &finding.violation;
            if is_stated(violation.oracle) && session.findings.settles(violation) {
                let place = (violation.place.source, violation.place.span);
                self.frontier.close_check(place);
                self.evaluations.close_at(&session.harness, place);
            }
        }
    }

    /// Measures a transaction. Returns whether it came closer to an open branch than all before it.
    pub(super) fn observe(&mut self, facts: &Facts<'_>, progress: &mut Progress) -> bool {
        self.target_calls.observe(facts);
        self.frontier.observe(facts);
        // A trace may have come nearer too, since the last transaction.
        if self.frontier.take_urgent_gain() {
            progress.add(Gain::Nearer);
        }
        self.evaluations.observe(facts, &self.frontier.passed_checks);

        let coverage = &facts.session.coverage;
        let is_nearer = facts.session.settings.techniques.just_missed
            && !facts.executor.was_light()
            && self.search.approach.comes_nearer(facts.observation(), coverage);
        if facts.novelty.covers_more {
            self.search.approach.forget_taken(coverage);
        }
        is_nearer
    }

    /// Adds the objectives that an entry missed to the queue. Returns whether it is the first entry to come to a branch at a
    /// target.
    pub(super) fn queue_objectives(&mut self, session: &Session, entry: &Arc<Entry>) -> bool {
        let is_written = |objective| is_written(session, objective);
        self.search.queue.add(entry, &session.coverage, is_written, |objective| distance_to_target(session, objective))
    }

    /// Handles changed targets: proves targets unreachable where possible, and measures the distance of each missed branch
    /// to the open ones, so that those which lead to a target are searched first.
    pub(super) fn sync_targets(&mut self, session: &Session) {
        if self.puts_check_first && session.defers_analysis() {
            return;
        }
        let targets = &session.targets;
        if session.settings.techniques.lookahead && targets.guide() && targets.begin_proofs() {
            session.steering.prove_targets();
        }
        if !self.target_calls.has_targets() || self.steered_for == Some(targets.version()) {
            return;
        }
        session.steering.start();
        self.steered_for = Some(targets.version());
        self.search.queue.set_distances(|objective| distance_to_target(session, objective));
        self.frontier.steer(session);
    }

    /// Drops all that holds a state which is not among the `kept` pointers.
    pub(super) fn retain(&mut self, session: &Session, kept: &HashSet<usize>) {
        self.frontier.retain(kept);
        self.evaluations.retain(kept);
        self.search.retain(kept, &session.meter);
    }
}

/// The slots that hold several variables, with the offset and size in bits of each.
fn packed_slots(harness: &Harness) -> PackedSlots {
    let mut packed = PackedSlots::default();
    for instance in harness.calls.instances() {
        let Some(layout) = &instance.layout else { continue };
        for variable in &layout.storage {
            let size = layout.types.get(&variable.storage_type).and_then(|ty| ty.number_of_bytes.parse::<usize>().ok());
            if let (Ok(slot), Some(bytes)) = (variable.slot.parse::<U256>(), size)
                && bytes < 32
            {
                packed.entry((instance.address, slot)).or_default().push((8 * variable.offset as usize, 8 * bytes));
            }
        }
    }
    packed
}
