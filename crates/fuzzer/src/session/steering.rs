//! A session's lookahead analysis, which follows its open targets.

use super::model::Session;
use crate::target::At;
use bellwether_analysis::lookahead::Lookahead;
use bellwether_evm::code::{ProgramId, Stage};
use bellwether_world::harness::HarnessKind;
use std::{
    collections::BTreeSet,
    sync::atomic::Ordering,
    time::{Duration, Instant},
};

/// The blocks of a large program. Heuristic.
const LARGE: u64 = 512;

impl Session {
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
        self.shared.count_lookahead(started.elapsed());
        answer
    }

    /// The time spent on lookahead analysis.
    pub fn lookahead_time(&self) -> Duration {
        self.shared.lookahead_time()
    }

    /// Marks a target as unreachable if the graphs for guidance show that no call can reach it.
    pub(crate) fn prove_targets(&self) {
        self.look_ahead(|lookahead| {
            self.targets
                .prove(|(program, block)| self.is_large_test(program) || lookahead.is_reachable(program, block));
        });
    }

    /// Whether enough transactions have run to pay for precise graphs. Large code waits longer while an edit is being searched.
    pub(crate) fn are_proofs_due(&self) -> bool {
        let programs = &self.harness.programs;
        let blocks = programs.get(programs.id(self.harness.contract, Stage::Runtime)).code_blocks().len() as u64;
        let waits = if self.targets.guide() { 1 + blocks / LARGE } else { 1 };
        self.executions() > self.tuning.late_proofs.saturating_mul(waits)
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
        self.shared.count_lookahead(started.elapsed());
        (!is_stopped).then_some(unreachable)
    }

    /// Whether the search of a new check goes on without graphs. Those of a large contract take as long as a thousand
    /// transactions, and lead only to code that has not been reached.
    pub(crate) fn defers_analysis(&self) -> bool {
        let Some(edit) = &self.edit else { return false };
        self.is_large(self.harness.programs.id(self.harness.contract, Stage::Runtime))
            && self.puts_check_first()
            && (edit.is_reached() || edit.seconds() == 0)
    }

    /// Lets the analysis order objectives. Until then it does not run, so that tests and the corpus do not wait for it.
    pub(crate) fn start_steering(&self) {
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
                Some(suite) => std::sync::Arc::ptr_eq(suite, harness.build.contract(contract)),
                None => harness.kind() == HarnessKind::Test && contract == harness.contract,
            }
    }
}
