//! The [`Instances`] of a world that a harness builds itself, recognised in the state after its setup.

use super::foreign_code::by_selectors;
use crate::{
    input::{BlockReads, CallTable, Fitting, Instance, InstanceId, Origin},
    world::{
        blueprint::Blueprint,
        clones::implementation_of,
        dependencies::{Choice, interface, name},
        environment::World,
    },
};
use alloy_json_abi::Function;
use alloy_primitives::{Address, U256};
use bellwether_evm::{
    code::{Programs, Stage},
    evm::{DEFAULT_SENDER, Snapshot},
};
use bellwether_source::compile::{Build, ContractId};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The maximum number of distinct contracts that calls are expected to create. Heuristic.
const MAX_CREATED_KINDS: usize = 8;

/// Instances with their blueprints. The harness comes first.
pub(in crate::world) struct Instances<'a> {
    choice: Choice<'a>,
    pub(in crate::world) instances: Vec<Instance>,
    pub(in crate::world) blueprints: Vec<Blueprint>,
}

impl<'a> Instances<'a> {
    pub(in crate::world) fn new(choice: Choice<'a>) -> Self {
        Self { choice, instances: Vec::new(), blueprints: Vec::new() }
    }

    /// Adds an instance, named after the `variable` that holds it or else after its contract.
    pub(in crate::world) fn add(&mut self, blueprint: Blueprint, address: Address, variable: Option<&str>) {
        let of = blueprint.contract().expect("a harness has no stand-ins");
        let (contract, origin, interface) =
            (self.choice.build.contract(of), blueprint.origin(), interface(of, self.choice));
        self.instances.push(Instance {
            name: name(variable.unwrap_or(&contract.name), &self.instances),
            contract: contract.name.clone(),
            address,
            interface: Arc::new(if origin == Origin::Created {
                interface.with_constructor_of(None)
            } else {
                interface
            }),
            layout: bellwether_evm::code::named_layout(self.choice.build, of),
            origin,
        });
        self.blueprints.push(blueprint);
    }

    /// Adds the contracts that the setup created or put in place. Returns the accounts without code that the harness stores, with their names.
    pub(in crate::world) fn add_made(&mut self, state: &Snapshot) -> Vec<(Address, String)> {
        let Choice { build, programs, .. } = self.choice;
        let harness = self.blueprints[0].contract().expect("a harness has no stand-ins");
        let names = names_in_storage(build, programs, harness, &self.instances[0], state);
        let created = Vec::from_iter(state.created());
        // `vm.etch` and `deployCodeTo` create nothing.
        let placed = BTreeSet::from_iter(state.contracts().filter(|at| has_code_of_build(state, *at, build, programs)));
        for address in created.into_iter().rev().chain(placed) {
            let named = names.get(&address);
            if self.position(address).is_none()
                && let Some(of) = contract_at(state, address, named.and_then(|(_, ty)| *ty), build, programs)
            {
                self.add(Blueprint::SetUp(of), address, named.map(|(name, _)| name.as_str()));
            }
        }
        let is_eoa = |address: &Address| !address.is_zero() && !state.has_code(*address) && *address != DEFAULT_SENDER;
        let accounts = names.into_iter().filter(|(address, _)| is_eoa(address));
        accounts.map(|(address, (name, _))| (address, format!("{}.{name}", self.instances[0].contract))).collect()
    }

    /// Replaces the interface at an address with the union of the named artifacts' interfaces.
    pub(super) fn set_interfaces(&mut self, address: Address, names: &BTreeSet<String>) {
        let named: Vec<ContractId> = names.iter().filter_map(|name| artifact(self.choice.build, name)).collect();
        let interfaces = named.iter().map(|of| interface(*of, self.choice));
        let Some(merged) = interfaces.reduce(|all, next| all.with_functions_of(&next)) else { return };
        let at = self.position(address).unwrap_or_else(|| {
            self.add(Blueprint::SetUp(named[0]), address, None);
            self.instances.len() - 1
        });
        self.instances[at].interface = Arc::new(merged);
    }

    /// Adds the contracts that the instances from index `first` on can create at run time.
    pub(in crate::world) fn add_created_later(&mut self, first: usize) {
        let Choice { build, programs, .. } = self.choice;
        let there = self.blueprints[first..].iter().filter_map(Blueprint::contract);
        let held = there.flat_map(|contract| programs.embedded(programs.id(contract, Stage::Runtime)));
        let held: BTreeSet<ContractId> = held.map(|id| programs.get(*id).contract).collect();
        for of in held.into_iter().filter(|held| build.contract(*held).is_deployable()).take(MAX_CREATED_KINDS) {
            self.add(Blueprint::Created(of), World::address(InstanceId(self.instances.len() as u16)), None);
        }
    }

