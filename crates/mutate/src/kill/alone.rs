//! Tests the mutants that no combined build holds, such as a dropped modifier or another constant.

use super::{Ports, TestRun, is_kill, limit, not_compiled};
use crate::{
    control::{Case, Test},
    mutant::Mutant,
    outcome::{Outcome, Search},
    runner::{Runner, TestEnd},
    suite::{Port, Suite},
};
use bellwether_evm::code::Programs;
use bellwether_fork::budget;
use bellwether_world::world::WorldError;
use std::sync::Arc;

impl TestRun<'_> {
    /// Compiles a mutant alone. The tests that seem to reach its function run first. Source maps of optimized code are not exact, so
    /// the other tests of its file still get their sample.
    pub(super) fn test_alone(&self, order: &[(&Test, &Case)], mutant: &Mutant, watch: usize) -> Option<Outcome> {
        if let Some(outcome) = self.untested(mutant) {
            return Some(outcome);
        }
        let is_visible = |suite: &Suite| suite.visible.contains(&mutant.source.name);
        let reaches = |test: &Test| {
            mutant.function.is_none()
                || test.reach.functions.contains(&watch)
                || self.suites[test.suite].setup_reach.functions.contains(&watch)
        };
        let mut cases = Vec::from_iter(order.iter().copied().filter(|(test, _)| reaches(test)));
        let others = self.tests.iter().filter(|test| !reaches(test));
        cases.extend(others.flat_map(|test| test.cases[..test.sampled].iter().map(move |case| (test, case))));
        cases.retain(|(test, _)| is_visible(&self.suites[test.suite]));

        let suites = self.suites.iter().filter(|suite| is_visible(suite));
        let files = self.testing.files_for(suites.map(|suite| (suite.original.harness.contract, &suite.visible)));
        let mut texts = self.testing.unwritten.clone();
        texts.insert(mutant.source.path.clone(), mutant.text().into());
        let build = self.testing.cx.compile(files, &texts)?;
        if !build.failed.is_empty() {
            return Some(not_compiled(&build));
        }
        let programs = Arc::new(Programs::of(&build));
        let mut ended = self.first_failure(cases.iter().copied(), &mut Ports::new(), |ports, at| {
            let (suite, contract) = (&self.suites[at], self.suites[at].original.harness.contract);
            // Planning runs the setup.
            let ported =
                budget::within(2 * limit(suite.setup_blocks), || self.testing.port(contract, &build, &programs));
            budget::check();
            let harness = match ported.map_err(|_| TestEnd::Loops)? {
                Some(Ok(harness)) => harness,
                Some(Err(WorldError::SetUp { .. })) => return Err(TestEnd::Failed(None)),
                Some(Err(why)) => return Err(TestEnd::Unsupported(why.to_string())),
                None => return Err(TestEnd::Unsupported("its contract was not compiled".to_owned())),
            };
            let port = ports.entry(at).or_insert_with(|| Port::new(suite, Runner::new(harness, self.excused.clone())));
            port.runner.set_up(limit(suite.setup_blocks))
        });
        if !is_kill(ended.as_ref()) {
            ended = self.recorded.iter().find_map(|recorded| recorded.kill((&build, &programs), None)).or(ended);
        }
        let is_covered = cases.first().is_some_and(|(test, _)| reaches(test)) || self.is_recorded(mutant);
        Some(ended.unwrap_or(Outcome::Survived { is_covered, search: Search::NotRun }))
    }

    /// Whether a recording reaches the function of a mutant that has no site.
    fn is_recorded(&self, mutant: &Mutant) -> bool {
        let is_beside = |other: &Mutant| (&other.source.name, other.function) == (&mutant.source.name, mutant.function);
        let beside = self.combined.selections.iter().filter(|(index, _)| is_beside(self.testing.mutants[**index]));
        let sites = Vec::from_iter(beside.map(|(_, (site, _))| site));
        self.recorded.iter().any(|recorded| sites.is_empty() || sites.iter().any(|site| recorded.sites.contains(site)))
    }
}
