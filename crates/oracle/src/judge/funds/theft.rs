//! Theft: the attackers end with more than without their calls, and a holder who did nothing can cash out less.

use super::{fuzzed_setting, is_compensated, judge_as_planned};
use crate::{
    attack::{
        Lab,
        effects::{dust, is_much_less, is_user, payer},
        numbers,
    },
    experiment::{Amount, Asset, Intervention, Law, Override, Run, Scenario, Term, magnitude},
    funds::{
        cash_out::{CashOut, Enablers, Exits, withdrawable},
        history::{History, Step},
    },
    judge::{caveats::has_unseen_payment, judgement::Judgement, privilege::asks_mock_authority},
    proof::{Culprit, Proof},
};
use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{EnvStep, Transaction, without_calls},
    world::{is_deployer, users},
};
use std::{collections::BTreeSet, sync::Arc};

/// The power of two by which a deposit is multiplied to give a contract ample funds.
const AMPLE_BITS: usize = 16;

/// The last call is an attacker's payout.
pub(crate) fn judge(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judge_as_planned(lab, scenario, |lab, scenario, run| {
        let sender = Some(run.last().transaction.sender).filter(|sender| is_user(*sender) && run.succeeded())?;
        let total = lab.runner.total(run);
        let partners = users().filter(|user| *user != sender && scenario.calls.iter().any(|call| call.sender == *user));
        let teams = std::iter::once(vec![sender]).chain(partners.map(|partner| vec![sender, partner]));
        let mut ahead = teams.filter(|team| {
            !total.has_loss(team) && total.entries().any(|(asset, ..)| !total.taken(asset, team).is_zero())
        });
        ahead.find_map(|attackers| Theft::of(lab, run, attackers))?.proof(lab, scenario, run)
    })
}

