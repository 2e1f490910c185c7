//! Shortfall: a holder can cash out much less than after the same history without one free call, or without the withdrawals of
//! others.

use super::{fuzzed_setting, is_compensated, judge_as_planned, loss_in_money, pays_in_full};
use crate::{
    attack::{
        Lab, account_storage,
        effects::{callee, dust, is_customer, is_entry, is_much_less, is_user, panics, payer},
        exits::LONGEST_LOCK,
        numbers,
    },
    experiment::{Asset, Law, Run, Scenario, magnitude},
    funds::{
        cash_out::{CashOut, Enablers, exit},
        forms::{Position, unpaid_calls},
        history::{History, Step},
    },
    judge::{judgement::Judgement, privilege::asks_mock_authority},
    proof::{Proof, Reason},
};
use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{EnvStep, Transaction, Type, without_calls},
    world::is_deployer,
};
use std::collections::BTreeSet;

/// The most calls of a history that are tried as the cause. Heuristic.
const MAX_SUSPECTS: usize = 4;
/// A shorter lock may only guard against flash loans, in seconds.
const SHORTEST_LOCK: u64 = 3_600;

/// The last call is a holder's exit.
pub(crate) fn judge(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judge_as_planned(lab, scenario, |lab, scenario, run| {
        let holder = Some(run.last().transaction.sender).filter(|sender| is_customer(lab.harness, *sender))?;
        let history = History::of(lab, run, scenario.last());
        let exit = Exit { scenario, run, history: &history, holder };
        history.steps_of(holder).find(|step| step.is_payment())?;
        exit.after_withdrawals(lab).or_else(|| exit.after_free_call(lab))
    })
}

/// The last call of a run, which may be a holder's exit.
#[derive(Clone, Copy)]
struct Exit<'a> {
    scenario: &'a Scenario,
    run: &'a Run,
    /// The calls before it.
    history: &'a History,
    holder: Address,
}

impl<'a> Exit<'a> {
    fn after_withdrawals(self, lab: &mut Lab<'_>) -> Option<Proof> {
        let is_withdrawal = |step: &Step| {
            let sender = step.call.sender;
            sender != self.holder && step.gains(sender).any(|(asset, _)| !step.ledger.taken(asset, &[sender]).is_zero())
        };
        let others = self.history.steps.iter().filter(|step| is_withdrawal(step)).map(|step| step.call.sender);
        let others = BTreeSet::from_iter(others);
        if others.is_empty() || self.run.succeeded() {
            return None;
        }
        self.without(lab, |_, call| others.contains(&call.sender))?.bank_run(lab, &others)
    }

    fn after_free_call(self, lab: &mut Lab<'_>) -> Option<Proof> {
        let steps = &self.history.steps;
        let is_opening = |step: &Step| step.concerns(self.holder) && step.is_payment();
        // A deposit of the setup comes before all steps.
        let first = steps.iter().position(|step| is_opening(step)).map_or(0, |opening| opening + 1);
        let is_suspect = |at: &usize| steps[*at].call.call.target == lab.subject.id && steps[*at].is_free();
        let suspects = Vec::from_iter((first..steps.len()).rev().filter(is_suspect).take(MAX_SUSPECTS));
        let proof = suspects
            .into_iter()
            .find_map(|fault| Some(self.without(lab, |at, _| at == fault)?.free_call(lab, fault)?.blaming(fault)))?;
        Some(proof.assuming(fuzzed_setting(lab, self.run)))
    }

    /// The shortfall, if the exit pays much more without some calls.
    fn without(self, lab: &mut Lab<'_>, is_dropped: impl Fn(usize, &Transaction) -> bool) -> Option<Shortfall<'a>> {
        let calls = without_calls(&self.scenario.calls, is_dropped);
        let control = lab.success(&Scenario::new(self.scenario.start.clone(), calls), &[])?;
        let [fair, actual] = [&control, self.run].map(|run| History::of_all(lab, run));
        let paid = |asset| actual.last().pays(asset, self.holder);
        let (asset, due) = fair.last().gains(self.holder).find(|(asset, due)| is_much_less(paid(*asset), *due))?;
        let is_exit = fair.last().spends(self.holder).all(|spent| fair.is_receipt(spent, self.holder));
        is_exit.then(|| Shortfall { exit: self, control, asset, due, paid: paid(asset) })
    }

    fn call(self) -> &'a Transaction {
        &self.run.last().transaction
    }

