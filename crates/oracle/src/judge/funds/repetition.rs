//! A cash-out never ends: with ample funds in the contract, the same free calls pay again and again, in one block. Either one call
//! is repeated and nothing records its payout, or a position goes from account to account and pays each of them.

use super::{judge_as_planned, pays_no_more};
use crate::{
    attack::{
        Lab, account_storage,
        calls::{is_named, sent_by, sized, variants},
        effects::{dust, is_customer, is_entry, is_user, payer, payout},
        numbers,
    },
    experiment::{Asset, Run, Scenario, map_accounts},
    funds::{
        cash_out::{CashOut, Exits},
        history::{History, Step},
    },
    judge::{
        caveats::has_unseen_payment,
        judgement::{Judgement, judged},
    },
    proof::{Checked::Violated, Culprit, Proof},
};
use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{EnvStep, Transaction},
    world::STRANGER,
};
use std::collections::BTreeSet;

/// The power of two by which a payout is multiplied to give the contract ample funds.
const AMPLE_BITS: usize = 2;

/// The last call pays for the second time.
pub(crate) fn judge(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    let [.., previous, last] = &scenario.calls[..] else { return Judgement::NotApplicable };
    let is_repeated = *last == Transaction { env: EnvStep::default(), ..previous.clone() };
    let is_handed_over = previous.sender != last.sender
        && [previous, last].iter().all(|call| call.env == EnvStep::default() && call.call.target == lab.subject.id);
    if is_repeated {
        // No constructor argument explains a claim that is never deducted.
        let endless = judged(lab, |lab| {
            let run = super::plain_run(lab, scenario)?;
            Payout::of(lab, scenario, &run)?.endless_claim(lab).map(Violated)
        });
        endless.or_try(|| {
            judge_as_planned(lab, scenario, |lab, scenario, run| Payout::of(lab, scenario, run)?.free_dust(lab))
        })
    } else if is_handed_over {
        judge_as_planned(lab, scenario, |lab, scenario, run| Payout::of(lab, scenario, run)?.handover(lab))
    } else {
        Judgement::NotApplicable
    }
}

/// What the last call of a run pays an account, at no cost to its sender.
struct Payout<'a> {
    scenario: &'a Scenario,
    run: &'a Run,
    /// The calls before it, with ample funds in the contract.
    before: History,
    recipient: Address,
    asset: Asset,
    due: U256,
}

impl<'a> Payout<'a> {
    fn of(lab: &mut Lab<'_>, scenario: &'a Scenario, run: &'a Run) -> Option<Self> {
        let (call, ledger) = (&run.last().transaction, lab.runner.ledger(run.last()));
        let is_free = run.succeeded() && call.value.is_zero() && !ledger.has_loss(&[call.sender]);
        if !is_free || call.call.target != lab.subject.id || !is_customer(lab.harness, call.sender) {
            return None;
        }
        let before = History::of(lab, run, scenario.last());
        let Some((recipient, asset, due)) = payout(ledger, call.sender) else {
            // A reward may be minted.
            let (asset, due) = History::of_all(lab, run).last().gains(call.sender).next()?;
            return Some(Self { scenario, run, before, recipient: call.sender, asset, due });
        };
        let before = before.funded(lab, asset, payer(ledger, asset)?, due.saturating_shl(AMPLE_BITS))?;
        Some(Self { scenario, run, before, recipient, asset, due })
    }

