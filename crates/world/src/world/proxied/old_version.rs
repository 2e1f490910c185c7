//! Deploys and initializes the [`OldVersion`] in the world of the new one. It gets the new plan's calls where it has the same
//! functions. If that leaves an initializer open, it gets the calls of its own plan, with the dependencies that only they need.

use super::proxy_plan::ProxyPlan;
use crate::{
    input::{
        Adaptation, CallId, CallTable, Deployment, Function, Instance, InstanceId, Interface, Origin, Sequence, Setup,
        SetupStep, Transaction,
    },
    world::{blueprint::Blueprint, environment::World, initializer::is_initializer},
};
use bellwether_evm::{
    code::{Programs, named_layout},
    evm::{Executor, Snapshot},
};
use bellwether_source::compile::{Build, ContractId};
use std::{collections::BTreeMap, sync::Arc};

/// The function of the old version's interface that stands for an upgrade by the proxy's admin.
pub(super) const UPGRADE_TO: &str = "upgradeTo(address)";

/// The functions through which a contract upgrades its own proxy (UUPS).
pub const UPGRADE_FUNCTIONS: [&str; 2] = [UPGRADE_TO, "upgradeToAndCall(address,bytes)"];

/// The version that a proxy is upgraded from.
#[derive(Debug, Clone)]
pub struct OldVersion {
    pub build: Arc<Build>,
    pub programs: Arc<Programs>,
    pub contract: ContractId,
    /// Its name in messages: `the last commit`, `VaultV1`.
    pub name: String,
    /// Whether only their names pair the two versions, so that the upgrade may never happen.
    pub is_paired_by_name: bool,
    /// Whether the settings or the project's files show that anything is deployed.
    pub is_deployed: bool,
}

/// Why an upgrade cannot be run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum UpgradeGap {
    /// The old version cannot be deployed behind a proxy, or not be initialized there.
    OldVersion,
    /// The new version cannot be deployed beside the old one.
    NewVersion,
    /// No call of this reinitializer succeeded.
    Migration(String),
    /// This getter returns another dependency once the code is replaced, because the two constructors got different ones.
    Dependency(String),
}

/// A proxy that runs the old version.
pub(super) struct OldProxy {
    pub(super) plan: ProxyPlan,
    pub(super) old: InstanceId,
    /// The steps so far, all of which succeed.
    pub(super) steps: Vec<SetupStep>,
    pub(super) state: Snapshot,
}

impl OldVersion {
    pub(super) fn is_initializer(&self, function: &Function) -> bool {
        function.can_change_state() && is_initializer(&self.build, Some(self.contract), function)
    }

    /// The blueprint of one of its build's contracts, in a world of `build`. Code of another build has only its bytes.
    fn blueprint(&self, contract: ContractId, build: &Build) -> Blueprint {
        match std::ptr::eq(&*self.build, build) {
            true => Blueprint::Contract(contract),
            false => Blueprint::StandIn(self.build.contract(contract).name.clone()),
        }
    }
}

impl OldProxy {
    /// `own_plan` is called only if the new plan does not initialize the old version.
    pub(super) fn of(
        new: &ProxyPlan,
        (build, executor): (&Build, &mut Executor),
        version: &OldVersion,
        own_plan: impl FnOnce() -> Option<ProxyPlan>,
    ) -> Result<Self, UpgradeGap> {
        let mut plan = new.clone();
        let creation = plan.world.link_beside(&version.build, &version.programs, version.contract);
        let creation = creation.map_err(|_| UpgradeGap::OldVersion)?;
        let old = plan.add(instance_of(version), version.blueprint(version.contract, build), creation);
        plan.calls.hide(old);
        plan.start_with(old);
        let mut proxy = Self { state: plan.world.genesis.clone(), plan, old, steps: Vec::new() };

        let deployment = proxy.adapted_deployment().ok_or(UpgradeGap::NewVersion)?;
        let mut steps = proxy.adapted_steps(&deployment);
        proxy.run(executor, &steps);
        let interface = proxy.plan.calls.instance(old).interface.clone();
        let initializers = Vec::from_iter(interface.functions.iter().filter(|it| version.is_initializer(it)));
        if proxy.is_deployed() && initializers.iter().all(|function| proxy.has_called(function)) {
            return Ok(proxy);
        }
        if let Some(own) = own_plan() {
            let has_deployment = proxy.is_deployed();
            let own_steps = proxy.import(&own, version, build);
            let is_old_deployment = |step: &SetupStep| matches!(step, SetupStep::Deploy(it) if it.instance == old);
            steps.retain(|step| has_deployment || !is_old_deployment(step));
            let own_steps = own_steps.into_iter().filter(|step| !has_deployment || !is_old_deployment(step));
            let (deployments, calls): (Vec<_>, Vec<_>) = own_steps.partition(|it| matches!(it, SetupStep::Deploy(_)));
            // Its own calls come first, since the new plan may call a reinitializer and so use up the initializer.
            let position = steps.iter().rposition(|step| matches!(step, SetupStep::Deploy(_))).map_or(0, |at| at + 1);
            let early_calls = Vec::from_iter(steps.extract_if(..position, |step| proxy.is_call_of_proxy(step)));
            let position = position - early_calls.len();
            steps.splice(position..position, deployments.into_iter().chain(calls).chain(early_calls));
            proxy.run(executor, &steps);
        }
        let is_initialized = initializers.is_empty()
            || initializers.iter().any(|function| proxy.has_called(function))
            || initializers.iter().any(|function| proxy.try_to_call(executor, function));
        if proxy.is_deployed() && is_initialized { Ok(proxy) } else { Err(UpgradeGap::OldVersion) }
    }

