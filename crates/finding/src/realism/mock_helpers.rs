//! A helper is a function that a mock has and the real contract does not, such as `burn(from, amount)` without an allowance or
//! `setPrice`. A failure that needs one says little about production code. Minting is exempt: it stands for buying tokens.

use super::case::{Case, Suspicion};
use crate::{model::Finding, story::format_call};
use alloy_primitives::{Address, U256, keccak256};
use bellwether_evm::evm::{Call, CallTarget, Executor, Snapshot, Status};
use bellwether_oracle::{
    oracle::{OracleSet, is_stated},
    witness::Assumption,
};
use bellwether_source::{
    compile::{ContractId, ContractKind},
    names,
    project::{Level, Products},
};
use bellwether_world::{
    harness::{ExecutedStep, Harness, HarnessKind},
    input::{InstanceId, Transaction, Value},
};

/// Functions that real tokens have, whether or not the project declares their interfaces.
const STANDARD: &str = "approve transfer transferFrom safeTransferFrom safeBatchTransferFrom setApprovalForAll permit burnFrom \
    increaseAllowance decreaseAllowance deposit withdraw redeem";

/// A finding of a production contract calls helpers. The author's own checks must hold for any price, so for them only
/// a seizure counts.
pub(super) fn called(case: &Case, oracles: &mut OracleSet) -> Option<Suspicion> {
    let Finding { harness, sequence, violation, most, .. } = &case.finding;
    let (file, name) = harness.build.qualified_name(harness.contract);
    if *most >= Level::Information || oracles.products.support(file, name).is_some() {
        return None;
    }
    let MockCalls { seizing, mut steering } = MockCalls::of(&case.finding, &oracles.products);
    if is_stated(violation.oracle) {
        steering.clear();
    }
    let assumption = match seizing.first() {
        Some(at) => Assumption::MockSeizure(harness.calls.function(sequence.transactions[*at].call).name.clone()),
        None => Assumption::MockHelper(format_call(harness, &sequence.transactions[*steering.first()?])),
    };
    case.suspect(&[seizing, steering].concat(), assumption)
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
    fn of(finding: &Finding, products: &Products) -> Self {
        let (harness, transactions) = (&*finding.harness, &finding.sequence.transactions);
        let mut found = Self::default();
        if !transactions.iter().any(|call| is_helper(harness, products, call)) {
            return found;
        }
        let mut reader = harness.executor();
        harness.run(&mut harness.executor(), &finding.sequence, |step| {
            let Some(index) = transactions.len().checked_sub(step.left + 1) else { return };
            if step.outcome.status == Status::Success && is_helper(harness, products, &transactions[index]) {
                found.add(harness, &mut reader, step, (index, &transactions[index]));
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

/// Whether a mock dependency declares the function, and no production contract or interface does.
fn is_helper(harness: &Harness, products: &Products, call: &Transaction) -> bool {
    let (build, function) = (&harness.build, harness.calls.function(call.call));
    let is_mock = |id: ContractId| {
        let (file, name) = build.qualified_name(id);
        products.support(file, name).is_some()
    };
    let is_in_interface = |id: ContractId| {
        let contract = build.contract(id);
        let mut declared = contract.abi.function(&function.name).into_iter().flatten();
        contract.kind == ContractKind::Interface
            && !is_mock(id)
            && declared.any(|it| Some(it.selector().0) == function.selector)
    };
    let Some(callee) = harness.contract_of(call.call.target).filter(|_| call.call.target != InstanceId::MAIN) else {
        // The built-in feed's price setter. A stub cannot match, since its signatures end with return types.
        return call.call.target != InstanceId::MAIN && function.signature == "setPrice(uint48)";
    };
    let is_declared_by_mock = || {
        harness.definition(call.call).is_some_and(|(source, span)| {
            let source = build.source(source);
            products.support(&source.name, source.ast.contract_at(span).map_or("", |node| &node.name)).is_some()
        })
    };
    is_mock(callee)
        && function.selector.is_some()
        && HarnessKind::of(build, callee) == HarnessKind::Contract
        && STANDARD.split(' ').all(|name| name != function.name)
        && is_declared_by_mock()
        && !build.contract_ids().any(is_in_interface)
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
            scripted: None,
        },
    );
    outcome.output.get(..32).filter(|_| outcome.status == Status::Success).map(U256::from_be_slice)
}
