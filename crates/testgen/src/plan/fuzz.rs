//! Turns a test into a fuzz test, if the finding shows for a wide range of one amount and nothing else in the test depends on it.
//! A fixed test passes on a fix that blocks only its own amount.

use super::Plan;
use crate::{
    draft::{Draft, Target},
    fuzzed_amount::{FuzzedAmount, each_amount},
    inheriting,
    script::{Script, transaction},
};
use alloy_primitives::U256;
use bellwether_evm::evm::Status;
use bellwether_finding::{Finding, shows, triage};
use bellwether_oracle::oracle::{self, OracleSet};
use bellwether_world::{
    harness::HarnessKind,
    input::{InstanceId, Sequence, SetupStep},
};
use std::collections::BTreeMap;

// These limits are heuristics.
/// The most amounts that are tried.
const MAX_AMOUNTS: usize = 3;
/// The powers of ten, and the sizes of integers, at which the finding is tried.
const DECIMALS: [u64; 8] = [0, 3, 6, 9, 12, 18, 24, 30];
const BITS: [usize; 6] = [64, 96, 128, 160, 208, 256];
/// Added to an amount, so that its digits stand nowhere else in the test.
const ODD_PART: u64 = 1_234_567;

/// The sequence of a test with one of its amounts replaced.
struct Variation<'a> {
    finding: &'a Finding,
    script: Script,
    /// The first step that the test function makes with the amount.
    first: usize,
    /// The steps of `setUp()` that fund an account with the amount. The fuzz test repeats them.
    funding: Vec<SetupStep>,
    amount: U256,
    /// The size of the narrowest parameter that takes it.
    bits: usize,
}

impl Plan<'_> {
    /// The fuzz test that goes beside this shrunk test.
    pub(crate) fn fuzz_draft(&self, finding: &Finding, target: Target<'_>) -> Option<Draft> {
        let has_forge_std = target.frame(self.harness, &self.script).ok()?.framework.has("bound");
        if !has_forge_std || self.harness.kind() != HarnessKind::Contract || finding.proof.fork.is_some() {
            return None;
        }
        let mut oracles = OracleSet::of(&finding.harness, oracle::all());
        self.variations(finding).iter().find_map(|variation| {
            let amounts = variation.amounts_that_show(&mut oracles);
            let [lowest, .., below_highest, highest] = amounts[..] else { return None };
            let [one, other] = [lowest, below_highest].map(|amount| {
                let marker = amount.saturating_add(U256::from(ODD_PART));
                let fuzzed = FuzzedAmount { marker, lowest, highest, bits: variation.bits };
                self.draft_with(variation, fuzzed, &mut oracles, target).filter(|_| marker < highest)
            });
            // Any value that follows from the amount would differ between the two.
            one.zip(other).filter(|(one, other)| one.test == other.test).map(|(one, _)| one)
        })
    }

    fn variations<'f>(&self, finding: &'f Finding) -> Vec<Variation<'f>> {
        let is_hosted = inheriting::parent(self.harness).is_some();
        let script = if is_hosted { Script::of(self.harness, &finding.sequence) } else { self.script.clone() };
        let first = self.harness.history_start(&script.steps).unwrap_or(script.steps.len() - script.calls);
        let mut amounts = BTreeMap::<U256, usize>::new();
        for mut call in script.steps[first..].iter().filter_map(transaction).cloned() {
            each_amount(&mut call, &mut |amount, bits| {
                let narrowest = amounts.entry(*amount).or_insert(bits);
                *narrowest = bits.min(*narrowest);
            });
        }
        // A number that is the key of a mapping may be an id.
        amounts.retain(|amount, _| !amount.is_zero() && !self.replay.hashed_keys.contains(amount));

        let mut variations = Vec::new();
        for (amount, bits) in amounts.into_iter().rev().take(MAX_AMOUNTS) {
            let funds = |step: &&SetupStep| {
                let call = transaction(step).filter(|call| call.call.target != InstanceId::MAIN && call.at.is_none());
                !is_hosted
                    && call.is_some_and(|call| call.arguments.iter().any(|it| it.as_uint() == Some((amount, 256))))
            };
            let funding = script.steps[..first].iter().filter(funds).cloned().collect();
            variations.push(Variation { finding, script: script.clone(), first, funding, amount, bits });
        }
        variations
    }

    fn draft_with(
        &self,
        variation: &Variation<'_>,
        fuzzed: FuzzedAmount,
        oracles: &mut OracleSet,
        target: Target<'_>,
    ) -> Option<Draft> {
        let Finding { harness, violation, level, discovery, .. } = variation.finding;
        let sequence = variation.with(fuzzed.marker)?;
        let same =
            triage(harness, oracles, sequence.clone(), *violation).ok()?.into_finding(oracles, *level, *discovery);
        if same.sequence != sequence || same.what != variation.finding.what {
            return None;
        }
        let plan = Plan::new(&same).ok()?.or_by_effects(target);
        let plan = Plan {
            name: self.name.replacen("test_", "testFuzz_", 1),
            comment: vec![format!("Like {}, for any amount that shows the bug.", self.name)],
            fuzzed: Some(fuzzed),
            funding: variation.funding.len(),
            ..plan
        };
        let draft = match inheriting::parent(harness) {
            Some(_) => plan.shrunk_draft(target),
            None => Plan { needs: self.needs.clone(), ..plan }.draft(target),
        };
        Some(Draft { finding: None, ..draft.ok()? })
    }
}

impl Variation<'_> {
    /// The unbroken run of sample amounts, around the test's own, with which the finding shows.
    fn amounts_that_show(&self, oracles: &mut OracleSet) -> Vec<U256> {
        let powers = DECIMALS.map(|decimals| U256::from(10).pow(U256::from(decimals)));
        let mut samples = Vec::from_iter(powers.into_iter().chain(BITS.map(|bits| U256::MAX >> (256 - bits))));
        samples.retain(|sample| sample.bit_len() <= self.bits);
        samples.sort();
        let Some(endings) = self.endings(self.amount) else { return Vec::new() };
        let Finding { harness, violation, .. } = self.finding;
        let mut executor = harness.executor();
        let mut is_shown = |amount: &&U256| {
            self.endings(**amount).is_some_and(|own| own == endings)
                && self.with(**amount).is_some_and(|sequence| {
                    shows(harness, &mut executor, oracles, &sequence, violation)
                        && triage(harness, oracles, sequence, *violation)
                            .is_ok_and(|same| same.level() <= self.finding.most)
                })
        };
        let smaller = samples.iter().rev().filter(|sample| **sample < self.amount);
        let mut amounts = Vec::from_iter(smaller.take_while(&mut is_shown).copied());
        amounts.reverse();
        amounts.push(self.amount);
        amounts.extend(samples.iter().filter(|sample| **sample > self.amount).take_while(&mut is_shown));
        amounts
    }

    /// Whether each step succeeds with an amount.
    fn endings(&self, amount: U256) -> Option<Vec<bool>> {
        let (harness, mut endings) = (&self.finding.harness, Vec::new());
        harness.run(&mut harness.executor(), &self.with(amount)?, |step| {
            endings.push(step.outcome.status == Status::Success);
        });
        Some(endings)
    }

    fn with(&self, amount: U256) -> Option<Sequence> {
        let mut script = self.script.clone();
        script.steps.splice(self.first..self.first, self.funding.iter().cloned());
        for step in &mut script.steps[self.first..] {
            let SetupStep::Call(call) = step else { continue };
            each_amount(call, &mut |own, _| {
                if *own == self.amount {
                    *own = amount;
                }
            });
        }
        script.sequence()
    }
}
