//! Rounds the numbers and the waits of a finding, as far as it still shows. The search leaves digits that mean nothing, and a reader of
//! the test would look for their meaning.

use super::amounts::as_same_finding;
use alloy_primitives::U256;
use bellwether_evm::evm::Executor;
use bellwether_finding::{Finding, shows_while};
use bellwether_oracle::oracle::{self, OracleSet};
use bellwether_world::{
    harness::{Checkpoints, Harness, HarnessKind},
    input::{Sequence, Setup, SetupStep, Transaction, Value},
};
use std::{collections::BTreeSet, ops::ControlFlow};

// These limits are heuristics.
/// The gas of all attempts, and the least that one counts for.
const GAS_BUDGET: u64 = 300_000_000;
const GAS_OF_ATTEMPT: u64 = 1_000_000;
/// A number with so many digits before its trailing zeros is round.
const ROUND_DIGITS: usize = 3;
/// Rounding one number can free another.
const PASSES: usize = 2;
/// The units of a round wait, in seconds.
pub(super) const WAIT_UNITS: [u64; 3] = [86_400, 3_600, 60];

/// The same finding with rounder numbers; `None` if none can be rounded.
pub(super) fn with_round_numbers(finding: &Finding) -> Option<Finding> {
    let harness = &finding.harness;
    if harness.kind() != HarnessKind::Contract {
        return None;
    }
    let mut search = Search {
        finding,
        executor: harness.executor(),
        oracles: OracleSet::of(harness, oracle::all()),
        checkpoints: Checkpoints::default(),
        best: finding.sequence.clone(),
        gas: 0,
    };
    for _ in 0..PASSES {
        let before = search.best.clone();
        search.round_waits();
        search.round_numbers();
        if search.best == before {
            break;
        }
    }
    if search.best == finding.sequence {
        return None;
    }
    as_same_finding(finding, &mut search.oracles, search.best)
}

struct Search<'a> {
    finding: &'a Finding,
    executor: Executor,
    oracles: OracleSet,
    checkpoints: Checkpoints,
    best: Sequence,
    gas: u64,
}

impl Search<'_> {
    fn round_waits(&mut self) {
        let calls = free_calls(&self.finding.harness, &self.best);
        for seconds in BTreeSet::from_iter(calls.iter().map(|call| call.env.seconds)) {
            for rounded in rounder_waits(seconds) {
                let replace = |call: &mut Transaction| {
                    if call.env.seconds == seconds {
                        call.env.seconds = rounded;
                    }
                };
                if self.attempt(&replace) {
                    break;
                }
            }
        }
    }

    /// Equal numbers change together, since they are often one amount that is minted, approved and deposited.
    fn round_numbers(&mut self) {
        let mut numbers = BTreeSet::new();
        for mut call in free_calls(&self.finding.harness, &self.best) {
            each_number(&mut call, &mut |number, _| numbers.extend([*number]));
        }
        for odd in numbers.into_iter().rev() {
            for rounded in rounder_numbers(odd) {
                let replace = |call: &mut Transaction| {
                    each_number(call, &mut |number, bits| {
                        if *number == odd && rounded.bit_len() <= bits {
                            *number = rounded;
                        }
                    });
                };
                if self.attempt(&replace) {
                    break;
                }
            }
        }
    }

    /// Changes the free calls, if the finding then still shows.
    fn attempt(&mut self, change: &dyn Fn(&mut Transaction)) -> bool {
        let Finding { harness, violation, .. } = self.finding;
        let Some(candidate) = changed(harness, &self.best, change) else { return false };
        if self.gas >= GAS_BUDGET || candidate == self.best {
            return false;
        }
        self.gas += GAS_OF_ATTEMPT;
        let count_gas = |gas| {
            self.gas += gas;
            ControlFlow::Continue(())
        };
        let tried = (&candidate, violation);
        let shows =
            shows_while(harness, &mut self.executor, &mut self.oracles, &mut self.checkpoints, tried, count_gas);
        if shows == Some(true) {
            self.best = candidate;
        }
        shows == Some(true)
    }
}

