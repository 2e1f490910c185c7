//! The released [`OracleSet`].

use super::interface::engine_oracle;
use crate::{
    code::Programs,
    compile::Build,
    convert::ToEngine,
    evm::{Executor, Instruments, Outcome},
    harness::Harness,
    oracle::{Oracle, Violation, WriteGoal},
};
use bellwether_oracle::oracle as engine;
use std::sync::Arc;

/// The enabled oracles.
#[derive(Debug)]
pub struct OracleSet {
    pub(crate) engine: engine::OracleSet,
    /// Kept so that it is not converted again for each transaction that a user's oracle judges.
    _harness: Option<Arc<Harness>>,
}

impl OracleSet {
    /// A set of these oracles.
    pub fn new(build: Arc<Build>, programs: Arc<Programs>, oracles: impl Iterator<Item = &'static dyn Oracle>) -> Self {
        Self { engine: engine::OracleSet::new(build, programs, oracles.map(engine_oracle)), _harness: None }
    }

    /// A set of these oracles for a harness. Handlers can use cheatcodes to reach states that are impossible on a
    /// chain, so only user-written checks are judged there.
    pub fn of(harness: &Arc<Harness>, oracles: impl Iterator<Item = &'static dyn Oracle>) -> Self {
        let engine = engine::OracleSet::of(&harness.to_engine(), oracles.map(engine_oracle));
        Self { engine, _harness: Some(harness.clone()) }
    }

    /// The instrumentation that an executor needs for these oracles.
    pub fn instruments(&self) -> &Instruments {
        self.engine.instruments()
    }

    /// The violations of the last transaction of the executor, given its outcome. It costs nothing if nothing failed and no
    /// oracle judges every transaction.
    pub fn judge(&mut self, executor: &Executor, outcome: &Outcome) -> Vec<Violation> {
        self.engine.judge(executor, outcome)
    }

    /// Goals for the search, given the last transaction of the executor.
    pub fn goals(&self, executor: &Executor, outcome: &Outcome) -> Vec<WriteGoal> {
        self.engine.goals(executor, outcome)
    }
}
