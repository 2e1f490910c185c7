//! Finds the calls that upgrade a proxy: the one that replaces its implementation, and the migration. That is each initializer of
//! the new version that still runs, and each planned call of a function that the old version lacks.

use super::{
    old_version::{OldProxy, OldVersion, UPGRADE_FUNCTIONS, UPGRADE_TO, UpgradeGap},
    proxy_plan::{PROXY_ADMIN, ProxyPlan},
};
use crate::{
    input::{
        CallId, Function, FunctionId, FunctionKind, InstanceId, ProxyRules, SetupStep, Transaction, UpgradeSteps, Value,
    },
    world::{
        action::Action,
        environment::World,
        initializer::{InitializerModifier, initializer_modifier, is_initializer},
        proxy_targets::PROXY_SLOTS,
    },
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Executor, Snapshot, Status};
use bellwether_source::compile::{Build, ContractId};
use std::{collections::BTreeSet, sync::Arc};

/// The plan of an upgraded proxy.
pub(crate) struct UpgradePlan {
    pub(crate) plan: ProxyPlan,
    /// The new version's initializers that an initialized proxy refuses.
    pub(crate) refused: BTreeSet<FunctionId>,
}

/// Plans the upgrade from `version`. `configured` are the calls of `[world]`. `own_plan` gives that version's plan, if it is needed.
pub(crate) fn plan_upgrade(
    new: &ProxyPlan,
    (build, contract): (&Build, ContractId),
    executor: &mut Executor,
    version: &OldVersion,
    configured: &[&Transaction],
    own_plan: impl FnOnce() -> Option<ProxyPlan>,
) -> Result<UpgradePlan, UpgradeGap> {
    let mut proxy = OldProxy::of(new, (build, executor), version, own_plan)?;
    let deployment = SetupStep::Deploy(new.deployment().ok_or(UpgradeGap::NewVersion)?.clone());
    let (deployed, before) = proxy.plan.run(executor, proxy.state.clone(), &[deployment]);
    if deployed.is_empty() {
        return Err(UpgradeGap::NewVersion);
    }
    proxy.steps.extend(deployed);
    let (call, state) = replace_implementation(&proxy, executor, &before).ok_or(UpgradeGap::NewVersion)?;
    check_dependencies(&proxy, executor, [&before, &state])?;

    let upgrade = UpgradeSteps {
        old: proxy.old,
        call,
        migration: Vec::new(),
        guessed: Vec::new(),
        reopened: Vec::new(),
        refused: None,
    };
    let mut search = MigrationSearch { proxy: &proxy, build, contract, executor, state, upgrade };
    let refused = search.run(&before)?;
    let mut upgrade = search.upgrade;
    let guessed = upgrade.migration.iter().filter(|call| !call.arguments.is_empty() && !configured.contains(call));
    upgrade.guessed = guessed.map(|call| call.call).collect();

    let OldProxy { mut plan, old, steps, .. } = proxy;
    let is_required = |step: &&SetupStep| match step {
        SetupStep::Deploy(it) => [InstanceId::MAIN, old, plan.implementation].contains(&it.instance),
        SetupStep::Call(it) => it.call.target == old && version.is_initializer(plan.calls.function(it.call)),
    };
    let (required, implementation) = (steps.iter().filter(is_required).cloned().collect(), plan.implementation);
    plan.calls.instances_mut()[usize::from(implementation.0)].name = "newImplementation".to_owned();
    plan.calls.proxy = Some(Arc::new(ProxyRules { start: steps, required, implementation, upgrade: Some(upgrade) }));
    Ok(UpgradePlan { plan, refused })
}

/// The call that replaces the implementation, and the state after it. The owner uses the old version's own function (UUPS) if
/// that works, and otherwise the proxy's admin does it.
fn replace_implementation(
    proxy: &OldProxy,
    executor: &mut Executor,
    before: &Snapshot,
) -> Option<(Transaction, Snapshot)> {
    let plan = &proxy.plan;
    let (main, implementation) = (plan.calls.main().address, plan.address(plan.implementation));
    let by_owner = UPGRADE_FUNCTIONS.into_iter().map(|signature| (signature, World::owner()));
    by_owner.chain([(UPGRADE_TO, PROXY_ADMIN)]).find_map(|(signature, sender)| {
        let id = CallId { target: proxy.old, function: proxy.interface().by_signature(signature)?.id };
        let mut call = Transaction { at: Some(main), ..Transaction::with_nothing(id, sender, &plan.calls) };
        call.arguments[0] = Value::Address(implementation);
        let after = plan.after(executor, before, &call)?;
        (Address::from_word(after.slot(main, PROXY_SLOTS[0]).into()) == implementation).then_some((call, after))
    })
}

