//! Finds test steps that create a state no real transaction can reach. A failure that depends on such a step is not
//! reported.

use crate::{
    evm::Snapshot,
    harness::Harness,
    input::{Sequence, Setup, SetupStep, Transaction, Value},
    project::Products,
    world::foundry::CheatStep,
};
use alloy_primitives::{Address, U256};

/// Removes the impossible test steps. With `allows_mocks`, mocked calls to non-production contracts are kept.
pub fn without_impossible_steps(
    harness: &Harness,
    products: &Products,
    sequence: Sequence,
    allows_mocks: bool,
) -> Sequence {
    let steps = sequence.setup.steps();
    let repeated = harness.test_steps(&sequence.setup).len();
    if repeated == 0 {
        return sequence;
    }
    let judge = Judge { harness, products, allows_mocks };
    let mut kept = steps[..steps.len() - repeated].to_vec();
    harness.set_up(&mut harness.executor(), &sequence.setup, |step| {
        let call = step.action.transaction().filter(|_| step.left < repeated);
        kept.extend(call.filter(|call| judge.is_possible(call, step.before)).cloned().map(SetupStep::Call));
    });
    if kept[steps.len() - repeated..].iter().all(|step| harness.is_mark(step)) {
        kept.truncate(steps.len() - repeated);
    }
    Sequence { setup: Setup::new(kept).expect("test steps deploy no instance"), ..sequence }
}

struct Judge<'a> {
    harness: &'a Harness,
    products: &'a Products,
    allows_mocks: bool,
}

impl Judge<'_> {
    /// Whether a step is possible on a real chain. Raising a balance of ether or of a third-party token counts as a
    /// purchase.
    fn is_possible(&self, call: &Transaction, before: &Snapshot) -> bool {
        let word = |at: usize| call.arguments.get(at).and_then(Value::as_word).map_or(U256::ZERO, Into::into);
        let account = Address::from_word(word(0).into());
        match self.harness.cheat_step(call.call) {
            Some(CheatStep::Mark) => true,
            Some(CheatStep::Deal) => !before.has_code(account) || word(1) >= before.balance(account),
            Some(CheatStep::Store) => !self.is_product(account, before) && word(2) >= before.slot(account, word(1)),
            Some(CheatStep::Etch) => self.allows_mocks && !before.has_code(account),
            Some(CheatStep::Mock) => self.allows_mocks && !self.is_product(account, before),
            Some(CheatStep::Deploy) | None => !call.sender.is_zero() && !self.is_called(call.sender, before),
        }
    }

    fn is_called(&self, account: Address, state: &Snapshot) -> bool {
        self.harness.is_called(account) || self.harness.created_kind(&state.code(account)).is_some()
    }

    /// Unknown code counts as production code.
    fn is_product(&self, account: Address, state: &Snapshot) -> bool {
        let Harness { calls, build, .. } = self.harness;
        let instance = calls.at(account).or_else(|| self.harness.created_kind(&state.code(account)));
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
