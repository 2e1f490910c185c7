//! Shortfall: a holder can cash out much less than after the same history without one free call, or with its own call in the place
//! of an agent's.

use super::{plain_run, with_numbers};
use crate::{
    attack::{
        Lab, account_storage,
        effects::{is_entry, is_much_less, is_user, panics},
        exits::LONGEST_LOCK,
        numbers,
    },
    experiment::{Asset, Law, Run, Scenario, Term},
    funds::{
        cash_out::{CashOut, Enablers, exit},
        forms::{Position, unpaid_calls},
        history::{History, Step, without},
    },
    judge::{
        judgement::{Judgement, judged},
        privilege::asks_mock_authority,
    },
    proof::{Assumption, Checked::Violated, Proof},
};
use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{EnvStep, Transaction, Type},
    world::is_deployer,
};

/// The most calls of a history that are tried as the cause. Heuristic.
const MAX_SUSPECTS: usize = 4;
/// A shorter lock may only guard against flash loans, in seconds.
const SHORTEST_LOCK: u64 = 3_600;

/// The last call is a holder's exit.
pub(crate) fn judge(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judged(lab, |lab| {
        let proof = prove(lab, scenario)?;
        let setup = &lab.sequence.setup;
        let is_planned = setup == lab.harness.planned_setup(setup)
            || lab.as_planned(scenario, |lab, planned| prove(lab, planned).is_some());
        is_planned.then_some(Violated(proof))
    })
}

fn prove(lab: &mut Lab<'_>, scenario: &Scenario) -> Option<Proof> {
    let holder = scenario.calls.last().map(|call| call.sender).filter(|sender| is_user(*sender))?;
    let run = plain_run(lab, scenario)?;
    let history = History::of(lab, &run, scenario.last());
    let opening = history
        .steps
        .iter()
        .position(|step| step.concerns(holder) && step.spends(step.call.sender).next().is_some())?;
    let is_suspect = |at: &usize| {
        let step = &history.steps[*at];
        step.call.call.target == lab.subject.id && (step.is_free() || is_by_agent(step, holder))
    };
    let suspects = Vec::from_iter((opening + 1..history.steps.len()).rev().filter(is_suspect).take(MAX_SUSPECTS));
    let proof =
        suspects.into_iter().find_map(|fault| Shortfall::of(lab, scenario, &run, &history, fault)?.proof(lab))?;
    Some(with_numbers(lab, &run, proof))
}

/// Whether another user makes a call that pays the holder.
fn is_by_agent(step: &Step, holder: Address) -> bool {
    let sender = step.call.sender;
    sender != holder && is_user(sender) && step.gains(holder).next().is_some() && step.spends(sender).next().is_none()
}

/// An exit that pays much less than it does without the call at `fault`.
struct Shortfall<'a> {
    scenario: &'a Scenario,
    run: &'a Run,
    /// The calls before the exit.
    history: &'a History,
    fault: usize,
    /// The run without that call, or with the holder as its sender.
    control: Run,
    holder: Address,
    asset: Asset,
    due: U256,
}

impl<'a> Shortfall<'a> {
    fn of(lab: &mut Lab<'_>, scenario: &'a Scenario, run: &'a Run, history: &'a History, fault: usize) -> Option<Self> {
        let holder = run.last().transaction.sender;
        let mut calls = scenario.calls.clone();
        if is_by_agent(&history.steps[fault], holder) {
            calls[fault].sender = holder;
        } else {
            calls = without(&calls, |index, _| index == fault);
        }
        let control = lab.success(&Scenario::new(scenario.start.clone(), calls), &[])?;
        let [fair, actual] = [&control, run].map(|run| History::of(lab, run, run.records.len()));
        let (asset, due) =
            fair.last().gains(holder).find(|(asset, due)| is_much_less(actual.last().pays(*asset, holder), *due))?;
        let is_exit = fair.last().spends(holder).all(|spent| fair.is_receipt(spent, holder));
        is_exit.then_some(Self { scenario, run, history, fault, control, holder, asset, due })
    }

    fn proof(&self, lab: &mut Lab<'_>) -> Option<Proof> {
        let suspect = &self.history.steps[self.fault];
        let sender = suspect.call.sender;
        let proof = if is_by_agent(suspect, self.holder) {
            self.of_agent(lab, sender)?
        } else if !self.history.is_passive(self.holder) || self.has_other_outflow() {
            return None;
        } else if sender == self.holder {
            self.of_own_call(lab)?
        } else if is_deployer(sender) {
            // An owner may pause or block on purpose, but not by a panic.
            let is_setting = lab.is_setting(&self.run.records[self.fault]);
            (!is_setting && self.panics_in_subject(lab)).then(|| self.stuck(lab, self.scenario.clone()))??
        } else {
            self.of_stranger(lab, sender)?
        };
        Some(proof.blaming(self.fault))
    }