    pub(in crate::world) fn calls(&self) -> CallTable {
        let fitting = fitting(&self.instances, &self.blueprints, self.choice.build, self.choice.programs);
        CallTable::new(self.instances.clone(), fitting, BlockReads::default())
    }

    fn position(&self, address: Address) -> Option<usize> {
        self.instances.iter().position(|instance| instance.address == address)
    }
}

/// The addresses in the harness's state variables, each with the variable's name and contract type.
fn names_in_storage(
    build: &Build,
    programs: &Programs,
    harness: ContractId,
    main: &Instance,
    state: &Snapshot,
) -> BTreeMap<Address, (String, Option<ContractId>)> {
    let mut names = BTreeMap::new();
    let Some(layout) = &main.layout else { return names };
    // A layout has only the name of a type, which contracts in other files may have too.
    let visible = build.imported_by(build.contract(harness).source);
    for variable in &layout.storage {
        let Some(ty) = layout.types.get(&variable.storage_type) else { continue };
        let of = ty.label.strip_prefix("contract ");
        if (of.is_none() && !ty.label.starts_with("address")) || ty.encoding != "inplace" {
            continue;
        }
        let Ok(slot) = variable.slot.parse::<U256>() else { continue };
        let word: U256 = state.slot(main.address, slot) >> (8 * variable.offset as usize);
        let address = Address::from_word(word.into());
        let types = programs.contract_types(build);
        let namesakes = of.into_iter().flat_map(|of| types.named(of.rsplit('.').next().unwrap_or(of)));
        let of = namesakes.copied().min_by_key(|of| !visible.contains(&build.contract(*of).source));
        names.entry(address).or_insert((variable.label.trim_matches('_').to_owned(), of));
    }
    names
}

/// Whether an account runs a contract of the build. A linked library is none.
fn has_code_of_build(state: &Snapshot, address: Address, build: &Build, programs: &Programs) -> bool {
    let recognised = programs.recognise(&state.code(address), Stage::Runtime);
    recognised.first().is_some_and(|id| build.contract(programs.get(*id).contract).is_deployable())
}

/// The contract at an address, recognised by its code or by that of a clone's implementation. The `declared` type of
/// its variable wins if it has functions that this code lacks, as with a proxy.
fn contract_at(
    state: &Snapshot,
    address: Address,
    declared: Option<ContractId>,
    build: &Build,
    programs: &Programs,
) -> Option<ContractId> {
    let code = state.code(address);
    let code = implementation_of(&code).map_or(code, |implementation| state.code(implementation));
    let own = programs.recognise(&code, Stage::Runtime).first().map(|id| programs.get(*id).contract);
    let has = |of: ContractId, wanted: &Function| {
        build
            .contract(of)
            .abi
            .function(&wanted.name)
            .into_iter()
            .flatten()
            .any(|it| it.signature() == wanted.signature())
    };
    let declared = declared.filter(|of| {
        let mut functions = build.contract(*of).abi.functions();
        own.is_none_or(|own| functions.any(|function| !has(own, function)))
    });
    declared.or(own).or_else(|| by_selectors(&code, build))
}

/// The contract for an artifact name: `Vault`, or `src/Vault.sol:Vault`.
pub(in crate::world) fn artifact(build: &Build, name: &str) -> Option<ContractId> {
    build.contract_ids().find(|id| {
        let (file, contract) = build.qualified_name(*id);
        name == contract || name.strip_prefix(file).and_then(|rest| rest.strip_prefix(':')) == Some(contract)
    })
}

/// The addresses of the instances that match each contract type of any parameter.
pub(in crate::world) fn fitting(
    instances: &[Instance],
    blueprints: &[Blueprint],
    build: &Build,
    programs: &Programs,
) -> Fitting {
    let types = programs.contract_types(build);
    let mut fitting = Fitting::new();
    let functions = instances.iter().flat_map(|instance| &instance.interface.functions);
    let wanted: BTreeSet<String> = functions
        .flat_map(|function| &function.inputs)
        .flat_map(|input| input.ty.contract_types())
        .map(|name| name.to_owned())
        .collect();
    for name in wanted {
        let contracts = types.fitting(build, &name);
        let fits = |blueprint: &Blueprint| blueprint.contract().is_some_and(|contract| contracts.contains(&contract));
        let there = instances.iter().zip(blueprints).filter(|(_, blueprint)| fits(blueprint));
        let addresses: Vec<Address> = there.map(|(instance, _)| instance.address).collect();
        if !addresses.is_empty() {
            fitting.insert(name, addresses);
        }
    }
    fitting
}