/// Whether a call of the setup is the fuzzer's own choice.
fn is_free(harness: &Harness, call: &Transaction) -> bool {
    let is_of_proxy = harness.calls.proxy_rules().is_some_and(|rules| rules.is_fixed(call));
    !harness.has_fixed_setup() && harness.suite().is_none() && !is_of_proxy
}

fn free_calls(harness: &Harness, sequence: &Sequence) -> Vec<Transaction> {
    let setup = sequence.setup.steps().iter().filter_map(SetupStep::transaction);
    setup.filter(|call| is_free(harness, call)).chain(&sequence.transactions).cloned().collect()
}

fn changed(harness: &Harness, sequence: &Sequence, change: &dyn Fn(&mut Transaction)) -> Option<Sequence> {
    let mut steps = sequence.setup.steps().to_vec();
    for step in &mut steps {
        if let SetupStep::Call(call) = step
            && is_free(harness, call)
        {
            change(call);
        }
    }
    let mut transactions = sequence.transactions.clone();
    transactions.iter_mut().for_each(change);
    Some(Sequence { setup: Setup::new(steps)?, transactions })
}

/// Visits the ether of a call and its unsigned arguments, each with its size in bits.
fn each_number(call: &mut Transaction, visit: &mut dyn FnMut(&mut U256, usize)) {
    fn each_in(values: &mut [Value], visit: &mut dyn FnMut(&mut U256, usize)) {
        for value in values {
            match value {
                // The highest value of a type has a name.
                Value::Uint(number, bits) if number.count_ones() < *bits => visit(number, *bits),
                Value::Tuple(items) | Value::Array(items) | Value::FixedArray(items) => each_in(items, visit),
                _ => {}
            }
        }
    }
    visit(&mut call.value, 256);
    each_in(&mut call.arguments, visit);
}

/// The numbers to try in place of one, the roundest first. There are none for a round number.
fn rounder_numbers(number: U256) -> Vec<U256> {
    let digits = number.to_string();
    if digits.trim_end_matches('0').len() <= ROUND_DIGITS {
        return Vec::new();
    }
    let ten = U256::from(10);
    let one_token = ten.pow(U256::from(18));
    let mut candidates = Vec::from_iter((number > one_token).then_some(one_token));
    for kept in 1..=ROUND_DIGITS {
        let unit = ten.pow(U256::from(digits.len() - kept));
        let below = number - number % unit;
        candidates.push(below);
        candidates.extend(below.checked_add(unit));
    }
    candidates
}

/// The waits to try in place of one, the roundest first.
fn rounder_waits(seconds: u64) -> Vec<u64> {
    let mut candidates = Vec::new();
    for unit in WAIT_UNITS.into_iter().filter(|unit| seconds > unit / 2) {
        if seconds.is_multiple_of(unit) {
            break;
        }
        candidates.extend(seconds.checked_next_multiple_of(unit));
        candidates.extend(Some(seconds - seconds % unit).filter(|below| *below > 0));
    }
    candidates
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_roundest_neighbours_come_first() {
        let numbers = [70_000, 80_000, 74_000, 75_000, 74_900, 75_000].map(U256::from);
        assert_eq!(rounder_numbers(U256::from(74_908)), numbers);
        assert_eq!(rounder_waits(90_000), [2 * 86_400, 86_400]);
        assert!(rounder_numbers(U256::from(125_000)).is_empty() && rounder_waits(86_400).is_empty());
    }

    proptest::proptest! {
        #[test]
        fn a_rounded_number_is_round(words: [u64; 4], shift in 0..256_usize) {
            for rounded in rounder_numbers(U256::from_limbs(words) >> shift) {
                proptest::prop_assert!(rounder_numbers(rounded).is_empty() && !rounded.is_zero());
            }
        }
    }
}
