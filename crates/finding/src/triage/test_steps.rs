//! The steps of a test that no transaction on a real chain can make.

use super::{
    case::{Case, Executed, Suspicion},
    confirmed::Confirmed,
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{CHEATCODE_ADDRESS, CallKind, CallNode, Snapshot};
use bellwether_oracle::{
    oracle::{OracleSet, is_stated},
    proof::Reason,
};
use bellwether_source::project::Products;
use bellwether_world::{
    harness::Harness,
    input::{Sequence, Setup, SetupStep, Transaction, Value},
    world::foundry::CheatStep,
};

/// Whether a failing assertion may need this step of a test.
pub fn is_possible_step(harness: &Harness, products: &Products, call: &Transaction, before: &Snapshot) -> bool {
    Chain { harness, products, allows_mocks: true }.allows(call, before)
}

/// The sequence repeats an impossible step, or runs a whole test that has one. The control leaves those out.
pub(super) fn impossible(case: &Case, oracles: &mut OracleSet) -> Option<Suspicion> {
    let Confirmed { harness, sequence, violation, .. } = &case.confirmed;
    let (steps, repeated) = (sequence.setup.steps(), harness.test_steps(&sequence.setup).len());
    let runs_test = sequence.transactions.first().is_some_and(|transaction| harness.is_test_call(transaction.call));
    if repeated == 0 && !runs_test {
        return None;
    }
    let chain = Chain { harness, products: &oracles.products, allows_mocks: is_stated(violation.oracle) };
    let planned = &steps[..steps.len() - repeated];
    let of_test = steps.iter().zip(case.setup()).skip(planned.len());
    let possible =
        of_test.filter(|(step, it)| matches!(step, SetupStep::Deploy(_)) || chain.allows(&it.call, &it.before));
    let mut kept = Vec::from_iter(possible.map(|(step, _)| step.clone()));
    let drops_test =
        runs_test && case.transactions().first().is_some_and(|transaction| !chain.allows_test(transaction));
    if kept.len() == repeated && !drops_test {
        return None;
    }
    if kept.iter().all(|step| harness.is_mark(step)) {
        kept.clear();
    }
    let transactions = sequence.transactions[usize::from(drops_test)..].to_vec();
    let control = Setup::new([planned, &kept].concat()).map(|setup| Sequence { setup, transactions });
    Some(Suspicion { assumption: Reason::ImpossibleCall.implied(), controls: Vec::from_iter(control) })
}

/// The rules of a real chain.
struct Chain<'a> {
    harness: &'a Harness,
    products: &'a Products,
    /// Whether contracts other than the project's may be mocked.
    allows_mocks: bool,
}

impl Chain<'_> {
    /// Raising a balance of ether or of a third-party token counts as a purchase.
    fn allows(&self, call: &Transaction, before: &Snapshot) -> bool {
        let word = |at: usize| call.arguments.get(at).and_then(Value::as_word).map_or(U256::ZERO, Into::into);
        let account = Address::from_word(word(0).into());
        match self.harness.cheat_step(call.call) {
            Some(CheatStep::Mark) => true,
            Some(CheatStep::Deal) => !before.has_code(account) || word(1) >= before.balance(account),
            Some(CheatStep::Store) => !self.is_product(account, before) && word(2) >= before.slot(account, word(1)),
            Some(CheatStep::Etch) => self.allows_mocks && !before.has_code(account),
            Some(CheatStep::Mock) => self.allows_mocks && !self.is_product(account, before),
            Some(CheatStep::Deploy) | None => self.harness.can_send(call.sender, before),
        }
    }

    /// Whether it allows each cheatcode and each pranked call of a test.
    fn allows_test(&self, test: &Executed) -> bool {
        let allows = |node: &CallNode| match self.harness.cheatcodes().filter(|_| node.target == CHEATCODE_ADDRESS) {
            Some(vm) => Transaction::decode(&node.input, vm, &self.harness.calls)
                .ok()
                .is_none_or(|call| self.allows(&Transaction { sender: node.caller, ..call }, &test.before)),
            None => {
                let is_pranked = node.parent.is_some_and(|parent| test.nodes[parent].target != node.caller);
                !is_pranked || self.harness.can_send(node.caller, &test.after)
            }
        };
        test.nodes.iter().filter(|node| node.success && node.kind == CallKind::Call).all(allows)
    }

    /// Unknown code counts as production code.
    fn is_product(&self, account: Address, state: &Snapshot) -> bool {
        let Harness { calls, build, .. } = self.harness;
        let instance = calls.at(account).or_else(|| self.harness.kind_at(state, account));
        let Some(contract) = instance.and_then(|id| self.harness.contract_of(id)) else {
            return state.has_code(account);
        };
        let (file, name) = build.qualified_name(contract);
        // A proxy from a library holds the storage of its implementation.
        let contract = build.contract(contract);
        contract.abi.functions.is_empty()
            || !build.source(contract.source).foreign && self.products.support(file, name).is_none()
    }
}