    /// Adds a call of a function of the old version, by the owner or a dependency. Returns whether one succeeds.
    fn try_to_call(&mut self, executor: &mut Executor, function: &Function) -> bool {
        let calls = &self.plan.calls;
        let senders = Vec::from_iter([World::owner()].into_iter().chain(calls.deployed().map(|(_, it)| it.address)));
        for attempt in self.plan.attempts(CallId { target: self.old, function: function.id }) {
            for sender in &senders {
                let call = Transaction { sender: *sender, at: Some(calls.main().address), ..attempt.clone() };
                if let Some(after) = self.plan.after(executor, &self.state, &call) {
                    self.steps.push(SetupStep::Call(call));
                    self.state = after;
                    return true;
                }
            }
        }
        false
    }

    /// Whether the steps call a function of the old version.
    pub(super) fn has_called(&self, function: &Function) -> bool {
        let call = CallId { target: self.old, function: function.id };
        self.steps.iter().any(|step| matches!(step, SetupStep::Call(it) if it.call == call))
    }

    pub(super) fn interface(&self) -> &Interface {
        &self.plan.calls.instance(self.old).interface
    }

    fn is_call_of_proxy(&self, step: &SetupStep) -> bool {
        matches!(step, SetupStep::Call(call) if call.call.target == self.old)
    }

    fn is_deployed(&self) -> bool {
        [self.old, InstanceId::MAIN].into_iter().all(|id| self.state.has_code(self.plan.address(id)))
    }

    fn run(&mut self, executor: &mut Executor, steps: &[SetupStep]) {
        (self.steps, self.state) = self.plan.run(executor, self.plan.world.genesis.clone(), steps);
    }

    /// Converts calls of the new implementation to the old one, and matches their arguments by name.
    fn adaptation(&self) -> Adaptation {
        let [new, old] = [self.plan.implementation, self.old]
            .map(|id| CallTable::of("", self.plan.calls.instance(id).interface.as_ref().clone()));
        Adaptation::between(&new, &old)
    }

    fn adapted_deployment(&self) -> Option<Deployment> {
        let new = Sequence { setup: Setup::of(self.plan.deployment()?.clone()), transactions: Vec::new() };
        let old = self.adaptation().sequence(&new);
        Some(Deployment { instance: self.old, ..old.setup.main()?.clone() })
    }

    /// The new plan's steps with the old version in place of the new one.
    fn adapted_steps(&self, deployment: &Deployment) -> Vec<SetupStep> {
        let (calls, adaptation) = (&self.plan.calls, self.adaptation());
        let adapt = |step: &SetupStep| match step {
            SetupStep::Deploy(it) if it.instance == self.plan.implementation => {
                Some(SetupStep::Deploy(deployment.clone()))
            }
            SetupStep::Call(call) if call.call.target == InstanceId::MAIN => {
                let old_call = adaptation.transaction(call)?;
                let is_renamed =
                    self.interface().function(old_call.call.function).name != calls.function(call.call).name;
                let id = CallId { target: self.old, ..old_call.call };
                let at = Some(calls.main().address);
                (!is_renamed).then_some(SetupStep::Call(Transaction { call: id, at, ..old_call }))
            }
            other => Some(other.clone()),
        };
        self.plan.steps.iter().filter_map(adapt).collect()
    }

