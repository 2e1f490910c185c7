//! Theft: the attackers end with more than without their calls, and a holder who did nothing can cash out less.

use super::{plain_run, with_numbers};
use crate::{
    attack::{
        Lab,
        effects::{dust, is_much_less, is_user, payer},
    },
    experiment::{Amount, Asset, Intervention, Law, Override, Run, Scenario, Term, magnitude},
    funds::{
        cash_out::{CashOut, Enablers},
        history::{History, without},
    },
    judge::{
        caveats::has_unseen_payment,
        judgement::{Judgement, judged},
        privilege::asks_mock_authority,
    },
    proof::{Checked::Violated, Culprit, Proof},
};
use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{EnvStep, Transaction},
    world::users,
};
use std::collections::BTreeSet;

/// The power of two by which a deposit is multiplied to give a contract ample funds.
const AMPLE_BITS: usize = 16;

/// The last call is an attacker's payout.
pub(crate) fn judge(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judged(lab, |lab| {
        let sender = scenario.calls.last().map(|call| call.sender).filter(|sender| is_user(*sender))?;
        let run = plain_run(lab, scenario).filter(Run::succeeded)?;
        let total = lab.runner.total(&run);
        let partners = users().filter(|user| *user != sender && scenario.calls.iter().any(|call| call.sender == *user));
        let teams = std::iter::once(vec![sender]).chain(partners.map(|partner| vec![sender, partner]));
        let mut ahead = teams.filter(|team| {
            !total.has_loss(team) && total.entries().any(|(asset, ..)| !total.taken(asset, team).is_zero())
        });
        let theft = ahead.find_map(|attackers| Theft::of(lab, &run, attackers))?;
        let setup = &lab.sequence.setup;
        let is_planned = setup == lab.harness.planned_setup(setup)
            || lab.as_planned(scenario, |lab, planned| {
                lab.runner.run(planned).and_then(|run| Theft::of(lab, &run, theft.attackers.clone())).is_some()
            });
        is_planned.then(|| theft.proof(lab, scenario, &run)).flatten().map(Violated)
    })
}

struct Theft {
    attackers: Vec<Address>,
    victim: Address,
    asset: Asset,
    /// What the attackers have if they only cash out.
    fair: Amount,
    gain: U256,
    loss: U256,
    /// The history without the attackers' calls, after the victim's cash-out.
    control: History,
}

impl Theft {
    fn of(lab: &mut Lab<'_>, run: &Run, attackers: Vec<Address>) -> Option<Self> {
        let actual = History::of(lab, run, run.records.len());
        let is_victim = |user: &Address| {
            !attackers.contains(user)
                && actual.steps.iter().any(|step| step.concerns(*user))
                && actual.is_passive(*user)
        };
        let victims = Vec::from_iter(users().filter(is_victim));
        if victims.is_empty() || !is_unaided(lab, run, &actual, &attackers) {
            return None;
        }
        let honest_calls = without(&actual.calls(), |_, call| attackers.contains(&call.sender));
        let start = History::starting(run.records[0].before.clone());
        let honest = start.replay(lab, &honest_calls)?;
        let others = actual.steps.iter().filter(|step| !attackers.contains(&step.call.sender));
        if !others.map(|step| step.succeeded).eq(honest.steps.iter().map(|step| step.succeeded)) {
            return None;
        }

        let patient = CashOut::patient(&honest, Enablers::Own);
        let mut beneficiaries = attackers.clone();
        beneficiaries.retain(|attacker| honest.steps.iter().any(|step| step.concerns(*attacker)));
        let paid_out = patient.run(lab, &honest, &beneficiaries)?;
        let mut gained = actual.assets();
        gained.retain(|asset| !actual.ledger.taken(*asset, &attackers).is_zero());
        for victim in victims {
            let control = patient.run(lab, &paid_out, &[victim])?;
            let robbed = patient.run(lab, &actual, &[victim])?;
            for &asset in &gained {
                let fair = control.ledger.net(asset, &attackers).max(Amount::ZERO);
                let gain = magnitude((actual.ledger.net(asset, &attackers) - fair).max(Amount::ZERO));
                let due = control.paid_since(honest.steps.len(), asset, &[victim]);
                let paid = robbed.paid_since(actual.steps.len(), asset, &[victim]);
                if gain <= dust(due) || !is_much_less(paid, due) {
                    continue;
                }
                let attackers = attackers.clone();
                let theft = Self { attackers, victim, asset, fair, gain, loss: due - paid, control: control.clone() };
                if theft.is_own_claim(lab, &start, &honest, due) == Some(true)
                    && theft.takes_deposit(lab, &actual, &robbed, due)
                    && !theft.is_unfunded_yield(lab, &actual, &honest)
                {
                    return Some(theft);
                }
            }
        }
        None
    }

