//! Works back from the check at which a call fails to the argument of an inferred setup that causes it.

use super::model::Chain;
use crate::fuzzer::setup_variants::inferred_steps;
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{CallKind, Observation, Operator};
use bellwether_world::{
    input::{CallTable, Field, Setup, Transaction, Type},
    world::{is_actor, repair::Blocked},
};
use rand::seq::{IndexedRandom, IteratorRandom};

/// A compared number with more bits is more than any account holds, and likely a product of default amounts. Heuristic.
const MAX_AMOUNT_BITS: usize = 72;
/// The branches before a revert that may belong to its condition, or pass the revert on. Heuristic.
const LAST_CHECKS: usize = 4;
/// The numbers that replace default amounts.
const SMALLER: [u64; 5] = [1, 1, 1_000, 1_000_000_000, 1_000_000_000_000_000_000];

impl Chain<'_, '_> {
    /// The setup with one change that may get a blocked call past its check. `None` if the check suggests none.
    pub(crate) fn repaired_setup(&mut self, blocked: &Blocked) -> Option<Setup> {
        let base = self.state.setup.clone();
        let inferred = inferred_steps(&self.cx.session.harness, &base);
        if inferred == 0 || !self.may_change_setup() {
            return None;
        }
        let mut steps = base.as_calls();
        self.peek(&blocked.call)?;
        let (observation, calls) = (self.executor.observation(), &self.cx.generator.calls);
        let swaps = [missing_callees(observation, calls), compared_accounts(observation, calls)].concat();
        if self.swap_address(&mut steps[..inferred], &swaps).is_none() {
            blocked.operands.iter().find(|word| word.bit_len() > MAX_AMOUNT_BITS)?;
            self.lower_amounts(&mut steps[..inferred])?;
        }
        Some(base.with_words_of(&steps)).filter(|setup| *setup != *base)
    }

    /// Replaces the first address of a pair by the second, in one argument.
    fn swap_address(&mut self, steps: &mut [Transaction], swaps: &[[Address; 2]]) -> Option<()> {
        let generator = &self.cx.generator;
        let mut places = Vec::new();
        for (index, step) in steps.iter().enumerate().filter(|(_, step)| !is_funding(step, &generator.calls)) {
            let function = generator.calls.function(step.call);
            for (field, word) in step.words(&generator.calls) {
                let is_address = field.leaf(function).is_some_and(Type::is_address);
                let swaps = swaps.iter().filter(|[old, _]| is_address && word_of(*old) == word);
                places.extend(swaps.map(|[_, new]| (index, field.clone(), word_of(*new))));
            }
        }
        let (index, field, word) = places.choose(&mut self.cx.rng)?;
        generator.set_word(&mut steps[*index], field, *word).then_some(())
    }

    /// Lowers all large numbers of one step.
    fn lower_amounts(&mut self, steps: &mut [Transaction]) -> Option<()> {
        let calls = &self.cx.generator.calls;
        let is_large = |step: &Transaction, field: &Field, word: U256| {
            word.bit_len() > MAX_AMOUNT_BITS && matches!(field.leaf(calls.function(step.call)), Some(Type::Uint(_)))
        };
        let has_large = |step: &Transaction| step.words(calls).iter().any(|(field, word)| is_large(step, field, *word));
        let step = steps.iter_mut().filter(|it| !is_funding(it, calls) && has_large(it)).choose(&mut self.cx.rng)?;
        for (field, word) in step.words(calls) {
            if is_large(step, &field, word) {
                self.cx.generator.set_word(step, &field, U256::from(*SMALLER.choose(&mut self.cx.rng)?));
            }
        }
        Some(())
    }
}

/// The last account that a call asked for a function which it lacks, paired with each instance that has the function.
fn missing_callees(observation: &Observation, calls: &CallTable) -> Vec<[Address; 2]> {
    let mut asked =
        observation.calls.nodes().iter().filter(|node| node.depth > 0 && node.kind != CallKind::Create).rev();
    let lacking = asked.find_map(|node| {
        let selector = node.selector()?;
        let lacks = match calls.at(node.code) {
            Some(id) => !node.success && calls.instance(id).interface.by_selector(selector).is_none(),
            None => is_actor(node.code),
        };
        lacks.then_some((node.code, Some(selector)))
    });
    // Solidity checks for code before a call without a result.
    let Some((account, selector)) = lacking.or(observation.codeless.last().map(|account| (*account, None))) else {
        return Vec::new();
    };
    let instances = calls.deployed().map(|(_, instance)| instance);
    let fitting = instances.filter(|it| selector.is_none_or(|selector| it.interface.by_selector(selector).is_some()));
    fitting.map(|instance| [account, instance.address]).collect()
}

/// The account that one of the last checks expected, paired with the contract that it got instead.
fn compared_accounts(observation: &Observation, calls: &CallTable) -> Vec<[Address; 2]> {
    let checks = observation.branches.iter().rev().filter(|branch| branch.in_source).take(LAST_CHECKS);
    let equalities = checks.filter(|check| matches!(check.operator, Operator::Equal | Operator::Differ));
    let pairs = equalities.flat_map(|check| [[check.left, check.right], [check.right, check.left]]);
    let accounts = pairs.map(|pair| pair.map(|word| Address::from_word(word.into())));
    // A contract that a plain sender is compared with belongs there.
    let is_caller = |account: Address| observation.calls.nodes().iter().any(|node| node.caller == account);
    accounts.filter(|[expected, given]| expected != given && calls.at(*given).is_some() && is_caller(*given)).collect()
}

/// Whether a step mints, sends or approves a token for the accounts.
fn is_funding(step: &Transaction, calls: &CallTable) -> bool {
    calls.instance(step.call.target).interface.is_token() && step.arguments.len() <= 2
}

fn word_of(account: Address) -> U256 {
    account.into_word().into()
}
