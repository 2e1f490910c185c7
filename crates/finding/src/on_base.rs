//! Replays a finding on an earlier build, to tell an old bug from a new one.

use super::{
    confirm::{describe, last_violations},
    model::Finding,
    saved::Saved,
    upgrade::LayoutChecks,
};
use bellwether_evm::code::{Programs, predecessor};
use bellwether_oracle::{
    oracle::{self, OracleSet, Violation},
    witness::Checked,
};
use bellwether_source::{compile::Build, project::Config};
use bellwether_world::{harness::Harness, world::Plans};
use std::sync::Arc;

impl Finding {
    /// Whether its calls fail in the same way, and at least as seriously, on an earlier build with these programs.
    pub fn fails_on(&self, before: &Arc<Build>, programs: &Arc<Programs>, config: &Config) -> bool {
        if let Some(steps) = &self.witness.flipped {
            return Self::flips_on(steps, before, programs);
        }
        self.on(before, programs, config).is_some_and(|old| old.most <= self.most)
    }

    fn on(&self, before: &Arc<Build>, programs: &Arc<Programs>, config: &Config) -> Option<Finding> {
        let (build, saved) = (&self.harness.build, Saved::read(&self.to_json("")).ok()?);
        let contract = predecessor(before, build, self.harness.contract)?;
        let plan = |id| Harness::with_config(before.clone(), programs.clone(), id, config).ok();
        let harness = Arc::new(match saved.suite(build).ok()? {
            Some(suite) => saved.harness_in(&plan(predecessor(before, build, suite)?)?, contract)?,
            None if self.harness.recorded().is_some() => self.harness.recorded_on(before, programs, contract)?,
            None => plan(contract)?,
        });
        let checks = LayoutChecks::of(before, config);
        let harness = match saved.proxy_world() {
            Some(world) => match checks.proxy_world((&harness, world), None, &Plans::default(), config) {
                Checked::Held(proxied) => Arc::new(proxied),
                _ => return None,
            },
            None => harness,
        };
        let compared = checks.findings(&harness, config, self.discovery);
        compared.into_iter().find(|old| self.is_like(&old.violation, before)).or_else(|| {
            // A function may have gained or lost a parameter since.
            let adapted = || Some(harness.calls.conform(saved.adapted(&harness.calls).ok()?.sequence));
            let sequence = saved.sequence(&harness.calls).ok().or_else(adapted)?;
            let mut oracles = OracleSet::of(&harness, oracle::enabled(config));
            let violations = last_violations(&harness, &mut harness.executor(), &mut oracles, &sequence);
            let mut alike = violations.into_iter().filter(|violation| self.is_like(violation, before));
            alike.find_map(|it| describe(&harness, &mut oracles, sequence.clone(), it, self.level, self.discovery).ok())
        })
    }

    /// Whether a violation in an earlier build has the same oracle, function and expression as this finding.
    fn is_like(&self, old: &Violation, before: &Build) -> bool {
        let [old_place, place] = [old.place.names(before), self.violation.place.names(&self.harness.build)];
        let words = |expression: &str| String::from_iter(expression.split_whitespace());
        old.oracle == self.violation.oracle
            && old_place.function == place.function
            && words(old_place.expression) == words(place.expression)
    }
}