    /// Whether somebody has taken funds out, as a loan or a sweep does.
    fn has_other_outflow(&self) -> bool {
        let mut entries =
            self.history.steps.iter().flat_map(|step| step.ledger.entries().map(|entry| (step.call.sender, entry)));
        entries
            .any(|(sender, (asset, account, change))| asset == self.asset && account != sender && change.is_negative())
    }

    fn panics_in_subject(&self, lab: &Lab<'_>) -> bool {
        panics(&self.run.last().outcome)
            && self.run.calls.iter().all(|call| call.success || call.target == lab.subject.address)
    }

    fn of_agent(&self, lab: &mut Lab<'_>, agent: Address) -> Option<Proof> {
        let (paid, due) = self.cash_outs(lab, &[self.holder, agent], Enablers::Own)?;
        let function = &lab.harness.calls.function(self.scenario.calls[self.fault].call).name;
        let loss = format!("{}, when {} sends `{function}` for them.", self.in_money(lab, due - paid), lab.name(agent));
        let (title, remedy) =
            ("an agent's call pays less than the holder's own", "Settle the holder's account, and not the sender's.");
        Some(Proof::new(self.scenario.clone(), self.law(lab)?, title, loss, remedy))
    }

    /// The holder may lock its funds on purpose. It is a bug if the way back was open, and has closed for ever.
    fn of_own_call(&self, lab: &mut Lab<'_>) -> Option<Proof> {
        if self.run.succeeded() {
            return None;
        }
        let after_fault = History::of(lab, self.run, self.fault + 1);
        let position = Position::of(&after_fault, self.holder);
        let last = &self.run.last().transaction;
        let end_time = self.history.now().saturating_add(last.env.seconds);
        let forms = Vec::from_iter(unpaid_calls(lab, self.holder).iter().flat_map(|call| position.forms(lab, call)));
        let undo = forms.into_iter().find(|form| {
            let Ok(undone) = after_fault.then(lab, form.clone()) else { return false };
            undone.last().is_free()
                && exit(lab, &undone, self.holder, undone.at(end_time, last)).is_some()
                && self.history.then(lab, self.history.at(end_time, form)).is_err()
        })?;

        // A fix lets the holder take that way before the exit.
        let mut attack = self.scenario.clone();
        if !self.history.steps.last().is_some_and(|step| !step.succeeded && step.call.call == undo.call) {
            let at = attack.last();
            let wait = std::mem::take(&mut attack.calls[at].env);
            attack.calls.insert(at, Transaction { env: wait, ..undo });
        }
        self.stuck(lab, attack)
    }

    fn of_stranger(&self, lab: &mut Lab<'_>, stranger: Address) -> Option<Proof> {
        let suspect = &self.history.steps[self.fault];
        let has_role = self.history.steps.iter().any(|step| step.succeeded && step.named.contains(&stranger));
        if !is_user(stranger) || has_role || asks_mock_authority(lab, &self.run.records[self.fault]) {
            return None;
        }
        // Anyone may end a sale or a round, but that concerns no single holder.
        let is_aimed = suspect.named.contains(&self.holder);
        if !self.run.succeeded() {
            let stuck =
                (is_aimed || self.panics_in_subject(lab)).then(|| self.stuck(lab, self.scenario.clone())).flatten();
            return stuck.or_else(|| is_aimed.then(|| self.lockout(lab))?);
        }
        let (paid, due) = self.cash_outs(lab, &[self.holder], Enablers::Own)?;
        let loss =
            format!("{}, after a call that costs {} nothing.", self.in_money(lab, due - paid), lab.name(stranger));
        let (title, remedy) = (
            "anyone can lower another user's payout",
            "Settle what the holder has earned before changing its account.",
        );
        let function = lab.harness.calls.function(suspect.call.call);
        let is_empty_payment = function.is_payable()
            || numbers(&lab.harness.calls, &suspect.call).iter().any(|(field, word)| {
                *word <= U256::ONE
                    && matches!(field.leaf(function), Some(Type::Uint(96..)))
                    && !self.history.steps.iter().any(|step| step.has_made(*word))
            });
        let proof = Proof::new(self.scenario.clone(), self.law(lab)?, title, loss, remedy);
        Some(proof.assuming((!is_empty_payment).then_some(Assumption::Forfeit)))
    }

