//! A [`CashOut`] continues a history until its accounts have taken out all that they can. An *exit* is a call that pays its sender
//! and takes only receipts, such as shares. An *enabler* is a call that pays nothing, and is kept only if an exit follows.

use super::{
    forms::{Position, unpaid_calls},
    history::{History, Step},
    readers::Readers,
};
use crate::{
    attack::{
        Lab,
        calls::{by_outsider, sent_by},
        effects::{dust, is_much_less},
        exits::LONGEST_LOCK,
    },
    experiment::{Asset, magnitude},
};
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
    /// Those of `Own` that call these functions.
    Known(&'a BTreeSet<CallId>),
    /// Any one call of the account. If it has got nothing yet, also a switch of the owner, such as the end of a pause.
    Own,
    /// Those of `Own`, until the account has got its deposits back.
    UntilRepaid,
    /// Any two calls, also of the owner or of a stranger.
    Any,
}

/// The exits that a cash-out takes.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Exits<'a> {
    All,
    /// Those of these functions.
    Known(&'a BTreeSet<CallId>),
    /// All but the prizes and loans that any caller gets.
    Claims,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct CashOut<'a> {
    /// The earliest timestamp of its calls.
    from: u64,
    /// `None` if it takes only what is paid at once.
    enablers: Option<Enablers<'a>>,
    exits: Exits<'a>,
}

/// How much a call is worth: first what pays back a deposit, then the amount.
type Worth = (bool, U256);

impl<'a> CashOut<'a> {
    /// Takes what is paid in the present block.
    pub(crate) const IMPATIENT: Self = Self { from: 0, enablers: None, exits: Exits::All };

    /// Waits past every lock first. Histories with one start wait until the same time, so that interest cancels out.
    pub(crate) fn patient(history: &History, enablers: Enablers<'a>) -> Self {
        Self { from: history.start_time + LONGEST_LOCK, enablers: Some(enablers), exits: Exits::All }
    }

    /// The same cash-out with other exits.
    pub(crate) fn through(self, exits: Exits<'a>) -> Self {
        Self { exits, ..self }
    }

    /// Lets the accounts leave, for a limited number of rounds. `None` if the lab's budget is spent.
    pub(crate) fn run(self, lab: &mut Lab<'_>, history: &History, accounts: &[Address]) -> Option<History> {
        let (end, _) = self.rounds(lab, history, accounts);
        (!lab.runner.is_exhausted()).then_some(end)
    }

    /// Like `run`, but also `None` if the last round still pays back a deposit.
    pub(crate) fn finish(self, lab: &mut Lab<'_>, history: &History, accounts: &[Address]) -> Option<History> {
        let (end, has_ended) = self.rounds(lab, history, accounts);
        (!lab.runner.is_exhausted() && (has_ended || !is_still_repaid(&end))).then_some(end)
    }

