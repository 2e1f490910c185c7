//! The released [`Oracle`] trait, and its bridges to and from the engine's.

use crate::{
    code::Programs,
    compile::Build,
    convert::{IntoReleased, ToEngine},
    harness::Harness,
    input::CallTable,
    oracle::{Evidence, Execution, Needs, OracleMeta, Replay, Trial, Violation, Violations, Weight, WriteGoal},
    project::Config,
};
use bellwether_oracle::oracle as engine;
use std::sync::{LazyLock, Mutex, PoisonError};

/// Detects one class of bugs in executed transactions.
pub trait Oracle: Send + Sync + std::fmt::Debug {
    /// The oracle's id, title and default level.
    fn meta(&self) -> &'static OracleMeta;

    /// The facts that the oracle reads. Only facts that an enabled oracle requests are recorded.
    fn needs(&self) -> Needs;

    /// The oracle's needs for one build. Override this if they depend on the build's contracts.
    fn needs_on(&self, _: &Build, _: &Programs) -> Needs {
        self.needs()
    }

    /// Whether the oracle judges every transaction of a world with these calls, regardless of its needs.
    fn judges_all(&self, _: &CallTable) -> bool {
        false
    }

    /// Whether the oracle can find anything in a world with these calls. If not, it is skipped there.
    fn applies_to(&self, _: &CallTable) -> bool {
        true
    }

    /// Judges the transaction that just ran.
    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>);

    /// Adds goals for the search, given a transaction that is kept.
    fn goals(&self, _execution: &Execution<'_>, _goals: &mut Vec<WriteGoal>) {}

    /// Triages a violation of this oracle, with counterfactual replays in `trial` where needed. Returns the highest
    /// severity and the explanation, or `None` if this sequence does not prove a bug. Another sequence still may.
    fn weigh(&self, violation: &Violation, trial: &mut Trial<'_>) -> Option<Weight>;

    /// The assertion with which a regression test observes a violation when the sequence is replayed.
    ///
    /// # Errors
    ///
    /// The reason why no test can observe the violation, as a clause that follows "because ".
    fn evidence(&self, _violation: &Violation, _replay: &Replay<'_>) -> Result<Evidence, &'static str> {
        Err("a test cannot observe the difference")
    }
}

/// All oracles.
pub fn all() -> impl Iterator<Item = &'static dyn Oracle> {
    BUILT_IN.iter().map(|oracle| oracle as &dyn Oracle)
}

/// The oracles that `config` does not switch off everywhere.
pub fn enabled(config: &Config) -> impl Iterator<Item = &'static dyn Oracle> {
    all().filter(|oracle| config.looks_for(oracle.meta().id))
}

/// The oracle of this name.
pub fn find(id: &str) -> Option<&'static dyn Oracle> {
    all().find(|oracle| oracle.meta().id == id)
}

static BUILT_IN: LazyLock<Vec<BuiltIn>> = LazyLock::new(|| engine::all().map(BuiltIn).collect());

/// The engine's form of an oracle.
pub(super) fn engine_oracle(oracle: &'static dyn Oracle) -> &'static dyn engine::Oracle {
    /// The engine keeps oracles for ever, so each gets only one bridge.
    static BRIDGES: Mutex<Vec<&Custom>> = Mutex::new(Vec::new());

    if let Some(built_in) = BUILT_IN.iter().find(|built_in| std::ptr::addr_eq(*built_in, oracle)) {
        return built_in.0;
    }
    let mut bridges = BRIDGES.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(bridge) = bridges.iter().find(|bridge| std::ptr::eq(bridge.0, oracle)) {
        return *bridge;
    }
    let bridge: &Custom = Box::leak(Box::new(Custom(oracle)));
    bridges.push(bridge);
    bridge
}

/// One of the engine's oracles.
#[derive(Debug)]
struct BuiltIn(&'static dyn engine::Oracle);

impl Oracle for BuiltIn {
    fn meta(&self) -> &'static OracleMeta {
        self.0.meta()
    }

    fn needs(&self) -> Needs {
        self.0.needs()
    }

    fn needs_on(&self, build: &Build, programs: &Programs) -> Needs {
        self.0.needs_on(build, programs)
    }

    fn judges_all(&self, calls: &CallTable) -> bool {
        self.0.judges_all(calls)
    }

    fn applies_to(&self, calls: &CallTable) -> bool {
        self.0.applies_to(calls)
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        violations.in_engine(|violations| self.0.after_transaction(execution.engine, violations));
    }

    fn goals(&self, execution: &Execution<'_>, goals: &mut Vec<WriteGoal>) {
        self.0.goals(execution.engine, goals);
    }

    fn weigh(&self, violation: &Violation, trial: &mut Trial<'_>) -> Option<Weight> {
        trial.in_engine(|lab| self.0.weigh(violation, lab)).into_released()
    }

    fn evidence(&self, violation: &Violation, replay: &Replay<'_>) -> Result<Evidence, &'static str> {
        replay.in_engine(|replay| self.0.evidence(violation, replay))
    }
}

/// A user's oracle. The engine asks only its own oracles for `evidence`.
#[derive(Debug)]
struct Custom(&'static dyn Oracle);

impl engine::Oracle for Custom {
    fn meta(&self) -> &'static OracleMeta {
        self.0.meta()
    }

    fn needs(&self) -> Needs {
        self.0.needs()
    }

    fn needs_on(&self, build: &Build, programs: &Programs) -> Needs {
        self.0.needs_on(build, programs)
    }

    fn judges_all(&self, calls: &CallTable) -> bool {
        self.0.judges_all(calls)
    }

    fn applies_to(&self, calls: &CallTable) -> bool {
        self.0.applies_to(calls)
    }

    fn after_transaction(&self, execution: &engine::Execution<'_>, violations: &mut engine::Violations<'_>) {
        Execution::lend(execution, |execution| self.0.after_transaction(execution, &mut Violations::of(violations)));
    }

    fn goals(&self, execution: &engine::Execution<'_>, goals: &mut Vec<WriteGoal>) {
        Execution::lend(execution, |execution| self.0.goals(execution, goals));
    }

    fn weigh(&self, violation: &Violation, lab: &mut engine::Trial<'_>) -> Option<engine::Weight> {
        let harness = Harness::of_borrowed(lab.harness());
        self.0.weigh(violation, &mut Trial::of(lab, &harness)).to_engine()
    }
}
