//! Deduplicates findings. A bug that is found through several contracts, such as children of one base, or by several
//! oracles, is reported once.

use super::{behind_proxy::contract_to_fix, model::Finding};
use bellwether_oracle::{
    experiment::Law,
    oracle::{Cause, Place, PlaceKind, head_place, is_recomputed, sample_index, traits},
};
use bellwether_source::{
    compile::{ContractId, SourceRange, Span},
    project::Level,
};
use bellwether_world::{
    harness::{HarnessKind, WorldSource},
    input::CallId,
};
use std::{cmp::Reverse, collections::BTreeMap, sync::Arc};

/// One finding for each location and oracle, ordered by file and line. Disabled findings are omitted.
///
/// Errors and warnings come first, then harm before a pattern, then the most real world, then the level. Ties go to the contract that declares the
/// line, then to the first by file and name.
/// In optimized code, a finding may be located only by its function. Such a finding is
/// dropped if another contract has a finding with the same cause at an expression in that function.
pub fn distinct<'a>(findings: impl IntoIterator<Item = &'a Arc<Finding>>) -> Vec<&'a Arc<Finding>> {
    let mut duplicates: BTreeMap<BugKey<'a>, Vec<&'a Arc<Finding>>> = BTreeMap::new();
    for finding in findings {
        if finding.level != Level::Off {
            duplicates.entry(BugKey::of(finding)).or_default().push(finding);
        }
    }
    let representatives: Vec<&Arc<Finding>> = duplicates.into_values().filter_map(best_ranked).collect();

    let mut reported = representatives.clone();
    reported.retain(|finding| !is_redundant(finding, &representatives));
    reported.sort_by_key(|&finding| (&finding.file, finding.span));

    let precise: Vec<&Arc<Finding>> = reported.iter().copied().filter(|finding| !is_vague(finding)).collect();
    reported.retain(|finding| !precise.iter().any(|other| supersedes(other, finding)));
    reported
}

impl Finding {
    /// The violation's location, and each other at which [`distinct`] may report the same bug for another contract.
    pub fn duplicate_places(&self) -> Vec<Place> {
        let own = self.violation.place;
        let Some(base) = contract_to_fix(&self.harness, &self.proof) else { return vec![own] };
        let build = &self.harness.build;
        let semantics = build.semantics();
        let is_heir = |id: &ContractId| semantics.inherits(build.contract(*id), base.source(), base.name());
        build.contract_ids().filter(is_heir).map(|heir| head_place(build, heir)).chain([own]).collect()
    }
}

/// Findings with the same key are duplicates.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct BugKey<'a> {
    file: &'a str,
    span: Span,
    oracle: &'static str,
    /// The cause, for a sampled oracle: two kinds of attack on one function need two fixes.
    attack: Option<Cause>,
}

impl<'a> BugKey<'a> {
    fn of(finding: &'a Finding) -> Self {
        // One line of a dependency is one finding, whichever contracts call it.
        let place = finding.own_place();
        let (source, span) = range_to_fix(finding).unwrap_or((place.source, place.span));
        let oracle = finding.violation.oracle;
        Self {
            file: &finding.harness.build.source(source).name,
            span,
            oracle,
            attack: traits(oracle).is_sampled.then_some(finding.violation.cause),
        }
    }
}

/// The contract to fix, for a finding that each of its heirs has at its own head.
fn range_to_fix(finding: &Finding) -> Option<SourceRange> {
    contract_to_fix(&finding.harness, &finding.proof)?.range()
}

/// Of several duplicates, the one with the lowest rank is reported. The fields are compared from top to bottom.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Rank<'a> {
    /// The level, with errors counted as warnings, so that the world decides between those two.
    capped_level: Level,
    /// The same before the settings apply, which may give a weak proof the level of a strong one.
    proved_level: Level,
    is_only_pattern: bool,
    realism: WorldSource,
    level: Level,
    is_recomputed: bool,
    is_declared_elsewhere: bool,
    /// A direct call says more than a test that happens to run the line, and its regression test is smaller.
    is_found_by_test: bool,
    /// The file and the name of the contract that was fuzzed.
    contract: (&'a str, &'a str),
    needs_suite_or_upgrade: bool,
}

impl<'a> Rank<'a> {
    fn of(finding: &'a Finding) -> Self {
        let harness = &finding.harness;
        Self {
            capped_level: finding.level.max(Level::Warning),
            proved_level: finding.most.max(Level::Warning),
            is_only_pattern: finding.proof.is_only_pattern,
            realism: realism(finding),
            level: finding.level,
            is_recomputed: is_recomputed(&finding.violation),
            is_declared_elsewhere: !is_in_fuzzed_contract(finding),
            is_found_by_test: is_found_by_test(finding),
            contract: harness.build.qualified_name(harness.contract),
            needs_suite_or_upgrade: harness.suite().is_some() || harness.upgraded_from().is_some(),
        }
    }
}