    /// The holder's claim is still recorded, and no calls pay it.
    fn stuck(&self, lab: &mut Lab<'_>, attack: Scenario) -> Option<Proof> {
        if !self.is_claim_shown(lab) {
            return None;
        }
        let (paid, due) = self.cash_outs(lab, &[self.holder], Enablers::Any).filter(|(paid, due)| *paid < *due >> 1)?;
        let [cause, exit] =
            [self.fault, self.scenario.last()].map(|at| &lab.harness.calls.function(self.scenario.calls[at].call).name);
        let ends = if panics(&self.run.last().outcome) { "panics" } else { "reverts" };
        let loss = format!(
            "{}. The amount is still recorded, but after `{cause}`, `{exit}` {ends}, and no other calls pay it.",
            self.in_money(lab, due - paid)
        );
        Some(Proof::new(
            attack,
            Law::succeeds(),
            "a deposit cannot be withdrawn",
            loss,
            "Keep a way out open in every state.",
        ))
    }

    /// The exit works again after a wait, but the same call renews the lock.
    fn lockout(&self, lab: &mut Lab<'_>) -> Option<Proof> {
        let (lock, last) = (&self.scenario.calls[self.fault], &self.run.last().transaction);
        let later = self.history.now().saturating_add(last.env.seconds).saturating_add(LONGEST_LOCK);
        exit(lab, self.history, self.holder, self.history.at(later, last))?;
        let relocked = self.history.then(lab, self.history.at(later, lock)).ok().filter(|it| it.last().is_free())?;
        if relocked.then(lab, Transaction { env: EnvStep::of_seconds(SHORTEST_LOCK), ..last.clone() }).is_ok() {
            return None;
        }
        let loss = format!(
            "{} cannot withdraw {} after this call, which costs {} nothing and can be repeated for ever.",
            lab.name(self.holder),
            self.asset.text(lab.harness, self.due),
            lab.name(lock.sender)
        );
        let (title, remedy) = ("anyone can renew another user's lock", "Let only the holder extend its lock.");
        Some(Proof::new(self.scenario.clone(), Law::succeeds(), title, loss, remedy))
    }

    /// Whether the entries that the exit debits in the control are no smaller in the actual history.
    fn is_claim_shown(&self, lab: &Lab<'_>) -> bool {
        let exit = self.control.last();
        let mut debited = exit.before.changes(&exit.after);
        debited.retain(|&(contract, slot, old, new)| {
            new < old && is_entry(slot) && (Some(contract) != self.asset.token() || contract == lab.subject.address)
        });
        let is_own = |slot: U256| account_storage::is_keyed_by(self.holder, slot, &self.control.preimages);
        if debited.iter().any(|change| is_own(change.1)) {
            debited.retain(|change| is_own(change.1));
        }
        !debited.is_empty()
            && debited.iter().all(|&(contract, slot, old, _)| self.history.state.slot(contract, slot) >= old)
    }

    /// All that the accounts are paid in the actual history and in the control, if that is much less.
    fn cash_outs(&self, lab: &mut Lab<'_>, accounts: &[Address], enablers: Enablers<'_>) -> Option<(U256, U256)> {
        let [actual, fair] = [self.run, &self.control].map(|run| History::of(lab, run, run.records.len()));
        let fair = CashOut::patient(&fair, Enablers::Own).run(lab, &fair, accounts)?;
        let actual = CashOut::patient(&actual, enablers).run(lab, &actual, accounts)?;
        let is_compensated = actual.assets().into_iter().any(|other| {
            other != self.asset
                && !actual.is_receipt(other, self.holder)
                && actual.ledger.net(other, accounts) > fair.ledger.net(other, accounts)
        });
        let [paid, due] = [actual, fair].map(|end| end.paid_since(0, self.asset, accounts));
        (is_much_less(paid, due) && !is_compensated).then_some((paid, due))
    }

    fn in_money(&self, lab: &Lab<'_>, loss: U256) -> String {
        format!("After cashing out: {} −{}", lab.name(self.holder), self.asset.text(lab.harness, loss))
    }

    /// The exit succeeds, and leaves the holder about as much as in the control.
    fn law(&self, lab: &mut Lab<'_>) -> Option<Law> {
        if !self.run.succeeded() {
            return Some(Law::succeeds());
        }
        let holding = Term::holding(self.asset, self.holder);
        let fair = holding.value(&mut lab.runner, self.control.last())?;
        Some(Law::at_most(Term::Number(fair.saturating_sub(self.due >> 5)), holding))
    }
}
