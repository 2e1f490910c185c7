//! [`ContractRules`] are the rules that were learned on the baseline of one contract, in the terms of both builds.

use super::builds::BuildPair;
use bellwether_rules::{Rule, RuleSet, Terms};
use bellwether_source::compile::ContractId;
use parking_lot::Mutex;
use std::{collections::BTreeSet, sync::Arc};

/// The index of a rule.
pub(super) type RuleId = usize;

/// Pairs have the baseline first.
#[derive(Debug)]
pub(super) struct ContractRules {
    /// The name of the baseline.
    pub(super) base: String,
    pub(super) terms: [Arc<Terms>; 2],
    pub(super) rules: Vec<[Rule; 2]>,
    /// The rules that an attack on the edit has also broken on the baseline.
    refuted: Mutex<BTreeSet<RuleId>>,
}

impl ContractRules {
    /// `None` if the baseline lacks the contract, or if no rule applies to both versions.
    pub(super) fn new(builds: &BuildPair, contract: ContractId, learned: &RuleSet, base: &str) -> Option<Self> {
        let old_build = &builds.baseline.build;
        let old_terms = Terms::of(old_build, builds.baseline.contracts.get(&contract)?.old_id);
        let new_terms = Terms::of(&builds.build, contract);
        let pairs =
            learned.for_version(old_build, &old_terms).into_iter().zip(learned.for_version(&builds.build, &new_terms));
        let rules = Vec::from_iter(pairs.filter_map(|(old, new)| Some([old?, new?])));
        let terms = [Arc::new(old_terms), Arc::new(new_terms)];
        (!rules.is_empty()).then(|| Self { base: base.to_owned(), terms, rules, refuted: Mutex::default() })
    }

    pub(super) fn refute(&self, rule: RuleId) {
        self.refuted.lock().insert(rule);
    }

    pub(super) fn is_refuted(&self, rule: RuleId) -> bool {
        self.refuted.lock().contains(&rule)
    }
}
