//! Replays a finding on an earlier build, to tell an old bug from a new one.

use bellwether_evm::code::{Programs, predecessor};
use bellwether_finding::{Finding, Saved, describe, last_violations};
use bellwether_oracle::{
    oracle::{self, OracleSet, Violation},
    proof::Checked,
};
use bellwether_source::{compile::Build, project::Config};
use bellwether_syntax::tokens::{tokens, without_comments};
use bellwether_upgrade::LayoutChecks;
use bellwether_world::{
    harness::Harness,
    input::{Adaptation, Sequence},
    world::Plans,
};
use std::sync::Arc;

/// Whether a finding's calls fail in the same way, and at least as seriously, on an earlier build with these programs.
pub fn fails_on(finding: &Finding, before: &Arc<Build>, programs: &Arc<Programs>, config: &Config) -> bool {
    if let Some(steps) = finding.proof.flipped() {
        return Finding::flips_on(steps, before, programs);
    }
    finding_on(finding, before, programs, config).is_some()
}

/// The finding that its calls make on an earlier build, if that is at least as serious.
fn finding_on(finding: &Finding, before: &Arc<Build>, programs: &Arc<Programs>, config: &Config) -> Option<Finding> {
    let build = &finding.harness.build;
    let saved = Saved::read(&finding.to_json("")).ok()?;
    let contract = predecessor(before, build, finding.harness.contract)?;
    let plan = |id| Harness::with_config(before.clone(), programs.clone(), id, config).ok();
    let harness = Arc::new(match saved.suite(build).ok()? {
        Some(suite) => saved.harness_in(&plan(predecessor(before, build, suite)?)?, contract)?,
        None if finding.harness.recorded().is_some() => finding.harness.recorded_on(before, programs, contract)?,
        None => plan(contract)?,
    });
    let checks = LayoutChecks::of(before, config);
    let harness = match saved.proxy_world() {
        Some(world) => match checks.proxy_world((&harness, world), None, &Plans::default(), config) {
            Checked::Held(proxied) => Arc::new(proxied),
            _ => return None,
        },
        None => harness,
    };
    let compared = checks.findings(&harness, config, finding.discovery);
    if let Some(old) = compared.into_iter().find(|old| is_same_or_renamed(finding, &old.violation, before)) {
        return Some(old).filter(|old| old.is_as_severe_as(finding));
    }
    // A function may have gained or lost a parameter since, or have another name.
    let by_name = saved.sequence(&harness.calls).ok().or_else(|| Some(saved.adapted(&harness.calls).ok()?.sequence));
    let by_interface = Adaptation::between(&finding.harness.calls, &harness.calls).sequence(&finding.sequence);
    let mut sequences = Vec::from_iter(by_name);
    if by_interface.len() == finding.sequence.len() && !sequences.contains(&by_interface) {
        sequences.push(by_interface);
    }
    sequences.into_iter().find_map(|sequence| with_calls(finding, &harness, &harness.calls.conform(sequence), config))
}

fn with_calls(finding: &Finding, harness: &Arc<Harness>, sequence: &Sequence, config: &Config) -> Option<Finding> {
    let mut oracles = OracleSet::of(harness, oracle::enabled(config));
    let violations = last_violations(harness, &mut harness.executor(), &mut oracles, sequence);
    // One place may have several violations, which prove different levels.
    let alike = violations.into_iter().filter(|old| is_same_or_rewritten(finding, old, &harness.build));
    let mut confirmed = alike.filter_map(|old| {
        describe(harness, &mut oracles, sequence.clone(), old, finding.level, finding.discovery).ok()
    });
    confirmed.find(|old| old.is_as_severe_as(finding))
}

/// Whether a violation in an earlier build is at this finding's code, or at code that its function no longer has.
fn is_same_or_rewritten(finding: &Finding, old: &Violation, before: &Build) -> bool {
    if old.oracle != finding.violation.oracle {
        return false;
    }
    let build = &finding.harness.build;
    let old_place = old.place.names(before);
    let place = finding.violation.place.names(build);
    let old_code = without_comments(old_place.expression);
    if old_place.function == place.function && old_code == without_comments(place.expression) {
        return true;
    }
    let same_file = build.sources.iter().find(|source| source.name == old_place.file);
    let source = same_file.unwrap_or(build.source(finding.violation.place.source));
    // An annotation is a comment, outside of its function.
    if finding.proof.annotation().is_some() {
        return !source.text.contains(old_place.expression);
    }
    let scope = if old_place.function.is_empty() { old_place.contract } else { old_place.function };
    let mut scopes = source.semantics.nodes.iter().filter(|node| node.name == scope);
    !scopes.any(|node| without_comments(node.span.text(&source.text)).contains(&old_code))
}

/// The same for a finding without calls, whose code may differ only in its words.
fn is_same_or_renamed(finding: &Finding, old: &Violation, before: &Build) -> bool {
    let old_code = tokens(old.place.names(before).expression);
    let code = tokens(finding.violation.place.names(&finding.harness.build).expression);
    is_same_or_rewritten(finding, old, before)
        && old_code.len() == code.len()
        && old_code.iter().zip(&code).all(|(old, new)| old.text == new.text || old.is_word() && new.is_word())
}