    fn has_waits(self) -> bool {
        self.scenario.calls.iter().any(|call| call.env != EnvStep::default())
    }

    fn panics_in_subject(self, lab: &Lab<'_>) -> bool {
        panics(&self.run.last().outcome)
            && self.run.calls.iter().all(|call| call.success || call.target == lab.subject.address)
    }
}

/// An exit that pays much less than it does in a control.
struct Shortfall<'a> {
    exit: Exit<'a>,
    control: Run,
    asset: Asset,
    /// What it pays in the control.
    due: U256,
    paid: U256,
}

impl Shortfall<'_> {
    /// The contract has paid only recorded claims, and lacks the funds for the holder's.
    fn bank_run(&self, lab: &mut Lab<'_>, others: &BTreeSet<Address>) -> Option<Proof> {
        let Exit { scenario, run, history, holder } = self.exit;
        let asset = self.asset;
        let contract = payer(lab.runner.ledger(self.control.last()), asset)?;
        let is_deposit =
            |step: &Step| step.spends(holder).any(|it| it == asset) && !step.pays(asset, contract).is_zero();
        let has_deposit =
            history.steps_of(holder).any(|step| is_deposit(step) && !lab.subject.is_of_other_token(step.call.call));
        let has_traded = |other: &Address| {
            history.assets().into_iter().any(|it| it != asset && history.ledger.change(it, *other).is_negative())
        };
        // What an account gains over time may be a yield that nobody has funded yet.
        let has_yield =
            self.exit.has_waits() && others.iter().any(|other| history.ledger.change(asset, *other).is_positive());
        if !has_deposit
            || has_yield
            || others.iter().any(has_traded)
            || !account_storage::is_debited(holder, &self.control)
        {
            return None;
        }

        // A loan, a sweep or a setting explains the lack of funds, and so does a loss that a test's setup models.
        let start = History::of(lab, run, 0);
        if lab.runner.holding(&start.state, asset, contract)? < magnitude(start.ledger.change(asset, contract)) {
            return None;
        }
        let is_payout = |step: &Step| step.ledger.change(asset, contract).is_negative();
        for (step, record) in history.steps.iter().zip(&run.records).filter(|(step, _)| step.succeeded) {
            if if is_payout(step) { !lab.pays_claim(record, asset) } else { lab.is_setting(record) } {
                return None;
            }
        }
        let mut succeeds_with = |extra| {
            history.funded(lab, asset, contract, extra).and_then(|it| it.then(lab, self.exit.call().clone())).is_some()
        };
        if succeeds_with(dust(self.due)) || !succeeds_with(self.due) {
            return None;
        }

        let first = history.steps.iter().position(|step| is_payout(step) && others.contains(&step.call.sender))?;
        let loss = format!(
            "After {} withdraws, the contract cannot pay the {} that it owes {}.",
            lab.name(history.steps[first].call.sender),
            asset.text(lab.harness, self.due),
            lab.name(holder)
        );
        let (title, remedy) = ("not all users can withdraw", "The contract credits more than it receives.");
        Some(Proof::new(scenario.clone(), Law::succeeds(), title, loss, remedy).starting(first))
    }

    /// The control lacks the free call at `fault`.
    fn free_call(&self, lab: &mut Lab<'_>, fault: usize) -> Option<Proof> {
        let Exit { scenario, run, history, holder } = self.exit;
        let sender = history.steps[fault].call.sender;
        if !history.is_passive(holder) || self.has_other_outflow() {
            None
        } else if sender == holder {
            self.of_own_call(lab, fault)
        } else if is_deployer(sender) {
            // An owner may pause or block on purpose, but not by a panic.
            let is_setting = lab.is_setting(&run.records[fault]);
            (!is_setting && self.exit.panics_in_subject(lab)).then(|| self.stuck(lab, fault, scenario.clone()))?
        } else {
            self.of_stranger(lab, fault, sender)
        }
    }

    /// Whether somebody has taken funds out, as a loan or a sweep does.
    fn has_other_outflow(&self) -> bool {
        self.exit.history.steps.iter().any(|step| {
            let mut others = step.ledger.entries().filter(|(_, account, _)| *account != step.call.sender);
            others.any(|(asset, _, change)| asset == self.asset && change.is_negative())
        })
    }

    /// The holder may lock its funds on purpose. It is a bug if the way back was open, and has closed for ever.
    fn of_own_call(&self, lab: &mut Lab<'_>, fault: usize) -> Option<Proof> {
        let Exit { scenario, run, history, holder } = self.exit;
        if run.succeeded() {
            return None;
        }
        let after_fault = History::of(lab, run, fault + 1);
        let position = Position::of(&after_fault, holder);
        let last = self.exit.call();
        let end_time = history.now().saturating_add(last.env.seconds);
        let forms = Vec::from_iter(unpaid_calls(lab, holder).iter().flat_map(|call| position.forms(lab, call)));
        let undo = forms.into_iter().find(|form| {
            let Some(undone) = after_fault.then(lab, form.clone()) else { return false };
            undone.last().is_free()
                && exit(lab, &undone, holder, undone.at(end_time, last)).is_some()
                && history.then(lab, history.at(end_time, form)).is_none()
        })?;

        // A fix lets the holder take that way before the exit.
        let mut attack = scenario.clone();
        if !history.steps.last().is_some_and(|step| !step.succeeded && step.call.call == undo.call) {
            let at = attack.last();
            let wait = std::mem::take(&mut attack.calls[at].env);
            attack.calls.insert(at, Transaction { env: wait, ..undo });
        }
        self.stuck(lab, fault, attack)
    }

    fn of_stranger(&self, lab: &mut Lab<'_>, fault: usize, stranger: Address) -> Option<Proof> {
        let Exit { scenario, run, history, holder } = self.exit;
        let suspect = &history.steps[fault];
        let has_role = history.steps.iter().any(|step| step.succeeded && step.named.contains(&stranger));
        if !is_user(stranger) || has_role || asks_mock_authority(lab, &run.records[fault]) || self.has_consent(lab) {
            return None;
        }
        // Tokens that the holder has sent by a plain transfer, and has not claimed, are a gift.
        let own = history.steps[..fault].iter().rev().filter(|step| step.succeeded && step.call.sender == holder);
        let is_gift =
            |step: &Step| step.is_payment() && self.asset == Asset::Erc20(callee(&lab.harness.calls, &step.call));
        if own.take_while(|step| step.call.call.target != lab.subject.id).any(|step| is_gift(step)) {
            return None;
        }
        // Anyone may end a sale or a round, but that takes time or a stake, and concerns no single holder.
        let is_aimed = suspect.named.contains(&holder);
        let is_unprovoked = !self.exit.has_waits() && history.steps_of(stranger).all(Step::is_free);
        let is_principal = history.ledger.change(self.asset, holder).is_negative();
        if !run.succeeded() {
            let is_suspicious = is_aimed || is_unprovoked && is_principal || self.exit.panics_in_subject(lab);
            let stuck = is_suspicious.then(|| self.stuck(lab, fault, scenario.clone())).flatten();
            return stuck.or_else(|| is_aimed.then(|| self.lockout(lab, fault))?);
        }

        let loss = self.loss(lab, Enablers::Own)?;
        let sentence = format!(
            "{}, after a call that costs {} nothing.",
            loss_in_money(lab, holder, self.asset, loss),
            lab.name(stranger)
        );
        let (title, remedy) = (
            "anyone can lower another user's payout",
            "Restrict this function, or settle what the holder has earned before changing its account.",
        );
        let law = pays_in_full(lab, run, self.asset, self.due - self.paid)?;
        let may_be_forfeit = !(is_unprovoked && is_principal || is_empty_payment(lab, history, suspect));
        Some(Proof::new(scenario.clone(), law, title, sentence, remedy).assuming(may_be_forfeit.then(|| {
            Reason::IntendedEffect.as_in("the call may be meant to end the holder's claim, as an expiry does")
        })))
    }

    /// Whether the harm needs a free call of the holder that its exit does not need, such as an opt-in.
    fn has_consent(&self, lab: &mut Lab<'_>) -> bool {
        let Exit { scenario, history, holder, .. } = self.exit;
        let is_own = |at: usize, call: &Transaction| {
            call.sender == holder && history.steps.get(at).is_some_and(|step| step.is_free())
        };
        let calls = without_calls(&scenario.calls, is_own);
        calls.len() < scenario.calls.len()
            && lab
                .success(&Scenario::new(scenario.start.clone(), calls), &[])
                .is_some_and(|run| !is_much_less(lab.runner.ledger(run.last()).taken(self.asset, &[holder]), self.due))
    }

    /// The holder's claim is still recorded, and no calls pay it.
    fn stuck(&self, lab: &mut Lab<'_>, fault: usize, attack: Scenario) -> Option<Proof> {
        let Exit { scenario, run, holder, .. } = self.exit;
        if !self.is_claim_shown(lab) {
            return None;
        }
        let loss = self.loss(lab, Enablers::Any).filter(|loss| *loss > self.due >> 1)?;
        let [cause, exit] =
            [fault, scenario.last()].map(|at| &lab.harness.calls.function(scenario.calls[at].call).name);
        let ends = if panics(&run.last().outcome) { "panics" } else { "reverts" };
        let sentence = format!(
            "{}. The amount is still recorded, but after `{cause}`, `{exit}` {ends}, and no other calls pay it.",
            loss_in_money(lab, holder, self.asset, loss)
        );
        let (title, remedy) = ("a deposit cannot be withdrawn", "Keep a way out open in every state.");
        Some(Proof::new(attack, Law::succeeds(), title, sentence, remedy))
    }

    /// The exit works again after a wait, but the same call renews the lock.
    fn lockout(&self, lab: &mut Lab<'_>, fault: usize) -> Option<Proof> {
        let Exit { scenario, history, holder, .. } = self.exit;
        let (lock, last) = (&scenario.calls[fault], self.exit.call());
        let later = history.now().saturating_add(last.env.seconds).saturating_add(LONGEST_LOCK);
        exit(lab, history, holder, history.at(later, last))?;
        let relocked = history.then(lab, history.at(later, lock)).filter(|it| it.last().is_free())?;
        if relocked.then(lab, Transaction { env: EnvStep::of_seconds(SHORTEST_LOCK), ..last.clone() }).is_some() {
            return None;
        }
        let loss = format!(
            "{} cannot withdraw {} after this call, which costs {} nothing and can be repeated for ever.",
            lab.name(holder),
            self.asset.text(lab.harness, self.due),
            lab.name(lock.sender)
        );
        let (title, remedy) = ("anyone can renew another user's lock", "Let only the holder extend its lock.");
        Some(Proof::new(scenario.clone(), Law::succeeds(), title, loss, remedy))
    }

    /// Whether the entries that the exit debits in the control are no smaller in the actual history, or the holder's entry with the
    /// amount is not.
    fn is_claim_shown(&self, lab: &Lab<'_>) -> bool {
        let exit = self.control.last();
        let mut debited = exit.before.changes(&exit.after);
        debited.retain(|&(contract, slot, old, new)| {
            new < old && is_entry(slot) && (Some(contract) != self.asset.token() || contract == lab.subject.address)
        });
        let is_own = |slot: U256| account_storage::is_keyed_by(self.exit.holder, slot, &self.control.preimages);
        let is_shown = |&(contract, slot, old, _): &(Address, U256, U256, U256)| {
            self.exit.history.state.slot(contract, slot) >= old
        };
        if debited.iter().any(|change| is_own(change.1)) {
            debited.retain(|change| is_own(change.1));
            if debited.iter().any(|change| change.2 - change.3 == self.due && is_shown(change)) {
                return true;
            }
        }
        !debited.is_empty() && debited.iter().all(is_shown)
    }

    /// How much less the holder is paid than in the control after it has cashed out, if that is much.
    fn loss(&self, lab: &mut Lab<'_>, enablers: Enablers<'_>) -> Option<U256> {
        let holder = [self.exit.holder];
        let [actual, fair] = [self.exit.run, &self.control].map(|run| History::of_all(lab, run));
        let fair = CashOut::patient(&fair, Enablers::Own).finish(lab, &fair, &holder)?;
        let actual = CashOut::patient(&actual, enablers).finish(lab, &actual, &holder)?;
        let [paid, due] = [&actual, &fair].map(|end| end.paid_since(0, self.asset, &holder));
        (is_much_less(paid, due) && !is_compensated(&actual, &fair, &holder, self.asset)).then(|| due - paid)
    }
}

/// Whether a free call is a deposit or a transfer of next to nothing.
fn is_empty_payment(lab: &Lab<'_>, history: &History, step: &Step) -> bool {
    let function = lab.harness.calls.function(step.call.call);
    function.is_payable()
        || numbers(&lab.harness.calls, &step.call).iter().any(|(field, word)| {
            *word <= U256::ONE
                && matches!(field.leaf(function), Some(Type::Uint(96..)))
                && !history.steps.iter().any(|step| step.has_made(*word))
        })
}
