//! The name of a finding's test, the rule in its comment, and the message with which it fails.

use crate::{last_step::Replay, law::compares_blocks, outcome::has_to_succeed, spelling::variable_name};
use bellwether_evm::evm::Status;
use bellwether_finding::{Finding, ending, failed_clause};
use bellwether_oracle::{
    experiment::{Effect, Law},
    oracle::{Cause, TOKENS_TAKEN, is_attack, traits},
    proof::ProxyFault,
};
use bellwether_source::spec::{Annotation, Expression, Kind, RevertKeyword};
use bellwether_world::{harness::Harness, input::Sequence};
use heck::ToUpperCamelCase;

/// The longest clause that a message repeats, in bytes.
const MAX_CLAUSE: usize = 80;
/// The longest rule that fits into a line of a comment.
const MAX_QUOTE: usize = 99;
/// The room for text in a line of a function's comment.
const COMMENT_WIDTH: usize = 112;
/// The longest name of what a test expects.
const MAX_EXPECTATION: usize = 48;

/// `test_`, the function of the last call, and what it is expected to do.
pub(super) fn name(finding: &Finding, (harness, sequence): (&Harness, &Sequence), law: &Law) -> String {
    let function = sequence.last_call().map_or("constructor", |call| &harness.calls.function(call.call).name);
    if !finding.proof.moved().is_empty() {
        return "test_upgrade_keepsStorageLayout".to_owned();
    }
    let expectation = of_annotation(finding).unwrap_or_else(|| expectation(finding, law));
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
    match finding.proof.proxy_fault() {
        Some(ProxyFault::Lost { actual, .. }) if actual.succeeded() => return "isUnchangedByUpgrade".to_owned(),
        Some(ProxyFault::Lost { .. } | ProxyFault::RefusedMigration) => return "worksAfterUpgrade".to_owned(),
        _ => {}
    }
    let is_judged = finding.proof.law.is_some();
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

/// The word for what the last call has to do, if its annotation says no more.
pub(super) fn outcome(finding: &Finding) -> Option<&'static str> {
    has_to_succeed(finding).map(|succeeds| if succeeds { "succeeds" } else { "reverts" })
}

/// The label of the broken annotation, or its false clause in words.
fn of_annotation(finding: &Finding) -> Option<String> {
    let broken = finding.proof.annotation()?;
    let annotation = broken.written(&finding.harness)?;
    let label = annotation.message.as_deref().filter(|label| label.is_ascii()).map(variable_name);
    let clause = || clause_name(&failed_clause(broken, &finding.harness)?.1);
    let words = outcome(finding).map(str::to_owned).or_else(clause);
    label.into_iter().chain(words).find(|name| (1..=MAX_EXPECTATION).contains(&name.len()))
}

/// `claimedIsAtMostAmount` for `grants[user].claimed <= grants[user].amount`.
fn clause_name(clause: &Expression) -> Option<String> {
    let words = match (clause, clause.comparison()) {
        (_, Some((operator, [left, right]))) => comparison_words(operator, left, right)?,
        (Expression::Unary("!", condition), _) => format!("{} is false", noun(condition)?),
        _ => format!("{} is true", noun(clause)?),
    };
    Some(variable_name(&words))
}

fn comparison_words(operator: &str, left: &Expression, right: &Expression) -> Option<String> {
    let is_zero = matches!(right, Expression::Literal(number) if number == "0");
    let is_own_past = matches!(right, Expression::Old(past) if **past == *left);
    let relation = match operator {
        "==" if is_zero => "is zero",
        ">" if is_zero => "is positive",
        "!=" if is_zero => "is not zero",
        "==" if is_own_past => "is unchanged",
        ">=" if is_own_past => "does not fall",
        "<=" if is_own_past => "does not rise",
        "==" => "equals",
        "!=" => "differs from",
        "<=" => "is at most",
        ">=" => "is at least",
        "<" => "is below",
        _ => "is above",
    };
    let is_complete =
        is_zero && matches!(operator, "==" | ">" | "!=") || is_own_past && matches!(operator, "==" | ">=" | "<=");
    Some(match (noun(left), noun(right)) {
        (Some(left), _) if is_complete => format!("{left} {relation}"),
        (Some(left), Some(right)) => format!("{left} {relation} {right}"),
        _ if matches!(operator, "==" | "!=") => format!("keeps {} consistent", subject([left, right])?.1),
        _ => format!("keeps {} in bounds", subject([left, right])?.1),
    })
}

