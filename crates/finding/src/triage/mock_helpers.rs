//! A helper is a function that a mock has and the real contract does not, such as `burn(from, amount)` without an allowance or
//! `setPrice`. A failure that needs one says little about production code. Minting is exempt: it stands for buying tokens.

use super::{
    case::{Case, Executed, Suspicion, callee},
    confirmed::Confirmed,
};
use crate::story::format_call;
use alloy_primitives::{Address, U256, keccak256};
use bellwether_evm::evm::{Call, CallTarget, Executor, Snapshot, Status};
use bellwether_oracle::{
    oracle::{OracleSet, is_stated},
    proof::{Assumption, Grounds, Reason},
};
use bellwether_source::{
    compile::{ContractId, ContractKind},
    names,
    project::Products,
};
use bellwether_world::{
    harness::{ExecutedStep, Harness, HarnessKind},
    input::{InstanceId, Transaction, Value},
    world::PROXY_SLOTS,
};

/// Functions that real tokens have, whether or not the project declares their interfaces.
const STANDARD: &str = "approve transfer transferFrom safeTransferFrom safeBatchTransferFrom setApprovalForAll permit burnFrom \
    increaseAllowance decreaseAllowance deposit withdraw redeem";

/// A finding of a production contract calls helpers. The author's own checks must hold for any price, so for them only
/// a seizure counts.
pub(super) fn called(case: &Case, oracles: &mut OracleSet) -> Option<Suspicion> {
    let Confirmed { harness, sequence, violation, proof } = &case.confirmed;
    if !proof.level().is_serious() || is_mock(harness, &oracles.products, harness.contract) {
        return None;
    }
    let MockCalls { seizing, mut steering } = MockCalls::of(&case.confirmed, &oracles.products);
    if is_stated(violation.oracle) {
        steering.clear();
    }
    let assumption = match seizing.first() {
        Some(at) => {
            let helper = &harness.calls.function(sequence.transactions[*at].call).name;
            Reason::MockSeizure
                .as_in(format!("a failure needs `{helper}` of a mock, which takes another account's tokens"))
        }
        None => {
            let call = format_call(harness, &sequence.transactions[*steering.first()?]);
            Reason::MadeUpAnswer.as_in(format!("it needs `{call}`, which only a mock has"))
        }
    };
    case.suspect(&[seizing, steering].concat(), assumption)
}

/// The sender of the last call uses only mocks, as when it mints a mock vault's shares and redeems them. The fault is then
/// the mocks', unless the author's own check fails.
pub(super) fn only_mocks_run(case: &Case, oracles: &mut OracleSet) -> Option<Suspicion> {
    let Confirmed { harness, violation, proof, .. } = &case.confirmed;
    let products = &oracles.products;
    if !proof.level().is_serious() || is_stated(violation.oracle) || is_mock(harness, products, harness.contract) {
        return None;
    }
    let (last, earlier) = case.transactions().split_last()?;
    let is_mocked = |account: Address| has_mock(harness, products, &last.after, account);
    let calls_real_contract =
        |step: &Executed| step.nodes.iter().any(|node| last.after.has_code(node.target) && !is_mocked(node.target));
    if !is_mocked(callee(harness, &last.call)) || calls_real_contract(last) {
        return None;
    }
    // Other calls do not count: the search would keep any idle one that made the finding look real.
    let prepares_last = |step: &&Executed| {
        last.nodes.iter().any(|node| step.before.balance(node.target) != step.after.balance(node.target))
            || step.before.changes(&step.after).iter().any(|(account, ..)| last.reaches(*account))
    };
    let own_steps = earlier.iter().filter(|step| step.call.sender == last.call.sender);
    let is_real = own_steps.filter(prepares_last).any(calls_real_contract);
    (!is_real)
        .then(|| Suspicion { assumption: Assumption::made_up("a mock to change the balances"), controls: Vec::new() })
}

