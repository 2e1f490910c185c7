//! Reuses a test contract's world to fuzz a contract that its `setUp()` deploys. That contract becomes the main
//! instance, and the other deployed contracts are called too. The test contract is called only for the setup.

use super::{
    cheat_steps,
    foreign_code::may_cheat,
    instances::{Instances, fitting},
};
use crate::{
    input::{BlockReads, CallId, CallRules, CallTable, Instance, InstanceId, Setup, SetupStep},
    world::{
        blueprint::Blueprint,
        dependencies::{Choice, name},
        environment::World,
        plan::Plan,
    },
};
use alloy_primitives::{Address, Bytes};
use bellwether_evm::{
    code::{Programs, Stage},
    evm::TEST_ADDRESS,
};
use bellwether_source::{
    compile::{Build, ContractId},
    project::WorldConfig,
};
use std::{collections::BTreeSet, sync::Arc};

/// The world that a test contract sets up, and its instances.
#[derive(Debug, Clone, Copy)]
pub struct SetUpWorld<'a> {
    /// The world, in which the test contract is the main instance.
    pub world: &'a World,
    /// The call table.
    pub calls: &'a CallTable,
    /// The deployment of the test contract, and the call of `setUp()`.
    pub setup: &'a Setup,
    /// The blueprint of each instance.
    pub blueprints: &'a [Blueprint],
}

impl SetUpWorld<'_> {
    /// The instances, each with the index of its blueprint. A proxy uses its implementation's blueprint.
    fn instances(self) -> Vec<(usize, Instance)> {
        let mut all: Vec<(usize, Instance)> = self.calls.instances().iter().cloned().enumerate().collect();
        for (&proxy, &implementation) in &self.world.implementations {
            let Some(id) = self.calls.at(implementation) else { continue };
            let (like, instance) = (usize::from(id.0), Instance { address: proxy, ..self.calls.instance(id).clone() });
            match self.calls.at(proxy).map(|id| &mut all[usize::from(id.0)]) {
                Some(known) => *known = (like, Instance { name: known.1.name.clone(), ..instance }),
                None => {
                    let taken = Vec::from_iter(all.iter().map(|(_, instance)| instance.clone()));
                    all.push((like, Instance { name: name(&instance.contract, &taken), ..instance }));
                }
            }
        }
        all
    }

    /// The contract that is used at each address. An implementation is used only through its proxies.
    pub fn contracts(self) -> Vec<(Address, ContractId)> {
        let used = self.instances().into_iter().filter(|(_, it)| !is_implementation(self.world, it.address));
        used.filter_map(|(like, it)| Some((it.address, self.blueprints[like].contract()?))).collect()
    }

    /// The same world with `contract` as the main instance: its first proxy, or else its first instance. One beside
    /// a proxy is an implementation, if only for a later upgrade. `None` if the setup does not deploy it.
    pub fn with_main(self, contract: ContractId, build: &Build, programs: &Arc<Programs>) -> Option<Plan> {
        self.with_main_and_kinds(contract, &[], build, programs)
    }

    /// Like `with_main`, but calls and test steps may also create the contracts in `kinds`.
    pub(crate) fn with_main_and_kinds(
        self,
        contract: ContractId,
        kinds: &[ContractId],
        build: &Build,
        programs: &Arc<Programs>,
    ) -> Option<Plan> {
        let all = self.instances();
        let candidates = (0..all.len()).filter(|at| self.blueprints[all[*at].0] == Blueprint::SetUp(contract));
        let rank =
            |address| (is_implementation(self.world, address), !self.world.implementations.contains_key(&address));
        let main = candidates.min_by_key(|at| rank(all[*at].1.address))?;
        let order: Vec<usize> = std::iter::once(main).chain((0..all.len()).filter(|at| *at != main)).collect();
        let now = |was: InstanceId| {
            let at = order.iter().position(|old| *old == usize::from(was.0)).expect("every instance has a place");
            InstanceId(at as u16)
        };
        let (likes, instances): (Vec<usize>, Vec<Instance>) = order.iter().map(|was| all[*was].clone()).unzip();
        let (refused, config) = (BTreeSet::new(), WorldConfig::default());
        let mut all =
            Instances::new(Choice { build, programs, refused: &refused, asked: None, configured: (contract, &config) });
        (all.instances, all.blueprints) =
            (instances, likes.iter().map(|like| self.blueprints[*like].clone()).collect());
        for kind in kinds.iter().map(|kind| Blueprint::Created(*kind)) {
            if !all.blueprints.contains(&kind) {
                all.add(kind, World::address(InstanceId(all.instances.len() as u16)), None);
            }
        }
        let Instances { mut instances, mut blueprints, .. } = all;
        let steps = self.setup.steps().iter().cloned().map(|mut step| {
            match &mut step {
                SetupStep::Deploy(deployment) => deployment.instance = now(deployment.instance),
                SetupStep::Call(call) => call.call.target = now(call.call.target),
            }
            step
        });
        let setup = Setup::new(steps.collect()).expect("only the test contract is deployed");
        let fitting = fitting(&instances, &blueprints, build, programs);
        let cheatcodes = InstanceId(instances.len() as u16);
        instances.push(cheat_steps::instance(&instances));
        blueprints.push(Blueprint::StandIn("Vm".to_owned()));
        let calls =
            CallTable::new(instances, fitting, BlockReads::default()).restricted([cheatcodes].into(), |_, _| true);
        let rules = rules(&calls, &blueprints, self.world, programs);
        let mut world = self.world.for_deployed_contract(&likes);
        world.creations.resize(blueprints.len(), Bytes::new());
        Some(Plan { world, calls: calls.with_rules(rules), setup, configured_calls: 1, blueprints })
    }
}

fn is_implementation(world: &World, address: Address) -> bool {
    world.implementations.values().any(|implementation| *implementation == address)
}

/// Allows calls of every instance that uses no cheatcodes and is not behind a proxy. The senders are the actors, the
/// test contract (as the deployer), and the EOAs that it stores.
fn rules(calls: &CallTable, blueprints: &[Blueprint], world: &World, programs: &Programs) -> CallRules {
    let cheats = |blueprint: &Blueprint| {
        let code = |contract| programs.get(programs.id(contract, Stage::Runtime)).code.clone();
        blueprint.contract().is_some_and(|contract| may_cheat(&code(contract)))
    };
    let is_called: Vec<bool> = calls
        .instances()
        .iter()
        .zip(blueprints)
        .map(|(instance, blueprint)| {
            instance.address != world.genesis.test_address()
                && !is_implementation(world, instance.address)
                && !cheats(blueprint)
        })
        .collect();
    let allowed = calls.calls().iter().copied().filter(|call: &CallId| is_called[usize::from(call.target.0)]);
    let known = World::senders();
    let accounts = world.people.iter().copied().filter(|it| !known.contains(it));
    let senders: Vec<Address> = known.iter().copied().chain([TEST_ADDRESS]).chain(accounts).collect();
    CallRules { allowed: Some(allowed.collect::<BTreeSet<_>>()), senders, ..CallRules::default() }
}