/// The side that a comparison is about, and its words. Those of a calculation are the words for its first value.
fn subject(sides: [&Expression; 2]) -> Option<(usize, String)> {
    fn first_noun(value: &Expression) -> Option<String> {
        noun(value).or_else(|| value.parts().into_iter().find_map(first_noun))
    }
    let by = |words: fn(&Expression) -> Option<String>| (0..2).find_map(|side| Some((side, words(sides[side])?)));
    by(noun).or_else(|| by(first_noun))
}

/// The words for a value, with spaces between them; `None` for a calculation or a number.
fn noun(value: &Expression) -> Option<String> {
    match value {
        Expression::Name(name) => Some(name.clone()),
        Expression::Member(base, member) if member == "length" => Some(format!("{} length", noun(base)?)),
        Expression::Member(_, member) => Some(member.clone()),
        Expression::Index(parts) => noun(&parts[0]),
        Expression::Old(past) => Some(format!("old {}", noun(past)?)),
        Expression::Call(callee, arguments) => match value.summed() {
            Some(summed) => Some(format!("sum of {}", noun(summed)?)),
            None if callee.is_conversion() => noun(arguments.first()?),
            None => noun(callee),
        },
        _ => None,
    }
}

/// The lines of a test's comment that quote the broken annotation. Of a long one, they quote the false clause.
pub(super) fn rule_lines(finding: &Finding) -> Option<Vec<String>> {
    let broken = finding.proof.annotation()?;
    let kind = &broken.written(&finding.harness)?.kind;
    let whole = kind.condition()?.to_string();
    let rule = match kind {
        Kind::Outcome(RevertKeyword::SucceedsIf, _) => format!("the call succeeds if `{whole}`"),
        Kind::Outcome(RevertKeyword::RevertsIf, _) => format!("the call reverts if `{whole}`"),
        Kind::Outcome(RevertKeyword::RevertsIff, _) => format!("the call reverts exactly if `{whole}`"),
        _ if whole.len() <= MAX_QUOTE => format!("`{whole}`"),
        _ => format!("`{}`", failed_clause(broken, &finding.harness)?.1),
    };
    Some(comment_lines(&format!("The rule: {rule}.")))
}

/// The lines of an edited test's comment that say what was wrong. Beside a comparison with its model, they say only what the
/// test's own code does not.
pub(super) fn bug_lines(finding: &Finding, last: &Replay<'_>, is_compared: bool) -> Vec<String> {
    let function = last.transaction.as_ref().map_or("constructor", |call| &last.harness.calls.function(call.call).name);
    let annotation = finding.proof.annotation().and_then(|broken| broken.written(&finding.harness));
    let label = annotation.and_then(|annotation| annotation.message.as_ref());
    let bug = match (has_to_succeed(finding), label) {
        (_, Some(_)) | (None, None) if is_compared => return Vec::new(),
        (_, Some(label)) => format!("`{function}` broke the rule \"{label}\""),
        (Some(true), None) if last.outcome.status == Status::Success => {
            format!("`{function}` needed more gas here than a transaction can have")
        }
        (Some(true), None) => format!("`{function}` reverted here with {}", error(last)),
        (Some(false), None) => format!("`{function}` did not revert here"),
        (None, None) if annotation.is_some() => return Vec::new(),
        (None, None) => finding.what.clone(),
    };
    comment_lines(&format!("Regression test: {bug}."))
}

