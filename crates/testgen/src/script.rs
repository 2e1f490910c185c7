//! A [`Script`] is the steps that a test repeats, and [`Needs`] is what it recreates of the fuzzer's world around them.

use super::inheriting;
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{CHEATCODE_ADDRESS, Snapshot, signatures::SIGNERS};
use bellwether_source::{compile::ContractId, project::Project};
use bellwether_world::{
    harness::Harness,
    input::{InstanceId, Parameter, Sequence, Setup, SetupStep, Transaction, Type, Value},
    world::{ACTORS, World, foundry::CheatStep, proxied::PROXY_ADMIN},
};
use std::collections::BTreeMap;

/// The setup and the transactions of a sequence.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Script {
    pub(super) steps: Vec<SetupStep>,
    /// The number of leading steps that an inherited `setUp()` makes.
    pub(super) inherited: usize,
    /// The number of trailing steps that are transactions.
    pub(super) calls: usize,
}

/// The circumstances without which a test takes another path.
#[derive(Debug, Clone, Default)]
pub(super) struct Needs {
    /// The deployer is an account, and not the test contract.
    pub(super) deployer: bool,
    /// Accounts keep their addresses.
    pub(super) account_addresses: bool,
    /// Deployed contracts keep their addresses.
    pub(super) contract_addresses: bool,
    pub(super) start_time: bool,
    pub(super) start_block: bool,
    /// The block number advances with the time.
    pub(super) blocks: bool,
    pub(super) chain_id: bool,
    /// The ether that accounts start with.
    pub(super) balances: BTreeMap<Address, U256>,
}

impl Script {
    pub(super) fn of(harness: &Harness, sequence: &Sequence) -> Self {
        let is_inherited = |step: &&SetupStep| match step {
            SetupStep::Call(call) => harness.calls.function(call.call).signature == "setUp()",
            SetupStep::Deploy(_) => true,
        };
        let setup = sequence.setup.steps();
        let inherited = inheriting::parent(harness).map_or(0, |_| setup.iter().take_while(is_inherited).count());
        let steps = setup.iter().cloned().chain(sequence.transactions.iter().cloned().map(SetupStep::Call)).collect();
        Self { steps, inherited, calls: sequence.transactions.len() }
    }

    pub(super) fn sequence(&self) -> Option<Sequence> {
        let (setup, calls) = self.steps.split_at(self.steps.len() - self.calls);
        let transactions = calls.iter().filter_map(transaction).cloned().collect();
        Some(Sequence { setup: Setup::new(setup.to_vec())?, transactions })
    }

    /// The steps that the test writes itself.
    pub(super) fn own(&self) -> &[SetupStep] {
        &self.steps[self.inherited..]
    }

    /// The index of the first step that belongs to the finding and not to its world. A failing setup ends with that step.
    pub(super) fn first_call(&self) -> usize {
        self.steps.len().saturating_sub(self.calls.max(1)).max(self.inherited)
    }

    /// Whether the test moves the time or the block number.
    pub(super) fn waits(&self) -> bool {
        self.own().iter().filter_map(transaction).any(|it| it.env.seconds > 0 || it.env.blocks > 0)
    }

    /// Whether the test may read `block.timestamp` and `block.number`. Via-IR takes them for constant within a call, so
    /// nothing may move them: neither a wait nor a handler of the project's tests.
    pub(super) fn may_read_clock(&self, project: &Project) -> bool {
        !project.compiler.via_ir || !self.waits() && self.inherited == 0
    }

    /// The account that makes the first deployment of the test.
    pub(super) fn deployer(&self) -> Option<Address> {
        self.own().iter().find_map(|step| if let SetupStep::Deploy(it) = step { Some(it.sender) } else { None })
    }

    /// The fuzzer's accounts, then the other senders of a world that the test deploys, and the dependencies that it only names.
    pub(super) fn accounts(&self, harness: &Harness) -> Vec<Address> {
        let signers = SIGNERS.iter().filter(|_| harness.calls.signs).map(|it| it.address);
        let mut accounts = Vec::from_iter(ACTORS.iter().map(|it| it.address).chain(signers));
        for sender in self.own().iter().map(sender).filter(|_| self.inherited == 0) {
            if !accounts.contains(&sender) && harness.calls.at(sender).is_none() && sender != CHEATCODE_ADDRESS {
                accounts.extend(Some(sender).filter(|it| !it.is_zero()));
            }
        }
        accounts.retain(|account| *account != PROXY_ADMIN);
        accounts.extend(self.absent_dependencies(harness));
        accounts
    }

