//! [`ProxyRules`] say which setups a world behind a proxy allows. Such a setup has up to four parts:
//!
//! ```text
//! start       the dependencies, the proxy with its first implementation, the initializers, and last the new implementation
//! history     any calls, which run on the old version
//! upgrade     the call that replaces the implementation
//! migration   the new version's reinitializers
//! ```
//!
//! Only the history and the guessed arguments of the migration are fuzzed. Without an upgrade, there is only the start.

use super::{
    ids::{CallId, InstanceId},
    sequence::Sequence,
    setup::{Setup, SetupStep},
    transaction::Transaction,
};

/// The fixed parts of a setup.
#[derive(Clone, Debug, PartialEq)]
pub struct ProxyRules {
    pub(crate) start: Vec<SetupStep>,
    /// The steps of the start that deploy and initialize the proxy. Shrinking may remove the others.
    pub(crate) required: Vec<SetupStep>,
    /// The instance of the current implementation.
    pub implementation: InstanceId,
    pub upgrade: Option<UpgradeSteps>,
}

/// The calls that upgrade a proxy.
#[derive(Clone, Debug, PartialEq)]
pub struct UpgradeSteps {
    /// The instance of the old implementation. Calls of its functions are sent to the proxy.
    pub old: InstanceId,
    pub call: Transaction,
    pub migration: Vec<Transaction>,
    /// The functions of the migration whose arguments the project does not give.
    pub guessed: Vec<CallId>,
    /// The calls of the old version's initializers that succeed again after the migration.
    pub reopened: Vec<Transaction>,
    /// The call of a function that is meant as the migration, and that the upgraded proxy refuses.
    pub refused: Option<Transaction>,
}

/// The parts of a setup with an upgrade.
#[derive(Debug, Clone, Copy)]
pub struct SetupParts<'a> {
    pub start: &'a [SetupStep],
    pub history: &'a [SetupStep],
    /// The upgrade and what follows it.
    pub upgrade: &'a [SetupStep],
}

impl ProxyRules {
    /// The planned setup, with this history.
    pub fn setup_with(&self, history: &[SetupStep]) -> Setup {
        let upgrade = self.upgrade.iter().flat_map(UpgradeSteps::calls).cloned().map(SetupStep::Call);
        let steps = self.start.iter().chain(history).cloned().chain(upgrade);
        Setup::new(steps.collect()).expect("the proxy is deployed once, and a history has only calls")
    }

    /// A setup with the planned arguments of the migration; `None` if it has them already.
    pub fn with_planned_migration(&self, setup: &Setup) -> Option<Setup> {
        let (made, mut planned) = (self.parts(setup.steps())?.upgrade.len(), setup.clone());
        for (at, call) in (setup.steps().len() - made..).zip(self.upgrade.as_ref()?.calls().take(made)) {
            *planned.call_mut(at)? = call.clone();
        }
        (planned != *setup).then_some(planned)
    }

    /// The parts of some steps; `None` if they have no upgrade.
    pub fn parts<'a>(&self, steps: &'a [SetupStep]) -> Option<SetupParts<'a>> {
        let upgrade = self.upgrade.as_ref()?;
        let deploys_new =
            |step: &SetupStep| matches!(step, SetupStep::Deploy(it) if it.instance == self.implementation);
        let (start, rest) = steps.split_at(steps.iter().position(deploys_new)? + 1);
        // Another build may upgrade with another function.
        let upgrades = |step: &SetupStep| {
            matches!(step, SetupStep::Call(call)
                if call.call.target == upgrade.old && call.arguments.first() == upgrade.call.arguments.first())
        };
        let (history, upgrade) = rest.split_at(rest.iter().rposition(upgrades)?);
        Some(SetupParts { start, history, upgrade })
    }

    /// The sequence in which a call of the migration comes right after the upgrade, before the owner's own.
    pub fn front_running(&self, call: Transaction) -> Option<Sequence> {
        let migration = &self.upgrade.as_ref()?.migration;
        let position = migration.iter().position(|planned| planned.call == call.call)?;
        let whole = self.setup_with(&[]);
        let end = whole.steps().len();
        Some(Sequence { setup: whole.without(end - (migration.len() - position)..end)?, transactions: vec![call] })
    }

    /// Whether a sequence is one of [`front_running`](Self::front_running), however far it was shrunk.
    pub fn is_front_running(&self, Sequence { setup, transactions }: &Sequence) -> bool {
        let (Some(upgrade), [call]) = (&self.upgrade, &transactions[..]) else { return false };
        let position = upgrade.migration.iter().position(|planned| planned.call == call.call);
        position.is_some_and(|position| self.has_steps(setup, position))
    }

    /// Whether a call is one of those that initialize or upgrade the proxy.
    pub fn is_fixed(&self, call: &Transaction) -> bool {
        self.must_succeed(call) || self.required.iter().any(|step| step.transaction() == Some(call))
    }

    /// Whether a setup has all required steps.
    pub(super) fn allows(&self, setup: &Setup) -> bool {
        self.has_steps(setup, usize::MAX)
    }

    /// Whether the setup fails if this call does.
    pub(crate) fn must_succeed(&self, call: &Transaction) -> bool {
        self.upgrade.as_ref().is_some_and(|upgrade| upgrade.calls().any(|planned| upgrade.admits(planned, call)))
    }

    /// Moves a sequence of another build to the planned setup, and keeps its history.
    pub(super) fn conform(&self, sequence: Sequence) -> Sequence {
        if self.allows(&sequence.setup) || self.is_front_running(&sequence) {
            return sequence;
        }
        if let [call] = &sequence.transactions[..]
            && let Some(front_running) = self.front_running(call.clone())
        {
            return front_running;
        }
        let history = self.parts(sequence.setup.steps()).map_or(&[][..], |parts| parts.history);
        let calls = Vec::from_iter(history.iter().filter(|step| matches!(step, SetupStep::Call(_))).cloned());
        Sequence { setup: self.setup_with(&calls), ..sequence }
    }

    /// Whether a setup has the required steps in their order, and ends after so many calls of the migration.
    fn has_steps(&self, setup: &Setup, migration_calls: usize) -> bool {
        let mut steps = setup.steps().iter();
        if !self.required.iter().all(|required| steps.any(|step| step == required)) {
            return false;
        }
        let Some(upgrade) = &self.upgrade else { return true };
        let Some(parts) = self.parts(setup.steps()) else { return false };
        let planned = Vec::from_iter(upgrade.calls().take(migration_calls.saturating_add(1)));
        let is_admitted = |(planned, step): (&&Transaction, &SetupStep)| matches!(step, SetupStep::Call(call) if upgrade.admits(planned, call));
        planned.len() == parts.upgrade.len() && planned.iter().zip(parts.upgrade).all(is_admitted)
    }
}

impl UpgradeSteps {
    fn calls(&self) -> impl Iterator<Item = &Transaction> {
        std::iter::once(&self.call).chain(&self.migration)
    }

    /// Whether a call may take the place of a planned one.
    fn admits(&self, planned: &Transaction, call: &Transaction) -> bool {
        if !self.guessed.contains(&call.call) {
            return planned == call;
        }
        *call == Transaction { arguments: call.arguments.clone(), ..planned.clone() }
    }
}
