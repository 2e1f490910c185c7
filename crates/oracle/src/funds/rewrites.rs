//! Rewrites one call of a base into another route to the same thing, and proposes the routes that pay the holder differently.

use super::{
    base::{ATTACKERS, Base, HOLDER, Lead, LeadKind},
    forms::{Position, unpaid_calls},
    history::{History, Step},
};
use crate::{
    attack::{
        Lab,
        calls::{addressed, sent_by, with_entries},
        effects::is_much_less,
        numbers,
    },
    experiment::{magnitude, map_amounts},
};
use alloy_primitives::U256;
use bellwether_world::{
    input::{CallId, CallTable, EnvStep, Transaction, Type},
    world::World,
};
use std::collections::BTreeSet;

/// The wait before a setting is repeated, in seconds: something should accrue in it. Heuristic.
const SETTING_WAIT: u64 = 3_600;

/// A rewrite of one function's call. It is given the history before that call, and the call's index among the [`steps`].
type Rewrite = fn(&mut Lab<'_>, &Base, &History, usize) -> Option<Lead>;

/// The rewrites of the holder's calls.
const REWRITES: [Rewrite; 3] = [by_agent, in_halves, in_batch];

/// Tries each rewrite once for each function and each way of leaving.
#[derive(Debug, Default)]
pub(super) struct Rewrites {
    /// The rewritten function, the functions of the exits, and the number of the owner's steps.
    tried: BTreeSet<(Option<CallId>, Vec<CallId>, usize)>,
}

impl Rewrites {
    /// The leads of a base that pays the holder. `root` is its start.
    pub(super) fn leads(&mut self, lab: &mut Lab<'_>, root: &History, base: &Base) -> Vec<Lead> {
        let exits = Vec::from_iter(base.exits().map(|step| step.call.call));
        let of_owner = base.history.steps.iter().filter(|step| step.call.sender == World::owner()).count();
        let mut is_new = |function| self.tried.insert((function, exits.clone(), of_owner));
        let mut leads = Vec::new();
        if is_new(None) {
            leads.extend(to_itself(lab, base));
            leads.extend(setting_again(lab, base));
        }
        let mut before = root.clone();
        for (at, step) in steps(base).enumerate() {
            if step.call.sender == HOLDER && is_new(Some(step.call.call)) {
                leads.extend(REWRITES.iter().filter_map(|rewrite| rewrite(lab, base, &before, at)));
            }
            let Some(next) = before.replay(lab, &[before.at(step.time, &step.call)]) else { break };
            before = next;
        }
        leads
    }
}

/// The steps of a base, and then the holder's exits.
fn steps(base: &Base) -> impl Iterator<Item = &Step> {
    base.history.steps.iter().map(AsRef::as_ref).chain(base.exits())
}

/// The lead of the first exit that pays much less, if the steps after the one at an index follow another history.
fn short_rest(lab: &mut Lab<'_>, base: &Base, rewritten: &History, at: usize) -> Option<Lead> {
    let calls = base.history.calls();
    let history = rewritten.replay(lab, calls.get(at + 1..).unwrap_or_default())?;
    base.short_exit(lab, &history, (at + 1).saturating_sub(calls.len()))
}

/// An agent takes an exit in the holder's name, for the holder or for itself, if need be after an approval.
fn by_agent(lab: &mut Lab<'_>, base: &Base, before: &History, at: usize) -> Option<Lead> {
    let (table, agent) = (&lab.harness.calls, ATTACKERS[0]);
    let own = steps(base).nth(at).filter(|step| step.is_payout_to(HOLDER) && at >= base.history.steps.len())?;
    let mut naming = unpaid_calls(lab, HOLDER);
    naming.retain(|call| call.names(HOLDER, table));
    let mut approvals = vec![before.clone()];
    for call in &naming {
        let approval = approving(table, &Transaction { sender: HOLDER, ..sent_by(table, call, agent) });
        approvals.extend(before.then(lab, approval).filter(|approved| approved.last().is_free()));
    }
    // The exit that the cash-out has chosen may have a sibling that takes an account.
    let position = Position::of(before, HOLDER);
    naming.iter().find_map(|call| {
        let mut forms = position.forms(lab, call).into_iter().map(|form| before.at(own.time, &form));
        let same =
            forms.find(|form| before.then(lab, form.clone()).is_some_and(|left| left.last().ledger == own.ledger))?;
        let for_holder = Transaction { sender: agent, ..same };
        addressed(lab, &for_holder, HOLDER).into_iter().skip(1).chain([for_holder]).find_map(|by_agent| {
            let left = approvals.iter().find_map(|approved| approved.then(lab, by_agent.clone()))?;
            short_rest(lab, base, &left, at)
        })
    })
}

/// The call with the largest allowance, and `true` for each flag.
fn approving(table: &CallTable, call: &Transaction) -> Transaction {
    let (function, mut approval) = (table.function(call.call), call.clone());
    approval.replace_words(table, |field, _| match field.leaf(function)? {
        Type::Uint(256) => Some(U256::MAX),
        Type::Bool => Some(U256::ONE),
        _ => None,
    });
    approval
}

/// A deposit or an exit is made twice, with half of its amount.
fn in_halves(lab: &mut Lab<'_>, base: &Base, before: &History, at: usize) -> Option<Lead> {
    let whole = steps(base).nth(at)?;
    let half = with_moved_amounts(&lab.harness.calls, whole, |amount| amount >> 1)?;
    let first = before.then(lab, before.at(whole.time, &half))?;
    let second = first.replay(lab, &[first.at(whole.time, &half)])?;
    let is_short = |(asset, due)| is_much_less(second.last().pays(asset, HOLDER), due);
    if at >= base.history.steps.len() && first.last().gains(HOLDER).any(is_short) {
        return Some(Lead { kind: LeadKind::Shortfall, calls: second.calls() });
    }
    second.last().succeeded.then(|| short_rest(lab, base, &second, at))?
}

/// A step's call with another number for each amount that it moves for its sender; `None` if it passes no such amount.
pub(crate) fn with_moved_amounts(table: &CallTable, step: &Step, other: impl Fn(U256) -> U256) -> Option<Transaction> {
    let own = step.ledger.entries().filter(|entry| entry.1 == step.call.sender);
    let moved = Vec::from_iter(own.map(|entry| magnitude(entry.2)));
    let replaced = |amount: U256| if moved.contains(&amount) { other(amount) } else { amount };
    let mut call = Transaction { value: replaced(step.call.value), ..step.call.clone() };
    map_amounts(table, &mut call, replaced);
    (call != step.call).then_some(call)
}

/// An exit passes its first item twice.
fn in_batch(lab: &mut Lab<'_>, base: &Base, before: &History, at: usize) -> Option<Lead> {
    let single = steps(base).nth(at).filter(|step| !step.is_payment())?;
    let batch = before.then(lab, before.at(single.time, &with_entries(&single.call, &|_| 2)?))?;
    if single.gains(HOLDER).any(|(asset, due)| batch.last().pays(asset, HOLDER) > due) {
        return Some(Lead { kind: LeadKind::Surplus, calls: batch.calls() });
    }
    short_rest(lab, base, &batch, at)
}

/// Before it leaves, the holder makes a free call that passes its own account and an amount.
fn to_itself(lab: &mut Lab<'_>, base: &Base) -> Vec<Lead> {
    let (table, position) = (&lab.harness.calls, Position::of(&base.history, HOLDER));
    let mut calls = unpaid_calls(lab, HOLDER);
    calls.retain(|call| call.names(HOLDER, table) && !numbers(table, call).is_empty());
    let leads = calls.iter().filter_map(|call| {
        let next = position.forms(lab, call).into_iter().find_map(|form| base.history.then(lab, form))?;
        next.last().is_free().then(|| base.short_exit(lab, &next, 0))?
    });
    leads.collect()
}

/// Before the holder leaves, the owner calls a function with the values that an earlier call of its own has passed.
fn setting_again(lab: &mut Lab<'_>, base: &Base) -> Vec<Lead> {
    let table = &lab.harness.calls;
    let mut leads = Vec::new();
    for mut call in unpaid_calls(lab, World::owner()) {
        let mut earlier = base.history.steps.iter().rev().filter(|step| step.call.sender == call.sender);
        let arguments = earlier.find_map(|step| {
            let passed = Vec::from_iter(table.function(step.call.call).inputs.iter().zip(&step.call.arguments));
            let value_of =
                |parameter| passed.iter().find(|(other, _)| *other == parameter).map(|(_, value)| (*value).clone());
            table.function(call.call).inputs.iter().map(value_of).collect::<Option<Vec<_>>>()
        });
        let Some(arguments) = arguments.filter(|arguments| !arguments.is_empty()) else { continue };
        (call.arguments, call.env) = (arguments, EnvStep::of_seconds(SETTING_WAIT));
        if let Some(next) = base.history.then(lab, call).filter(|next| next.last().is_free()) {
            leads.extend(base.short_exit(lab, &next, 0));
        }
    }
    leads
}
