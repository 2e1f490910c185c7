//! The world after a test has run. Used for contracts that are deployed in test bodies but not in any `setUp()`.

use super::{
    cheat_steps::CheatStep, instances::Instances, made::SetUpWorld, proxied::implementations, run_setup::set_up,
};
use crate::{
    input::{EnvStep, Generator, PropertyKind, Setup, SetupStep, Transaction},
    world::{action::Action, dependencies::Choice, environment::World, plan::Plan},
};
use alloy_primitives::{Address, Bytes, U256};
use bellwether_evm::{
    code::{Programs, Stage},
    evm::{CHEATCODE_ADDRESS, CallKind, CallNode, DEFAULT_SENDER, Instruments, Snapshot, TestResult},
};
use bellwether_source::{
    compile::{Build, ContractId},
    project::WorldConfig,
};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use std::{collections::BTreeSet, sync::Arc};

/// The maximum number of runs of one test contract's tests. Heuristic: they are repeated after each save.
const MAX_RUNS: usize = 16;

impl SetUpWorld<'_> {
    /// Extends the test contract's plan with the shortest test that deploys `contract` and ends in a state possible on
    /// a real chain.
    pub(crate) fn after_test(self, contract: ContractId, build: &Build, programs: &Arc<Programs>) -> Option<Plan> {
        let mut executor = self.world.executor(programs);
        let start = set_up(&mut executor, self.world, self.calls, self.setup, build, programs).ok()?;
        executor.set_instruments(&Instruments { calls: true, ..Instruments::default() });
        let is_wanted = |code: Bytes| {
            programs.recognise(&code, Stage::Runtime).iter().any(|id| programs.get(*id).contract == contract)
        };
        let passing = self.test_runs().into_iter().filter_map(|test| {
            let (outcome, after) = self.world.act(&mut executor, self.calls, Action::Call(&test), &start);
            let made = after.created().find(|at| is_wanted(after.code(*at)))?;
            let nodes = executor.observation().calls.nodes();
            let has_passed = TestResult::of(&outcome, executor.observation(), after.has_failed()) == TestResult::Passed;
            (has_passed && is_realistic(nodes, made, &after)).then_some((nodes.len(), test, after))
        });
        let (_, test, state) = passing.min_by_key(|(calls, ..)| *calls)?;

        let (refused, config) = (BTreeSet::new(), WorldConfig::default());
        let mut all =
            Instances::new(Choice { build, programs, refused: &refused, asked: None, configured: (contract, &config) });
        (all.instances, all.blueprints) = (self.calls.instances().to_vec(), self.blueprints.to_vec());
        let accounts = all.add_made(&state).into_iter().filter(|(address, _)| !self.world.people.contains(address));
        let mut world = self.world.clone().with_accounts(accounts);
        world.creations.resize(all.instances.len(), Bytes::new());
        world.implementations = implementations(self.world, programs, &state);
        let setup = Setup::new([self.setup.steps(), &[SetupStep::Call(test)]].concat())?;
        Some(Plan { world, calls: all.calls(), setup, configured_calls: 1, blueprints: all.blueprints })
    }

    /// Each unit test once, then the fuzz tests in turn. Their arguments are the same for each build.
    fn test_runs(self) -> Vec<Transaction> {
        let of_kind = |kind| self.calls.rules().properties.iter().filter(move |test| test.kind == kind);
        let tests = of_kind(PropertyKind::UnitTest).chain(of_kind(PropertyKind::FuzzTest).cycle()).take(MAX_RUNS);
        let generator = Generator::new(Arc::new(self.calls.clone()), vec![DEFAULT_SENDER], World::senders());
        let mut rng = ChaCha8Rng::seed_from_u64(0);
        tests.map(|test| as_forge_calls(generator.transaction(&mut rng, test.call))).collect()
    }
}

/// A test call as forge makes it: from the default sender, without value, delay or callback.
pub fn as_forge_calls(test: Transaction) -> Transaction {
    Transaction {
        sender: DEFAULT_SENDER,
        value: U256::ZERO,
        env: EnvStep::default(),
        gas_limit: None,
        callback: None,
        ..test
    }
}

/// Whether a test neither overwrites nor mocks the contract at `made`, and makes no call as another contract.
fn is_realistic(nodes: &[CallNode], made: Address, state: &Snapshot) -> bool {
    let overwrites = |node: &CallNode| {
        node.target == CHEATCODE_ADDRESS
            && node.input.get(16..36) == Some(made.as_slice())
            && matches!(CheatStep::called(&node.input), Some(CheatStep::Store | CheatStep::Etch | CheatStep::Mock))
    };
    let pranks_contract = |node: &CallNode| {
        node.kind == CallKind::Call
            && node.parent.is_some_and(|parent| nodes[parent].target != node.caller)
            && (node.caller.is_zero() || state.has_code(node.caller) && node.caller != state.test_address())
    };
    !nodes.iter().any(|node| overwrites(node) || pranks_contract(node))
}