/// What the last call has reverted with: a custom error, a quoted message or a panic.
fn error(last: &Replay<'_>) -> String {
    let ending = ending(last.harness, &last.outcome);
    match ending.strip_prefix("revert") {
        Some("") => "no data".to_owned(),
        // The arguments of an error follow from the test.
        Some(error) if error.ends_with(')') => error.split('(').next().unwrap_or_default().trim().to_owned(),
        Some(error) => error.trim().to_owned(),
        None => ending,
    }
}

/// Breaks a text between words, so that each line fits into the comment of a function.
fn comment_lines(text: &str) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split(' ') {
        match lines.last_mut() {
            Some(line) if line.len() + 1 + word.len() <= COMMENT_WIDTH => *line += &format!(" {word}"),
            _ => lines.push(word.to_owned()),
        }
    }
    lines
}

/// The label or the false clause of an annotation, or else the finding's title.
pub(crate) fn failure_message(finding: &Finding) -> String {
    if let Some(label) = stated_rule(finding).and_then(|rule| rule.message.clone()).filter(|label| !label.is_empty()) {
        return label;
    }
    let broken = finding.proof.annotation().filter(|_| stated_rule(finding).is_some());
    let Some((_, clause)) = broken.and_then(|broken| failed_clause(broken, &finding.harness)) else {
        return finding.what.clone();
    };
    let mut forms = [Some(clause.to_string()), abridged(&clause), direction(&clause)].into_iter().flatten();
    forms.find(|form| form.len() <= MAX_CLAUSE).map_or_else(|| finding.what.clone(), |form| format!("expected {form}"))
}

/// `claimed <= amount` for `grants[user].claimed <= grants[user].amount`.
fn abridged(clause: &Expression) -> Option<String> {
    let (operator, [left, right]) = clause.comparison()?;
    Some(format!("{} {operator} {}", noun(left)?, noun(right)?))
}

/// `a lower rate` for `rate * duration <= funds + fees`.
fn direction(clause: &Expression) -> Option<String> {
    let (operator, [left, right]) = clause.comparison()?;
    let (side, words) = subject([left, right])?;
    Some(match (operator, side) {
        ("==" | "!=", _) => format!("another {words}"),
        ("<" | "<=", 0) | (">" | ">=", 1) => format!("a lower {words}"),
        _ => format!("a higher {words}"),
    })
}

/// The broken annotation, if its condition is what has to be true.
fn stated_rule(finding: &Finding) -> Option<&Annotation> {
    let annotation = finding.proof.annotation()?.written(&finding.harness)?;
    (!matches!(annotation.kind, Kind::Outcome(..))).then_some(annotation)
}

#[cfg(test)]
mod tests {
    use super::*;
    use bellwether_source::spec::parse_expression;

    #[test]
    fn a_long_rule_is_quoted_whole() {
        let rule = ["balances[account] <= totalSupply"; 9].join(" && ");
        let lines = comment_lines(&rule);
        assert!(lines.len() == 3 && lines.iter().all(|line| line.len() <= COMMENT_WIDTH), "{lines:?}");
        assert_eq!(lines.join(" "), rule);
    }

    #[test]
    fn a_clause_is_named_in_words() {
        let cases = [
            ("grants[user].claimed <= grants[user].amount", Some("claimedIsAtMostAmount")),
            ("sum(balances) == totalSupply()", Some("sumOfBalancesEqualsTotalSupply")),
            ("$result > 0", Some("resultIsPositive")),
            ("nonces[user] >= old(nonces[user])", Some("noncesDoesNotFall")),
            ("queue.length < 10", Some("keepsQueueLengthInBounds")),
            ("!paused", Some("pausedIsFalse")),
            ("rate * duration <= funds + fees", Some("keepsRateInBounds")),
            ("1 + 1 == 2", None),
        ];
        for (clause, name) in cases {
            assert_eq!(clause_name(&parse_expression(clause).unwrap()).as_deref(), name);
        }
    }
}
