//! [`Evaluations`] is a small corpus for each open check: the calls that evaluated it, each on values from other writers.
//! A rule such as `claimed <= total` is nearest to failing while both are zero, so its distance does not lead to a bug.
//! A new combination of the functions that wrote its variables may.

use super::frontier::is_at;
use crate::fuzzer::{facts::Facts, feedbacks::fullest_calls::empty_arguments, runner::cost::USUAL_GAS};
use alloy_primitives::map::HashSet;
use bellwether_evm::evm::{CheckResult, Edge, Executor};
use bellwether_search::corpus::State;
use bellwether_source::{
    compile::SourceRange,
    spec::{AnnotationId, Kind},
};
use bellwether_world::{
    harness::Harness,
    input::Transaction,
    world::repair::{KnownCall, Place},
};
use rand::{Rng, seq::IndexedMutRandom};
use std::{
    hash::{DefaultHasher, Hash, Hasher},
    sync::Arc,
};

/// The most evaluations that a check keeps, and the most kinds that it tells apart. Heuristics.
const MAX_KEPT: usize = 48;
const MAX_KINDS: usize = 4_096;
/// The latest steps among which writers are sought, and the writers that distinguish an evaluation. Heuristics.
const RECENT_STEPS: usize = 12;
const LAST_WRITERS: usize = 3;
/// The last reads of a call that count. Heuristic.
const MAX_READS: usize = 96;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum CheckId {
    /// The edge on which an `assert` fails.
    Assertion(Edge),
    Annotation(AnnotationId),
}

/// A successful call that evaluated a check.
pub(crate) struct Evaluation {
    pub(crate) state: Arc<State>,
    pub(crate) call: Transaction,
    pub(crate) reads: Vec<Place>,
    /// The number of distinct functions whose writes it read.
    writers: usize,
    /// Its calls, with extra ones for oddities, empty arguments, long waits and much gas. A wait may end a phase for good, or lengthen each later loop.
    cost: usize,
}

#[derive(Default)]
pub(crate) struct Evaluations {
    checks: Vec<CheckCorpus>,
}

struct CheckCorpus {
    id: CheckId,
    is_broken: bool,
    kinds: HashSet<u64>,
    kept: Vec<Kept>,
}

struct Kept {
    evaluation: Arc<Evaluation>,
    picks: usize,
}

impl Evaluations {
    /// Considers a transaction, which passed the open `assertions`.
    pub(crate) fn observe(&mut self, facts: &Facts<'_>, assertions: &[Edge]) {
        if !facts.succeeded() || facts.state.is_impossible || facts.state.depth >= facts.max_depth {
            return;
        }
        let checks = Vec::from_iter(assertions.iter().copied().map(CheckId::Assertion).chain(held_annotations(facts)));
        let property = facts.session.harness.calls.property(facts.transaction.call);
        if checks.is_empty() || property.is_some_and(|kind| !kind.holds_in_all_states()) {
            return;
        }
        let writers = writers(facts);
        let kind = kind_of(facts, &writers);
        let mut evaluation = None;
        for id in checks {
            let corpus = self.corpus_of(id);
            if !corpus.is_broken && corpus.kinds.len() < MAX_KINDS && corpus.kinds.insert(kind) {
                corpus.keep(evaluation.get_or_insert_with(|| Arc::new(Evaluation::of(facts, writers.len()))).clone());
            }
        }
    }

    /// Drops the evaluations of the checks that the executor's last call broke.
    pub(crate) fn close_broken(&mut self, executor: &Executor) {
        let is_broken = |id: CheckId| match id {
            CheckId::Assertion(edge) => executor.observation().branches.iter().any(|branch| Edge::of(branch) == edge),
            CheckId::Annotation(id) => executor
                .checks()
                .iter()
                .any(|check| check.id == id && matches!(check.result, CheckResult::Broken { .. })),
        };
        self.close(is_broken);
    }

    /// Drops the evaluations of the check that has failed at this place.
    pub(crate) fn close_at(&mut self, harness: &Harness, place: SourceRange) {
        let range = |id: CheckId| match id {
            CheckId::Assertion(edge) => harness.programs.get(edge.program).range(edge.pc),
            CheckId::Annotation(id) => harness.programs.annotations().all.get(&id).map(|annotation| annotation.range()),
        };
        self.close(|id| range(id).is_some_and(|check| is_at(check, place)));
    }

