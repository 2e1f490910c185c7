//! A starting point is a state inside one of the project's tests. Its setup is the planned one, followed by the *test steps*: the calls,
//! deployments and cheatcodes of the test up to there.

use super::Harness;
use crate::{
    input::{CallId, InstanceId, Setup, SetupStep, Transaction, Value},
    world::foundry::{CheatStep, DEAL, MARK},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{CHEATCODE_ADDRESS, TEST_ADDRESS};
use revm::bytecode::opcode;

impl Harness {
    /// Whether an instance runs the fuzzed contract. A test's world may have several, of which the main one is only a template.
    pub fn is_fuzzed_instance(&self, id: InstanceId) -> bool {
        id == InstanceId::MAIN || self.has_fixed_setup() && self.contract_of(id) == Some(self.contract)
    }

    /// The instance that stands for the cheatcodes, in a world that a test contract makes.
    pub fn cheatcodes(&self) -> Option<InstanceId> {
        let last = InstanceId(self.calls.instances().len() as u16 - 1);
        (self.calls.instance(last).address == CHEATCODE_ADDRESS).then_some(last)
    }

    /// The cheatcode that a call invokes, if any.
    pub fn cheat_step(&self, call: CallId) -> Option<CheatStep> {
        CheatStep::of(&self.calls.function(call).signature).filter(|_| Some(call.target) == self.cheatcodes())
    }

    /// The call of a cheatcode by the test contract.
    pub fn cheat_call(&self, signature: &str, arguments: Vec<Value>) -> Option<Transaction> {
        let target = self.cheatcodes()?;
        let function = self.calls.instance(target).interface.by_signature(signature)?.id;
        Some(Transaction {
            arguments,
            ..Transaction::with_nothing(CallId { target, function }, TEST_ADDRESS, &self.calls)
        })
    }

    /// The call of `vm.deal` that sets the balance of an account.
    pub fn deal(&self, account: Address, balance: U256) -> Option<Transaction> {
        self.cheat_call(DEAL, vec![Value::Address(account), Value::Uint(balance, 256)])
    }

    /// Whether the search may give ether to the senders of a test's world. Where the code reads the balances of other accounts
    /// they keep theirs, since a check may count on them.
    pub fn may_deal(&self) -> bool {
        let programs = self.code.iter().map(|id| self.programs.get(*id));
        let mut outside_test = programs.filter(|program| Some(program.contract) != self.suite);
        self.suite.is_some() && !outside_test.any(|program| program.has_opcode(opcode::BALANCE))
    }

    /// A marker step that names the test from which the surrounding steps were recorded.
    pub fn mark(&self, test: &str) -> Option<Transaction> {
        self.cheat_call(MARK, vec![Value::Address(CHEATCODE_ADDRESS), Value::String(test.to_owned())])
    }

    pub fn is_mark(&self, step: &SetupStep) -> bool {
        matches!(step, SetupStep::Call(call) if self.cheat_step(call.call) == Some(CheatStep::Mark))
    }

    /// The setup steps that replay a test. A recorded fixture ends with a mark that labels the test address.
    pub fn test_steps<'a>(&self, setup: &'a Setup) -> &'a [SetupStep] {
        if self.recorded.is_some() {
            let is_of_fixture = |step: &SetupStep| {
                self.is_mark(step)
                    && matches!(step, SetupStep::Call(it) if it.arguments[0] == Value::Address(TEST_ADDRESS))
            };
            return setup.steps().iter().rposition(is_of_fixture).map_or(&[], |last| &setup.steps()[last + 1..]);
        }
        let is_of_suite = |step: &&SetupStep| match step {
            SetupStep::Deploy(_) => true,
            SetupStep::Call(call) => self.is_test_call(call.call),
        };
        let planned = setup.steps().iter().take_while(|step| self.suite.is_none() || is_of_suite(step)).count();
        &setup.steps()[planned..]
    }

    /// The test that a setup partly replays, as `Contract.function`.
    pub fn repeated_test<'a>(&self, setup: &'a Setup) -> Option<&'a str> {
        match self.test_steps(setup).iter().rfind(|step| self.is_mark(step))? {
            SetupStep::Call(mark) => mark.arguments.last()?.as_str(),
            SetupStep::Deploy(_) => None,
        }
    }

    /// Whether the fuzzer calls the instance at an address.
    pub fn is_called(&self, address: Address) -> bool {
        self.calls.at(address).is_some_and(|id| self.calls.calls().iter().any(|call| call.target == id))
    }
}
