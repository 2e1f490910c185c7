//! The one place where a harness's restrictions on senders, functions, values and delays are enforced. The fuzzer passes every
//! transaction through [`CallTable::restrict`]; shrinking and the confirming replay ask [`CallTable::allows_all`], which accepts only
//! what `restrict` leaves unchanged.

use super::{
    calls::{CallId, CallTable, InstanceId},
    env::EnvStep,
    interface::{Function, FunctionKind, Interface},
    leaves::addresses_mut,
    sequence::Sequence,
    setup::{Deployment, Setup, SetupStep},
    test_rules::FixedSetup,
    transaction::{CallbackAction, Transaction},
    value::Value,
};
use alloy_primitives::U256;

impl CallTable {
    /// Changes a transaction to the nearest one that the harness allows. Returns `false` if its function must not be called.
    pub fn restrict(&self, transaction: &mut Transaction) -> bool {
        let (rules, call) = (self.rules(), transaction.call);
        let Some(tests) = self.test_rules() else { return true };
        let function = self.function(call);
        for (input, argument) in function.inputs.iter().zip(&mut transaction.arguments) {
            input.ty.clamp_enums(argument);
        }
        if self.property(call).is_some() {
            transaction.value = U256::ZERO;
            transaction.env = EnvStep::default();
            transaction.gas_limit = None;
            if !self.takes_svm_words(call) {
                transaction.callback = None;
            } else if !transaction.has_svm_words() {
                transaction.callback = Some(super::svm::zeros());
            }
            transaction.sender = rules.caller.unwrap_or(transaction.sender);
            if let Some(rows @ [first, ..]) = self.rows(call)
                && !rows.contains(&transaction.arguments)
            {
                transaction.arguments.clone_from(first);
            }
            return true;
        }
        if let Some(first) = rules.senders.first().filter(|_| !rules.senders.contains(&transaction.sender)) {
            transaction.sender = *first;
        }
        if let (FunctionKind::Fallback, [Value::Bytes(data)]) = (function.kind, &mut transaction.arguments[..]) {
            avoid_selectors(data, &self.instance(call.target).interface);
        }
        let pays = self.may_pay(function);
        transaction.value = if pays { transaction.value.min(tests.max_value.unwrap_or(U256::MAX)) } else { U256::ZERO };
        let (seconds, blocks) = rules.bare.map_or(rules.max_delay, |most| (Some(most.seconds), Some(most.blocks)));
        let env = &mut transaction.env;
        env.seconds = env.seconds.min(seconds.unwrap_or(u64::MAX));
        env.blocks = env.blocks.min(blocks.unwrap_or(u64::MAX));
        if tests.has_handlers {
            env.block = Default::default();
            transaction.gas_limit = None;
        }
        let has_inputs = transaction.has_svm_words() && self.takes_svm_words(call);
        transaction.callback.take_if(|callback| {
            // `allows` checks the callback's remaining calls recursively.
            let is_forbidden = |inner: &Transaction| self.property(inner.call).is_some() || !self.allows(inner);
            tests.has_handlers && !has_inputs
                || matches!(&callback.action, CallbackAction::Call(inner) if is_forbidden(inner))
        });
        rules.allowed.as_ref().is_none_or(|allowed| allowed.contains(&call))
    }

    /// Whether the harness sends ether to a function, unless that is a property.
    pub(super) fn may_pay(&self, function: &Function) -> bool {
        function.is_payable() && (self.rules().bare.is_none() || self.test_rules().is_some_and(|tests| tests.pays))
    }

    /// Whether the harness allows a transaction as it is.
    pub fn allows(&self, transaction: &Transaction) -> bool {
        self.test_rules().is_none() || {
            let mut restricted = transaction.clone();
            self.restrict(&mut restricted) && restricted == *transaction
        }
    }

    /// Converts a sequence that was stored under another configuration, or by an earlier release.
    pub fn conform(&self, mut sequence: Sequence) -> Sequence {
        if let Some(rules) = self.proxy_rules() {
            return rules.conform(sequence);
        }
        if let Some(former) = self.former_main.filter(|_| sequence.setup.main().is_some()) {
            sequence = sequence.with_addresses(|it| *it = if *it == former { self.main().address } else { *it });
        }
        sequence.setup.deployments_mut().for_each(|deployment| self.fix_arguments(deployment));
        let Some((tests, setup)) =
            self.test_rules().and_then(|tests| Some((tests, self.setup_of(tests.setup.as_ref()?))))
        else {
            return sequence;
        };
        if !self.allows_all(&sequence) {
            sequence.setup = setup;
            sequence.transactions.retain_mut(|call| {
                for account in call.arguments.iter_mut().flat_map(addresses_mut).chain([&mut call.sender]) {
                    *account = *tests.moved.get(account).unwrap_or(account);
                }
                self.restrict(call)
            });
        }
        sequence
    }

    /// Gives a deployment the arguments that a configuration fixes.
    pub(crate) fn fix_arguments(&self, deployment: &mut Deployment) {
        for (at, value) in self.fixed_arguments.iter().filter(|_| deployment.instance == InstanceId::MAIN) {
            deployment.arguments[*at].clone_from(value);
        }
        if let Some(Some(fixed)) = self.added.get(&deployment.instance) {
            deployment.arguments.clone_from(fixed);
        }
    }

