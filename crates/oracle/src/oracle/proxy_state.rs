//! `proxy-state`: a proxy lacks a value that its implementation expects, loses one in an upgrade, or lets an attacker set one. It runs
//! only in the worlds that are made for a proxy.

use super::{
    entry::{contract_place, entered, function_place},
    execution::Execution,
    interface::{Needs, Oracle},
    meta::{OracleMeta, oracle_meta},
    traits::Traits,
    violations::Violations,
};
use crate::{
    attack::Lab,
    judge::{
        Judgement,
        lost_variable::LostVariable,
        reinitializer::{ScriptedCall, gives_control, scripted_call},
        unset::effect,
        upgrade::{Excuse, Loss, Timelines, lost_result},
    },
    proof::{Assumption, Cause, Checked::Violated, Grounds, Place, PlaceKind, ProxyFault, Reason, Violation},
};
use bellwether_evm::evm::Status;
use bellwether_source::compile::{Build, ContractId, Span};
use bellwether_world::{
    harness::Harness,
    input::{CallId, CallTable, InstanceId, Transaction},
    world::{
        is_deployer,
        proxied::{UnsetCause, UnsetVariable},
    },
};

const META: OracleMeta = oracle_meta!("proxy-state", "Wrong state behind a proxy");

/// The oracle's id, for the code that plans its worlds.
pub const PROXY_STATE: &str = META.id;

const UNSET: Cause = Cause::Other("variable is never set behind a proxy");
const LOST: Cause = Cause::Other("upgrade loses state");
const OPEN: Cause = Cause::Other("anyone can call the reinitializer");
const REFUSED: Cause = Cause::Other("migration cannot run");

#[derive(Debug)]
pub(super) struct ProxyState;

/// A call whose result an upgrade has changed.
pub struct LostState {
    pub violation: Violation,
    /// Whether the call changed state before, and now reverts. That is worse than a getter's other value.
    pub blocks_users: bool,
}

impl LostState {
    pub fn of(harness: &Harness, timelines: &mut Timelines<'_>, call: &Transaction) -> Option<Self> {
        let loss = timelines.loss(call)?;
        let violation = Violation { oracle: META.id, place: place_of_loss(harness, &loss, call.call), cause: LOST };
        Some(Self {
            violation,
            blocks_users: !loss.actual.succeeded() && harness.calls.function(call.call).can_change_state(),
        })
    }
}

/// A contract's declaration up to its name. The name alone is the place of a dependency's function that loses state.
pub fn head_place(build: &Build, id: ContractId) -> Place {
    let contract = build.contract(id);
    let span = Span::new(contract.span.start, build.name_span(id).end);
    Place { source: contract.source, span, kind: PlaceKind::Span }
}

/// The violation of a migration that the upgraded proxy refuses.
pub fn refused_migration(harness: &Harness, call: CallId) -> Violation {
    Violation { oracle: META.id, place: function_place(harness, call), cause: REFUSED }
}

/// The violation of an attacker's call of an initializer.
pub fn open_reinitializer(harness: &Harness, call: CallId) -> Violation {
    Violation { oracle: META.id, place: function_place(harness, call), cause: OPEN }
}

impl Oracle for ProxyState {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits { needs_proxy: true, expectation: Some("hasItsState"), ..Traits::default() }
    }

    fn needs(&self) -> Needs {
        Needs::default()
    }

    fn applies_to(&self, calls: &CallTable) -> bool {
        calls.proxy_rules().is_some()
    }

    fn judges_all(&self, calls: &CallTable) -> bool {
        self.applies_to(calls)
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        let Some((harness, proxied)) = execution.harness.and_then(|it| Some((it, it.proxied()?))) else { return };
        let (address, reads) = (harness.calls.main().address, &execution.observation().reads);
        for variable in &proxied.unset {
            if variable.is_among(reads, address) && variable.is_zero_in(execution.before(), address) {
                violations.add(place_of(harness, variable), UNSET);
            }
        }

        let upgrade = harness.calls.proxy_rules().and_then(|rules| rules.upgrade.as_ref());
        let (Some(upgrade), Some((_, call))) = (upgrade, entered(execution)) else { return };
        let succeeded = execution.outcome.status == Status::Success;
        let function = harness.calls.function(call);
        if call.target == InstanceId::MAIN && (!succeeded || !function.outputs.is_empty()) {
            // Only triage can tell which of these places a loss has.
            violations.add(function_place(harness, call), LOST);
            for (source, span) in LostVariable::candidates(harness, reads) {
                violations.add(Place { source, span, kind: PlaceKind::Span }, LOST);
            }
        }
        let is_initializer = upgrade.migration.iter().chain(&upgrade.reopened).any(|planned| planned.call == call);
        if succeeded && is_initializer && !is_deployer(execution.call.sender) {
            violations.add(function_place(harness, call), OPEN);
        }
        if !succeeded && upgrade.refused.as_ref().is_some_and(|refused| refused.call == call) {
            violations.add(function_place(harness, call), REFUSED);
        }
    }

    fn prove(&self, violation: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        let (fault, remedy) = match violation.cause {
            UNSET => unset(violation, lab)?,
            LOST => lost(violation, lab)?,
            REFUSED => refused(lab)?,
            _ => reopened(lab).or_else(|| open(lab))?,
        };
        Some(Violated(lab.conclude(Grounds::ProxyFault { fault: Box::new(fault), remedy })))
    }
}