    /// The name of the first parameter for which an address is passed.
    pub(super) fn parameter_for<'a>(&'a self, harness: &'a Harness, address: Address) -> Option<&'a str> {
        let mut passed = self.own().iter().flat_map(|step| named_arguments(harness, step));
        let (_, parameter) = passed.find(|(value, it)| value.as_address() == Some(address) && it.name.len() > 2)?;
        Some(&parameter.name)
    }

    /// The planned contracts whose deployment was not needed. An account stands for each.
    fn absent_dependencies(&self, harness: &Harness) -> Vec<Address> {
        if self.inherited > 0 || harness.has_fixed_setup() {
            return Vec::new();
        }
        let is_deployed = |id| self.steps.iter().any(|step| matches!(step, SetupStep::Deploy(it) if it.instance == id));
        let planned = harness.setup.deployments().map(|deployment| deployment.instance);
        let absent = planned.filter(|id| !is_deployed(*id) && !is_hard_coded(harness, *id));
        let addresses = absent.map(|id| harness.calls.instance(id).address);
        addresses.filter(|address| self.steps.iter().any(|step| mentions(harness, step, *address))).collect()
    }
}

impl Needs {
    /// All of the world that the fuzzer had. `start` is the state before the script's own steps.
    pub(super) fn everything(harness: &Harness, script: &Script, start: &Snapshot) -> Self {
        let balances = script.accounts(harness).into_iter().map(|account| (account, start.balance(account)));
        Self {
            deployer: true,
            account_addresses: true,
            contract_addresses: true,
            start_time: true,
            start_block: true,
            blocks: true,
            chain_id: true,
            balances: balances.filter(|(_, wei)| !wei.is_zero()).collect(),
        }
    }
}

/// The transaction of a step; `None` for a deployment.
pub(super) fn transaction(step: &SetupStep) -> Option<&Transaction> {
    step.transaction()
}

pub(super) fn sender(step: &SetupStep) -> Address {
    match step {
        SetupStep::Call(call) => call.sender,
        SetupStep::Deploy(deployment) => deployment.sender,
    }
}

/// The arguments of a step with their parameters. A struct stands for its members.
pub(super) fn named_arguments<'a>(harness: &'a Harness, step: &'a SetupStep) -> Vec<(&'a Value, &'a Parameter)> {
    fn flattened<'a>(values: &'a [Value], parameters: &'a [Parameter]) -> Vec<(&'a Value, &'a Parameter)> {
        let mut all = Vec::new();
        for (value, parameter) in values.iter().zip(parameters) {
            match (value, &parameter.ty) {
                (Value::Tuple(members), Type::Tuple { fields, .. }) => all.extend(flattened(members, fields)),
                _ => all.push((value, parameter)),
            }
        }
        all
    }
    let calls = &harness.calls;
    match step {
        SetupStep::Deploy(it) => flattened(&it.arguments, &calls.instance(it.instance).interface.constructor.inputs),
        SetupStep::Call(it) => flattened(&it.arguments, &calls.function(it.call).inputs),
    }
}

/// Whether a step or its callback is sent by an address, calls it or passes it.
pub(super) fn mentions(harness: &Harness, step: &SetupStep, address: Address) -> bool {
    let is_in = |data: &[u8]| data.windows(20).any(|window| window == address.as_slice());
    let is_in_call = |call: &Transaction| {
        call.at.unwrap_or(harness.calls.instance(call.call.target).address) == address
            || is_in(&call.calldata(&harness.calls))
    };
    sender(step) == address
        || match step {
            SetupStep::Deploy(deployment) => is_in(&deployment.encoded_arguments()),
            SetupStep::Call(call) => std::iter::once(call).chain(call.callback_calls()).any(is_in_call),
        }
}

/// Whether the project's code expects an instance at its address.
pub(super) fn is_hard_coded(harness: &Harness, id: InstanceId) -> bool {
    id != InstanceId::MAIN && harness.recorded().is_none() && World::is_at_fixed_address(id, &harness.calls)
}

/// The contract that a step repeated from a test deploys.
pub(super) fn deployed_by(harness: &Harness, call: &Transaction) -> Option<ContractId> {
    let artifact = call.arguments.first().filter(|_| harness.cheat_step(call.call) == Some(CheatStep::Deploy))?;
    let (file, name) = artifact.as_str()?.rsplit_once(':')?;
    harness.build.find_contract(file, name)
}
