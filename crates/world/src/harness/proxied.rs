//! Makes the harness of a contract behind a proxy: a new one, or one that is upgraded from an older version.

use super::{Harness, Proxied, ProxyWorld};
use crate::{
    input::{CallId, InstanceId, Sequence, SetupStep, Transaction},
    world::{
        Plan, Plans, has_first_initializer, plan_behind_proxy,
        proxied::{
            OldVersion, ProxyPlan, UpgradeGap, Upgraded, may_have_unset_variables, plan_upgrade, unset_variables,
        },
    },
};
use bellwether_evm::code::Programs;
use bellwether_source::{
    compile::{Build, ContractId},
    project::{Config, WorldConfig},
};
use std::sync::{Arc, OnceLock};

impl Harness {
    /// The contract of an inferred world behind a new proxy; `None` if that leaves no variable unset.
    pub fn behind_new_proxy(inferred: &Arc<Self>, config: &Config) -> Option<Self> {
        if !may_have_unset_variables(&inferred.build, inferred.contract) {
            return None;
        }
        let (fresh, mut plan) = Self::with_proxy_plan(inferred, config)?;
        let mut executor = fresh.executor();
        if !plan.keep_new(&fresh.build, &mut executor) {
            return None;
        }
        let unset = unset_variables(&plan, (&fresh.build, &fresh.programs, fresh.contract), &mut executor, None);
        if unset.is_empty() {
            return None;
        }
        Self::of_proxy_plan(plan, Proxied { world: ProxyWorld::New, fresh, old: None, unset })
    }

    /// The contract of an inferred world behind a proxy that is upgraded from `old`.
    pub fn upgraded(
        inferred: &Arc<Self>,
        (world, old): (ProxyWorld, OldVersion),
        plans: &Plans,
        config: &Config,
    ) -> Result<Self, UpgradeGap> {
        let (mut fresh, mut new) = Self::with_proxy_plan(inferred, config).ok_or(UpgradeGap::NewVersion)?;
        let mut executor = fresh.executor();
        if new.add_owner(&fresh.build, &mut executor) {
            let mut plan = new.clone();
            plan.keep_new(&fresh.build, &mut executor);
            let proxied = Proxied { world: ProxyWorld::New, fresh, old: None, unset: Vec::new() };
            fresh = Arc::new(Self::of_proxy_plan(plan, proxied).ok_or(UpgradeGap::NewVersion)?);
        }
        let build = &*fresh.build;
        let own_plan = || old_plan(&old, (build, plans), config);
        let steps = fresh.setup.steps().len();
        let configured = Vec::from_iter((steps - fresh.configured_calls..steps).filter_map(|at| fresh.setup.call(at)));
        let planned = plan_upgrade(&new, (build, fresh.contract), &mut executor, &old, &configured, own_plan)?;
        let upgraded = Upgraded { from: &old, new: &new, refused: &planned.refused };
        let compiled = (build, &*fresh.programs, fresh.contract);
        let unset = unset_variables(&planned.plan, compiled, &mut executor, Some(upgraded));
        Self::of_proxy_plan(planned.plan, Proxied { world, fresh, old: Some(old), unset }).ok_or(UpgradeGap::NewVersion)
    }

    /// `None` unless the harness was made for a proxy. An inferred world may have a proxy too.
    pub fn proxied(&self) -> Option<&Proxied> {
        self.proxied.as_ref()
    }

    /// The version that the proxy is upgraded from.
    pub fn upgraded_from(&self) -> Option<&OldVersion> {
        self.proxied()?.old.as_ref()
    }

    /// Whether this is the upgrade to a version without an initializer, which only runs on its predecessor's storage.
    pub fn is_successors_only_world(&self) -> bool {
        let Some(Proxied { world: ProxyWorld::FromPredecessor, old: Some(old), .. }) = self.proxied() else {
            return false;
        };
        !has_first_initializer(&self.build, self.contract) && has_first_initializer(&old.build, old.contract)
    }

    /// The index of the first step after the deployment of an upgraded world: a call on the old version, or the upgrade.
    pub fn history_start(&self, steps: &[SetupStep]) -> Option<usize> {
        Some(self.calls.proxy_rules()?.parts(steps)?.start.len())
    }

    /// A transaction as a call on the old version; `None` if that lacks the function.
    pub fn on_old_version(&self, call: &Transaction) -> Option<Transaction> {
        let old = self.calls.proxy_rules()?.upgrade.as_ref()?.old;
        if call.call.target != InstanceId::MAIN {
            return Some(call.clone());
        }
        Some(Transaction { at: Some(self.calls.main().address), ..self.with_target(call, old)? })
    }

