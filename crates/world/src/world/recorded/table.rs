//! The [`Table`] of a recorded world has the instances of all scenarios of a contract. Scenarios share an instance if
//! they deploy the same code. It keeps the recorded address of its first scenario, unless that is taken.

use super::{
    code::Code,
    history::{History, StepKind},
    scenario::Scenario,
};
use crate::{
    input::{Instance, InstanceId, Interface, Origin},
    world::{
        blueprint::Blueprint,
        dependencies::{Choice, interface, name},
    },
};
use alloy_primitives::{Address, Bytes};
use bellwether_evm::code::named_layout;
use bellwether_source::{compile::ContractId, project::WorldConfig};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The most instances, unless the first scenario has more. Heuristic.
const MAX_INSTANCES: usize = 128;

/// The instance of each account that a scenario deploys.
pub(super) type Cast = BTreeMap<usize, InstanceId>;

/// An account's code, its role, and the number of earlier accounts of its scenario that have both.
type Key<'a> = (&'a Option<Code>, Option<ContractId>, usize);

pub(super) struct Table<'a> {
    history: &'a History,
    contract: ContractId,
    main: usize,
    keys: BTreeMap<Key<'a>, InstanceId>,
    pub(super) instances: Vec<Instance>,
    pub(super) blueprints: Vec<Blueprint>,
    pub(super) creations: Vec<Bytes>,
}

impl<'a> Table<'a> {
    /// A table whose main instance is this account.
    pub(super) fn new(history: &'a History, contract: ContractId, main: usize) -> Self {
        let (keys, instances, blueprints, creations) = Default::default();
        let mut table = Self { history, contract, main, keys, instances, blueprints, creations };
        table.add(main, history.accounts[main].address, false);
        table
    }

    /// Adds the deployments of a scenario. `None` if they are too many, or its subject is made in another way.
    pub(super) fn cast(&mut self, scenario: &Scenario) -> Option<Cast> {
        let history = self.history;
        let (mut counts, mut wanted, mut cast) = (BTreeMap::new(), Vec::new(), Cast::new());
        for step in scenario.steps(history) {
            let StepKind::Deploy { account, .. } = step.kind else { continue };
            if account == scenario.subject {
                cast.insert(account, InstanceId::MAIN);
                continue;
            }
            let (code, role) = (&history.accounts[account].code, history.role(account));
            let count = counts.entry((code, role)).or_insert(0);
            wanted.push(((code, role, *count), account, step));
            *count += 1;
        }
        let new = wanted.iter().filter(|(key, ..)| !self.keys.contains_key(key)).count();
        let is_full = new > 0 && self.instances.len() > 1 && self.instances.len() + new > MAX_INSTANCES;
        if is_full || history.accounts[scenario.subject].code != history.accounts[self.main].code {
            return None;
        }
        for (key, account, step) in wanted {
            if !self.keys.contains_key(&key) {
                let others = (self.instances.len() as u64..).map(|nonce| step.sender.create(nonce));
                let is_free = |address: &Address| self.instances.iter().all(|instance| instance.address != *address);
                let address = [step.target].into_iter().chain(others).find(is_free)?;
                let id = self.add(account, address, false);
                self.keys.insert(key, id);
            }
            cast.insert(account, self.keys[&key]);
        }
        Some(cast)
    }

    /// Adds the instance for an account, or with `is_kind` for all contracts like it that calls create.
    pub(super) fn add(&mut self, account: usize, address: Address, is_kind: bool) -> InstanceId {
        let (history, own) = (self.history, &self.history.accounts[account]);
        let role = if self.instances.is_empty() { Some(self.contract) } else { history.role(account) };
        let (refused, config, build) = (BTreeSet::new(), WorldConfig::default(), &*history.build);
        let configured = (self.contract, &config);
        let choice = Choice { build, programs: &history.programs, refused: &refused, asked: None, configured };
        let (label, words) = match &own.code {
            Some(Code::Stored { name, words, .. }) => (name.as_str(), *words),
            _ => ("Bytecode", 0),
        };
        let mut functions = own.contract.map_or_else(|| untyped(words), |it| interface(it, choice));
        if let Some(role) = role.filter(|it| Some(*it) != own.contract) {
            functions = interface(role, choice).with_functions_of(&functions).with_constructor_of(Some(functions));
        }
        let id = InstanceId(self.instances.len() as u16);
        let (blueprint, origin) = match role {
            None => (Blueprint::StandIn(label.to_owned()), Origin::Deployed),
            Some(role) if is_kind => (Blueprint::Created(role), Origin::Created),
            Some(role) if own.code.is_none() => (Blueprint::SetUp(role), Origin::SetUp),
            Some(role) if Some(role) == own.contract => (Blueprint::Contract(role), Origin::Deployed),
            // `link_proxies` sets the implementation.
            Some(contract) => (Blueprint::Proxy { implementation: id, contract, by: own.contract }, Origin::Deployed),
        };
        let contract = role.map_or(label, |it| &build.contract(it).name).to_owned();
        let (name, layout) = (name(&contract, &self.instances), role.and_then(|role| named_layout(build, role)));
        let creation = own.code.as_ref().map(|code| history.chain.creation(code).clone()).unwrap_or_default();
        self.push(
            Instance { name, contract, address, interface: Arc::new(functions), layout, origin },
            blueprint,
            creation,
        )
    }

    /// Adds the instance for calls that no ABI describes. Each of them names its own target.
    pub(super) fn add_untyped(&mut self, address: Address) -> InstanceId {
        let (contract, interface) = ("Unknown".to_owned(), Arc::new(untyped(0)));
        let (name, blueprint) = (name(&contract, &self.instances), Blueprint::StandIn(contract.clone()));
        self.push(
            Instance { name, contract, address, interface, layout: None, origin: Origin::SetUp },
            blueprint,
            Bytes::new(),
        )
    }

    pub(super) fn push(&mut self, instance: Instance, blueprint: Blueprint, creation: Bytes) -> InstanceId {
        self.instances.push(instance);
        self.blueprints.push(blueprint);
        self.creations.push(creation);
        InstanceId(self.instances.len() as u16 - 1)
    }

    /// Points each deployed proxy at the first instance of its implementation.
    pub(super) fn link_proxies(&mut self) {
        let all = self.blueprints.clone();
        for (blueprint, instance) in self.blueprints.iter_mut().zip(&mut self.instances) {
            if let Blueprint::Proxy { implementation, contract, .. } = blueprint
                && let Some(at) = all.iter().position(|it| *it == Blueprint::Contract(*contract))
            {
                *implementation = InstanceId(at as u16);
                instance.origin = Origin::Proxy(*implementation);
            }
        }
    }
}

/// The interface of code without an ABI, whose constructor takes this many words.
fn untyped(words: usize) -> Interface {
    let constructor = format!("constructor({})", vec!["bytes32"; words].join(","));
    Interface::of_signatures(&constructor, &["fallback()"]).expect("the signatures are valid")
}
