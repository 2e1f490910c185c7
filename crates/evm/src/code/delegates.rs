//! [`Delegates`] are contracts that run on a proxy's storage without being marked as upgradeable: facets, modules and
//! beacon implementations.

use super::{
    claims::placed_structs,
    forwarding::{forwards_calls, routes_calls},
    layout::{Layout, Lineage, Type},
    program::Stage,
    programs::Programs,
    proxied::proxied,
};
use bellwether_source::compile::{Build, ContractId};
use revm::bytecode::opcode;
use std::collections::BTreeSet;

/// The targets of `delegatecall` in a build.
#[derive(Debug, Default)]
pub struct Delegates {
    pub targets: BTreeSet<ContractId>,
    pub diamonds: Vec<Diamond>,
    /// All implementations, if production code has a proxy: a non-Solidity deployment script may put any of them behind
    /// the proxy.
    pub possible: BTreeSet<ContractId>,
}

/// A proxy that routes by selector, and the contracts that are deployed with it.
#[derive(Debug)]
pub struct Diamond {
    pub router: ContractId,
    pub facets: BTreeSet<ContractId>,
    /// Whether the router deploys the facets itself.
    pub is_certain: bool,
}

impl Delegates {
    /// Finds the targets among `implementations`. Skips contracts whose constructor writes storage, which a proxy would
    /// not see.
    pub fn of(build: &Build, programs: &Programs, implementations: &[ContractId]) -> Self {
        let proxies = BTreeSet::from_iter(build.contract_ids().filter(|id| forwards_calls(build, *id)));
        let program = |id, stage| &**programs.get(programs.id(id, stage));
        let stores = |id| {
            let creation = program(id, Stage::Creation);
            creation.instructions[..creation.mapped_instructions()].iter().any(|it| it.opcode == opcode::SSTORE)
        };
        let may_be_target = |id: &ContractId| (!proxies.is_empty() || may_be_a_facet(build, *id)) && !stores(*id);
        let candidates = BTreeSet::from_iter(implementations.iter().copied().filter(may_be_target));
        let routers = BTreeSet::from_iter(proxies.iter().copied().filter(|id| routes_calls(build, *id)));
        let mut found = Self::default();
        if proxies.iter().any(|id| is_used(build, *id)) {
            found.possible.extend(implementations);
        }
        for creator in build.contract_ids().filter(|_| !proxies.is_empty()) {
            let held = [Stage::Creation, Stage::Runtime].map(|stage| programs.embedded(programs.id(creator, stage)));
            let created = BTreeSet::from_iter(held.into_iter().flatten().map(|id| programs.get(*id).contract));
            let facets = BTreeSet::from_iter(created.intersection(&candidates).copied().filter(|id| *id != creator));
            let involved = &created | &BTreeSet::from([creator]);
            if is_production(build, creator) && !involved.is_disjoint(&proxies) {
                found.targets.extend(&facets);
            }
            if let [router] = Vec::from_iter(involved.intersection(&routers).copied())[..] {
                found.diamonds.push(Diamond { router, facets, is_certain: router == creator });
            }
        }
        // Most diamonds are deployed by non-Solidity scripts, so recognise facets by their storage structs.
        let has_router = routers.iter().any(|id| is_used(build, *id));
        let facets = Vec::from_iter(candidates.into_iter().filter(|id| has_router || may_be_a_facet(build, *id)));
        if !facets.is_empty() {
            let placed = placed_structs(build, facets.iter().map(|id| program(*id, Stage::Runtime)));
            let is_one_struct =
                |layout: &Layout| matches!(&layout.fields[..], [only] if matches!(only.ty, Type::Struct(_)));
            let facets = facets.iter().zip(placed).filter(|(id, placed)| {
                !placed.is_empty() || programs.layout(build, **id).is_some_and(|it| is_one_struct(&it))
            });
            found.targets.extend(facets.map(|(id, _)| *id));
        }
        found.diamonds.sort_by_key(|diamond| !diamond.is_certain);
        found
    }
}

fn is_production(build: &Build, contract: ContractId) -> bool {
    let source = build.source(build.contract(contract).source);
    !source.foreign && !source.is_test
}

/// Whether a production file declares or imports a contract.
fn is_used(build: &Build, contract: ContractId) -> bool {
    let importers = build.sources.iter().zip(build.dependents_of(build.contract(contract).source));
    importers.into_iter().any(|(source, imports)| imports && !source.foreign && !source.is_test)
}

/// Whether a contract has no state variables, but its sources place a struct with `.slot :=`.
fn may_be_a_facet(build: &Build, contract: ContractId) -> bool {
    let contract = build.contract(contract);
    let Lineage { contracts, sources } = Lineage::of(build, contract.source, &contract.name);
    contracts.iter().all(|(_, it)| it.variables.is_empty())
        && sources.iter().any(|source| !build.source(*source).semantics.placements.pointers.is_empty())
}

/// The contracts that may need a storage upgrade check, determined without reading bytecode.
pub fn may_be_upgraded(build: &Build) -> Vec<ContractId> {
    let has_proxy = build.contract_ids().any(|id| forwards_calls(build, id) && is_used(build, id));
    let proxied = std::cell::LazyCell::new(|| proxied(build));
    let is_candidate = |id: &ContractId| {
        let contract = build.contract(*id);
        contract.is_deployable()
            && !build.source(contract.source).foreign
            && (is_production(build, *id) && (has_proxy || may_be_a_facet(build, *id))
                || Layout::is_upgradeable(build, *id)
                || proxied.contains(id))
    };
    build.contract_ids().filter(is_candidate).collect()
}