/// The declaration of a variable. The head of the contract stands for those of a dependency, and for all that a base's
/// initializer should have set.
fn place_of(harness: &Harness, variable: &UnsetVariable) -> Place {
    let (source, span) = variable.declaration;
    if !harness.build.source(source).foreign && !matches!(variable.cause, UnsetCause::UncalledInitializer(_)) {
        return Place { source, span, kind: PlaceKind::Span };
    }
    head_place(&harness.build, harness.contract)
}

/// The declaration of the lost variable, since one cause changes many getters. Otherwise the function.
fn place_of_loss(harness: &Harness, loss: &Loss, call: CallId) -> Place {
    match loss.variable.as_ref().and_then(|variable| variable.declaration) {
        Some((source, span)) => Place { source, span, kind: PlaceKind::Span },
        None => function_place(harness, call),
    }
}

fn unset(violation: &Violation, lab: &mut Lab<'_>) -> Option<(ProxyFault, &'static str)> {
    let (harness, last) = (lab.harness, lab.last.as_ref()?);
    let variables = harness.proxied()?.unset.iter().enumerate();
    let mut here = Vec::from_iter(variables.filter(|(_, variable)| place_of(harness, variable) == violation.place));
    here.sort_by_key(|(_, variable)| variable.setter.is_some());
    let (index, variable, effect) = here.into_iter().find_map(|(index, variable)| {
        let effect = effect(harness, &mut lab.runner.executor, (&last.before, last.transaction), variable)?;
        Some((index, variable, effect))
    })?;
    if let Some(setter) = &variable.setter {
        lab.assume(Assumption::upgrade_may_call(setter));
    }
    let remedy = match variable.cause {
        UnsetCause::InitialValue | UnsetCause::Constructor => {
            "Set it in an initializer, or make it `constant` or `immutable`."
        }
        UnsetCause::Initializer(_) => {
            "Set it in a reinitializer with a new version number, and call that in the upgrade."
        }
        UnsetCause::UncalledInitializer(_) => "Call that function from an initializer that the proxy runs.",
    };
    Some((ProxyFault::Unset { variable: index, effect }, remedy))
}

fn lost(violation: &Violation, lab: &mut Lab<'_>) -> Option<(ProxyFault, &'static str)> {
    let (harness, last) = (lab.harness, lab.sequence.transactions.last()?);
    let (loss, excuse) = lost_result(harness, &mut lab.runner.executor, lab.sequence)?;
    if place_of_loss(harness, &loss, last.call) != violation.place {
        return None;
    }
    if let Some(excuse) = excuse {
        lab.assume(match excuse {
            Excuse::Repair(function) => Assumption::upgrade_may_call(&function),
            Excuse::Assigned => {
                Reason::UpgradeMayRepair.as_in("the migration assigns the variable, and only a getter shows that")
            }
            Excuse::GuessedArguments(function) => Reason::UpgradeMayRepair
                .as_in(format!("the arguments of `{function}` are guessed, so add that call to `[world]`")),
        });
    }
    let function = function_place(harness, last.call);
    if function != contract_place(harness) && function != violation.place {
        lab.draft.related.push(((function.source, function.span), "the function whose result is lost"));
    }
    let remedy = "Read the data as the old version stored it, or convert it in the upgrade.";
    Some((ProxyFault::Lost { actual: loss.actual, expected: loss.expected }, remedy))
}

fn refused(lab: &Lab<'_>) -> Option<(ProxyFault, &'static str)> {
    let Lab { harness, sequence, .. } = lab;
    let rules = harness.calls.proxy_rules()?;
    let is_planned = sequence.transactions == [rules.upgrade.as_ref()?.refused.clone()?];
    let remedy = "Give it a higher version number than deployed proxies have, and check it against what they store.";
    (is_planned && rules.parts(sequence.setup.steps())?.history.is_empty())
        .then_some((ProxyFault::RefusedMigration, remedy))
}

fn reopened(lab: &mut Lab<'_>) -> Option<(ProxyFault, &'static str)> {
    let (harness, last) = (lab.harness, lab.last.as_ref()?);
    let upgrade = harness.calls.proxy_rules()?.upgrade.as_ref()?;
    if lab.sequence.transactions.len() > 1 || upgrade.reopened.iter().all(|it| it.call != last.transaction.call) {
        return None;
    }
    let remedy = "Give it the version number of the migration, or a lower one.";
    gives_control(harness, &mut lab.runner.executor, &last.before, last.transaction)
        .then_some((ProxyFault::ReopenedInitializer, remedy))
}

fn open(lab: &mut Lab<'_>) -> Option<(ProxyFault, &'static str)> {
    let (harness, last) = (lab.harness, lab.last.as_ref()?);
    if !harness.calls.proxy_rules()?.is_front_running(lab.sequence)
        || !gives_control(harness, &mut lab.runner.executor, &last.before, last.transaction)
    {
        return None;
    }
    let script = match scripted_call(&harness.build.root, &harness.calls.function(last.transaction.call).name) {
        ScriptedCall::Atomic => return None,
        ScriptedCall::Separate(script) => Some(script),
        ScriptedCall::Unknown => {
            lab.assume(
                Reason::UpgradeMayRepair
                    .as_in("no script shows whether the upgrade makes the call in the same transaction, which is safe"),
            );
            None
        }
    };
    let remedy = "Pass the call to `upgradeToAndCall`, or check the caller.";
    Some((ProxyFault::OpenReinitializer { script }, remedy))
}
