//! A [`Differ`] is the task that compares one session's world with the baseline, beside its fuzzers.

use bellwether_diff::{Diff, DiffSearch};
use bellwether_finding::Finding;
use bellwether_fuzzer::{Session, fuzzer::dictionary};
use bellwether_world::{
    harness::HarnessKind,
    input::{Adaptation, Generator, PropertyKind, Sequence, Transaction},
    world::World,
};
use std::sync::{Arc, Weak};

/// The number of unproductive turns after which the task ends, once the session is quiet. Heuristic.
const QUIET_TURNS: u64 = 256;
/// The task waits one extra round per this many unproductive turns. Heuristic.
const BACK_OFF: u64 = 8;

pub(crate) struct Differ {
    pub(crate) session: Arc<Session>,
    pub(super) search: DiffSearch,
    /// The position up to which the shared corpus has been polled.
    cursor: u64,
    /// Dropped when another comparison replaces this one.
    wanted: Weak<()>,
}

impl Differ {
    /// The examples of the `earlier` comparison are tried first, and so are the findings that an edit has `cleared`.
    pub(crate) fn new(
        session: Arc<Session>,
        diff: Arc<Diff>,
        (earlier, cleared): (Option<&Diff>, &[Arc<Finding>]),
        wanted: Weak<()>,
    ) -> Self {
        let harness = &session.harness;
        let mut generator = Generator::new(harness.calls.clone(), harness.senders(), World::senders());
        generator.dictionary = dictionary(&session);
        let examples =
            earlier.iter().flat_map(|diff| diff.report().changes).filter(|it| it.harness.key() == harness.key());
        let examples = examples
            .map(|example| Adaptation::between(&example.harness.calls, &harness.calls).sequence(&example.sequence));
        let cleared = cleared.iter().filter(|finding| finding.harness.key() == harness.key());
        let cleared =
            cleared.map(|old| Adaptation::between(&old.harness.calls, &harness.calls).sequence(&old.sequence));
        let tests = harness.calls.rules().properties.iter().filter(|property| property.kind == PropertyKind::UnitTest);
        let tests =
            tests.map(|test| Transaction::with_nothing(test.call, bellwether_evm::evm::DEFAULT_SENDER, &harness.calls));
        let tests = tests.map(|test| Sequence { setup: harness.setup.clone(), transactions: vec![test] });
        let seeds = examples.chain(cleared).chain(session.shared.reach().at(&diff.lines())).chain(tests).collect();
        let search = DiffSearch::new(diff, harness.clone(), generator, session.seed, seeds);
        Self { session, search, cursor: 0, wanted }
    }

    /// Works for one turn. Returns the transactions and the gas that it took.
    pub(crate) fn run(&mut self, stop: &dyn Fn() -> bool) -> (u64, u64) {
        let new_entries;
        (new_entries, self.cursor) = self.session.shared.poll(usize::MAX, self.cursor);
        self.search.receive(new_entries);
        let spent = self.search.run(&|| stop() || self.wanted.strong_count() == 0);
        // A call that now reverts may fail a new assertion.
        self.session.probe(&std::mem::take(&mut self.search.found));
        spent
    }

    /// The number of unproductive turns. A test contract's turns weigh more, since its fuzzers vary the same arguments.
    fn staleness(&self) -> u64 {
        self.search.stale_turns * if self.session.harness.kind() == HarnessKind::Test { 16 } else { 1 }
    }

    /// The rounds until its next turn, which grow while it finds nothing new.
    pub(super) fn rounds(&self) -> u64 {
        let rounds = 1 + self.staleness() / BACK_OFF;
        if self.search.has_backlog() { 1 } else { rounds.min(self.session.tuning.most_rounds.max(1)) }
    }

    pub(super) fn is_done(&self, until_quiet: bool) -> bool {
        let session = &self.session;
        let is_last = || session.is_over() || until_quiet && session.is_quiet();
        let has_new_work = || self.search.has_backlog() || !session.shared.poll(usize::MAX, self.cursor).0.is_empty();
        self.wanted.strong_count() == 0 || self.staleness() >= QUIET_TURNS && is_last() && !has_new_work()
    }
}