/// A privileged call upgrades a proxy to a contract of the tests, whose faults are not the project's.
pub(super) fn upgraded_to(case: &Case, oracles: &mut OracleSet) -> Option<Suspicion> {
    let Confirmed { harness, proof, sequence, .. } = &case.confirmed;
    if !proof.level().is_serious() || sequence.transactions.len() < 2 {
        return None;
    }
    let installs_mock = |step: &Executed| {
        let [old, new] =
            [&step.before, &step.after].map(|state| state.slot(callee(harness, &step.call), PROXY_SLOTS[0]));
        let installed = Address::from_word(new.into());
        old != new && has_mock(harness, &oracles.products, &step.after, installed) && step.is_restricted(harness)
    };
    let steps = case.transactions();
    let upgrades = Vec::from_iter((0..steps.len()).filter(|at| installs_mock(&steps[*at])));
    case.suspect(&upgrades, Reason::OtherDeployment.as_in("it needs an upgrade to a contract of the tests"))
}

/// Whether an account is a mock: one of the world, or one that a test has created.
fn has_mock(harness: &Harness, products: &Products, state: &Snapshot, account: Address) -> bool {
    let instance = harness.calls.at(account).and_then(|id| harness.contract_of(id));
    let contracts = instance.map_or_else(|| harness.contracts_with(&state.code(account)), |contract| vec![contract]);
    !contracts.is_empty() && contracts.iter().all(|contract| is_mock(harness, products, *contract))
}

fn is_mock(harness: &Harness, products: &Products, contract: ContractId) -> bool {
    let (file, name) = harness.build.qualified_name(contract);
    products.support(file, name).is_some()
}

/// The calls of mocks' helpers in a finding, as indices into its transactions.
#[derive(Debug, Default)]
struct MockCalls {
    /// Calls that take or approve the tokens of an account other than the sender.
    seizing: Vec<usize>,
    /// Other helper calls, except mints.
    steering: Vec<usize>,
}

impl MockCalls {
    /// Finds the helper calls by replaying a finding.
    fn of(confirmed: &Confirmed, products: &Products) -> Self {
        let (harness, transactions) = (&*confirmed.harness, &confirmed.sequence.transactions);
        let mut found = Self::default();
        if !transactions.iter().any(|call| mock_function(harness, products, call).is_some()) {
            return found;
        }
        let mut reader = harness.executor();
        let is_wrap = matches!(confirmed.proof.grounds, Grounds::Wraps(_));
        harness.run(&mut harness.executor(), &confirmed.sequence, |step| {
            let Some(index) = transactions.len().checked_sub(step.left + 1) else { return };
            let call = &transactions[index];
            match mock_function(harness, products, call) {
                _ if step.outcome.status != Status::Success => {}
                // A helper that relays a number stands for an oracle, whose numbers no user chooses.
                Some(MockFunction::Helper) if is_wrap && step.left == 0 => found.steering.push(index),
                Some(MockFunction::Helper) => found.add(harness, &mut reader, step, (index, call)),
                Some(MockFunction::Imitation) if spends_without_allowance(harness, &mut reader, step, call) => {
                    found.seizing.push(index);
                }
                _ => {}
            }
        });
        found
    }

    fn add(
        &mut self,
        harness: &Harness,
        reader: &mut Executor,
        step: &ExecutedStep<'_>,
        (index, call): (usize, &Transaction),
    ) {
        let token = call.at.unwrap_or(harness.calls.instance(call.call.target).address);
        let address = |value: &Value| if let Value::Address(address) = value { Some(*address) } else { None };
        let accounts: Vec<Address> = call.arguments.iter().filter_map(address).chain([call.sender]).collect();
        let mut change = |signature: &str, accounts: &[Address]| {
            let [before, after] =
                [step.before, step.after].map(|state| read(reader, state, token, signature, accounts));
            after.cmp(&before)
        };
        let balances: Vec<_> =
            accounts.iter().map(|account| (*account, change("balanceOf(address)", &[*account]))).collect();
        let approves = accounts[0] != call.sender && change("allowance(address,address)", &accounts[..2]).is_gt();
        if approves || balances.iter().any(|(account, change)| *account != call.sender && change.is_lt()) {
            self.seizing.push(index);
        } else if balances.iter().all(|(_, change)| change.is_eq())
            && !names::MINTS.is_in(&harness.calls.function(call.call).name)
        {
            // A helper that calls other contracts acts as a user, such as a borrower with a callback.
            let blocks = &step.executor.observation().blocks;
            if blocks.iter().all(|visit| visit.program == blocks[0].program) {
                self.steering.push(index);
            }
        }
    }
}