    /// The steps of the old version's own plan in this world. A dependency that both plans have is deployed only once.
    fn import(&mut self, own: &ProxyPlan, version: &OldVersion, build: &Build) -> Vec<SetupStep> {
        let mut ids = BTreeMap::from([(InstanceId::MAIN, self.old), (own.implementation, self.old)]);
        let mut unshared = Vec::from_iter(self.plan.calls.deployed().map(|(id, _)| id).skip(1));
        let first_added = self.plan.blueprints.len();
        for (id, instance) in own.calls.deployed().skip(1) {
            let is_alike = |other: &InstanceId| {
                let other = self.plan.calls.instance(*other);
                (&other.contract, other.origin) == (&instance.contract, instance.origin)
            };
            let is_namesake = |other: &InstanceId| self.plan.calls.instance(*other).name == instance.name;
            let is_at_its_address = |other: &InstanceId| self.plan.address(*other) == instance.address;
            let position = match World::is_at_fixed_address(id, &own.calls) {
                true => unshared.iter().position(is_at_its_address),
                false => (unshared.iter().position(|other| is_alike(other) && is_namesake(other)))
                    .or_else(|| unshared.iter().position(is_alike)),
            };
            let shared = position.map(|position| unshared.remove(position));
            ids.extend(shared.or_else(|| self.add_dependency(own, id, version, build)).map(|new| (id, new)));
        }

        let moved = ids.iter().skip(1).map(|(own_id, id)| (own.address(*own_id), self.plan.address(*id)));
        let mut moved = BTreeMap::from_iter(moved);
        moved.insert(own.calls.main().address, self.plan.calls.main().address);
        let Some(setup) = Setup::new(own.steps.clone()) else { return Vec::new() };
        let sequence = Sequence { setup, transactions: Vec::new() };
        let sequence = sequence.with_addresses(|address| *address = *moved.get(address).unwrap_or(address));
        let import = |step: &SetupStep| match step {
            SetupStep::Deploy(deployment) => {
                let instance = *ids.get(&deployment.instance).filter(|_| deployment.instance != InstanceId::MAIN)?;
                let is_own = instance == self.old || usize::from(instance.0) >= first_added;
                is_own.then(|| SetupStep::Deploy(Deployment { instance, ..deployment.clone() }))
            }
            SetupStep::Call(call) => {
                let target = *ids.get(&call.call.target)?;
                let signature = &own.calls.function(call.call).signature;
                let function = self.plan.calls.instance(target).interface.by_signature(signature)?.id;
                let at = (target == self.old).then(|| self.plan.calls.main().address);
                Some(SetupStep::Call(Transaction { call: CallId { target, function }, at, ..call.clone() }))
            }
        };
        sequence.setup.steps().iter().filter_map(import).collect()
    }

    /// Adds an instance of the old version's own plan.
    fn add_dependency(
        &mut self,
        own: &ProxyPlan,
        id: InstanceId,
        version: &OldVersion,
        build: &Build,
    ) -> Option<InstanceId> {
        let (blueprint, creation) = match &own.blueprints[usize::from(id.0)] {
            Blueprint::Contract(contract) => (
                version.blueprint(*contract, build),
                self.plan.world.link_beside(&version.build, &version.programs, *contract).ok()?,
            ),
            stand_in @ Blueprint::StandIn(_) => (stand_in.clone(), own.world.creation(id).clone()),
            _ => return None,
        };
        let mut instance = own.calls.instance(id).clone();
        while self.plan.calls.named(&instance.name).is_some() {
            instance.name += "Old";
        }
        let address = instance.address;
        let added = self.plan.add(instance, blueprint, creation);
        if World::is_at_fixed_address(id, &own.calls) {
            self.plan.calls.instances_mut()[usize::from(added.0)].address = address;
        }
        Some(added)
    }
}

fn instance_of(version: &OldVersion) -> Instance {
    let contract = version.build.contract(version.contract);
    let mut abi = contract.abi.clone();
    if abi.functions().all(|function| function.signature() != UPGRADE_TO) {
        let function = alloy_json_abi::Function::parse(UPGRADE_TO).expect("a signature");
        abi.functions.entry(function.name.clone()).or_default().push(function);
    }
    Instance {
        name: "oldImplementation".to_owned(),
        contract: contract.name.clone(),
        address: Default::default(),
        interface: Arc::new(Interface::new(&abi, &|_| None)),
        layout: named_layout(&version.build, version.contract),
        origin: Origin::Deployed,
    }
}
