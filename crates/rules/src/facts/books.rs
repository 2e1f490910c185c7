//! Compares an example with the rest of its contract: the sums that other calls keep, and the other paths through its function.

use super::{
    effects::signed,
    example,
    model::{Fact, Topic},
    names::{Names, number},
    replayer::{Replayer, Run},
    survey::Survey,
};
use crate::{
    forms::{Comparison, Operator},
    rule::Form,
    terms::{TermId, Terms},
};
use alloy_primitives::U256;
use bellwether_oracle::experiment::magnitude;
use std::collections::BTreeSet;

/// The most sums in one line. Heuristic.
const MAX_SUMS: usize = 2;
/// The least change that makes a sum credible which some function does not keep. Heuristic.
const MIN_AMOUNT: u64 = 5;

/// How the example changes both sides of the comparisons that all functions keep, or all but one.
pub(super) fn books(terms: &Terms, survey: &Survey<'_>, example: &Run) -> Option<Fact> {
    let (observed, log) = (example.observed.as_ref()?, &survey.log);
    let kept = log.comparisons(terms, log.proposed_comparisons(terms));
    let kept = Vec::from_iter(log.without_redundant_solvency(kept).into_iter().map(|learned| learned.rule));
    // A sum that some function breaks is only a guess. One that all keep says what its variable really equals.
    let is_explained = |term: TermId| {
        kept.iter().any(|rule| {
            matches!(&rule.0, Form::Comparison(sum) if sum.operator == Operator::Equal && sum.terms().any(|it| it == term))
        })
    };
    let mut guessed = log.near_rules(terms);
    guessed.retain(|rule| !matches!(&rule.0, Form::Comparison(sum) if is_explained(sum.left)));
    let rules = kept.into_iter().map(|rule| (rule, true)).chain(guessed.into_iter().map(|rule| (rule, false)));
    let mut sums = Vec::from_iter(rules.filter_map(|(rule, is_kept)| {
        let Form::Comparison(comparison) = rule.0 else { return None };
        let changes = comparison.changes(observed)?;
        let is_touched = comparison.terms().any(|term| observed.changed.contains(&term));
        // An asset may cover more than the terms of a comparison name.
        let is_off = match comparison.operator {
            Operator::Equal => changes.0 != changes.1,
            Operator::AtLeast | Operator::AtMost => comparison.holds(&observed.after) == Some(false),
        };
        // Small numbers agree by chance, and a count is no amount.
        let is_count = |term: TermId| terms.text(term).ends_with(".length");
        let has_held = observed.before.as_ref().is_some_and(|before| comparison.holds(before) == Some(true));
        let is_large = [changes.0, changes.1].into_iter().any(|it| magnitude(it) >= U256::from(MIN_AMOUNT));
        let is_credible = match comparison.terms().any(is_count) {
            true => is_kept && !(is_off && is_large),
            false => is_kept || has_held && is_large,
        };
        (is_touched && is_credible && (is_off || changes.0 == changes.1)).then_some((comparison, changes))
    }));
    // One that no longer adds up comes first, and then the widest.
    sums.sort_by_key(|(comparison, (left, right))| (left == right, std::cmp::Reverse(comparison.right.len())));
    let mut shown = BTreeSet::<(TermId, BTreeSet<TermId>)>::new();
    sums.retain(|(comparison, _)| {
        let own = BTreeSet::from_iter(comparison.terms());
        shown.len() < MAX_SUMS
            && shown.iter().all(|(left, _)| *left != comparison.left)
            && shown.iter().all(|(_, other)| *other != own)
            && shown.insert((comparison.left, own))
    });
    let parts = sums.iter().map(|(comparison, (left, right))| {
        let others = Vec::from_iter(comparison.right.iter().map(|term| terms.text(*term))).join(" + ");
        let verb = if left == right { "and" } else { "but" };
        format!(
            "`{}` {} {verb} `{others}` {}",
            terms.text(comparison.left),
            signed(*left, number),
            signed(*right, number)
        )
    });
    let parts = Vec::from_iter(parts);
    let surprise = sums.first().filter(|(_, (left, right))| left != right).map(|_| parts[0].clone());
    let text = Some(parts.join("; ")).filter(|text| !text.is_empty())?;
    let can_be_stated = |comparison: &&Comparison| {
        comparison.holds(&observed.after) == Some(true)
            && comparison.terms().all(|term| terms.get(term).fits_annotation)
    };
    let conditions = sums.iter().map(|(comparison, _)| comparison).filter(can_be_stated).map(|it| it.text(terms));
    Some(Fact::new(Topic::Books, text, vec![example.shown()]).surprising(surprise).stating(
        "if_succeeds",
        " && ",
        conditions,
    ))
}

/// The effects of a call that runs other lines of the function.
pub(super) fn also(replayer: &mut Replayer<'_>, other: Run) -> Fact {
    let other = example::shrunk(replayer, other);
    let other = example::made_ordinary(replayer, other);
    let effects = super::effects::in_brief(replayer, &other);
    let names = Names { reader: &replayer.reader, run: &other };
    let calls = Vec::from_iter(other.sequence.transactions.iter().rev().take(3).rev().map(|call| names.call(call)));
    let start = if other.sequence.transactions.len() > calls.len() { "…; " } else { "" };
    Fact::new(Topic::Also, format!("{start}{}: {effects}", calls.join("; ")), vec![other.shown()])
}
