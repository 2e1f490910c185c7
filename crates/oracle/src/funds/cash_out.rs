//! A [`CashOut`] continues a history until its accounts have taken out all that they can. An *exit* is a call that pays its sender
//! and takes only receipts, such as shares. An *enabler* is a call that pays nothing, and is kept only if an exit follows.

use super::{
    forms::{Position, unpaid_calls},
    history::{History, Step},
};
use crate::attack::{Lab, calls::sent_by, exits::LONGEST_LOCK};
use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{CallId, Transaction},
    world::{STRANGER, World},
};
use std::collections::BTreeSet;

/// The most times that all exits are tried. Heuristic.
const MAX_ROUNDS: usize = 8;
/// The most forms of one function that are followed as enablers. Heuristic.
const MAX_ENABLING_FORMS: usize = 2;

/// The enablers that a cash-out tries.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Enablers<'a> {
    /// The account's own calls of these functions.
    Known(&'a BTreeSet<CallId>),
    /// Any one call of the account.
    Own,
    /// Any two calls, also of the owner or of a stranger.
    Any,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct CashOut<'a> {
    /// The earliest timestamp of its calls.
    from: u64,
    /// `None` if it takes only what is paid at once.
    enablers: Option<Enablers<'a>>,
}

/// How much a call is worth: first what pays back a deposit, then the amount.
type Worth = (bool, U256);

impl<'a> CashOut<'a> {
    /// Takes what is paid in the present block.
    pub(crate) const IMPATIENT: Self = Self { from: 0, enablers: None };

    /// Waits past every lock first. Histories with one start wait until the same time, so that interest cancels out.
    pub(crate) fn patient(history: &History, enablers: Enablers<'a>) -> Self {
        Self { from: history.start_time + LONGEST_LOCK, enablers: Some(enablers) }
    }

    /// Lets the accounts leave. `None` if the lab's budget is spent.
    pub(crate) fn run(self, lab: &mut Lab<'_>, history: &History, accounts: &[Address]) -> Option<History> {
        let mut history = history.clone();
        for _ in 0..MAX_ROUNDS {
            let length = history.steps.len();
            for account in accounts {
                history = self.take_exits(lab, history, *account);
            }
            if history.steps.len() == length {
                for account in accounts {
                    history = self.enabled_exit(lab, &history, *account).unwrap_or(history);
                }
            }
            if history.steps.len() == length {
                break;
            }
        }
        (!lab.runner.is_exhausted()).then_some(history)
    }

    /// Makes each exit once, the best first.
    fn take_exits(self, lab: &mut Lab<'_>, history: History, account: Address) -> History {
        let mut exits = self.exits(lab, &history, account, self.from).into_iter();
        let Some((_, mut history)) = exits.next() else { return history };
        for (_, other) in exits {
            let call = history.at(self.from, &other.last().call);
            if let Some((_, next)) = exit(lab, &history, account, call) {
                history = next;
            }
        }
        history
    }

    /// The history after one exit of each function, at or after a time, by falling worth.
    fn exits(self, lab: &mut Lab<'_>, history: &History, account: Address, time: u64) -> Vec<(Worth, History)> {
        let position = self.position(lab, history, account);
        let mut exits = Vec::new();
        for call in unpaid_calls(lab, account) {
            if !lab.roles.may_reward(call.call) {
                continue;
            }
            let mut forms = position.forms(lab, &call).into_iter();
            exits.extend(forms.find_map(|form| {
                let next = self.past_lock(lab, history, time, &form)?;
                Some((worth(history, next.last(), account)?, next))
            }));
        }
        exits.sort_by(|(one, _), (other, _)| other.cmp(one));
        exits
    }

    fn position(self, lab: &mut Lab<'_>, history: &History, account: Address) -> Position {
        let position = Position::of(history, account);
        match self.enablers {
            None | Some(Enablers::Known(_)) => position,
            Some(Enablers::Own | Enablers::Any) => position.with_shown(lab, history, account),
        }
    }

    /// Makes a call at a time, or when its guard opens.
    fn past_lock(self, lab: &mut Lab<'_>, history: &History, time: u64, call: &Transaction) -> Option<History> {
        match history.then(lab, history.at(time, call)) {
            Ok(next) => Some(next),
            Err(refusal) => history.then(lab, history.at(self.enablers.and(refusal.opens_at)?, call)).ok(),
        }
    }