    /// Whether the victim's exits pay it because of its deposits. A sweep or a loan also pays it if the funds are a donation.
    fn is_own_claim(&self, lab: &mut Lab<'_>, start: &History, honest: &History, due: U256) -> Option<bool> {
        let is_deposit = |at: usize, call: &Transaction| {
            honest.steps[at].concerns(self.victim) && honest.steps[at].spends(call.sender).next().is_some()
        };
        let without_deposits = start.replay(lab, &without(&honest.calls(), is_deposit))?;
        let exits = &self.control.calls()[honest.steps.len()..];
        let end = self.funded(lab, &without_deposits, due)?.replay(lab, exits)?;
        Some(is_much_less(end.paid_since(without_deposits.steps.len(), self.asset, &[self.victim]), due))
    }

    /// Whether the victim loses a deposit that is still recorded. A reward may be shared, and a bet may be lost.
    fn takes_deposit(&self, lab: &mut Lab<'_>, actual: &History, robbed: &History, due: U256) -> bool {
        let Self { asset, victim, .. } = *self;
        let mut own =
            actual.steps.iter().filter(|step| step.concerns(victim) && !self.attackers.contains(&step.call.sender));
        let is_gift =
            own.clone().any(|step| step.call.sender != victim && step.spends(step.call.sender).any(|it| it == asset));
        let is_principal = robbed.ledger.change(asset, victim).is_negative();
        let is_compensated = robbed.assets().into_iter().any(|other| {
            !actual.is_receipt(other, victim)
                && robbed.ledger.change(other, victim) > self.control.ledger.change(other, victim)
        });
        if !is_gift && !is_principal || is_compensated {
            return false;
        }
        let refunded = self.paid_with(lab, actual, self.gain.max(self.loss));
        if refunded.is_some_and(|paid| !is_much_less(paid, due)) {
            return true;
        }
        // The attackers may have diluted the victim's shares.
        let attack = actual.steps.iter().filter(|step| self.attackers.contains(&step.call.sender));
        let written = Vec::from_iter(attack.flat_map(|step| step.entries()));
        self.loss < due && is_principal && own.all(|step| step.entries().any(|entry| !written.contains(&entry)))
    }

    /// Whether the attack needs time, and the contract promises a yield that nobody has funded yet.
    fn is_unfunded_yield(&self, lab: &mut Lab<'_>, actual: &History, honest: &History) -> bool {
        let at_once =
            Vec::from_iter(actual.calls().into_iter().map(|call| Transaction { env: EnvStep::default(), ..call }));
        if lab.scenario_of(at_once).is_some_and(|scenario| self.gains(lab, &scenario)) {
            return false;
        }
        let deposit = magnitude(honest.ledger.change(self.asset, self.victim));
        let ample = deposit.saturating_shl(AMPLE_BITS);
        // A vault pays its whole balance, and promises nothing.
        let [paid, paid_by_richer] = [ample, ample.saturating_shl(1)].map(|extra| self.paid_with(lab, honest, extra));
        !deposit.is_zero()
            && paid == paid_by_richer
            && paid.is_none_or(|paid| paid > deposit.saturating_add(dust(deposit)))
    }

    /// The history with more of the asset in the contract that pays the victim.
    fn funded(&self, lab: &mut Lab<'_>, history: &History, extra: U256) -> Option<History> {
        let payout = self.control.steps.iter().rfind(|step| !step.pays(self.asset, self.victim).is_zero())?;
        let state = lab.runner.fund(&history.state, self.asset, payer(&payout.ledger, self.asset)?, extra)?;
        Some(history.clone().in_state(state))
    }

    /// What the victim cashes out after a history, if the contract that pays it has more.
    fn paid_with(&self, lab: &mut Lab<'_>, history: &History, extra: U256) -> Option<U256> {
        let funded = self.funded(lab, history, extra)?;
        // With other enablers than its usual ones, the victim could use the bug too.
        let usual = BTreeSet::from_iter(self.control.steps.iter().map(|step| step.call.call));
        let end = CashOut::patient(history, Enablers::Known(&usual)).run(lab, &funded, &[self.victim])?;
        Some(end.paid_since(history.steps.len(), self.asset, &[self.victim]))
    }

