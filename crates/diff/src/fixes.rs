//! A rule may hold on the baseline only because of a bug, so that the fix breaks it. An edit counts as such a fix if it clears a
//! finding of the baseline, or restores a simpler rule.

use super::rules::{ContractRules, RuleId};
use bellwether_finding::{Saved, describe};
use bellwether_fork::fork::reads::{self, OnMiss};
use bellwether_oracle::oracle::{self, OracleSet};
use bellwether_rules::{Cells, ObservedCall, Reader};
use bellwether_source::project::Level;
use bellwether_world::{
    harness::Harness,
    input::{Adapted, Sequence},
};
use std::sync::Arc;

/// Refutes the rules that the calls of a finding of the baseline break, now that they no longer fail in this world.
pub(super) fn refute_by_cleared_findings(rules: &ContractRules, harness: &Arc<Harness>) {
    let world = harness.key();
    for finding in rules.findings.iter().filter(|finding| finding.key() == world) {
        let Ok(adapted) = finding.adapted(&harness.calls) else { continue };
        reads::with_policy(OnMiss::Drop, || {
            let broken = broken_in(rules, harness, &harness.calls.conform(adapted.sequence.clone()));
            if !broken.is_empty() && is_cleared(finding, harness, &adapted) {
                broken.into_iter().for_each(|rule| rules.refute(rule));
            }
        });
    }
}

/// Whether a call that breaks a rule keeps a simpler one about the same variable, which it breaks on the baseline.
pub(super) fn restores_simpler_rule(rules: &ContractRules, broken: RuleId, calls: [&ObservedCall; 2]) -> bool {
    let [old_call, new_call] = calls;
    let [_, rule] = &rules.rules[broken];
    let mut near_rules = rules.near_rules.iter();
    near_rules.any(|[old, new]| new.is_simpler_than(rule) && old.is_upset_by(old_call) && new.is_balanced_by(new_call))
}

/// A broken sum is left out. It shifts the values of later calls, so it often clears a finding by accident.
fn broken_in(rules: &ContractRules, harness: &Harness, sequence: &Sequence) -> Vec<RuleId> {
    let mut cells = Cells::default();
    let mut reader = Reader::new(harness, &rules.terms[1], &mut cells, harness.executor());
    let Some((calls, _)) = reader.replay(&harness.world.genesis, sequence, |_, _| ()) else { return Vec::new() };
    let is_broken = |id: &RuleId| {
        let [_, rule] = &rules.rules[*id];
        !rule.is_comparison() && calls.iter().flatten().any(|call| rule.is_broken_by(call))
    };
    (0..rules.rules.len()).filter(is_broken).collect()
}

fn is_cleared(finding: &Saved, harness: &Arc<Harness>, adapted: &Adapted) -> bool {
    let mut oracles = OracleSet::of(harness, oracle::all());
    let result = finding.replay(harness, &mut oracles, adapted, |oracles, sequence, violations| {
        finding.identify(&harness.build, violations, |violation| {
            describe(harness, oracles, sequence.clone(), violation, Level::Error, finding.discovery)
        })
    });
    result.is_held()
}
