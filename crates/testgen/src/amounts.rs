//! Gives a finding ordinary amounts. Shrinking leaves 1 wei, and a test with that passes on a fix that only makes the error smaller.

use super::replay::Replayed;
use alloy_primitives::U256;
use bellwether_finding::{Finding, shows, triage};
use bellwether_oracle::oracle::{self, OracleSet};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::{CallId, CallbackAction, Sequence, Setup, SetupStep, Transaction, Value},
};
use std::{cmp::Reverse, collections::BTreeMap};

// These limits are heuristics.
/// The numbers that shrinking leaves are below this.
const SMALL: u64 = 1_000;
/// The factors for an amount of ether or of a token, and for one that is limited.
const FACTORS: [u64; 2] = [1_000_000_000_000_000_000, 1_000];
/// The most amounts whose subsets are tried.
const MAX_AMOUNTS: usize = 4;
/// The most sequences that the oracle judges in full.
const MAX_JUDGED: usize = 3;

/// The ether of all calls, or one parameter of one function.
type Amount = Option<(CallId, usize)>;

/// The same finding with as many of its small amounts scaled up as still show it; `None` if none can be.
pub(super) fn with_ordinary_amounts(finding: &Finding, replayed: &Replayed<'_>) -> Option<Finding> {
    let (harness, sequence) = (&finding.harness, &finding.sequence);
    let mut amounts = BTreeMap::<Amount, U256>::new();
    let mut calls = [harness.history_on_new_version(sequence), sequence.transactions.clone()].concat();
    for call in &mut calls {
        each_small(call, &mut |amount, number| amounts.extend([(amount, *number)]));
    }
    let amounts = Vec::from_iter(amounts.into_iter().take(MAX_AMOUNTS));
    let subset =
        |bits: u32| Vec::from_iter((0..).zip(&amounts).filter(|(at, _)| bits >> at & 1 == 1).map(|(_, it)| *it));
    let mut subsets = Vec::from_iter((1..1 << amounts.len()).map(subset));
    // A number that is the key of a mapping may be an id.
    let may_be_id = |(amount, number): &(Amount, U256)| amount.is_some() && replayed.hashed_keys.contains(number);
    subsets.sort_by_key(|subset| (subset.iter().any(may_be_id), Reverse(subset.len())));

    let mut oracles = OracleSet::of(harness, oracle::all());
    let (mut executor, mut judged) = (harness.executor(), 0);
    let setups: &[bool] =
        if harness.has_fixed_setup() || harness.suite().is_some() { &[false] } else { &[false, true] };
    for subset in subsets.iter().filter(|_| harness.kind() == HarnessKind::Contract) {
        for (factor, with_setup) in FACTORS.into_iter().flat_map(|factor| setups.iter().map(move |it| (factor, *it))) {
            let candidate = scaled(harness, sequence, subset, U256::from(factor), with_setup)?;
            if !shows(harness, &mut executor, &mut oracles, &candidate, &finding.violation) {
                continue;
            }
            if let Some(same) = as_same_finding(finding, &mut oracles, candidate) {
                return Some(same);
            }
            judged += 1;
            if judged == MAX_JUDGED {
                return None;
            }
        }
    }
    None
}

/// The finding with another sequence, if that is judged the same.
pub(super) fn as_same_finding(finding: &Finding, oracles: &mut OracleSet, sequence: Sequence) -> Option<Finding> {
    let other = triage(&finding.harness, oracles, sequence, finding.violation).ok()?;
    let other = other.into_finding(oracles, finding.level, finding.discovery);
    let is_same =
        other.what == finding.what && other.most <= finding.most && other.sequence.len() <= finding.sequence.len();
    is_same.then(|| Finding { id: finding.id.clone(), ..other })
}

/// A sequence with some amounts multiplied. With `with_setup`, so are the same numbers in the calls of its setup.
fn scaled(
    harness: &Harness,
    sequence: &Sequence,
    amounts: &[(Amount, U256)],
    factor: U256,
    with_setup: bool,
) -> Option<Sequence> {
    let (mut steps, mut transactions) = (sequence.setup.steps().to_vec(), sequence.transactions.clone());
    for call in &mut transactions {
        each_small(call, &mut |own, number| {
            if amounts.iter().any(|(amount, _)| *amount == own) {
                *number *= factor;
            }
        });
    }
    for step in steps.iter_mut().filter(|_| with_setup) {
        let SetupStep::Call(call) = step else { continue };
        if harness.calls.proxy_rules().is_some_and(|rules| rules.is_fixed(call)) {
            continue;
        }
        each_small(call, &mut |_, number| {
            if amounts.iter().any(|(_, same)| same == number) {
                *number *= factor;
            }
        });
    }
    Some(Sequence { setup: Setup::new(steps)?, transactions })
}

/// Visits the small amounts of a call and its callback that have room for any factor.
fn each_small(call: &mut Transaction, visit: &mut dyn FnMut(Amount, &mut U256)) {
    let is_small = |number: &U256| !number.is_zero() && *number < U256::from(SMALL);
    if is_small(&call.value) {
        visit(None, &mut call.value);
    }
    for (at, argument) in call.arguments.iter_mut().enumerate() {
        if let Value::Uint(number, 72..) = argument
            && is_small(number)
        {
            visit(Some((call.call, at)), number);
        }
    }
    if let Some(CallbackAction::Call(callback)) = call.callback.as_mut().map(|callback| &mut callback.action) {
        each_small(callback, visit);
    }
}