    /// Whether the attackers keep at least half of their gain in a scenario.
    fn gains(&self, lab: &mut Lab<'_>, scenario: &Scenario) -> bool {
        let Some(run) = lab.runner.run(scenario) else { return false };
        let total = lab.runner.total(&run);
        let gain = total.net(self.asset, &self.attackers) - self.fair;
        !total.has_loss(&self.attackers) && gain.is_positive() && magnitude(gain) > self.gain >> 1
    }

    fn proof(&self, lab: &mut Lab<'_>, scenario: &Scenario, run: &Run) -> Option<Proof> {
        let mut holdings = Vec::from_iter(self.attackers.iter().map(|attacker| Term::holding(self.asset, *attacker)));
        let held = if holdings.len() == 1 { holdings.remove(0) } else { Term::Sum(holdings) };
        let fair = held.value(&mut lab.runner, run.last())?.saturating_sub(self.gain);
        let names = Vec::from_iter(self.attackers.iter().map(|attacker| lab.name(*attacker))).join(" and ");
        let [gain, loss] = [self.gain, self.loss].map(|amount| self.asset.text(lab.harness, amount));
        let loss = format!("After everybody has cashed out: {names} +{gain}, {} −{loss}.", lab.name(self.victim));
        let remedy = "Keep the sum of all claims within what the contract holds.";
        let law = Law::at_most(held, Term::Number(fair));

        let first = scenario.calls.iter().position(|call| self.attackers.contains(&call.sender))?;
        let fault = self.fault(lab, scenario, run, first);
        let proof = Proof::new(scenario.clone(), law, "an attacker takes other users' funds", loss, remedy);
        let culprit = self.deciding_write(lab, scenario, fault);
        Some(with_numbers(lab, run, Proof { culprit, ..proof.blaming(fault).starting(first) }))
    }

    /// The attackers' latest needed call that a holder does not make to enter and leave, or else their last call.
    fn fault(&self, lab: &mut Lab<'_>, scenario: &Scenario, run: &Run, first: usize) -> usize {
        let unusual = Vec::from_iter((first..=scenario.last()).rev().filter(|at| {
            let call = &scenario.calls[*at];
            self.attackers.contains(&call.sender) && self.control.steps.iter().all(|step| step.call.call != call.call)
        }));
        let mut needed = Vec::new();
        for at in unusual {
            let shorter = Scenario::new(scenario.start.clone(), without(&scenario.calls, |index, _| index == at));
            if !self.gains(lab, &shorter) {
                needed.push(at);
            }
        }
        // A payout is mostly the effect, and a call that moves nothing the cause.
        let free = needed.iter().find(|at| !lab.moves_assets(&run.records[**at]));
        free.or(needed.first()).copied().unwrap_or(scenario.last())
    }

    /// The write of a call without which the attackers do not gain.
    fn deciding_write(&self, lab: &mut Lab<'_>, scenario: &Scenario, fault: usize) -> Option<Culprit> {
        let until_fault = Scenario::new(scenario.start.clone(), scenario.calls[..=fault].to_vec());
        let run = lab.runner.run(&until_fault).filter(|_| fault < scenario.last())?;
        let mut writes = run.last().before.changes(run.end());
        writes.retain(|(account, ..)| Some(*account) != self.asset.token());
        let (account, slot, ..) = writes.into_iter().find(|&(account, slot, old, _)| {
            let undone = Intervention::Override(fault + 1, Override::Store(account, slot, old));
            !self.gains(lab, &lab.vary(scenario, &[undone]))
        })?;
        Some(Culprit::DecidingWrite { account, slot, preimages: run.preimages })
    }
}

/// Whether the attackers call only the subject, and nobody helps them: by consent, by trading with them, or by setting a price.
fn is_unaided(lab: &mut Lab<'_>, run: &Run, history: &History, attackers: &[Address]) -> bool {
    let mut has_begun = false;
    for (step, record) in history.steps.iter().zip(&run.records).filter(|(step, _)| step.succeeded) {
        let sender = step.call.sender;
        let is_aid = if attackers.contains(&sender) {
            has_begun = true;
            step.call.call.target != lab.subject.id
                || has_unseen_payment(lab, record)
                || asks_mock_authority(lab, record)
        } else {
            let pays = step.spends(sender).next().is_some();
            let is_consent = !pays && step.named.iter().any(|named| attackers.contains(named));
            is_consent || has_begun && (is_user(sender) || lab.is_setting(record))
        };
        if is_aid {
            return false;
        }
    }
    true
}
