//! The [`Context`] is the parts of one fuzzer, which its stages share. Each part owns its state. `execute.rs` takes a transaction
//! through them.

use crate::{
    fuzzer::{
        dictionary::dictionary, facts::can_vary, feedbacks::Feedbacks, goals::Goals, judge::Judge, progress::Progress,
        runner::CallRunner, store::Store,
    },
    session::Session,
};
use alloy_primitives::Address;
use bellwether_evm::evm::{Executor, signatures::SIGNERS, spread};
use bellwether_search::{
    corpus::Shared,
    tuning::{
        Tuning,
        overrides::{self, search_rng},
    },
};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::Generator,
    world::{INITIAL_BALANCE, World},
};
use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use std::sync::Arc;

pub(super) struct Context {
    pub(super) session: Arc<Session>,
    pub(super) tuning: Arc<Tuning>,
    /// The stages and techniques that a benchmark switched off.
    pub(super) without: Vec<String>,
    pub(super) rng: ChaCha8Rng,
    pub(super) generator: Generator,
    pub(super) runner: CallRunner,
    pub(super) judge: Judge,
    pub(super) goals: Goals,
    pub(super) feedbacks: Feedbacks,
    pub(super) store: Store,
    pub(super) progress: Progress,
}

impl Context {
    /// Creates the context of fuzzer `index` of a session.
    pub(super) fn new(session: Arc<Session>, index: usize) -> Self {
        let harness = &session.harness;
        let is_test = harness.kind() != HarnessKind::Contract && harness.has_fixed_setup();
        let tuning =
            if is_test { Arc::new(session.settings.tuning.of_tests()) } else { session.settings.tuning.clone() };
        Self {
            without: overrides::without(),
            // Fuzzers of one session, and sessions of one campaign, draw different numbers.
            rng: search_rng(session.settings.seed ^ seed_salt(index, harness)),
            generator: generator(&session),
            runner: CallRunner::new(harness),
            judge: Judge::new(&session),
            goals: Goals::new(&session),
            feedbacks: Feedbacks::default(),
            store: Store::new(&session, tuning.clone(), index),
            progress: Progress::default(),
            tuning,
            session,
        }
    }

    /// Continues in the session of the next build, which runs the same code.
    pub(super) fn migrate_to(&mut self, session: Arc<Session>) {
        self.generator.calls = session.harness.calls.clone();
        self.judge.migrate_to(&session);
        self.goals.migrate_to(&session.harness);
        self.session = session;
    }

    /// Resets the executor and temporary flags after an interrupted step.
    pub(super) fn recover(&mut self, executor: &mut Executor) {
        *executor = self.session.harness.executor();
        executor.set_instruments(self.judge.oracles.instruments());
        self.runner.cost.is_uncapped = false;
        self.judge.oracles.may_search = true;
    }

    /// Adds the entries and states that other fuzzers of the session have shared.
    pub(super) fn poll_shared(&mut self) {
        for shared in self.store.poll(&self.session) {
            match shared {
                Shared::Entry(entry) if !can_vary(&self.generator.calls, &entry.transaction) => {}
                Shared::Entry(entry) => {
                    self.goals.queue_objectives(&self.session, &entry);
                    self.store.corpus.keep(entry);
                }
                Shared::State(state) => {
                    let rng = &mut self.rng;
                    self.feedbacks.examples.add(&state, &self.generator.calls, rng);
                    self.store.corpus.keep_state(state, |count| rng.random_range(0..count));
                }
            }
        }
    }

    pub(super) fn uses(&self, stage: &str) -> bool {
        self.without.iter().all(|name| name != stage)
    }

    /// Drops entries and states that the session has evicted.
    pub(super) fn follow_evictions(&mut self) {
        let evictions = self.session.shared.evictions();
        if self.store.corpus.evictions != evictions {
            self.store.corpus.evictions = evictions;
            let kept = self.session.shared.kept();
            self.store.corpus.retain(&kept);
            self.feedbacks.retain(&kept);
            self.goals.retain(&self.session, &kept);
        }
    }
}

fn generator(session: &Session) -> Generator {
    let harness = &session.harness;
    let mut generator = Generator::new(harness.calls.clone(), harness.senders(), accounts(harness));
    if harness.kind() == HarnessKind::Contract {
        generator.max_value = INITIAL_BALANCE;
    }
    if harness.calls.signs {
        generator.accounts.push(SIGNERS[0].address);
        if !harness.has_fixed_setup() {
            generator.senders.push(SIGNERS[0].address);
        }
    }
    if session.settings.techniques.dictionary {
        generator.dictionary = dictionary(session);
    }
    generator
}

/// The EOAs that address arguments are drawn from.
fn accounts(harness: &Harness) -> Vec<Address> {
    match harness.crytic().filter(|_| harness.has_fixed_setup()) {
        Some(config) => [config.senders(), &[config.deployer()], &harness.world.people].concat(),
        None if harness.recorded().is_some() => harness.senders(),
        None => World::senders(),
    }
}

/// A salt for the seed, distinct for each fuzzer of each contract.
fn seed_salt(index: usize, harness: &Harness) -> u64 {
    let world = u64::from(harness.suite().is_some()) << 63;
    spread((index as u64 ^ (u64::from(harness.contract.0) << 32) ^ world).wrapping_add(0x9e37_79b9_7f4a_7c15))
}