/// Checks that no getter returns another dependency after the code is replaced, as an immutable would that the planner set.
fn check_dependencies(proxy: &OldProxy, executor: &mut Executor, states: [&Snapshot; 2]) -> Result<(), UpgradeGap> {
    let plan = &proxy.plan;
    let is_getter = |function: &&Function| {
        function.kind == FunctionKind::Function
            && !function.can_change_state()
            && function.inputs.is_empty()
            && proxy.interface().by_signature(&function.signature).is_some()
    };
    for function in plan.calls.main().interface.functions.iter().filter(is_getter) {
        let call = Transaction::with_nothing(CallId::main(function.id), World::owner(), &plan.calls);
        let [old, new] = states.map(|state| {
            let outcome = executor.execute(state, &plan.world.call(&plan.calls, Action::Call(&call), state.moment()));
            let word = <[u8; 32]>::try_from(&outcome.output[..]).ok().filter(|_| outcome.status == Status::Success)?;
            let mut dependencies = plan.calls.deployed().map(|(_, instance)| instance.address);
            dependencies.find(|address| address.into_word() == word)
        });
        if old.zip(new).is_some_and(|(old, new)| old != new) {
            return Err(UpgradeGap::Dependency(function.name.clone()));
        }
    }
    Ok(())
}

struct MigrationSearch<'a> {
    proxy: &'a OldProxy,
    build: &'a Build,
    contract: ContractId,
    executor: &'a mut Executor,
    /// The state after the upgrade and the calls so far.
    state: Snapshot,
    upgrade: UpgradeSteps,
}

impl MigrationSearch<'_> {
    /// Finds the calls. Returns the initializers that the proxy refuses. `before` is the state before the upgrade.
    fn run(&mut self, before: &Snapshot) -> Result<BTreeSet<FunctionId>, UpgradeGap> {
        let (plan, old) = (&self.proxy.plan, self.proxy.interface());
        let is_initializer = |function: &&Function| {
            function.can_change_state() && is_initializer(self.build, Some(self.contract), function)
        };
        let initializers = Vec::from_iter(plan.calls.main().interface.functions.iter().filter(is_initializer));
        let has_old_name = |function: &&Function| old.functions.iter().any(|other| other.name == function.name);
        let (kept, added): (Vec<_>, Vec<_>) = initializers.iter().copied().partition(has_old_name);
        let mut refused = BTreeSet::new();
        for function in added {
            let attempts = plan.attempts(CallId::main(function.id));
            if attempts.iter().any(|call| self.add(call)) {
                continue;
            }
            let modifier = initializer_modifier(self.build, self.contract, function);
            let works_in_new_proxy = plan.proxy_calls().any(|call| call.call.function == function.id);
            let is_used_up = self.is_refused_by_storage(&attempts[0]) || works_in_new_proxy && !kept.is_empty();
            // Without a kept initializer, this one is for new proxies.
            if is_used_up && !kept.is_empty() {
                self.upgrade.refused.get_or_insert_with(|| attempts[0].clone());
            }
            if is_used_up || modifier == Some(InitializerModifier::Initializer) {
                refused.insert(function.id);
            } else if modifier.is_some() {
                return Err(UpgradeGap::Migration(function.name.clone()));
            }
        }
        let has_migration = !self.upgrade.migration.is_empty();
        // Two functions may share a version number, each for another old version.
        self.upgrade.refused.take_if(|_| has_migration);
        for function in kept {
            let call = plan.attempts(CallId::main(function.id)).swap_remove(0);
            // What the old version still accepts is no part of the upgrade.
            if old.by_signature(&function.signature).is_some() && plan.after(self.executor, before, &call).is_some() {
                if plan.after(self.executor, &self.state, &call).is_none() {
                    refused.insert(function.id);
                }
                continue;
            }
            if has_migration && plan.after(self.executor, &self.state, &call).is_some() {
                self.upgrade.reopened.push(call);
            } else if !self.add(&call) {
                refused.insert(function.id);
            }
        }
        for call in plan.proxy_calls() {
            let function = plan.calls.function(call.call);
            if !initializers.contains(&function) && old.by_signature(&function.signature).is_none() {
                self.add(call);
            }
        }
        Ok(refused)
    }

    /// Adds a call to the migration if it succeeds.
    fn add(&mut self, call: &Transaction) -> bool {
        let Some(after) = self.proxy.plan.after(self.executor, &self.state, call) else { return false };
        self.state = after;
        self.upgrade.migration.push(call.clone());
        true
    }

    /// Whether a failing call succeeds once a slot that it reads is cleared, such as that of the initialized version.
    fn is_refused_by_storage(&mut self, call: &Transaction) -> bool {
        let (plan, main) = (&self.proxy.plan, self.proxy.plan.calls.main().address);
        plan.after(self.executor, &self.state, call);
        let reads = self.executor.observation().reads.iter();
        let own = reads.filter(|read| read.address == main && !PROXY_SLOTS.contains(&read.slot));
        let Some(last) = own.map(|read| read.slot).next_back() else { return false };
        plan.after(self.executor, &self.state.with_slot(main, last, U256::ZERO), call).is_some()
    }
}
