//! [`Bookkeeping`] samples how each function changes a contract's sums and assets, to find an invariant that all
//! functions but one preserve.

use bellwether_oracle::experiment::{AccountingLayout, Movement, Rule};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::{CallId, Sequence},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The first calls that are sampled for each function, and as many again on new paths. As many later ones follow at this
/// distance, when more accounts have a balance. Heuristic.
const MAX_SAMPLES: u32 = 32;

#[derive(Debug, Default)]
pub(crate) struct Bookkeeping {
    /// Computed on first use.
    accounting: Option<Option<Arc<AccountingLayout>>>,
    /// Sample counts, by function and by whether the path was new.
    samples: BTreeMap<(CallId, bool), u32>,
    /// One example per function and shape of its movement.
    pub(super) examples: BTreeMap<(CallId, Movement), Example>,
    /// The rules whose variable was seen to add up several entries.
    pub(super) totals: BTreeSet<Rule>,
}

#[derive(Debug)]
pub(super) struct Example {
    pub(super) sequence: Sequence,
    /// The values before and after the last call. Computed only for suspects, since that needs a replay.
    pub(super) values: Option<[Movement; 2]>,
    /// The expressions for the contract's token balances after the replay, by the tokens' names in the world.
    pub(super) balances: BTreeMap<String, String>,
}

impl Example {
    pub(super) fn breaks(&self, rule: &Rule) -> bool {
        self.values.as_ref().is_some_and(|[before, after]| rule.holds(before) && !rule.holds(after))
    }
}

impl Bookkeeping {
    /// The contract's quantities, if this call should be sampled.
    pub(super) fn sample(&mut self, harness: &Harness, key: (CallId, bool)) -> Option<Arc<AccountingLayout>> {
        let find = || {
            if harness.kind() != HarnessKind::Contract || harness.build.is_wrapper(harness.contract) {
                return None;
            }
            AccountingLayout::of(&harness.build, harness.contract, harness.calls.main().address).map(Arc::new)
        };
        let accounting = self.accounting.get_or_insert_with(find).clone();
        let count = self.samples.entry(key).or_default();
        *count = count.saturating_add(1);
        accounting
            .filter(|_| *count <= MAX_SAMPLES || *count <= MAX_SAMPLES.pow(2) && count.is_multiple_of(MAX_SAMPLES))
    }

    /// The functions that change both sides of each rule alike.
    fn keepers(&self) -> BTreeMap<Rule, BTreeSet<CallId>> {
        let mut keepers = BTreeMap::<_, BTreeSet<_>>::new();
        for (call, shape) in self.examples.keys() {
            let rules = shape.rules().filter(|rule| !rule.is_total() || self.totals.contains(rule));
            rules.for_each(|rule| keepers.entry(rule).or_default().extend([*call]));
        }
        keepers
    }

    /// Each example that breaks a rule which all other functions preserve, with the rule and those functions.
    pub(super) fn suspects(&self) -> Vec<(&(CallId, Movement), Rule, BTreeSet<CallId>)> {
        let of_rule = |(rule, mut keepers): (Rule, BTreeSet<CallId>)| {
            let mut against = Vec::from_iter(self.examples.keys().filter(|(_, shape)| !rule.holds(shape)));
            keepers.retain(|call| against.iter().all(|key| key.0 != *call));
            if keepers.is_empty() || against.windows(2).any(|pair| pair[0].0 != pair[1].0) {
                against.clear();
            }
            against.into_iter().map(move |key| (key, rule.clone(), keepers.clone()))
        };
        self.keepers().into_iter().flat_map(of_rule).collect()
    }
}