    /// The history after the enablers and the exit that are worth most.
    fn enabled_exit(self, lab: &mut Lab<'_>, history: &History, account: Address) -> Option<History> {
        let depth = if matches!(self.enablers?, Enablers::Any) { 2 } else { 1 };
        let mut enabled = vec![history.clone()];
        for _ in 0..depth {
            enabled = enabled.iter().flat_map(|history| self.enable(lab, history, account)).collect();
            // Pairs of unrelated calls, such as setters, would use up the budget.
            enabled.retain(|history| depth == 1 || may_enable(lab, history.last()));
            let mut exits = Vec::new();
            for history in &enabled {
                // A guard may compare the time that has passed, and so not show when it opens.
                let mut times = [history.now(), history.now().saturating_add(LONGEST_LOCK)].into_iter();
                exits.extend(times.find_map(|time| self.exits(lab, history, account, time).into_iter().next()));
            }
            if let Some((_, best)) = exits.into_iter().max_by_key(|(worth, _)| *worth) {
                return Some(best);
            }
        }
        None
    }

    /// The histories after each call that may enable an exit of an account.
    fn enable(self, lab: &mut Lab<'_>, history: &History, account: Address) -> Vec<History> {
        let mut calls = unpaid_calls(lab, account);
        match self.enablers {
            Some(Enablers::Known(known)) => calls.retain(|call| known.contains(&call.call)),
            Some(Enablers::Any) => {
                let restricted = unpaid_calls(lab, World::owner()).into_iter();
                let for_account = restricted.map(|call| sent_by(&lab.harness.calls, &call, account));
                let by_stranger =
                    Vec::from_iter(calls.iter().map(|call| Transaction { sender: STRANGER, ..call.clone() }));
                calls.extend(for_account.map(|call| Transaction { sender: World::owner(), ..call }).chain(by_stranger));
            }
            _ => {}
        }
        if calls.is_empty() {
            return Vec::new();
        }
        let position = self.position(lab, history, account);
        let mut enabled = Vec::<History>::new();
        for call in calls {
            let mut forms = position.forms(lab, &call);
            if matches!(self.enablers, Some(Enablers::Any)) {
                forms.extend(flipped(&call));
            }
            let limit = enabled.len() + MAX_ENABLING_FORMS;
            for form in forms {
                let Some(next) = self.past_lock(lab, history, self.from, &form) else { continue };
                let is_new = |next: &History| enabled.iter().all(|known| !known.state.changes(&next.state).is_empty());
                // Somebody else's deposit may pay the account, but is no way out.
                let is_free =
                    [account, form.sender].iter().all(|payer| takes_only_receipts(history, next.last(), *payer));
                if !next.last().writes.is_empty() && is_free && is_new(&next) {
                    enabled.push(next);
                }
                if enabled.len() == limit {
                    break;
                }
            }
        }
        enabled
    }
}

/// The history after a call, if that is an exit.
pub(crate) fn exit(
    lab: &mut Lab<'_>,
    history: &History,
    account: Address,
    call: Transaction,
) -> Option<(Worth, History)> {
    let next = history.then(lab, call).ok()?;
    Some((worth(history, next.last(), account)?, next))
}

/// Whether a step can change what another function does: it makes an id, or writes a slot that one has read.
fn may_enable(lab: &Lab<'_>, step: &Step) -> bool {
    !step.ids.is_empty() || step.writes.iter().any(|slot| lab.runner.is_read_beside(step.call.call, *slot))
}

/// `None` if the step after a history is no exit of the account.
fn worth(history: &History, step: &Step, account: Address) -> Option<Worth> {
    let gains =
        step.gains(account).map(|(asset, amount)| (history.ledger.change(asset, account).is_negative(), amount));
    gains.max().filter(|_| takes_only_receipts(history, step, account))
}

fn takes_only_receipts(history: &History, step: &Step, account: Address) -> bool {
    step.spends(account).all(|asset| {
        let left = history.ledger.change(asset, account) + step.ledger.change(asset, account);
        history.is_receipt(asset, account) && !left.is_negative()
    })
}

/// The call with all its flags inverted, as `setPaused(false)` is for `setPaused(true)`.
fn flipped(call: &Transaction) -> Option<Transaction> {
    let mut other = call.clone();
    for argument in &mut other.arguments {
        if let Some(flag) = argument.as_bool() {
            *argument = (!flag).into();
        }
    }
    (other != *call).then_some(other)
}
