//! Makes the harness of a production contract in the world of a test contract.

use super::{Harness, HarnessKind, block_reads, checks_signatures, code_of, reads};
use crate::{
    input::InstanceId,
    world::{
        Blueprint, Plan,
        foundry::{SetUpWorld, may_cheat},
    },
};
use bellwether_evm::code::{Programs, Stage};
use bellwether_fork::budget::{QUICK_BLOCKS, within};
use bellwether_source::compile::{Build, ContractId};
use revm::bytecode::opcode;
use std::{
    collections::BTreeSet,
    sync::{Arc, OnceLock},
};

/// The maximum number of distinct test-deployed contracts that the fuzzer can call. Heuristic.
const MAX_KINDS: usize = 12;

impl Harness {
    /// The world of a test contract.
    pub fn as_set_up_world(&self) -> SetUpWorld<'_> {
        SetUpWorld { world: &self.world, calls: &self.calls, setup: &self.setup, blueprints: &self.blueprints }
    }

    /// The harness for `contract` in the world that the `setUp()` of `suite` builds. `None` if that does not deploy it.
    pub fn made_in(suite: &Self, contract: ContractId) -> Option<Self> {
        Self::made_with(suite, suite.as_set_up_world(), contract, &[])
    }

    /// Like `made_in`, but falls back to the state after one of the suite's tests. Contracts deployed by the tests of
    /// the `seeding` suites are callable too.
    pub fn made_by_tests(suite: &Self, contract: ContractId, seeding: &[Arc<Self>]) -> Option<Self> {
        Self::made_with_kinds(suite, contract, &created_kinds(suite, seeding.iter().map(Arc::as_ref)))
    }

    /// Like `made_by_tests`, for a stored sequence. `names` lists the contracts that the sequence creates and calls.
    pub fn made_for(suite: &Self, contract: ContractId, names: &BTreeSet<&str>) -> Option<Self> {
        let (build, mut kinds) = (&suite.build, created_kinds(suite, [suite]));
        for name in names {
            let named = suite.programs.contract_types(build).named(name).iter().copied();
            kinds
                .extend(named.filter(|id| build.contract(*id).is_deployable()).min_by_key(|id| !suite.can_create(*id)));
        }
        kinds.sort_by_key(|id| build.qualified_name(*id));
        Self::made_with_kinds(suite, contract, &kinds)
    }

    /// Like `made_by_tests`, with the contracts that were callable in the same world of an earlier build.
    pub fn made_like(suite: &Self, contract: ContractId, earlier: &Self) -> Option<Self> {
        let created = earlier.blueprints.iter().filter(|blueprint| matches!(blueprint, Blueprint::Created(_)));
        let names = created.filter_map(Blueprint::contract).map(|id| earlier.build.qualified_name(id));
        let kinds = Vec::from_iter(names.filter_map(|(file, name)| suite.build.find_contract(file, name)));
        Self::made_with_kinds(suite, contract, &kinds)
    }

    fn made_with_kinds(suite: &Self, contract: ContractId, kinds: &[ContractId]) -> Option<Self> {
        Self::made_with(suite, suite.as_set_up_world(), contract, kinds).or_else(|| {
            let plan = || suite.as_set_up_world().after_test(contract, &suite.build, &suite.programs);
            let Plan { world, calls, setup, blueprints, .. } = within(QUICK_BLOCKS, plan).ok()??;
            let set_up = SetUpWorld { world: &world, calls: &calls, setup: &setup, blueprints: &blueprints };
            Self::made_with(suite, set_up, contract, kinds)
        })
    }

    /// Whether its code can create a contract.
    pub fn can_create(&self, contract: ContractId) -> bool {
        self.code.contains(&self.programs.first_like(self.programs.id(contract, Stage::Creation)))
    }

    fn made_with(suite: &Self, set_up: SetUpWorld<'_>, contract: ContractId, kinds: &[ContractId]) -> Option<Self> {
        let Self { build, programs, .. } = suite;
        let plan = set_up.with_main_and_kinds(contract, kinds, build, programs)?;
        Some(Self { suite: Some(suite.contract), ..Self::observed(build, programs, contract, plan) })
    }

    /// The harness of a production contract in a world that the project makes.
    pub(super) fn observed(build: &Arc<Build>, programs: &Arc<Programs>, contract: ContractId, plan: Plan) -> Self {
        let Plan { world, calls, setup, configured_calls, blueprints } = plan;
        // Leave test code out of the dictionary and the coverage targets.
        let called = calls.calls().iter().map(|call| usize::from(call.target.0));
        let called: BTreeSet<usize> = called.chain([usize::from(InstanceId::MAIN.0)]).collect();
        let contracts: Vec<ContractId> = called.into_iter().flat_map(|at| blueprints[at].code()).collect();
        let code = code_of(build, programs, &contracts);
        let block_reads = block_reads(programs, &code);
        let reads_origin = reads(programs, &code, opcode::ORIGIN);
        let mut calls = calls.with_block_reads(block_reads);
        calls.signs = checks_signatures(build, contract, &calls);
        calls.payloads =
            super::payload_formats::find(build, &calls, |id| blueprints.get(usize::from(id.0))?.contract());
        Self {
            build: build.clone(),
            programs: programs.clone(),
            contract,
            world,
            calls: Arc::new(calls),
            setup,
            configured_calls,
            blueprints,
            code,
            reads_origin,
            kind: HarnessKind::Contract,
            crytic: None,
            recorded_setup: OnceLock::new(),
            suite: None,
            recorded: None,
            proxied: None,
        }
    }
}

/// The contracts that tests can create and that use no cheatcodes. Contracts that `suite` sets up already have
/// instances, so they are dropped first.
fn created_kinds<'a>(suite: &Harness, seeding: impl IntoIterator<Item = &'a Harness>) -> Vec<ContractId> {
    let Harness { build, programs, .. } = suite;
    let code = BTreeSet::from_iter(seeding.into_iter().flat_map(Harness::code));
    let created =
        code.into_iter().map(|id| programs.get(*id)).filter(|it| it.stage == Stage::Creation && !may_cheat(&it.code));
    let mut kinds = Vec::from_iter(created.map(|it| it.contract).filter(|id| build.contract(*id).is_deployable()));
    kinds.retain(|id| HarnessKind::of(build, *id) == HarnessKind::Contract);
    kinds.sort_by_cached_key(|id| {
        let is_set_up = suite.members_made_by_setup().any(|made| made == *id);
        (is_set_up, !suite.can_create(*id), build.qualified_name(*id))
    });
    kinds.dedup();
    kinds.truncate(MAX_KINDS);
    kinds.sort_by_key(|id| build.qualified_name(*id));
    kinds
}
