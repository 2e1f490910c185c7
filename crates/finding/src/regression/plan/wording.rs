//! The name of a finding's test, the rule in its comment, and the message with which it fails.

use super::compares_blocks;
use crate::{annotation::failed_clause, model::Finding};
use bellwether_oracle::{
    experiment::{Effect, Law},
    oracle::{Cause, TOKENS_TAKEN, is_attack, traits},
    witness::ProxyFault,
};
use bellwether_source::spec::{Annotation, Kind};
use bellwether_world::{harness::Harness, input::Sequence};
use heck::ToUpperCamelCase;

/// The longest clause that a message repeats, in bytes.
const MAX_CLAUSE: usize = 80;

/// `test_`, the function of the last call, and what it is expected to do.
pub(super) fn name(finding: &Finding, (harness, sequence): (&Harness, &Sequence), law: &Law) -> String {
    let function = sequence.last_call().map_or("constructor", |call| &harness.calls.function(call.call).name);
    let expectation = expectation(finding, law);
    let function = function
        .strip_prefix("test")
        .or_else(|| function.strip_prefix("exposed"))
        .map_or(function, |it| it.trim_start_matches('_'));
    format!("test_{function}_{expectation}")
}

fn expectation(finding: &Finding, law: &Law) -> String {
    let (oracle, traits) = (finding.violation.oracle, traits(finding.violation.oracle));
    let has_own_rule = traits.user_check.is_some() || traits.checks_conformance || traits.only_reverts;
    if let Some(expectation) = traits.expectation.filter(|_| has_own_rule) {
        return expectation.to_owned();
    }
    match &finding.witness.proxy_fault {
        Some(ProxyFault::Lost { actual, .. }) if actual.succeeded() => return "isUnchangedByUpgrade".to_owned(),
        Some(ProxyFault::Lost { .. } | ProxyFault::RefusedMigration) => return "worksAfterUpgrade".to_owned(),
        _ => {}
    }
    let is_judged = finding.witness.law.is_some();
    let observed = match law.effect() {
        Some((Effect::Success, false)) if is_judged && is_attack(oracle) => Some("revertsForAttacker"),
        Some((Effect::Success, false)) => Some("reverts"),
        Some((Effect::Success, true)) if is_judged => Some("succeeds"),
        Some((Effect::FailedCheck(_), _)) => Some("doesNotPanic"),
        _ if compares_blocks(law) => Some("ignoresBlock"),
        _ if finding.violation.cause == Cause::Other(TOKENS_TAKEN) => Some("noTokenTheft"),
        _ => traits.expectation,
    };
    observed.map_or_else(|| format!("no{}", oracle.to_upper_camel_case()), str::to_owned)
}

/// The line of a test's comment that quotes the broken annotation.
pub(super) fn rule_line(finding: &Finding) -> Option<String> {
    Some(format!("The rule: `{}`.", stated_rule(finding)?.kind.condition()?))
}

/// The false clause of an annotation without a label, or else the finding's title.
pub(in crate::regression) fn failure_message(finding: &Finding) -> String {
    let broken =
        finding.witness.annotation.as_ref().filter(|_| stated_rule(finding).is_some_and(|it| it.message.is_none()));
    let clause =
        broken.and_then(|broken| failed_clause(broken, &finding.harness)).map(|(_, clause)| clause.to_string());
    match clause.filter(|clause| clause.len() <= MAX_CLAUSE) {
        Some(clause) => format!("expected {clause}"),
        None => finding.what.clone(),
    }
}

/// The broken annotation, if its condition is what has to be true.
fn stated_rule(finding: &Finding) -> Option<&Annotation> {
    let annotation = finding.witness.annotation.as_ref()?.written(&finding.harness)?;
    (!matches!(annotation.kind, Kind::Outcome(..))).then_some(annotation)
}