/// Whether a call lowers the balance of an account in its arguments, which has given the sender no allowance.
fn spends_without_allowance(
    harness: &Harness,
    reader: &mut Executor,
    step: &ExecutedStep<'_>,
    call: &Transaction,
) -> bool {
    let token = call.at.unwrap_or(harness.calls.instance(call.call.target).address);
    let mut others = call.arguments.iter().filter_map(Value::as_address).filter(|account| *account != call.sender);
    others.any(|account| {
        let [before, after] =
            [step.before, step.after].map(|state| read(reader, state, token, "balanceOf(address)", &[account]));
        let allowance = read(reader, step.before, token, "allowance(address,address)", &[account, call.sender]);
        after < before && allowance == Some(U256::ZERO)
    })
}

/// A function that a mock dependency declares itself.
#[derive(Clone, Copy)]
enum MockFunction {
    /// No production contract or interface has it.
    Helper,
    /// Real tokens have it too, but the mock may leave out their checks.
    Imitation,
}

fn mock_function(harness: &Harness, products: &Products, call: &Transaction) -> Option<MockFunction> {
    let (build, function) = (&harness.build, harness.calls.function(call.call));
    let is_in_interface = |id: ContractId| {
        let contract = build.contract(id);
        let mut declared = contract.abi.function(&function.name).into_iter().flatten();
        contract.kind == ContractKind::Interface
            && !is_mock(harness, products, id)
            && declared.any(|it| Some(it.selector().0) == function.selector)
    };
    let Some(callee) = harness.contract_of(call.call.target).filter(|_| call.call.target != InstanceId::MAIN) else {
        // The built-in feed's price setter. A stub cannot match, since its signatures end with return types.
        let sets_price = call.call.target != InstanceId::MAIN && function.signature == "setPrice(uint48)";
        return sets_price.then_some(MockFunction::Helper);
    };
    let is_declared_by_mock = || {
        harness.definition(call.call).is_some_and(|(source, span)| {
            let source = build.source(source);
            products.support(&source.name, source.semantics.contract_name_at(span)).is_some()
        })
    };
    let is_of_mock = is_mock(harness, products, callee)
        && function.selector.is_some()
        && HarnessKind::of(build, callee) == HarnessKind::Contract
        && is_declared_by_mock();
    if !is_of_mock {
        return None;
    }
    if STANDARD.split(' ').any(|name| name == function.name) {
        return Some(MockFunction::Imitation);
    }
    (!build.contract_ids().any(is_in_interface)).then_some(MockFunction::Helper)
}

/// The number that a token's view function returns.
fn read(
    executor: &mut Executor,
    state: &Snapshot,
    token: Address,
    signature: &str,
    accounts: &[Address],
) -> Option<U256> {
    let mut data = keccak256(signature)[..4].to_vec();
    data.extend(accounts.iter().flat_map(|account| account.into_word().0));
    let target = CallTarget::Account(token, data.into());
    let outcome = executor.execute(
        state,
        &Call {
            sender: Address::ZERO,
            target,
            value: U256::ZERO,
            moment: state.moment(),
            gas_limit: None,
            is_batched: false,
            scripted: None,
        },
    );
    outcome.output.get(..32).filter(|_| outcome.status == Status::Success).map(U256::from_be_slice)
}