    /// The history after the rounds, and whether the last one has paid nothing.
    fn rounds(self, lab: &mut Lab<'_>, history: &History, accounts: &[Address]) -> (History, bool) {
        let first = history.steps.len();
        let mut history = history.clone();
        for _ in 0..MAX_ROUNDS {
            let length = history.steps.len();
            for account in accounts {
                history = self.take_exits(lab, history, *account);
            }
            if history.steps.len() == length {
                for account in accounts {
                    let is_unpaid = history.steps[first..].iter().all(|step| !step.is_payout_to(*account));
                    let is_repaid =
                        !is_unpaid && history.assets().into_iter().all(|asset| !is_owed(&history, *account, asset));
                    if is_repaid && matches!(self.enablers, Some(Enablers::UntilRepaid)) {
                        continue;
                    }
                    history = self.enabled_exit(lab, &history, *account, is_unpaid).unwrap_or(history);
                }
            }
            if history.steps.len() == length {
                return (history, true);
            }
        }
        (history, false)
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
            let is_tried = match self.exits {
                Exits::Known(functions) => functions.contains(&call.call),
                Exits::All | Exits::Claims => lab.roles.may_reward(call.call),
            };
            if !is_tried {
                continue;
            }
            let mut forms = position.forms(lab, &call).into_iter();
            exits.extend(forms.find_map(|form| {
                let next = self.past_lock(lab, history, time, &form)?;
                let worth = worth(history, next.last(), account)?;
                let is_taken = !matches!(self.exits, Exits::Claims) || is_claim(lab, history, next.last());
                is_taken.then_some((worth, next))
            }));
        }
        exits.sort_by(|(one, _), (other, _)| other.cmp(one));
        exits
    }

    fn position(self, lab: &mut Lab<'_>, history: &History, account: Address) -> Position {
        let position = Position::of(history, account);
        match self.enablers {
            None | Some(Enablers::Known(_)) => position,
            Some(Enablers::Own | Enablers::UntilRepaid | Enablers::Any) => position.with_shown(lab, history, account),
        }
    }

    /// Makes a call at a time. A patient cash-out also waits until its guard opens.
    fn past_lock(self, lab: &mut Lab<'_>, history: &History, time: u64, call: &Transaction) -> Option<History> {
        let call = history.at(time, call);
        if self.enablers.is_some() { history.then_or_later(lab, &call) } else { history.then(lab, call) }
    }

    /// The history after the enablers and the exit that are worth most.
    fn enabled_exit(self, lab: &mut Lab<'_>, history: &History, account: Address, is_unpaid: bool) -> Option<History> {
        let enablers = self.enablers?;
        let depth = if matches!(enablers, Enablers::Any) { 2 } else { 1 };
        let calls = self.enabling_calls(lab, account, is_unpaid);
        let mut readers = Readers::default();
        let mut enabled = vec![history.clone()];
        for _ in 0..depth {
            enabled =
                enabled.iter().flat_map(|history| self.enable(lab, history, account, &calls, &mut readers)).collect();
            // Unrelated calls, such as setters and approvals, would use up the budget.
            enabled.retain(|history| matches!(enablers, Enablers::Known(_)) || readers.may_enable(history.last()));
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

    /// The calls that may enable an exit of an account.
    fn enabling_calls(self, lab: &mut Lab<'_>, account: Address, is_unpaid: bool) -> Vec<Transaction> {
        let mut calls = unpaid_calls(lab, account);
        let of_owner = unpaid_calls(lab, World::owner()).into_iter();
        if matches!(self.enablers, Some(Enablers::Any)) {
            let for_account = of_owner.map(|call| sent_by(&lab.harness.calls, &call, account));
            let by_stranger = Vec::from_iter(calls.iter().map(|call| Transaction { sender: STRANGER, ..call.clone() }));
            calls.extend(for_account.map(|call| Transaction { sender: World::owner(), ..call }).chain(by_stranger));
        } else if is_unpaid {
            calls.extend(of_owner.filter(|call| call.arguments.iter().all(|argument| argument.as_bool().is_some())));
        }
        if let Some(Enablers::Known(known)) = self.enablers {
            calls.retain(|call| known.contains(&call.call));
        }
        calls
    }

    /// The histories after each of these calls that has an effect, and costs nothing.
    fn enable(
        self,
        lab: &mut Lab<'_>,
        history: &History,
        account: Address,
        calls: &[Transaction],
        readers: &mut Readers,
    ) -> Vec<History> {
        if calls.is_empty() {
            return Vec::new();
        }
        let position = self.position(lab, history, account);
        let mut enabled = Vec::<History>::new();
        for call in calls {
            let mut forms = position.forms(lab, call);
            if call.sender != account || matches!(self.enablers, Some(Enablers::Any)) {
                forms.extend(flipped(call));
            }
            let limit = enabled.len() + MAX_ENABLING_FORMS;
            for form in forms {
                let next = self.past_lock(lab, history, self.from, &form);
                // The first of two enablers need not concern an exit.
                if matches!(self.enablers, Some(Enablers::Any))
                    || form.sender == account && lab.roles.may_reward(form.call)
                {
                    readers.add(lab, form.call);
                }
                let Some(next) = next else { continue };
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
    let next = history.then(lab, call)?;
    Some((worth(history, next.last(), account)?, next))
}

/// The most of an asset that an account can take out, at once or after every lock. It uses no enabler, with which it could take
/// back what was taken from it.
pub(crate) fn withdrawable(
    lab: &mut Lab<'_>,
    history: &History,
    account: Address,
    asset: Asset,
    exits: Exits<'_>,
) -> Option<U256> {
    let mut most = U256::ZERO;
    for cash_out in [CashOut::IMPATIENT, CashOut::patient(history, Enablers::Known(&BTreeSet::new()))] {
        let end = cash_out.through(exits).run(lab, history, &[account])?;
        most = most.max(end.paid_since(history.steps.len(), asset, &[account]));
    }
    Some(most)
}

/// Whether the last step pays its sender more than dust of an asset that it is still owed.
fn is_still_repaid(history: &History) -> bool {
    let account = history.last().call.sender;
    history.last().gains(account).any(|(asset, amount)| amount > dust(U256::ZERO) && is_owed(history, account, asset))
}

/// Whether an account has got back much less of an asset than it has paid in.
fn is_owed(history: &History, account: Address, asset: Asset) -> bool {
    let (paid, net) = (history.paid_since(0, asset, &[account]), history.ledger.change(asset, account));
    net.is_negative() && is_much_less(paid, paid.saturating_add(magnitude(net)))
}

/// Whether the exit after a history debits an entry, or pays an outsider nothing.
fn is_claim(lab: &mut Lab<'_>, history: &History, exit: &Step) -> bool {
    let copy = by_outsider(&lab.harness.calls, &exit.call);
    exit.debits || history.then(lab, copy).is_none_or(|copied| !copied.last().is_payout_to(STRANGER))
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
