//! Compares an example with the rest of its contract: the sums that other calls keep, and the functions that are most like it.

use super::{
    effects::signed,
    example,
    model::{Fact, Topic},
    names::{Names, joined, number},
    replayer::{Replayer, Run},
    survey::Survey,
};
use crate::{
    call::ObservedCall,
    forms::{Comparison, Operator},
    rule::Form,
    terms::{Sort, TermId, Terms},
};
use alloy_primitives::U256;
use bellwether_oracle::experiment::magnitude;
use std::collections::{BTreeMap, BTreeSet};

/// The most sums, and the most variables of a sibling, in one line. Heuristics.
const MAX_SUMS: usize = 2;
const MAX_MISSING: usize = 3;
/// The least change that makes a sum credible which some function does not keep. Heuristic.
const MIN_AMOUNT: u64 = 5;

/// How the example changes both sides of the comparisons that all functions keep, or all but one.
pub(super) fn books(terms: &Terms, survey: &Survey<'_>, example: &Run) -> Option<Fact> {
    let (observed, log) = (example.observed.as_ref()?, &survey.log);
    let kept = log.comparisons(terms, log.proposed_comparisons(terms));
    let rules = log.without_redundant_solvency(kept).into_iter().map(|learned| (learned.rule, true));
    let rules = rules.chain(log.near_rules(terms).into_iter().map(|rule| (rule, false)));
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
    let text = Some(Vec::from_iter(parts).join("; ")).filter(|text| !text.is_empty())?;
    let can_be_stated = |comparison: &&Comparison| {
        comparison.holds(&observed.after) == Some(true)
            && comparison.terms().all(|term| terms.get(term).fits_annotation)
    };
    let conditions = sums.iter().map(|(comparison, _)| comparison).filter(can_be_stated).map(|it| it.text(terms));
    Some(Fact::new(Topic::Books, text, vec![example.shown()]).stating("if_succeeds", " && ", conditions))
}

/// What the most similar function always changes and the example does not.
pub(super) fn unlike(terms: &Terms, survey: &Survey<'_>, example: &Run) -> Option<Fact> {
    let observed = example.observed.as_ref()?;
    let mut siblings = BTreeMap::<&str, BTreeSet<TermId>>::new();
    let mut alike = BTreeSet::new();
    for call in survey.log.calls().iter().filter(|call| call.before.is_some() && call.function != observed.function) {
        let changed = call.changed.iter().copied().filter(|term| terms.get(*term).is_stored());
        let always = siblings.entry(&call.function).or_insert_with(|| changed.collect());
        always.retain(|term| call.changed.contains(term));
        if !call.effects.is_disjoint(&observed.effects) && !is_opposite(terms, call, observed) {
            alike.insert(call.function.as_str());
        }
    }
    let shared = |always: &BTreeSet<TermId>| always.intersection(&observed.changed).count();
    siblings.retain(|function, always| !function.contains('.') && shared(always) > 0);
    let name = |signature: &str| format!("`{}`", signature.split('(').next().unwrap_or_default());

    siblings.retain(|function, _| alike.contains(function));
    let nearest = siblings.iter().max_by_key(|(_, always)| (shared(always), std::cmp::Reverse(always.len())));
    let (function, always) = nearest.filter(|(_, always)| 2 * shared(always) >= always.len())?;
    let missing = always.difference(&observed.changed).take(MAX_MISSING);
    let missing = Vec::from_iter(missing.map(|term| format!("`{}`", terms.entry_text(*term))));
    let text = format!("{}, it leaves {} unchanged", name(function), joined(&missing));
    (!missing.is_empty()).then(|| Fact::new(Topic::Unlike, text, vec![example.shown()]))
}

/// Whether one call raises a number that the other lowers, and the two change no number alike.
fn is_opposite(terms: &Terms, one: &ObservedCall, other: &ObservedCall) -> bool {
    let directions = |call: &ObservedCall| {
        let numbers = call.writes.iter().filter(|write| terms.get(write.cell.term).sort() == Sort::Number);
        BTreeSet::from_iter(numbers.map(|write| (write.cell.term, write.new > write.old)))
    };
    let (ours, theirs) = (directions(one), directions(other));
    ours.is_disjoint(&theirs) && ours.iter().any(|(term, rises)| theirs.contains(&(*term, !rises)))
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
