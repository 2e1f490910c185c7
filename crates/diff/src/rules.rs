//! [`ContractRules`] are the rules that were learned on the baseline of one contract, in the terms of both builds.

use super::builds::BuildPair;
use bellwether_finding::Saved;
use bellwether_rules::{ObservedCall, Rule, RuleSet, Terms};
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
    /// The name of each rule, which several may share.
    pub(super) names: Vec<String>,
    /// The comparisons that all functions of the baseline but one keep.
    pub(super) near_rules: Vec<[Rule; 2]>,
    /// The errors and warnings of the baseline.
    pub(super) findings: Vec<Saved>,
    /// The rules that an attack on the edit has also broken on the baseline, or that held there only because of a bug.
    refuted: Mutex<BTreeSet<RuleId>>,
}

impl ContractRules {
    /// `None` if the baseline lacks the contract, or if no rule applies to both versions.
    pub(super) fn new(builds: &BuildPair, contract: ContractId, learned: &RuleSet, base: &str) -> Option<Self> {
        let old_build = &builds.baseline.build;
        let old_terms = Terms::of(old_build, builds.baseline.contracts.get(&contract)?.old_id);
        let new_terms = Terms::of(&builds.build, contract);
        let rules = paired(learned.for_version(old_build, &old_terms), learned.for_version(&builds.build, &new_terms));
        if rules.is_empty() {
            return None;
        }
        Some(Self {
            base: base.to_owned(),
            names: rules.iter().map(|[_, rule]| rule.name(&new_terms)).collect(),
            rules,
            near_rules: paired(learned.near_rules_for_version(&old_terms), learned.near_rules_for_version(&new_terms)),
            findings: learned.findings.iter().filter_map(|finding| Saved::read(finding).ok()).collect(),
            terms: [Arc::new(old_terms), Arc::new(new_terms)],
            refuted: Mutex::default(),
        })
    }

    /// The rules that a call on the current build breaks, except where that only repeats the breach of a stronger one.
    pub(super) fn broken_by(&self, call: &ObservedCall) -> Vec<RuleId> {
        let ids = 0..self.rules.len();
        let mut broken = Vec::from_iter(ids.clone().filter(|id| self.rules[*id][1].is_broken_by(call)));
        if !broken.is_empty() {
            let standing = Vec::from_iter(ids.filter(|id| !self.is_refuted(*id)).map(|id| &self.rules[id][1]));
            broken.retain(|id| !self.rules[*id][1].repeats_breach(&standing, call));
        }
        broken
    }

    pub(super) fn refute(&self, rule: RuleId) {
        self.refuted.lock().insert(rule);
    }

    pub(super) fn is_refuted(&self, rule: RuleId) -> bool {
        self.refuted.lock().contains(&rule)
    }
}

/// The rules that apply to both versions.
fn paired(old: Vec<Option<Rule>>, new: Vec<Option<Rule>>) -> Vec<[Rule; 2]> {
    old.into_iter().zip(new).filter_map(|(old, new)| Some([old?, new?])).collect()
}
