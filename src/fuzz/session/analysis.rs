//! A session's lookahead analysis, which follows its open targets.

use super::model::Session;
use crate::{
    code::{ProgramId, Stage},
    fuzz::schedule::Configuration,
    harness::HarnessKind,
    lookahead::Lookahead,
};
use std::{
    sync::{PoisonError, atomic::Ordering},
    time::{Duration, Instant},
};

/// Precise proofs wait `late_proofs` more transactions for this many blocks of a guided contract. Heuristic.
const BLOCKS_PER_WAIT: u64 = 512;

impl Session {
    /// Queries the lookahead analysis for the targets that are open now.
    pub(crate) fn look_ahead<T>(&self, ask: impl FnOnce(&mut Lookahead) -> T) -> T {
        let _phase = tracing::trace_span!(target: "phase", "analysis").entered();
        let started = Instant::now();
        let mut kept = self.lookahead.lock().unwrap_or_else(PoisonError::into_inner);
        let version = self.targets.version();
        let (of, lookahead) = kept.get_or_insert_with(|| {
            let lookahead = Lookahead::new(self.harness.programs.clone(), self.targets.open_blocks()).direct();
            (version, if self.techniques.lookahead == Configuration::C { lookahead.blind() } else { lookahead })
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
            self.targets.prove(|(program, block)| self.is_test_code(program) || lookahead.is_reachable(program, block))
        });
    }

    /// Whether enough transactions have run to pay for precise graphs. Large code waits longer while an edit is being searched.
    pub(crate) fn are_proofs_due(&self) -> bool {
        let programs = &self.harness.programs;
        let blocks = programs.get(programs.id(self.harness.contract, Stage::Runtime)).code_blocks().len() as u64;
        let waits = if self.targets.guide() { 1 + blocks / BLOCKS_PER_WAIT } else { 1 };
        self.executions() > self.tuning.late_proofs.saturating_mul(waits)
    }

    /// Queries an analysis with precise graphs, after it has decided the open targets.
    pub(crate) fn prove<T>(&self, ask: impl FnOnce(&mut Lookahead) -> T) -> T {
        let _phase = tracing::trace_span!(target: "phase", "analysis").entered();
        let (started, mut lookahead) = (Instant::now(), Lookahead::new(self.harness.programs.clone(), []));
        self.targets.prove(|(program, block)| lookahead.is_reachable(program, block));
        let answer = ask(&mut lookahead);
        self.shared.count_lookahead(started.elapsed());
        answer
    }

    /// Lets the analysis order objectives. Until then it does not run, so that tests and the corpus do not wait for it.
    pub(crate) fn start_steering(&self) {
        self.is_steering.store(true, Ordering::Relaxed);
    }

    pub(crate) fn is_steering(&self) -> bool {
        self.is_steering.load(Ordering::Relaxed)
    }

    /// Whether a program is the test contract of this session or of its world. Such code is large, and has few branches to steer by.
    pub(crate) fn is_test_code(&self, program: ProgramId) -> bool {
        let (harness, contract) = (&self.harness, self.harness.programs.get(program).contract);
        match harness.suite() {
            Some(suite) => std::sync::Arc::ptr_eq(suite, harness.build.contract(contract)),
            None => harness.kind() == HarnessKind::Test && contract == harness.contract,
        }
    }
}