    /// Whether a setup has the arguments that a configuration fixes, and the steps that a proxy needs.
    pub fn allows_setup(&self, setup: &Setup) -> bool {
        self.proxy_rules().is_none_or(|rules| rules.allows(setup))
            && setup
                .main()
                .is_none_or(|main| self.fixed_arguments.iter().all(|(at, value)| main.arguments[*at] == *value))
            && setup.deployments().all(|deployment| {
                self.added
                    .get(&deployment.instance)
                    .and_then(Option::as_ref)
                    .is_none_or(|fixed| deployment.arguments == *fixed)
            })
    }

    /// Whether the harness allows a sequence as it is.
    pub fn allows_all(&self, sequence @ Sequence { setup, transactions }: &Sequence) -> bool {
        if self.proxy_rules().is_some_and(|rules| rules.is_front_running(sequence)) {
            return true;
        }
        if self.test_rules().and_then(|tests| tests.setup.as_ref()).is_some_and(|fixed| self.setup_of(fixed) != *setup)
        {
            return false;
        }
        if !self.allows_setup(setup) {
            return false;
        }
        let Some((last, before)) = transactions.split_last() else { return true };
        let kind = self.property(last.call);
        if kind.is_some_and(|kind| !kind.holds_in_all_states()) {
            // Earlier releases stored tests without words for `svm`.
            let mut completed = last.clone();
            if self.takes_svm_words(last.call) {
                completed.callback.get_or_insert_with(super::svm::zeros);
            }
            return self.allows(&completed) && before == self.prelude(last);
        }
        let calls = before.len() + usize::from(kind.is_none());
        self.rules().max_calls.is_none_or(|most| calls <= most)
            && before.iter().all(|transaction| self.property(transaction.call).is_none())
            && transactions.iter().all(|transaction| self.allows(transaction))
    }

    /// The steps of a fixed setup.
    pub(crate) fn setup_of(&self, fixed: &FixedSetup) -> Setup {
        let sender = fixed.deployer;
        let deployments = fixed.deployments.iter().cloned().filter_map(|(address, arguments, value)| {
            Some(SetupStep::Deploy(Deployment { instance: self.at(address)?, arguments, sender, value }))
        });
        let call = fixed.set_up.map(CallId::main).map(|call| Transaction {
            call,
            arguments: Vec::new(),
            sender,
            value: U256::ZERO,
            env: EnvStep::default(),
            at: None,
            gas_limit: None,
            callback: None,
        });
        Setup::new(deployments.chain(call.map(SetupStep::Call)).collect()).expect("the harness is deployed once")
    }

    /// Whether a call targets a test written for a symbolic executor.
    pub fn is_symbolic_test(&self, call: CallId) -> bool {
        call == CallId::main(call.function) && self.test_rules().is_some_and(|it| it.symbolic.contains(&call.function))
    }

    /// The rows of a table test.
    pub fn rows(&self, test: CallId) -> Option<&[Vec<Value>]> {
        self.test_rules()?.rows.get(&test.function).map(Vec::as_slice)
    }

    /// Whether there are transactions between `setUp()` and a test.
    pub fn has_prelude(&self, test: CallId) -> bool {
        self.test_rules().is_some_and(|rules| rules.preludes.contains_key(&test.function))
    }

    /// The transactions between `setUp()` and a test.
    pub fn prelude(&self, test: &Transaction) -> Vec<Transaction> {
        let calls = self.test_rules().and_then(|rules| rules.preludes.get(&test.call.function)).into_iter().flatten();
        calls
            .map(|(function, arguments)| Transaction {
                call: CallId::main(*function),
                arguments: arguments.clone(),
                ..test.clone()
            })
            .collect()
    }
}

/// Makes calldata reach `fallback`, and not a function that has rules of its own.
fn avoid_selectors(data: &mut [u8], interface: &Interface) {
    while let Some(selector) = data.first_chunk_mut().filter(|selector| interface.by_selector(**selector).is_some()) {
        *selector = u32::from_be_bytes(*selector).wrapping_add(1).to_be_bytes();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::input::{CallRules, Generator, TestRules};
    use alloy_primitives::Address;
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;
    use std::sync::Arc;

    #[test]
    fn a_restricted_transaction_is_allowed_and_within_every_limit() {
        let free = CallTable::sample(&["function blow()", "function pay(uint256 n) payable"]);
        let senders = [1, 2, 3].map(Address::repeat_byte).to_vec();
        let pay = free.calls()[1];
        let rules = CallRules {
            allowed: Some([pay].into()),
            senders: senders[1..].to_vec(),
            max_delay: (Some(5), Some(2)),
            ..CallRules::default()
        };
        let tests = TestRules { max_value: Some(U256::from(9)), ..TestRules::default() };
        let table = free.clone().with_rules(rules).with_test_rules(tests);
        let generator = Generator::new(Arc::new(free), senders.clone(), Vec::new());
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        for _ in 0..1_000 {
            let mut call = generator.any_transaction(&mut rng).unwrap();
            assert_eq!(table.restrict(&mut call), call.call == pay);
            assert_eq!(table.allows(&call), call.call == pay);
            assert!(call.sender != senders[0] && call.value <= U256::from(9), "{call:?}");
            assert!(call.env.seconds <= 5 && call.env.blocks <= 2, "{call:?}");
        }
    }
}
