//! Runs the cases of tests with one mutant, and decides whether one kills it.

use super::{Ports, TestRun, annotation_name, file_of, limit};
use crate::{
    control::{Case, Test, most_blocks},
    outcome::Outcome,
    runner::{Runner, TestEnd},
    suite::Port,
};
use bellwether_evm::evm::Snapshot;
use bellwether_world::harness::HarnessKind;
use std::collections::BTreeMap;

/// The cases in which a mutant may loop before it is given up. Heuristic.
const MAX_LOOPS: usize = 3;

const IGNORED_BY_FORGE: &str =
    "which forge ignores, so that kills nothing; update ds-test, or set `legacy_assertions = true` in foundry.toml";

impl TestRun<'_> {
    /// Runs cases in order; `None` if all pass. `start` adds the port of a suite, and returns the state after its setup.
    pub(super) fn first_failure<'c>(
        &self,
        cases: impl Iterator<Item = (&'c Test, &'c Case)>,
        ports: &mut Ports,
        mut start: impl FnMut(&mut Ports, usize) -> Result<Snapshot, TestEnd>,
    ) -> Option<Outcome> {
        let (mut starts, mut loops, mut undecided) = (BTreeMap::new(), 0, None);
        for (test, case) in cases {
            let (suite, is_first) = (&self.suites[test.suite], !starts.contains_key(&test.suite));
            let state = starts.entry(test.suite).or_insert_with(|| start(ports, test.suite));
            let ending = match (state, ports.get_mut(&test.suite)) {
                (Ok(state), Some(port)) => self.run_case(port, state, test, case),
                (Err(ending), _) if is_first => ending.clone(),
                _ => continue,
            };
            let contract = &suite.original.harness.compiled().name;
            let by = match ending {
                TestEnd::Passed | TestEnd::Rejected => continue,
                // The deployment of an inferred world is no test.
                TestEnd::Failed(None) if suite.original.harness.kind() == HarnessKind::Contract => continue,
                TestEnd::Failed(None) => format!("{contract}.setUp"),
                TestEnd::Failed(Some(call)) => {
                    format!("{contract}.{}", ports[&test.suite].runner.harness.calls.function(call).name)
                }
                TestEnd::Broke(id) => annotation_name(&suite.original.harness.build, id),
                TestEnd::Unsupported(why) => {
                    let name = suite.name(&test.subject);
                    undecided.get_or_insert(Outcome::LeftOut(format!("{name} cannot run with it: {why}")));
                    continue;
                }
                TestEnd::Loops => {
                    (loops, undecided) = (loops + 1, Some(Outcome::Loops(suite.name(&test.subject))));
                    if loops == MAX_LOOPS {
                        break;
                    }
                    continue;
                }
            };
            return Some(Outcome::Killed { by, file: file_of(suite).to_owned() });
        }
        undecided
    }

    /// Runs a case with a mutant. It fails only if it passes on the original code.
    fn run_case(&self, port: &mut Port, state: &Snapshot, test: &Test, case: &Case) -> TestEnd {
        let suite = &self.suites[test.suite];
        let calls = suite.inputs.calls(&test.subject, case.input);
        let ending = port.run(state, &calls, limit(case.blocks), case.steady_gas);
        if !std::mem::take(&mut port.runner.ignored).is_empty() {
            let name = suite.name(&test.subject);
            self.note(test.suite, format!("{name} sets `failed` with a mutant, {IGNORED_BY_FORGE}"));
        }
        if !matches!(ending, TestEnd::Failed(_) | TestEnd::Broke(_)) {
            return ending;
        }
        let mut original = Runner::new(suite.original.harness.clone(), self.excused.clone());
        match original.run(&suite.original.state, &calls, most_blocks(&calls), case.steady_gas) {
            TestEnd::Passed => ending,
            _ => TestEnd::Rejected,
        }
    }
}