fn best_ranked(duplicates: Vec<&Arc<Finding>>) -> Option<&Arc<Finding>> {
    duplicates.into_iter().min_by_key(|&finding| Rank::of(finding))
}

/// The source by which duplicates compete. Tests and harnesses may use cheatcodes, so they rank with inferred worlds.
fn realism(finding: &Finding) -> WorldSource {
    let harness = &finding.harness;
    if finding.rank().is_invented || harness.proxied().is_some() {
        WorldSource::Varied
    } else if harness.kind() == HarnessKind::Contract && !is_recomputed(&finding.violation) {
        harness.source()
    } else {
        WorldSource::Inferred
    }
}

/// Whether the failing line belongs to the contract that was fuzzed.
fn is_in_fuzzed_contract(finding: &Finding) -> bool {
    let contract = finding.harness.compiled();
    let place = finding.violation.place;
    let (source, span) = range_to_fix(finding).unwrap_or((place.source, place.span));
    contract.source == source && contract.span.contains(span)
}

/// Whether the failure is in a test function, or in the setup of a test contract.
fn is_found_by_test(finding: &Finding) -> bool {
    let harness = &finding.harness;
    harness.kind() == HarnessKind::Test && last_call(finding).is_none_or(|call| harness.calls.property(call).is_some())
}

fn last_call(finding: &Finding) -> Option<CallId> {
    finding.sequence.transactions.last().map(|transaction| transaction.call)
}

/// Whether one of the other findings already reports the same bug.
fn is_redundant(finding: &Finding, others: &[&Arc<Finding>]) -> bool {
    let is_minor = !finding.level.is_serious();
    if is_minor && others.iter().any(|other| covers(other, finding)) {
        return true;
    }
    others.iter().any(|other| explains(other, finding))
}

/// Whether `finding` makes `minor` redundant, by listing its location as related or reporting the same weakness there.
fn covers(finding: &Finding, minor: &Finding) -> bool {
    // The oracle's name breaks a tie, so that two findings never cover each other.
    let outranks = (finding.level, Reverse(finding.violation.oracle)) < (minor.level, Reverse(minor.violation.oracle));
    if finding.swc() != minor.swc() || !outranks {
        return false;
    }
    if finding.related().iter().any(|(range, _)| is_location_of(minor, *range, finding)) {
        return true;
    }
    let place = finding.violation.place;
    minor.is_provisional() && is_location_of(minor, (place.source, place.span), finding)
}

/// Whether a range in the build of `other` is the location of `finding`. Builds differ in their ids, so this goes by name.
fn is_location_of(finding: &Finding, range: SourceRange, other: &Finding) -> bool {
    let (source, span) = range;
    span == finding.violation.place.span && other.harness.build.source(source).name == finding.file
}

/// Whether `cause` already reports the bug behind an exploit: `cause` is at least as severe, and in a function that the
/// exploit calls.
fn explains(cause: &Finding, exploit: &Finding) -> bool {
    if traits(exploit.violation.oracle).checks_conformance {
        return false;
    }
    // A revert explains only the violation of a law that demands a successful call.
    let demands_success = exploit.proof.law.as_ref().is_some_and(Law::demands_success);
    if traits(cause.violation.oracle).only_reverts && !demands_success {
        return false;
    }
    let oracle_comes_first = sample_index(cause.violation.oracle) < sample_index(exploit.violation.oracle);
    let is_as_severe = cause.level <= exploit.level;
    if !oracle_comes_first || !is_as_severe {
        return false;
    }
    let is_less_real = !cause.source().is_real() && exploit.source().is_real();
    if is_less_real {
        return false;
    }
    let ends_in_same_function = cause.harness.key() == exploit.harness.key() && last_call(cause) == last_call(exploit);
    ends_in_same_function || calls_function_of(exploit, cause)
}

/// Whether a transaction of `exploit` calls the function in which `cause` is reported.
fn calls_function_of(exploit: &Finding, cause: &Finding) -> bool {
    let harness = &exploit.harness;
    for transaction in &exploit.sequence.transactions {
        let Some((source, function)) = harness.definition(transaction.call) else { continue };
        if harness.build.source(source).name == cause.file && function.contains(cause.place().span) {
            return true;
        }
    }
    false
}

/// Whether `finding` is located only by its function, and `precise` has the same bug there through another contract.
fn supersedes(precise: &Finding, finding: &Finding) -> bool {
    let cause = finding.violation.cause;
    let is_same_cause = cause == precise.violation.cause || cause == Cause::Invalid(None);
    let is_same_bug = precise.violation.oracle == finding.violation.oracle && is_same_cause;
    let is_inside = precise.file == finding.file && finding.span.contains(precise.span);
    is_vague(finding) && is_same_bug && is_inside && precise.harness.contract != finding.harness.contract
}

/// Whether the place is a whole function.
fn is_vague(finding: &Finding) -> bool {
    finding.violation.place.kind == PlaceKind::Function
}