    /// A call of the history on the current version; `None` if that lacks the function.
    pub fn on_new_version(&self, call: &Transaction) -> Option<Transaction> {
        if call.call.target != self.calls.proxy_rules()?.upgrade.as_ref()?.old {
            return Some(call.clone());
        }
        Some(Transaction { at: None, ..self.with_target(call, InstanceId::MAIN)? })
    }

    /// The calls of a sequence's history on the current version, without those of functions that it lacks.
    pub fn history_on_new_version(&self, sequence: &Sequence) -> Vec<Transaction> {
        let parts = self.calls.proxy_rules().and_then(|rules| rules.parts(sequence.setup.steps()));
        let calls = parts.into_iter().flat_map(|parts| parts.history).filter_map(SetupStep::transaction);
        calls.filter_map(|call| self.on_new_version(call)).collect()
    }

    /// The calls of a sequence, history included, after the setup of a new deployment.
    pub fn on_new_deployment(&self, sequence: &Sequence) -> Option<(&Arc<Self>, Sequence)> {
        let fresh = &self.proxied()?.fresh;
        let transactions = [self.history_on_new_version(sequence), sequence.transactions.clone()].concat();
        Some((fresh, Sequence { setup: fresh.setup.clone(), transactions }))
    }

    fn with_target(&self, call: &Transaction, target: InstanceId) -> Option<Transaction> {
        let function = self.calls.instance(target).interface.by_signature(&self.calls.function(call.call).signature)?;
        Some(Transaction { call: CallId { target, function: function.id }, ..call.clone() })
    }

    /// An inferred world that deploys its contract itself, and its plan with the built-in proxy.
    fn with_proxy_plan(inferred: &Arc<Self>, config: &Config) -> Option<(Arc<Self>, ProxyPlan)> {
        if let Some(plan) = ProxyPlan::of(inferred.plan()) {
            return Some((inferred.clone(), plan));
        }
        let Self { build, programs, contract, .. } = &**inferred;
        let wanted = world_config(build, *contract, config);
        let plan = plan_behind_proxy(build, programs, *contract, &wanted).ok()?;
        let fresh = Self::of_plan(build.clone(), programs.clone(), *contract, plan.clone(), &wanted).ok()?;
        Some((Arc::new(fresh), ProxyPlan::of(plan)?))
    }

    fn plan(&self) -> Plan {
        Plan {
            world: self.world.clone(),
            calls: self.calls.as_ref().clone(),
            setup: self.setup.clone(),
            configured_calls: self.configured_calls,
            blueprints: self.blueprints.clone(),
        }
    }

    fn of_proxy_plan(plan: ProxyPlan, proxied: Proxied) -> Option<Self> {
        let (setup, fresh) = (plan.setup()?, &proxied.fresh);
        Some(Self {
            build: fresh.build.clone(),
            programs: fresh.programs.clone(),
            contract: fresh.contract,
            world: plan.world,
            calls: Arc::new(plan.calls),
            setup,
            configured_calls: 0,
            blueprints: plan.blueprints,
            code: fresh.code.clone(),
            reads_origin: fresh.reads_origin,
            kind: fresh.kind,
            crytic: None,
            recorded_setup: OnceLock::new(),
            suite: None,
            recorded: None,
            proxied: Some(proxied),
        })
    }
}

fn world_config(build: &Build, contract: ContractId, config: &Config) -> WorldConfig {
    config.world.get(&build.contract(contract).name).cloned().unwrap_or_default()
}

/// The old version's own plan. `plans` are those of `build`. An older build keeps its plans, since every save asks for them.
fn old_plan(old: &OldVersion, (build, plans): (&Build, &Plans), config: &Config) -> Option<ProxyPlan> {
    let wanted = world_config(&old.build, old.contract, config);
    let plan_with = |plans: &Plans, programs: &Arc<Programs>| {
        // The configuration may name functions that only the new version has.
        [&wanted, &WorldConfig::default()].into_iter().find_map(|wanted| {
            let inferred = plans.plan(&old.build, programs, old.contract, wanted).ok().and_then(ProxyPlan::of);
            inferred.or_else(|| ProxyPlan::of(plan_behind_proxy(&old.build, programs, old.contract, wanted).ok()?))
        })
    };
    if std::ptr::eq(&*old.build, build) {
        return plan_with(plans, &old.programs);
    }
    old.build.derived(("proxy plan", old.contract, wanted.clone()), || plan_with(&Plans::default(), &old.programs))
}
