//! Moves the steps of an upgrade into the test's helper `_upgrade()`, which the file's other tests share.

use super::Plan;
use crate::{
    model::{Statement, TestStep, UPGRADE_HELPER, simple},
    script::mentions,
    write::{Writer, pranks},
};
use std::ops::Range;

/// The steps of a script that the helper makes.
pub(super) struct UpgradeHelper {
    /// The deployment of the new implementation, unless another step needs that too.
    pub(super) deployment: Option<usize>,
    /// The upgrade and the migration.
    pub(super) calls: Range<usize>,
}

impl Plan<'_> {
    /// `None` without an upgrade, and for one that differs from the plan, such as one whose migration an attacker front-runs.
    pub(super) fn upgrade_helper(&self) -> Option<UpgradeHelper> {
        let (rules, steps) = (self.harness.calls.proxy_rules()?, &self.script.steps);
        let end = steps.len() - self.script.calls;
        let (parts, planned) = (rules.parts(&steps[..end])?, rules.setup_with(&[]));
        if self.script.calls == 0 || parts.upgrade != rules.parts(planned.steps())?.upgrade {
            return None;
        }
        let (deployment, calls) = (parts.start.len() - 1, end - parts.upgrade.len()..end);
        let implementation = self.harness.calls.instance(rules.implementation).address;
        let mut others = steps.iter().enumerate().filter(|(at, _)| !calls.contains(at));
        let is_shared = others.any(|(_, step)| mentions(self.harness, step, implementation));
        Some(UpgradeHelper { deployment: (!is_shared).then_some(deployment), calls })
    }

    /// The number of steps at the end of the setup that upgrade the proxy and migrate it.
    pub(super) fn upgrade_steps(&self) -> Option<usize> {
        let setup = &self.script.steps[..self.script.steps.len() - self.script.calls];
        Some(self.harness.calls.proxy_rules()?.parts(setup)?.upgrade.len())
    }

    /// Gives the writer the helper's body, and returns the step that calls it.
    pub(super) fn write_upgrade(&self, writer: &mut Writer<'_>, helper: &UpgradeHelper) -> TestStep {
        let deployment = helper.deployment.map(|at| self.plain_steps(writer, at..at + 1)).unwrap_or_default();
        let upgrade = self.plain_steps(writer, helper.calls.start..helper.calls.start + 1);
        let mut migration = self.plain_steps(writer, helper.calls.start + 1..helper.calls.end);
        let has_migration = !migration.is_empty();
        if let Some(first) = migration.first_mut() {
            first.prepare.insert(0, Statement::comment("The migration."));
        }
        let mut body = pranks::statements(&[deployment, upgrade, migration].concat(), false);
        if !has_migration {
            body.push(Statement::comment(
                "If the new version gets a migration, such as a reinitializer, call it here.",
            ));
        }
        writer.upgrade = Some(body);
        let act = vec![simple!("{UPGRADE_HELPER}()")];
        TestStep { prepare: vec![Statement::Blank], act, then: vec![Statement::Blank], ..TestStep::default() }
    }
}
