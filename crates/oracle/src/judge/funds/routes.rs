//! Two routes to the same thing pay differently. A [`Route`] is a call that has a plainer equivalent, and its control is the same
//! history with that equivalent.

use super::{is_compensated, judge_as_planned, loss_in_money, pays_in_full, pays_no_more};
use crate::{
    attack::{
        ID_BITS, Lab,
        calls::{addressed, sent_by},
        effects::{dust, is_customer, is_entry, is_much_less, is_user},
        numbers,
    },
    experiment::{Amount, Asset, Run, Scenario, magnitude},
    funds::{
        cash_out::{CashOut, Enablers},
        history::{History, Step},
        rewrites::with_moved_amounts,
    },
    judge::judgement::Judgement,
    proof::Proof,
};
use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{EnvStep, Transaction, Value, packed::has_part, without_calls},
    world::{is_deployer, users},
};

/// The most routes of a history that are tried. Heuristic.
const MAX_ROUTES: usize = 4;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    /// Another user sends the holder's exit.
    Agent,
    /// One call has several items.
    Batch,
    /// Two equal calls have half of the amount each.
    Halves,
    /// The holder transfers its position to itself.
    ToItself,
    /// The owner passes a setter the values that it already stores.
    SettingAgain,
}

struct Route {
    kind: Kind,
    /// The position of its call, or of the first half.
    at: usize,
    /// All calls of the control.
    control: Vec<Transaction>,
}

/// The last call is a holder's exit, and the holder ends with less than by a plainer route.
pub(crate) fn loss(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judge_as_planned(lab, scenario, |lab, scenario, run| {
        let holder = Some(run.last().transaction.sender).filter(|sender| is_customer(lab.harness, *sender))?;
        let actual = History::of_all(lab, run);
        let routes = (0..actual.steps.len()).rev().filter_map(|at| Route::at(lab, &actual, at, holder));
        let routes = Vec::from_iter(routes.take(MAX_ROUTES));
        routes.into_iter().find_map(|route| route.loss(lab, scenario, run, &actual))
    })
}

/// The last call is a batch that pays more than its items do one by one, and records the same.
pub(crate) fn gain(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judge_as_planned(lab, scenario, |lab, scenario, run| {
        let batch = &run.last().transaction;
        let holder = Some(batch.sender).filter(|sender| is_user(*sender) && run.succeeded())?;
        let items = items(batch)?;
        let before = History::of(lab, run, scenario.last());
        let (actual, control) = (History::of_all(lab, run), before.replay(lab, &items)?);
        let singles = &control.steps[before.steps.len()..];
        // An item that fails alone may only exceed a limit on calls, unless it repeats the first.
        let is_repetition = |step: &Step| step.call.arguments == items[0].arguments;
        if !singles[0].succeeded
            || actual.last().is_payment()
            || singles.iter().any(|step| !step.succeeded && !is_repetition(step))
        {
            return None;
        }
        let tolerance = |due| if singles.iter().all(|step| is_repetition(step)) { U256::ZERO } else { dust(due) };
        let (asset, paid, due) = actual.last().gains(holder).find_map(|(asset, paid)| {
            let due = control.paid_since(before.steps.len(), asset, &[holder]);
            (!due.is_zero() && paid >= due + due.div_ceil(U256::from(2)) + tolerance(due)).then_some((asset, paid, due))
        })?;
        let mut differences = control.state.changes(&actual.state).into_iter();
        if differences.any(|(contract, slot, ..)| is_entry(slot) && Some(contract) != asset.token()) {
            return None;
        }
        let law = pays_no_more(lab, run, asset, holder, paid - due)?;
        let [paid, due] = [paid, due].map(|amount| asset.text(lab.harness, amount));
        let loss = format!("{} gets {paid} for items that pay {due} one by one.", lab.name(holder));
        let (title, remedy) = ("a claim can be repeated within one batch", "Mark each entry as used before the next.");
        Some(Proof::new(scenario.clone(), law, title, loss, remedy))
    })
}