/// Whether a user who has only deposited an asset can withdraw all of it, but not after the calls that the run's last sender makes
/// from an index on.
pub(crate) fn leaves_depositor_short(lab: &mut Lab<'_>, run: &Run, from: usize, asset: Asset) -> bool {
    let attacker = run.last().transaction.sender;
    let actual = History::of_all(lab, run);
    let honest_calls = without_calls(&actual.calls(), |at, call| at >= from && call.sender == attacker);
    let Some(honest) = History::of(lab, run, 0).replay(lab, &honest_calls) else { return false };
    let mut depositors = honest.accounts().into_iter().filter(|account| {
        let pays_other = honest
            .assets()
            .into_iter()
            .any(|other| other != asset && honest.ledger.change(other, *account).is_negative());
        *account != attacker
            && !is_deployer(*account)
            && honest.is_passive(*account)
            && !pays_other
            && !actual.may_consent(*account)
    });
    depositors.any(|depositor| {
        let principal = magnitude(honest.ledger.change(asset, depositor).min(Amount::ZERO));
        !principal.is_zero()
            && withdrawable(lab, &honest, depositor, asset, Exits::Claims).is_some_and(|amount| amount >= principal)
            && withdrawable(lab, &actual, depositor, asset, Exits::Claims).is_some_and(|amount| amount < principal)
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
    /// The history without the attackers' calls, and the same after the victim's cash-out.
    honest: History,
    control: History,
}

impl Theft {
    fn of(lab: &mut Lab<'_>, run: &Run, attackers: Vec<Address>) -> Option<Self> {
        let actual = History::of_all(lab, run);
        let mut victims = actual.accounts();
        victims.retain(|account| {
            !attackers.contains(account)
                && !is_deployer(*account)
                && actual.is_passive(*account)
                && !actual.may_consent(*account)
        });
        if victims.is_empty() || !is_unaided(lab, run, &actual, &attackers) {
            return None;
        }
        let honest_calls = without_calls(&actual.calls(), |_, call| attackers.contains(&call.sender));
        let start = History::of(lab, run, 0);
        let honest = start.replay(lab, &honest_calls)?;
        let others = actual.steps.iter().filter(|step| !attackers.contains(&step.call.sender));
        if !others.map(|step| step.succeeded).eq(honest.steps.iter().map(|step| step.succeeded)) {
            return None;
        }

        // A gift of one asset must not hide that the attackers have traded it for another.
        let has_traded = |asset| {
            actual.ledger.net(asset, &attackers) < honest.ledger.net(asset, &attackers)
                && !honest.is_receipt(asset, attackers[0])
        };
        if actual.assets().into_iter().any(has_traded) {
            return None;
        }

        let patient = CashOut::patient(&honest, Enablers::Own);
        let mut beneficiaries = attackers.clone();
        beneficiaries.retain(|attacker| honest.steps_of(*attacker).next().is_some());
        let paid_out = patient.run(lab, &honest, &beneficiaries)?;
        let mut gained = actual.assets();
        gained.retain(|asset| !actual.ledger.taken(*asset, &attackers).is_zero());
        for victim in victims {
            let control = patient.finish(lab, &paid_out, &[victim])?;
            if takes_gift_back(&control, paid_out.steps.len(), victim) {
                continue;
            }
            let robbed = patient.run(lab, &actual, &[victim])?;
            for &asset in &gained {
                let due = control.paid_since(honest.steps.len(), asset, &[victim]);
                let paid = robbed.paid_since(actual.steps.len(), asset, &[victim]);
                let Some(gain) = actual.gain_over(&control, &attackers, asset, due) else { continue };
                if !is_much_less(paid, due) {
                    continue;
                }
                let theft = Self {
                    attackers: attackers.clone(),
                    victim,
                    asset,
                    fair: control.ledger.net(asset, &attackers).max(Amount::ZERO),
                    gain,
                    loss: due - paid,
                    honest: honest.clone(),
                    control: control.clone(),
                };
                if theft.is_own_claim(lab, &start) == Some(true)
                    && theft.takes_deposit(lab, &actual, &robbed)
                    && !theft.is_unfunded_yield(lab, &actual)
                {
                    return Some(theft);
                }
            }
        }
        None
    }

    /// What the victim cashes out without the attack.
    fn due(&self) -> U256 {
        self.control.paid_since(self.honest.steps.len(), self.asset, &[self.victim])
    }

    /// Whether the victim's exits pay it because of its deposits. A sweep or a loan also pays it if the funds are a donation.
    fn is_own_claim(&self, lab: &mut Lab<'_>, start: &History) -> Option<bool> {
        let (honest, due) = (&self.honest, self.due());
        let is_deposit =
            |at: usize, _: &Transaction| honest.steps[at].concerns(self.victim) && honest.steps[at].is_payment();
        let without_deposits =
            start.without_setup_credits(self.victim).replay(lab, &without_calls(&honest.calls(), is_deposit))?;
        let exits = &self.control.calls()[honest.steps.len()..];
        let end = self.funded(lab, &without_deposits, due)?.replay(lab, exits)?;
        Some(is_much_less(end.paid_since(without_deposits.steps.len(), self.asset, &[self.victim]), due))
    }

    /// Whether the victim loses a deposit that is still recorded. A reward may be shared, and a bet may be lost.
    fn takes_deposit(&self, lab: &mut Lab<'_>, actual: &History, robbed: &History) -> bool {
        let Self { asset, victim, .. } = *self;
        let due = self.due();
        let mut own = actual.steps_of(victim).filter(|step| !self.attackers.contains(&step.call.sender));
        let is_gift = own.clone().any(|step| step.call.sender != victim && grants(lab, step, asset));
        let is_principal = robbed.ledger.change(asset, victim).is_negative();
        if !is_gift && !is_principal || is_compensated(robbed, &self.control, &[victim], asset) {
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
    fn is_unfunded_yield(&self, lab: &mut Lab<'_>, actual: &History) -> bool {
        let honest = &self.honest;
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

    /// Whether the victim would cash out no more if the contract had ample funds. The owner's settings then promise nothing absurd.
    fn is_fully_backed(&self, lab: &mut Lab<'_>) -> bool {
        let due = self.due();
        self.paid_with(lab, &self.honest, due.saturating_shl(AMPLE_BITS)).is_some_and(|paid| !is_much_less(due, paid))
    }

    /// The history with more of the asset in the contract that pays the victim.
    fn funded(&self, lab: &mut Lab<'_>, history: &History, extra: U256) -> Option<History> {
        let payout = self.control.steps.iter().rfind(|step| !step.pays(self.asset, self.victim).is_zero())?;
        history.funded(lab, self.asset, payer(&payout.ledger, self.asset)?, extra)
    }

    /// What the victim cashes out after a history, if the contract that pays it has more.
    fn paid_with(&self, lab: &mut Lab<'_>, history: &History, extra: U256) -> Option<U256> {
        let funded = self.funded(lab, history, extra)?;
        // With other calls than its usual ones, the victim could use the bug too.
        let usual = BTreeSet::from_iter(self.control.steps.iter().map(|step| step.call.call));
        let end = CashOut::patient(history, Enablers::Known(&usual)).through(Exits::Known(&usual)).run(
            lab,
            &funded,
            &[self.victim],
        )?;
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
        let mut proof = Proof { culprit, ..proof.blaming(fault).starting(first) };
        if let Some(setting) = fuzzed_setting(lab, run)
            && !self.is_fully_backed(lab)
        {
            proof.assume(setting);
        }
        Some(proof)
    }

    /// The attackers' latest needed call that a holder does not make to enter and leave, or else their last call.
    fn fault(&self, lab: &mut Lab<'_>, scenario: &Scenario, run: &Run, first: usize) -> usize {
        let unusual = Vec::from_iter((first..=scenario.last()).rev().filter(|at| {
            let call = &scenario.calls[*at];
            self.attackers.contains(&call.sender) && self.control.steps.iter().all(|step| step.call.call != call.call)
        }));
        let mut needed = Vec::new();
        for at in unusual {
            let shorter = Scenario::new(scenario.start.clone(), without_calls(&scenario.calls, |index, _| index == at));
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

/// Whether an account has paid in for another, and needs an enabler to cash out from a step on. That may be the attack itself.
fn takes_gift_back(control: &History, from: usize, account: Address) -> bool {
    let (before, exits) = control.steps.split_at(from);
    before.iter().any(|step| step.call.sender == account && step.is_payment() && !step.named.is_empty())
        && exits.iter().any(|step| step.call.sender == account && !step.is_payout_to(account))
}

/// Whether a step pays an asset in, or is a call of the owner that passes an amount.
fn grants(lab: &Lab<'_>, step: &Step, asset: Asset) -> bool {
    step.spends(step.call.sender).any(|spent| spent == asset) || is_award(lab, step)
}

/// Whether the owner passes an amount for an account.
fn is_award(lab: &Lab<'_>, step: &Step) -> bool {
    let has_amount = numbers(&lab.harness.calls, &step.call).iter().any(|(_, number)| *number > dust(U256::ZERO));
    is_deployer(step.call.sender) && !step.named.is_empty() && has_amount
}

/// Whether the attackers use only the subject, and nobody helps them: by consent, by trading with them, or by setting a price.
fn is_unaided(lab: &mut Lab<'_>, run: &Run, history: &History, attackers: &[Address]) -> bool {
    let names_attacker = |step: &Step| step.named.iter().any(|named| attackers.contains(named));
    let mut has_begun = false;
    for (step, record) in history.steps.iter().zip(&run.records).filter(|(step, _)| step.succeeded) {
        let sender = step.call.sender;
        let is_aid = if !attackers.contains(&sender) {
            // An award gives no privilege if another account has got one too.
            let is_of_others = |other: &Arc<Step>| {
                other.call.call == step.call.call && !other.named.is_empty() && !names_attacker(other)
            };
            let is_ordinary = step.is_payment() || is_award(lab, step) && history.steps.iter().any(is_of_others);
            names_attacker(step) && !is_ordinary || has_begun && (!is_deployer(sender) || lab.is_setting(record))
        } else if lab.subject.is_of_other_token(step.call.call) {
            // An approval or a donation.
            let is_mint = step.ledger.entries().next().is_some() && !step.is_payment();
            is_mint || !step.call.names(lab.subject.address, &lab.harness.calls)
        } else {
            has_begun = true;
            step.call.call.target != lab.subject.id
                || has_unseen_payment(lab, record)
                || asks_mock_authority(lab, record)
        };
        if is_aid {
            return false;
        }
    }
    true
}
