//! [`Steering`] is a session's lookahead analysis, which follows its open targets.

use crate::target::{At, Targets};
use bellwether_analysis::lookahead::Lookahead;
use bellwether_evm::code::{ProgramId, Stage};
use bellwether_search::tuning::Tuning;
use bellwether_world::harness::{Harness, HarnessKind};
use parking_lot::Mutex;
use std::{
    collections::BTreeSet,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

/// The blocks of a large program. Heuristic.
const LARGE: u64 = 512;

pub struct Steering {
    harness: Arc<Harness>,
    targets: Arc<Targets>,
    /// The analysis, with the version of its targets; dropped when the targets no longer guide the fuzzers.
    lookahead: Mutex<Option<(u64, Lookahead)>>,
    is_steering: AtomicBool,
    /// The nanoseconds spent on the analysis, by all sessions on the same code.
    time: Arc<AtomicU64>,
}

impl Steering {
    pub(super) fn new(harness: Arc<Harness>, targets: Arc<Targets>) -> Self {
        Self {
            harness,
            targets,
            lookahead: Mutex::default(),
            is_steering: AtomicBool::new(false),
            time: Arc::default(),
        }
    }

    /// Continues on the next build, which runs the same code.
    pub(super) fn migrate_to(&self, harness: Arc<Harness>, targets: Arc<Targets>) -> Self {
        Self {
            is_steering: AtomicBool::new(self.is_steering()),
            time: self.time.clone(),
            ..Self::new(harness, targets)
        }
    }

    /// Frees the analysis. The next query makes it again.
    pub(super) fn put_away(&self) {
        *self.lookahead.lock() = None;
    }

    /// Queries the lookahead analysis for the targets that are open now.
    pub(crate) fn look_ahead<T>(&self, ask: impl FnOnce(&mut Lookahead) -> T) -> T {
        let _phase = tracing::trace_span!(target: "phase", "analysis").entered();
        let started = Instant::now();
        let mut kept = self.lookahead.lock();
        let version = self.targets.version();
        let (of, lookahead) = kept.get_or_insert_with(|| {
            (version, Lookahead::new(self.harness.programs.clone(), self.targets.open_blocks()).coarse())
        });
        if *of != version {
            lookahead.set_targets(self.targets.open_blocks());
            *of = version;
        }
        let answer = ask(lookahead);
        if !self.targets.guide() {
            *kept = None;
        }
        self.count_time(started);
        answer
    }

    /// The time spent on lookahead analysis.
    pub fn time(&self) -> Duration {
        Duration::from_nanos(self.time.load(Ordering::Relaxed))
    }

    fn count_time(&self, started: Instant) {
        self.time.fetch_add(started.elapsed().as_nanos() as u64, Ordering::Relaxed);
    }

    /// Marks a target as unreachable if the graphs for guidance show that no call can reach it.
    pub(crate) fn prove_targets(&self) {
        self.look_ahead(|lookahead| {
            self.targets
                .prove(|(program, block)| self.is_large_test(program) || lookahead.is_reachable(program, block));
        });
    }

    /// The transactions that pay for precise graphs. Large code waits longer while an edit is being searched.
    pub(crate) fn proofs_due_after(&self, tuning: &Tuning) -> u64 {
        let programs = &self.harness.programs;
        let blocks = programs.get(programs.id(self.harness.contract, Stage::Runtime)).code_blocks().len() as u64;
        let waits = if self.targets.guide() { 1 + blocks / LARGE } else { 1 };
        tuning.late_proofs.saturating_mul(waits)
    }

    /// Decides the open targets and these blocks by precise graphs, and returns the unreachable blocks. `None` if `stop` ended that.
    pub(crate) fn prove(&self, blocks: &[At], stop: &dyn Fn() -> bool) -> Option<BTreeSet<At>> {
        let _phase = tracing::trace_span!(target: "phase", "analysis").entered();
        let (started, mut lookahead) = (Instant::now(), Lookahead::new(self.harness.programs.clone(), []));
        let mut is_stopped = false;
        let mut is_reachable = |(program, block): At| {
            if self.is_large_test(program) {
                return true;
            }
            is_stopped = is_stopped || !lookahead.build_graph(program, stop);
            is_stopped || lookahead.is_reachable(program, block)
        };
        // A test contract leaves the code that it calls to the sessions of that code.
        if self.harness.kind() != HarnessKind::Test {
            self.targets.prove(&mut is_reachable);
        }
        let unreachable = blocks.iter().copied().filter(|at| !is_reachable(*at)).collect();
        self.count_time(started);
        (!is_stopped).then_some(unreachable)
    }

    /// Lets the analysis order objectives. Until then it does not run, so that tests and the corpus do not wait for it.
    pub(crate) fn start(&self) {
        self.is_steering.store(true, Ordering::Relaxed);
    }

    pub(crate) fn is_steering(&self) -> bool {
        self.is_steering.load(Ordering::Relaxed)
    }

    pub(crate) fn is_large(&self, program: ProgramId) -> bool {
        self.harness.programs.get(program).code_blocks().len() as u64 > LARGE
    }

    /// Whether a program is the large test contract of this session or of its world. Its graph would cost more than it tells.
    pub(crate) fn is_large_test(&self, program: ProgramId) -> bool {
        let (harness, contract) = (&self.harness, self.harness.programs.get(program).contract);
        self.is_large(program)
            && match harness.suite() {
                Some(suite) => Arc::ptr_eq(suite, harness.build.contract(contract)),
                None => harness.kind() == HarnessKind::Test && contract == harness.contract,
            }
    }
}