impl Route {
    /// The route that begins with the step at an index, if there is one.
    fn at(lab: &Lab<'_>, history: &History, at: usize, holder: Address) -> Option<Self> {
        let (step, mut calls) = (&history.steps[at], history.calls());
        let (sender, is_last) = (step.call.sender, at + 1 == calls.len());
        if !step.succeeded || step.call.call.target != lab.subject.id {
            return None;
        }
        let kind = if sender != holder {
            let is_for_holder = step.is_payout_to(holder) || step.is_payout_to(sender) && step.named.contains(&holder);
            if is_user(sender) && is_for_holder && !step.is_payment() {
                calls[at] = sent_by(&lab.harness.calls, &step.call, holder);
                Kind::Agent
            } else if is_setting_again(lab, history, at) && !step.named.contains(&holder) {
                calls = without_calls(&calls, |index, _| index == at);
                Kind::SettingAgain
            } else {
                return None;
            }
        } else if let Some(whole) = history.steps.get(at + 1).and_then(|second| whole(lab, step, second)) {
            calls.splice(at..=at + 1, [whole]);
            Kind::Halves
        } else if let Some(items) = items(&step.call) {
            calls.splice(at..=at, items);
            Kind::Batch
        } else if step.is_free() && step.call.names(holder, &lab.harness.calls) && !is_last {
            calls = without_calls(&calls, |index, _| index == at);
            Kind::ToItself
        } else {
            return None;
        };
        Some(Self { kind, at, control: calls })
    }

    fn loss(&self, lab: &mut Lab<'_>, scenario: &Scenario, run: &Run, actual: &History) -> Option<Proof> {
        let (holder, step) = (run.last().transaction.sender, &actual.steps[self.at]);
        let mut team = vec![holder];
        team.extend((self.kind == Kind::Agent).then_some(step.call.sender));
        let control = History::of(lab, run, 0).replay(lab, &self.control)?;
        if control.steps[self.at..].iter().any(|step| !step.succeeded) {
            return None;
        }
        let mut paid_out =
            control.last().gains(holder).map(|(asset, _)| asset).filter(|asset| !control.is_receipt(*asset, holder));
        let (asset, shown) =
            paid_out.find_map(|asset| Some((asset, self.difference(actual, &control, &team, asset)?)))?;
        if !self.is_equivalent(lab, run, actual, &control, asset) {
            return None;
        }

        let fair = CashOut::patient(&control, Enablers::Own).finish(lab, &control, &team)?;
        let end = CashOut::patient(actual, Enablers::Any).finish(lab, actual, &team)?;
        let lost = self.difference(&end, &fair, &team, asset)?;
        if is_compensated(&end, &fair, &team, asset) {
            return None;
        }
        let function = &lab.harness.calls.function(step.call.call).name;
        let (title, condition, remedy) = self.words(function, &lab.name(step.call.sender));
        let sentence = format!("{}, {condition}.", loss_in_money(lab, holder, asset, lost));
        Some(
            Proof::new(scenario.clone(), pays_in_full(lab, run, asset, shown)?, title, sentence, remedy)
                .blaming(self.at),
        )
    }

    /// How much less of an asset the accounts have than after the control, if a fee for each call does not explain that.
    fn difference(&self, actual: &History, control: &History, team: &[Address], asset: Asset) -> Option<U256> {
        let lost = magnitude((control.ledger.net(asset, team) - actual.ledger.net(asset, team)).max(Amount::ZERO));
        let due = control.paid_since(0, asset, team);
        let least = if matches!(self.kind, Kind::Batch | Kind::Halves) { due >> 2 } else { U256::ZERO };
        (is_much_less(due.saturating_sub(lost), due) && lost > least).then_some(lost)
    }

    /// Whether the route does what the control does, as far as its own effects show.
    fn is_equivalent(&self, lab: &mut Lab<'_>, run: &Run, actual: &History, control: &History, asset: Asset) -> bool {
        let (holder, step) = (run.last().transaction.sender, &actual.steps[self.at]);
        match self.kind {
            Kind::Agent | Kind::Batch => true,
            // A fixed fee makes a half pay less than half.
            Kind::Halves if step.is_payout_to(holder) && step.spends(holder).all(|spent| spent != asset) => {
                !is_much_less(step.pays(asset, holder), control.steps[self.at].pays(asset, holder) >> 1)
                    && !step.pays(asset, holder).is_zero()
            }
            // A second deposit that credits anything may have opened a position which the cash-out does not find.
            Kind::Halves => {
                let second = &actual.steps[self.at + 1];
                second.succeeded && second.entries().next().is_none()
            }
            Kind::ToItself => is_transfer(lab, run, self.at, actual, asset),
            // A call that reports a loss may store its number too. It has an effect each time, and blocks no exit.
            Kind::SettingAgain => {
                let again = Transaction { env: EnvStep::default(), ..step.call.clone() };
                let next = History::of(lab, run, self.at + 1).then(lab, again);
                !run.succeeded() || next.is_some_and(|next| next.last().writes.is_empty())
            }
        }
    }