    fn close(&mut self, is_broken: impl Fn(CheckId) -> bool) {
        for corpus in self.checks.iter_mut().filter(|corpus| is_broken(corpus.id)) {
            corpus.is_broken = true;
            corpus.kept.clear();
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.checks.iter().all(|corpus| corpus.kept.is_empty())
    }

    /// An evaluation of an open check. Each check is as likely as any other.
    pub(crate) fn pick(&mut self, rng: &mut impl Rng) -> Option<Arc<Evaluation>> {
        let corpus = self.checks.choose_weighted_mut(rng, |corpus| u32::from(!corpus.kept.is_empty())).ok()?;
        let kept = corpus.kept.choose_weighted_mut(rng, Kept::promise).ok()?;
        kept.picks += 1;
        Some(kept.evaluation.clone())
    }

    /// Drops the evaluations whose states are not among the `kept` pointers.
    pub(crate) fn retain(&mut self, kept: &HashSet<usize>) {
        for corpus in &mut self.checks {
            corpus.kept.retain(|own| kept.contains(&(Arc::as_ptr(&own.evaluation.state) as usize)));
            corpus.kinds.clear();
        }
    }

    fn corpus_of(&mut self, id: CheckId) -> &mut CheckCorpus {
        let index = self.checks.iter().position(|corpus| corpus.id == id).unwrap_or(self.checks.len());
        if index == self.checks.len() {
            self.checks.push(CheckCorpus { id, is_broken: false, kinds: HashSet::default(), kept: Vec::new() });
        }
        &mut self.checks[index]
    }
}

impl CheckCorpus {
    fn keep(&mut self, evaluation: Arc<Evaluation>) {
        if self.kept.len() == MAX_KEPT
            && let Some(least) = (0..MAX_KEPT).min_by_key(|index| self.kept[*index].promise())
        {
            self.kept.remove(least);
        }
        self.kept.push(Kept { evaluation, picks: 0 });
    }
}

impl Kept {
    /// Many writers in a short sequence promise most, until it has been picked often.
    fn promise(&self) -> u64 {
        let Evaluation { writers, cost, .. } = &*self.evaluation;
        (1 + ((1 + writers).pow(2) << 20) / (4 + cost).pow(2) / (2 + self.picks)) as u64
    }
}

impl Evaluation {
    fn of(facts: &Facts<'_>, writers: usize) -> Self {
        let observation = facts.observation();
        let mut reads: Vec<Place> = Vec::new();
        for read in observation.reads.iter().rev().take(MAX_READS) {
            if reads.iter().all(|known| known.slot != *read) {
                reads.push(Place::of(*read, &observation.preimages));
            }
        }
        let waited =
            facts.state.snapshot.moment().timestamp.saturating_sub(facts.state.ancestor(0).snapshot.moment().timestamp);
        let cost = facts.state.depth
            + 4 * facts.state.oddities
            + 2 * empty_arguments(facts.transaction).count()
            + (waited / 86_400 + 1).ilog2() as usize
            + (facts.outcome.gas / USUAL_GAS).min(1_024) as usize;
        Self { state: facts.state.clone(), call: facts.transaction.clone(), reads, writers, cost }
    }
}

/// Every function evaluates an invariant, so only a call that changed its variables counts.
fn held_annotations(facts: &Facts<'_>) -> impl Iterator<Item = CheckId> {
    let annotations = &facts.session.harness.programs.annotations().all;
    facts.executor.checks().iter().filter_map(|check| {
        let CheckResult::Held { is_changed } = check.result else { return None };
        let is_invariant = matches!(annotations.get(&check.id)?.written.kind, Kind::Invariant(_));
        (is_changed || !is_invariant).then_some(CheckId::Annotation(check.id))
    })
}

/// The last step of each function that changed what a call read, the latest first.
fn writers<'a>(facts: &'a Facts<'_>) -> Vec<&'a KnownCall> {
    let reads = &facts.observation().reads;
    let reads = &reads[reads.len().saturating_sub(MAX_READS)..];
    let mut writers: Vec<&KnownCall> = Vec::new();
    for step in facts.state.last_step.iter().flat_map(KnownCall::history).take(RECENT_STEPS) {
        if writers.iter().all(|later| later.call.call != step.call.call)
            && step.writes.iter().any(|written| reads.contains(&written.slot))
        {
            writers.push(step);
        }
    }
    writers
}

fn kind_of(facts: &Facts<'_>, writers: &[&KnownCall]) -> u64 {
    let mut hasher = DefaultHasher::new();
    (facts.novelty.edges, facts.novelty.has_written, empty_arguments(facts.transaction).count()).hash(&mut hasher);
    for writer in writers.iter().take(LAST_WRITERS) {
        // The position of the read tells the sender's entry from the recipient's.
        let read = facts
            .observation()
            .reads
            .iter()
            .take(MAX_READS)
            .position(|read| writer.writes.iter().any(|written| written.slot == *read));
        (writer.call.call, writer.writes.len(), read).hash(&mut hasher);
    }
    hasher.finish()
}
