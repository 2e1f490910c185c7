//! [`Tallies`] count how the checks of each annotation ended, and record which variables changed.

pub(crate) mod variable_changes;
pub(crate) mod write_effects;

use alloy_primitives::map::HashMap;
use bellwether_evm::{
    code::ProgramId,
    evm::{Check, CheckResult, EvaluationError, Executor, UsedArguments},
};
use bellwether_source::spec::AnnotationId;
use std::collections::BTreeMap;
use variable_changes::VariableChanges;
use write_effects::WriteEffects;

#[derive(Debug, Clone, Default)]
pub(crate) struct Tallies {
    pub(crate) checks: BTreeMap<AnnotationId, Tally>,
    pub(crate) variables: VariableChanges,
    pub(crate) writes: WriteEffects,
    /// The arguments of the successful calls of each function, by its code and selector.
    pub(crate) arguments: HashMap<(ProgramId, [u8; 4]), UsedArguments>,
    /// For each annotation with a counterexample, whether the project contradicts all of them.
    contradicted: BTreeMap<AnnotationId, bool>,
}

#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Tally {
    pub(crate) held: u64,
    /// The checks that held after a change to state that the annotation reads.
    pub(crate) changed: u64,
    pub(crate) vacuous: u64,
    pub(crate) broken: u64,
    pub(crate) already_broken: u64,
    pub(crate) error: Option<EvaluationError>,
}

impl Tallies {
    /// Adds the checks of a transaction. An unmet `vm.expect…` can fail it after all its frames returned.
    pub(crate) fn add(&mut self, checks: &[Check], succeeded: bool) {
        for Check { id, result, is_of_revert, .. } in checks {
            let tally = self.checks.entry(*id).or_default();
            match result {
                CheckResult::Held { .. } if !succeeded && !is_of_revert => {}
                CheckResult::Held { is_changed } => {
                    (tally.held, tally.changed) = (tally.held + 1, tally.changed + u64::from(*is_changed));
                }
                CheckResult::Vacuous => tally.vacuous += 1,
                CheckResult::Broken { .. } => tally.broken += 1,
                CheckResult::AlreadyBroken => tally.already_broken += 1,
                CheckResult::Error(error) => tally.error = tally.error.or(Some(*error)),
            }
        }
    }

    /// Adds the arguments of the functions that returned in the executor's last call.
    pub(crate) fn add_arguments(&mut self, executor: &Executor) {
        for (function, used) in executor.returned_with_arguments() {
            self.arguments.entry(*function).or_default().merge(*used);
        }
    }

    pub(crate) fn add_counterexample(&mut self, id: AnnotationId, is_contradicted: bool) {
        *self.contradicted.entry(id).or_insert(true) &= is_contradicted;
    }

    /// Leaves out the failures that need a world which the project contradicts.
    pub(crate) fn merge(&mut self, others: &Self) {
        self.variables.merge(&others.variables);
        self.writes.merge(&others.writes);
        for (function, used) in &others.arguments {
            self.arguments.entry(*function).or_default().merge(*used);
        }
        for (id, other) in &others.checks {
            let tally = self.checks.entry(*id).or_default();
            *tally = Tally {
                held: tally.held + other.held,
                changed: tally.changed + other.changed,
                vacuous: tally.vacuous + other.vacuous,
                broken: tally.broken + if others.contradicted.get(id) == Some(&true) { 0 } else { other.broken },
                already_broken: tally.already_broken + other.already_broken,
                error: tally.error.or(other.error),
            };
        }
    }
}
