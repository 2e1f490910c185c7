//! A [`Differ`] is a task that checks an edit against the baseline in one session's world, beside its fuzzers.

use bellwether_diff::{Diff, DiffSearch, RuleSearch};
use bellwether_finding::Finding;
use bellwether_fuzzer::Triage;
use bellwether_fuzzer::{Session, fuzzer::dictionary};
use bellwether_world::{
    harness::HarnessKind,
    input::{Adaptation, Generator, PropertyKind, Sequence, Transaction},
    world::World,
};
use std::sync::{Arc, Weak};

/// The number of unproductive turns after which the task ends, once the session is quiet. Heuristic.
const QUIET_TURNS: u64 = 256;
/// The same for the search of rules, whose turns are never short. Heuristic.
const QUIET_RULE_TURNS: u64 = 24;
/// The task waits one extra round per this many unproductive turns. Heuristic.
const BACK_OFF: u64 = 8;

pub(crate) struct Differ {
    pub(crate) session: Arc<Session>,
    search: Search,
    /// The position up to which the shared corpus has been polled.
    cursor: u64,
    /// Dropped when another comparison replaces this one.
    wanted: Weak<()>,
}

enum Search {
    Behaviour(Box<DiffSearch>),
    Rules(Box<RuleSearch>),
}

impl Differ {
    /// Compares behaviour. The examples of the `earlier` comparison are tried first, and so are the findings that an edit has
    /// `cleared`.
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
        let seeds =
            Vec::from_iter(examples.chain(cleared).chain(session.shared.reach().at(&diff.lines())).chain(tests));
        let search = DiffSearch::new(diff, harness.clone(), generator, session.settings.seed, seeds);
        Self { session, search: Search::Behaviour(Box::new(search)), cursor: 0, wanted }
    }

    /// Checks the learned rules; `None` if the diff has none for the session's contract.
    pub(crate) fn of_rules(session: Arc<Session>, diff: Arc<Diff>, wanted: Weak<()>) -> Option<Self> {
        let harness = &session.harness;
        let seeds = session.shared.reach().at(&diff.lines()).into_iter().collect();
        let search = RuleSearch::new(diff, harness.clone(), session.settings.seed, seeds)?;
        Some(Self { session, search: Search::Rules(Box::new(search)), cursor: 0, wanted })
    }

    /// Works for one turn. Returns the transactions and the gas that it took.
    pub(crate) fn run(&mut self, stop: &dyn Fn() -> bool) -> (u64, u64) {
        let new_entries;
        (new_entries, self.cursor) = self.session.shared.poll(usize::MAX, self.cursor);
        let stop = || stop() || self.wanted.strong_count() == 0;
        match &mut self.search {
            Search::Behaviour(search) => {
                search.receive(new_entries);
                let spent = search.run(&stop);
                // A call that now reverts may fail a new assertion.
                Triage::of(&self.session).probe(&std::mem::take(&mut search.found));
                spent
            }
            Search::Rules(search) => {
                search.receive(new_entries);
                search.run(&stop)
            }
        }
    }

    pub(super) fn checks_rules(&self) -> bool {
        matches!(self.search, Search::Rules(_))
    }

    pub(super) fn is_shrinking(&self) -> bool {
        match &self.search {
            Search::Behaviour(search) => search.is_shrinking(),
            Search::Rules(search) => search.is_shrinking(),
        }
    }

    fn has_backlog(&self) -> bool {
        match &self.search {
            Search::Behaviour(search) => search.has_backlog(),
            Search::Rules(search) => search.has_backlog(),
        }
    }

    /// The number of unproductive turns. A test contract's turns weigh more, since its fuzzers vary the same arguments.
    fn staleness(&self) -> u64 {
        match &self.search {
            Search::Behaviour(search) if self.session.harness.kind() == HarnessKind::Test => 16 * search.stale_turns,
            Search::Behaviour(search) => search.stale_turns,
            Search::Rules(search) => search.stale_turns,
        }
    }

    /// The rounds until its next turn, which grow while it finds nothing new.
    pub(super) fn rounds(&self) -> u64 {
        let rounds = 1 + self.staleness() / BACK_OFF;
        if self.has_backlog() { 1 } else { rounds.min(self.session.settings.tuning.most_rounds.max(1)) }
    }

    pub(super) fn is_done(&self, until_quiet: bool) -> bool {
        let session = &self.session;
        let is_last = || session.is_over() || until_quiet && session.is_quiet();
        let has_new_work = || self.has_backlog() || !session.shared.poll(usize::MAX, self.cursor).0.is_empty();
        let quiet_turns = match &self.search {
            Search::Behaviour(_) => QUIET_TURNS,
            Search::Rules(search) if search.is_spent() => return true,
            Search::Rules(_) => QUIET_RULE_TURNS,
        };
        self.wanted.strong_count() == 0 || self.staleness() >= quiet_turns && is_last() && !has_new_work()
    }
}