    fn call(&self) -> &'a Transaction {
        &self.run.last().transaction
    }

    /// The amount is owed to one account, and paying it does not lower the claim.
    fn endless_claim(&self, lab: &mut Lab<'_>) -> Option<Proof> {
        let (table, call, contract) = (&lab.harness.calls, self.call(), lab.subject.address);
        if payer(lab.runner.ledger(self.run.last()), self.asset) != Some(contract)
            || self.asset.token() == Some(contract)
        {
            return None;
        }
        // A user may have its own claim paid to another wallet.
        let stores_due = |account| !self.entries_with_due(lab, account).is_empty();
        let is_redirected = is_user(call.sender)
            && call.names(self.recipient, table)
            && !stores_due(self.recipient)
            && stores_due(call.sender);
        let holder = if is_redirected { call.sender } else { self.recipient };
        let is_stored = stores_due(holder);
        let unrecorded = |lab: &mut Lab<'_>, call, recipient| self.unrecorded(lab, call, recipient, is_stored);
        unrecorded(lab, call.clone(), self.recipient).filter(|paid| *paid == self.due)?;

        let mut for_outsider = call.clone();
        map_accounts(table, &mut for_outsider, &|it| if it == self.recipient || it == holder { STRANGER } else { it });
        // The variant of an argument of 1 is 0, which pays nothing and so cannot show that the caller chose the amount.
        let is_chosen = self.due == U256::ONE && self.is_argument(lab)
            || variants(table, call)
                .any(|other| unrecorded(lab, other, self.recipient).is_some_and(|paid| paid != self.due));
        if is_chosen || unrecorded(lab, for_outsider, STRANGER).is_some() {
            return None;
        }
        // A role may include any number of payouts. So a restricted call counts only if it pays out its sender's own claim.
        let is_open = unrecorded(lab, Transaction { sender: STRANGER, ..call.clone() }, self.recipient).is_some();
        if !(is_open || holder == call.sender && (is_stored || self.has_stake(lab))) {
            return None;
        }

        let claim = if is_redirected { format!("{}'s claim", lab.name(holder)) } else { "its claim".to_owned() };
        let due = self.asset.text(lab.harness, self.due);
        let loss = format!("{} gets {due} with each call, and {claim} does not fall.", lab.name(self.recipient));
        let proof = self.proof(lab, "a claim can be repeated", loss, "Deduct the claim before paying it.")?;
        Some(Proof { culprit: self.unreset_slot(lab), ..proof })
    }

    /// An account without a position gets dust. For a larger amount, the same function refuses it, and debits a depositor.
    fn free_dust(&self, lab: &mut Lab<'_>) -> Option<Proof> {
        let (call, attacker) = (self.call(), self.recipient);
        let is_outsider = call.sender == attacker
            && is_user(attacker)
            && self.before.steps_of(attacker).count() == 1
            && !is_named(&lab.harness.calls, self.scenario, attacker);
        if !is_outsider || !self.is_argument(lab) || has_unseen_payment(lab, self.run.last()) {
            return None;
        }
        let own_changes = account_storage::changes(attacker, &self.scenario.start, self.run);
        if own_changes.iter().any(|(contract, ..)| Some(*contract) != self.asset.token()) {
            return None;
        }
        let (end, function) = (History::of_all(lab, self.run), BTreeSet::from([call.call]));
        let mut depositors =
            end.accounts().into_iter().filter(|account| end.ledger.change(self.asset, *account).is_negative());
        depositors.find(|depositor| {
            let Some(left) = CashOut::IMPATIENT.through(Exits::Known(&function)).run(lab, &end, &[*depositor]) else {
                return false;
            };
            let Some(exit) = left.steps.get(end.steps.len()) else { return false };
            let paid = exit.pays(self.asset, *depositor);
            exit.debits && paid > dust(self.due) && end.then(lab, sized(lab, call, paid)).is_none()
        })?;
        let due = self.asset.text(lab.harness, self.due);
        let loss = format!("{} has no position, and gets {due} with each call.", lab.name(attacker));
        Some(
            self.proof(lab, "a small withdrawal is free", loss, "Round the debit up.")?
                .starting(self.scenario.last() - 1),
        )
    }

    /// The holder has claimed and transferred its position. The new holder is paid for the same period, and so is the next one.
    fn handover(&self, lab: &mut Lab<'_>) -> Option<Proof> {
        let [.., claim, transfer] = &self.before.steps[..] else { return None };
        let (table, holder, heir) = (&lab.harness.calls, transfer.call.sender, self.call().sender);
        let claimed = claim.pays(self.asset, holder);
        let is_same_claim = claim.call.sender == holder && claim.call.call == self.call().call && !claimed.is_zero();
        // A token that does not go to the heir buys it a new position, as a deposit of WETH does for ether.
        let is_free = transfer.spends(holder).all(|spent| spent != self.asset && !transfer.pays(spent, heir).is_zero());
        let transfer_at = self.scenario.last() - 1;
        if !is_same_claim || !is_free || self.recipient != heir || self.due <= claimed >> 1 {
            return None;
        }
        // An owner that awards a prize is not debited, and an heir that is debited by the amount only withdraws a balance.
        let transfer_run = lab.runner.run(&self.run.records[transfer_at].scenario())?;
        let mut arguments = [&transfer.call, self.call()].into_iter().flat_map(|call| numbers(table, call));
        let is_withdrawal =
            arguments.any(|(_, number)| number == claimed) && account_storage::is_debited(heir, self.run);
        if !account_storage::is_debited(holder, &transfer_run)
            || is_withdrawal
            || has_unseen_payment(lab, self.run.last())
        {
            return None;
        }

        let pays = |history: Option<History>, account| {
            history.is_some_and(|end| end.last().pays(self.asset, account) > claimed >> 1 && !end.last().is_payment())
        };
        let untransferred = History::of(lab, self.run, transfer_at);
        if [holder, heir].into_iter().any(|it| pays(untransferred.then(lab, sent_by(table, self.call(), it)), it)) {
            return None;
        }
        let mut next_round = [transfer.call.clone(), self.call().clone()];
        let successor = |it| {
            if it == holder {
                heir
            } else if it == heir {
                STRANGER
            } else {
                it
            }
        };
        next_round.iter_mut().for_each(|call| map_accounts(table, call, &successor));
        if !pays(self.before.then(lab, self.call().clone())?.replay(lab, &next_round), STRANGER) {
            return None;
        }
        let claimed = self.asset.text(lab.harness, claimed);
        let loss =
            format!("{} claims {claimed}, and each account that gets its position can claim again.", lab.name(holder));
        let (title, remedy) =
            ("a claim can be repeated from another account", "Settle both accounts before their positions change.");
        Some(self.proof(lab, title, loss, remedy)?.blaming(transfer_at))
    }

    /// Sends a call twice in place of the last one. Returns what the second pays an account, unless storage records that.
    /// While the claim `is_stored` in the holder's entry, a running total of payouts does not stop the next one.
    fn unrecorded(&self, lab: &mut Lab<'_>, call: Transaction, recipient: Address, is_stored: bool) -> Option<U256> {
        let once = self.before.replay(lab, std::slice::from_ref(&call))?;
        let twice = once.then(lab, call)?;
        let mut changes = once.state.changes(&twice.state).into_iter();
        let is_recorded = changes.any(|(contract, slot, old, new)| {
            let is_total = is_stored && !is_entry(slot) && differ_by(old, new, self.due);
            Some(contract) != self.asset.token() && !is_total
        });
        Some(twice.last().ledger.taken(self.asset, &[recipient])).filter(|paid| !paid.is_zero() && !is_recorded)
    }

    fn is_argument(&self, lab: &Lab<'_>) -> bool {
        numbers(&lab.harness.calls, self.call()).iter().any(|(_, number)| *number == self.due)
    }

    /// Whether the recipient has paid for its claim. Any payment of a user to the subject counts.
    fn has_stake(&self, lab: &mut Lab<'_>) -> bool {
        let payments = self.before.steps_of(self.recipient).filter(|step| step.spends(self.recipient).next().is_some());
        let credits = Vec::from_iter(payments.clone().flat_map(Step::entries));
        is_user(self.recipient) && payments.clone().any(|step| step.call.call.target == lab.subject.id)
            || !credits.is_empty() && self.needs(lab, &credits)
    }

    /// Whether the last call pays nothing if some slots are zero.
    fn needs(&self, lab: &mut Lab<'_>, slots: &[(Address, U256)]) -> bool {
        let erased = self.before.erasing(slots.iter().copied()).then(lab, self.call().clone());
        erased.is_none_or(|end| end.last().pays(self.asset, self.recipient).is_zero())
    }

    /// The account's entries in the subject that hold the amount after its payout. A 1 may be a flag, and does not count.
    fn entries_with_due(&self, lab: &Lab<'_>, account: Address) -> Vec<U256> {
        let holds_due =
            |slot: &U256| self.due > U256::ONE && self.run.end().slot(lab.subject.address, *slot) == self.due;
        account_storage::keys(account, &self.run.preimages).filter(holds_due).collect()
    }

    /// The only such entry of the recipient that the payout needs. A stake in another asset may equal the amount by chance.
    fn unreset_slot(&self, lab: &mut Lab<'_>) -> Option<Culprit> {
        let account = lab.subject.address;
        let stakes =
            self.before.steps_of(self.recipient).filter(|step| step.spends(self.recipient).any(|it| it != self.asset));
        let staked = Vec::from_iter(stakes.flat_map(Step::entries));
        let mut slots = self.entries_with_due(lab, self.recipient);
        slots.sort();
        slots.dedup();
        slots.retain(|slot| !staked.contains(&(account, *slot)) && self.needs(lab, &[(account, *slot)]));
        let [slot] = slots[..] else { return None };
        Some(Culprit::UnresetSlot { account, slot, preimages: self.run.preimages.clone() })
    }

    fn proof(&self, lab: &mut Lab<'_>, title: &'static str, loss: String, remedy: &'static str) -> Option<Proof> {
        let law = pays_no_more(lab, self.run, self.asset, self.recipient, self.due)?;
        Some(Proof::new(self.scenario.clone(), law, title, loss, remedy))
    }
}

/// Whether a variable in a slot rose or fell by `amount`. It may be packed at any byte offset.
fn differ_by(old: U256, new: U256, amount: U256) -> bool {
    let differences = [old.wrapping_sub(new), new.wrapping_sub(old)];
    (0..256_usize).step_by(8).any(|shift| differences.contains(&(amount << shift)))
}
