//! Steering a fuzzer to its targets: while targets are open, entries are picked by the [`Schedule`](crate::schedule::Schedule),
//! and objectives from which no target can be reached are searched for later.

use super::{budget::TransactionBudget, context::Context, target_distance::distance_to_target};
use crate::{schedule::Configuration, session::Session};
use bellwether_analysis::lookahead::{Ahead, SplitPoint};
use bellwether_evm::evm::Executor;
use bellwether_search::corpus::{Entry, LookaheadResult, MemoryCharge};
use bellwether_world::{
    harness::{Action, HarnessKind},
    input::InstanceId,
};
use rand::RngExt;
use std::sync::Arc;

impl Context {
    /// Keeps an entry, and adds its path to the schedule.
    pub(super) fn keep_entry(&mut self, entry: Arc<Entry>) {
        if self.guidance.is_on {
            self.guidance.schedule.enter(entry.path);
        }
        self.corpus.keep(entry);
    }

    /// Handles changed targets: proves targets unreachable where possible, and orders the objectives by distance to the
    /// open targets.
    pub(super) fn sync_targets(&mut self) {
        let session = self.session.clone();
        if self.puts_check_first && session.defers_analysis() {
            return;
        }
        let targets = &session.targets;
        let looks = session.techniques.lookahead != Configuration::A;
        if looks && targets.guide() && targets.begin_proofs() {
            session.prove_targets();
        }
        if !self.guidance.is_on || self.guidance.version == Some(targets.version()) {
            return;
        }
        session.start_steering();
        self.guidance.version = Some(targets.version());
        self.guidance.is_on = targets.guide();
        if !self.guidance.is_on {
            (self.guidance.picked, self.guidance.schedule) = (None, Default::default());
        }
        self.search.queue.set_distances(|objective| distance_to_target(&session, objective));
    }

    /// The entry that the schedule picked until its energy is spent, then the next one.
    pub(super) fn scheduled(
        &mut self,
        executor: &mut Executor,
        budget: &mut TransactionBudget<'_>,
    ) -> Option<Arc<Entry>> {
        if self.guidance.departures != self.corpus.departures {
            self.guidance.departures = self.corpus.departures;
            self.guidance.schedule.retain(&self.corpus.entries.iter().map(|entry| entry.path).collect());
        }
        if let Some((entry, left)) = self.guidance.picked.as_mut().filter(|(_, left)| *left > 0) {
            *left -= 1;
            return Some(entry.clone());
        }
        for skipped in 0..=self.tuning.skipped_entries {
            if budget.is_spent() || self.corpus.entries.is_empty() {
                return None;
            }
            let at = self.rng.random_range(0..self.corpus.entries.len());
            let entry = self.corpus.entries[at].clone();
            self.look_ahead(executor, &entry, budget);
            let energy = self.guidance.schedule.energy(entry.path);
            if energy > 0 || skipped == self.tuning.skipped_entries {
                self.guidance.picked = Some((entry.clone(), energy.saturating_sub(1)));
                return Some(entry);
            }
        }
        None
    }

    /// Computes an entry's lookahead from one traced run and adds the result to the schedule, unless it is already
    /// known for the current targets.
    fn look_ahead(&mut self, executor: &mut Executor, entry: &Entry, budget: &mut TransactionBudget<'_>) {
        let session = self.session.clone();
        let version = session.targets.version();
        let is_test = session.harness.kind() == HarnessKind::Test && entry.transaction.call.target == InstanceId::MAIN;
        if !self.guidance.schedule.looks_ahead() || is_test || !self.guidance.has_visits_left(self.cost.total) {
            return;
        }
        if self.puts_check_first && session.defers_analysis() {
            return;
        }
        // After targets were reached there may be a shorter prefix, but the known one remains valid.
        let may_look = self.guidance.looks < self.tuning.first_looks + self.clock / self.tuning.look_interval;
        if self.guidance.schedule.version(entry.path) == Some(version) || !may_look {
            return;
        }
        self.guidance.looks += 1;
        budget.spend();
        session.count();
        let call = session.harness.call(Action::Call(&entry.transaction), entry.state.snapshot.moment());
        executor.set_detailed(true);
        executor.execute(&entry.state.snapshot, &call);
        executor.set_detailed(false);
        let observation = executor.observation();
        let mut cached = entry.lookahead.lock();
        let ahead = match cached.as_ref().filter(|cached| cached.version == version) {
            Some(cached) => cached.ahead.clone(),
            None => {
                let ahead = session.look_ahead(|lookahead| {
                    let (before, ahead) = (lookahead.cost(), lookahead.analyze(observation));
                    self.guidance.visits_left -= (lookahead.cost() - before) as i64;
                    Arc::new(ahead)
                });
                let charge = charge(&session, &ahead);
                *cached = Some(LookaheadResult { version, ahead: ahead.clone(), _charge: charge });
                ahead
            }
        };
        self.guidance.schedule.set_lookahead(entry.path, version, &ahead, &observation.branches);
    }
}

fn charge(session: &Session, ahead: &Ahead) -> MemoryCharge {
    let bytes = size_of::<Ahead>() + ahead.split_points.capacity() * size_of::<SplitPoint>();
    session.meter.charge(bytes as u64)
}