    /// The title, the clause that says when the holder loses, and the remedy.
    fn words(&self, function: &str, sender: &str) -> (&'static str, String, &'static str) {
        match self.kind {
            Kind::Agent => (
                "an agent's call pays less than the holder's own",
                format!("when {sender} sends `{function}` for them"),
                "Settle the holder's account, and not the sender's.",
            ),
            Kind::Batch => (
                "a batch pays less than its items",
                format!("against one call of `{function}` for each item"),
                "Add up the results of all items.",
            ),
            Kind::Halves => (
                "two halves pay less than the whole",
                format!("against one call of `{function}` with the whole amount"),
                "Change the holder's balance by the amount, and do not overwrite it.",
            ),
            Kind::ToItself => (
                "a transfer to oneself loses funds",
                format!("when they name themselves as the recipient of `{function}`"),
                "Credit the recipient before reading the sender's balance, or reject the transfer.",
            ),
            Kind::SettingAgain => (
                "repeating a setting lowers a payout",
                format!("when {sender} calls `{function}` with the current values"),
                "Settle what has accrued before the change, and do not count it again.",
            ),
        }
    }
}

/// One call for each item of a batch. Its longest arrays are taken to be parallel. `None` unless they have several items.
fn items(batch: &Transaction) -> Option<Vec<Transaction>> {
    let count = batch.arguments.iter().filter_map(Value::as_array).map(<[Value]>::len).max()?;
    let item = |index: usize| {
        let mut call = batch.clone();
        for argument in &mut call.arguments {
            if let Value::Array(items) = argument
                && items.len() == count
            {
                *items = vec![items[index].clone()];
            }
        }
        Transaction { env: if index == 0 { batch.env } else { EnvStep::default() }, ..call }
    };
    (count > 1 && batch.value.is_zero()).then(|| (0..count).map(item).collect())
}

/// The call with twice the amount, if the second step repeats the first at once.
fn whole(lab: &Lab<'_>, first: &Step, second: &Step) -> Option<Transaction> {
    let is_repeated = second.call == Transaction { env: EnvStep::default(), ..first.call.clone() };
    is_repeated.then(|| with_moved_amounts(&lab.harness.calls, first, |amount| amount.saturating_add(amount)))?
}

/// Whether the owner's free call at an index passes only numbers that an earlier call of its own has stored, and that still stand.
fn is_setting_again(lab: &Lab<'_>, history: &History, at: usize) -> bool {
    let (table, step) = (&lab.harness.calls, &history.steps[at]);
    let values = |step: &Step| Vec::from_iter(numbers(table, &step.call).into_iter().map(|(_, number)| number));
    let mut passed = values(step);
    passed.retain(|number| number.bit_len() > ID_BITS);
    let is_stored_by = |earlier: &Step, number: &U256| {
        let mut words = earlier.writes.iter().map(|(contract, slot)| history.state.slot(*contract, *slot));
        values(earlier).contains(number)
            && words.any(|word| has_part(&word.to_be_bytes::<32>(), &number.to_be_bytes_trimmed_vec()))
    };
    let mut earlier = history.steps[..at].iter().filter(|earlier| earlier.call.sender == step.call.sender);
    is_deployer(step.call.sender)
        && step.is_free()
        && !passed.is_empty()
        && earlier.any(|earlier| passed.iter().all(|number| is_stored_by(earlier, number)))
}

/// Whether the holder's call at an index gives another user something to cash out, if it names that user.
fn is_transfer(lab: &mut Lab<'_>, run: &Run, at: usize, actual: &History, asset: Asset) -> bool {
    let Some(other) = users().find(|user| !actual.accounts().contains(user)) else { return false };
    let before = History::of(lab, run, at);
    let cashes_out = |lab: &mut Lab<'_>, history: &History| {
        let end = CashOut::patient(history, Enablers::Own).run(lab, history, &[other]);
        end.is_some_and(|end| end.ledger.change(asset, other).is_positive())
    };
    // The first variant names only the sender.
    let mut transfers = addressed(lab, &actual.steps[at].call, other).into_iter().skip(1);
    transfers.any(|transfer| {
        before.then(lab, transfer).is_some_and(|given| cashes_out(lab, &given) && !cashes_out(lab, &before))
    })
}
