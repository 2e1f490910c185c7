//! The released [`Session`] and its [`Fuzzer`].

use crate::{
    convert::{IntoReleased, ToEngine},
    corpus::{Coverage, MemoryAccount, exchange::Exchange},
    evm::Executor,
    finding::Finding,
    fuzz::{EventSink, Share, Targets, Techniques},
    harness::Harness,
    input::Sequence,
    project::Config,
    tuning::Tuning,
};
use bellwether_fuzzer as engine;
use parking_lot::Mutex;
use std::{
    sync::{Arc, OnceLock},
    time::Duration,
};

/// One contract being fuzzed.
#[derive(Debug)]
pub struct Session {
    /// The contract that is fuzzed, with its world.
    pub harness: Arc<Harness>,
    /// The coverage of its code.
    pub coverage: Coverage,
    /// The targets in its code.
    pub targets: Arc<Targets>,
    /// The memory that its corpus takes.
    pub meter: Arc<MemoryAccount>,
    engine: Mutex<Arc<engine::Session>>,
    undeployable: OnceLock<String>,
}

impl Session {
    /// A session without coverage, corpus or findings.
    pub fn new(harness: Arc<Harness>, config: Config, seed: u64, generation: u64, listener: EventSink) -> Self {
        let engine = engine::Session::new(harness.to_engine(), config, seed, generation, listener.to_engine());
        Self {
            harness,
            coverage: engine.coverage.shared(),
            targets: Arc::default(),
            meter: engine.meter.clone(),
            engine: Mutex::new(Arc::new(engine)),
            undeployable: OnceLock::new(),
        }
    }

    /// The time spent on lookahead analysis.
    pub fn lookahead_time(&self) -> Duration {
        self.to_engine().lookahead_time()
    }

    /// Enables corpus sync through `exchange`.
    #[must_use]
    pub fn with_exchange(self, exchange: Option<&Arc<dyn Exchange>>) -> Self {
        self.map(|session| session.with_exchange(exchange))
    }

    /// Sets the corpus to replay.
    #[must_use]
    pub fn with_corpus(self, sequences: Vec<Sequence>) -> Self {
        self.map(|session| session.with_corpus(sequences.to_engine()))
    }

    /// Sets the enabled techniques.
    #[must_use]
    pub fn with_techniques(self, techniques: Techniques) -> Self {
        self.map(|session| session.with_techniques(techniques))
    }

    /// Sets the search parameters.
    #[must_use]
    pub fn with_tuning(self, tuning: Tuning) -> Self {
        self.map(|session| session.with_tuning(tuning))
    }

    /// Sets the targets. Targets that are already covered, such as blocks unchanged since an earlier build, count as
    /// reached.
    #[must_use]
    pub fn with_targets(self, targets: Targets) -> Self {
        targets.engine.reach_covered(&self.coverage);
        Self { targets: Arc::new(targets), ..self }
    }

    /// Transactions executed.
    pub fn executions(&self) -> u64 {
        self.to_engine().executions()
    }

    /// The transactions spent on triage, which do not count as executions.
    pub fn trial_runs(&self) -> u64 {
        self.to_engine().trial_runs()
    }

    /// The transactions that replayed sequences of an earlier build or another machine.
    pub fn rerun(&self) -> u64 {
        self.to_engine().rerun()
    }

    /// Whether coverage has plateaued, or the contract cannot be deployed. At full branch coverage, a tenth of the
    /// usual transactions is enough.
    pub fn is_quiet(&self) -> bool {
        self.to_engine().is_quiet()
    }

    /// Covered directions of the branches in the source of the contract.
    pub fn branches(&self) -> Share {
        self.to_engine().branches()
    }

    /// The number of distinct paths that were kept.
    pub fn path_count(&self) -> usize {
        self.to_engine().path_count()
    }

    /// Why the contract cannot be deployed, if so.
    pub fn undeployable(&self) -> Option<&str> {
        let reason = self.to_engine().undeployable()?.to_owned();
        Some(self.undeployable.get_or_init(|| reason))
    }

    /// Confirmed findings, ordered by violation.
    pub fn findings(&self) -> Vec<Arc<Finding>> {
        self.to_engine().findings().into_released()
    }

    fn map(self, change: impl FnOnce(engine::Session) -> engine::Session) -> Self {
        let engine = self.to_engine();
        drop(self.engine);
        let engine = Arc::into_inner(engine).expect("a session that is owned has no fuzzer");
        Self { engine: Mutex::new(Arc::new(change(engine))), ..self }
    }
}

impl ToEngine for Session {
    type Engine = Arc<engine::Session>;

    fn to_engine(&self) -> Self::Engine {
        let mut engine = self.engine.lock();
        // Until a fuzzer shares the session, its owner may replace its fields.
        if let Some(session) = Arc::get_mut(&mut engine) {
            session.harness = self.harness.to_engine();
            session.coverage = self.coverage.shared();
            session.targets = self.targets.engine.clone();
            session.meter = self.meter.clone();
        }
        engine.clone()
    }
}

/// One worker's part of a session.
#[derive(Debug)]
pub struct Fuzzer {
    engine: engine::Fuzzer,
    session: Arc<Session>,
}

impl Fuzzer {
    /// The fuzzer `index` of a session.
    pub fn new(session: Arc<Session>, index: usize) -> Self {
        Self { engine: engine::Fuzzer::new(session.to_engine(), index), session }
    }

    /// Fuzzes until `soft` transactions are spent or `stop` holds. The step that has begun by then is finished, with at most
    /// `hard` transactions in all. Returns the number of transactions spent.
    pub fn run(&mut self, executor: &mut Executor, soft: u64, hard: u64, stop: &dyn Fn() -> bool) -> u64 {
        self.engine.run(executor, soft, hard, stop)
    }

    /// Keeps only the states right after deployment, so that every sequence is one call.
    #[must_use]
    pub fn stateless(self) -> Self {
        Self { engine: self.engine.stateless(), ..self }
    }

    /// The session of the fuzzer.
    pub fn session(&self) -> &Arc<Session> {
        &self.session
    }
}
