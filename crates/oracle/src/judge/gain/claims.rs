//! Judges claims that pay more than once. A claim is an amount that a contract owes to an account, such as a reward or
//! a refund. It may be paid again in another call, within one batch, or to the next holder of a position.

use crate::{
    attack::{
        Lab, account_storage,
        calls::{sent_by, variants, with_entries},
        effects::{credited, is_customer, is_entry, is_plain, is_user, payer, payout, spent},
        numbers,
    },
    experiment::{
        Asset,
        Intervention::{self, Drop, Insert, Repeat, Replace},
        Law, Override, Record, Run, Scenario, Select, Term, map_accounts,
    },
    judge::{
        caveats::has_unseen_payment,
        judgement::{HELD, Judgement, judged},
    },
    proof::{Checked::Violated, Culprit, Proof},
};
use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{EnvStep, Transaction},
    world::STRANGER,
};
use std::collections::BTreeSet;

/// The last call repeats the previous call and pays again. The amount is owed to the recipient, not chosen by the
/// caller, and storage does not record the payout.
pub(crate) fn endless_claim(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judged(lab, |lab| check_endless_claim(lab, scenario))
}

fn check_endless_claim(lab: &mut Lab<'_>, scenario: &Scenario) -> Option<Judgement> {
    if !ends_with_repeated_call(lab, scenario) {
        return None;
    }
    let call = scenario.calls.last()?;
    let run = lab.success(scenario, &[])?;
    let claim = Claim::paid_by_last_call(lab, &run)?;
    if claim.unrecorded_payout(lab, call.clone(), claim.recipient) != Some(claim.due) {
        return HELD;
    }
    if !claim.is_entitlement(lab, call) {
        return None;
    }

    let by_stranger = Transaction { sender: STRANGER, ..call.clone() };
    let is_unrestricted = claim.unrecorded_payout(lab, by_stranger, claim.recipient).is_some();
    let has_stake = claim.has_stake_in_sequence(lab, scenario)? || claim.has_stake_in_setup(lab, scenario);
    let law = holds_no_more_than_after(lab, &run.records[scenario.last() - 1], claim.asset, claim.recipient)?;
    // A role that the setup or the deployer gave may include any number of payouts. So a restricted call counts only if
    // it pays out its sender's own claim.
    let is_own_claim = claim.holder == call.sender && (has_stake || claim.is_stored);
    if !is_unrestricted && !is_own_claim {
        return None;
    }

    let whose_claim = if claim.holder == claim.recipient {
        "its claim".to_owned()
    } else {
        format!("{}'s claim", lab.name(claim.holder))
    };
    let loss = format!(
        "{} gets {} with each call, and {whose_claim} does not fall.",
        lab.name(claim.recipient),
        claim.asset.text(lab.harness, claim.due)
    );
    let title = "a claim can be repeated";
    let remedy = "Deduct the claim before paying it.";
    let culprit = claim.unreset_slot(lab);
    Some(Violated(Proof { culprit, ..Proof::new(scenario.clone(), law, title, loss, remedy) }))
}

/// Whether a user makes the same call to the subject twice in one block. All calls must be plain.
fn ends_with_repeated_call(lab: &Lab<'_>, scenario: &Scenario) -> bool {
    let table = &lab.harness.calls;
    let [.., previous, last] = &scenario.calls[..] else { return false };
    let repetition = Transaction { env: EnvStep::default(), ..previous.clone() };
    *last == repetition
        && last.call.target == lab.subject.id
        && is_customer(lab.harness, last.sender)
        && scenario.calls.iter().all(|call| is_plain(table, call))
}

/// The payout in the last call of a run, read as the payment of a claim.
struct Claim<'r> {
    run: &'r Run,
    /// The contract that pays.
    contract: Address,
    asset: Asset,
    due: U256,
    recipient: Address,
    /// The account that the claim belongs to. A user may have its own claim paid to another wallet.
    holder: Address,
    /// Whether one of the holder's mapping entries holds the amount after the payout.
    is_stored: bool,
}

impl<'r> Claim<'r> {
    /// `None` unless the subject pays an account, at no cost to the sender, in an asset other than its own token.
    fn paid_by_last_call(lab: &mut Lab<'_>, run: &'r Run) -> Option<Self> {
        let call = &run.last().transaction;
        let ledger = lab.runner.ledger(run.last());
        if ledger.has_loss(&[call.sender]) || !call.value.is_zero() {
            return None;
        }
        let (recipient, asset, due) = payout(ledger, call.sender)?;
        let contract = payer(ledger, asset)?;
        if contract != lab.subject.address || asset.token() == Some(contract) {
            return None;
        }
        let is_redirected = is_user(call.sender)
            && call.names(recipient, &lab.harness.calls)
            && !stores_amount(run, contract, recipient, due)
            && stores_amount(run, contract, call.sender, due);
        let holder = if is_redirected { call.sender } else { recipient };
        let is_stored = stores_amount(run, contract, holder, due);
        Some(Self { run, contract, asset, due, recipient, holder, is_stored })
    }

    /// Sends `call` twice in place of the run's last call, to a contract that has enough funds. Returns the amount that
    /// the second call pays to `recipient`, or `None` if it pays nothing or storage records the payout.
    fn unrecorded_payout(&self, lab: &mut Lab<'_>, call: Transaction, recipient: Address) -> Option<U256> {
        let funding = self.funding(self.due.saturating_mul(U256::from(4)));
        let twice = lab.success(&self.run.last().scenario(), &[Replace(0, vec![call]), Repeat(0..1, 1), funding])?;
        let paid = lab.runner.ledger(twice.last()).taken(self.asset, &[recipient]);
        if paid.is_zero() || self.is_recorded_by(twice.last()) {
            return None;
        }
        Some(paid)
    }

    /// Gives the contract more of the asset before the first call.
    fn funding(&self, amount: U256) -> Intervention {
        Intervention::Override(0, Override::Fund(self.asset, self.contract, amount))
    }

    /// Whether a call changes storage that may stop a later payout. The token's own balances cannot.
    fn is_recorded_by(&self, record: &Record) -> bool {
        for (contract, slot, old, new) in record.before.changes(&record.after) {
            if self.asset.token() == Some(contract) {
                continue;
            }
            // A running total of payouts does not stop the next payout while the holder's entry is unchanged.
            let is_running_total = self.is_stored && !is_entry(slot) && differ_by(old, new, self.due);
            if !is_running_total {
                return true;
            }
        }
        false
    }

    /// Whether the amount is owed to this account: an outsider gets nothing, and no argument changes the amount.
    fn is_entitlement(&self, lab: &mut Lab<'_>, call: &Transaction) -> bool {
        let table = &lab.harness.calls;
        // The variant of an argument of 1 is 0, which pays nothing and so cannot show that the caller chose the amount.
        if self.due == U256::ONE && numbers(table, call).iter().any(|(_, number)| *number == U256::ONE) {
            return false;
        }
        let mut for_outsider = call.clone();
        map_accounts(table, &mut for_outsider, &|account| {
            if account == self.recipient || account == self.holder { STRANGER } else { account }
        });
        if self.unrecorded_payout(lab, for_outsider, STRANGER).is_some() {
            return false;
        }
        for variant in variants(table, call) {
            if self.unrecorded_payout(lab, variant, self.recipient).is_some_and(|paid| paid != self.due) {
                return false;
            }
        }
        true
    }

    /// Whether the recipient earned the claim with a payment in the scenario. `None` if the control cannot be run.
    fn has_stake_in_sequence(&self, lab: &mut Lab<'_>, scenario: &Scenario) -> Option<bool> {
        let mut payments = Vec::new();
        for (at, record) in self.run.records[..scenario.last()].iter().enumerate() {
            if record.transaction.sender == self.recipient && lab.runner.ledger(record).has_loss(&[self.recipient]) {
                payments.push(at);
            }
        }
        if payments.is_empty() {
            return Some(false);
        }
        let has_paid_subject = payments.iter().any(|at| scenario.calls[*at].call.target == lab.subject.id);
        if is_user(self.recipient) && has_paid_subject {
            return Some(true);
        }
        // Other payments are a stake only if the recipient gets nothing without them.
        let funding = self.funding(self.due.saturating_add(self.due));
        let control = lab.vary(scenario, &[Drop(Select::At(payments)), funding]);
        let unstaked = lab.runner.run(&control)?;
        Some(unstaked.records.iter().all(|record| credited(lab.runner.ledger(record), self.recipient).is_none()))
    }

    /// Whether the recipient deposited in the setup, and gets nothing once those deposits are erased from storage.
    fn has_stake_in_setup(&self, lab: &mut Lab<'_>, scenario: &Scenario) -> bool {
        let mut erasures = Vec::new();
        for deposit in lab.setup_deposits().filter(|deposit| deposit.holder == self.recipient) {
            for &(contract, slot) in &deposit.credits {
                erasures.push(erasure(contract, slot));
            }
        }
        if erasures.is_empty() {
            return false;
        }
        let Some(unstaked) = lab.success(scenario, &erasures) else { return true };
        credited(lab.runner.ledger(unstaked.last()), self.recipient).is_none()
    }

    /// The recipient's only entry that still holds the amount after its payout, and without which nothing is paid.
    fn unreset_slot(&self, lab: &mut Lab<'_>) -> Option<Culprit> {
        let mut needed_slots = Vec::new();
        for slot in self.entries_without_other_stakes(lab) {
            if self.run.end().slot(self.contract, slot) == self.due && self.payout_needs(lab, slot) {
                needed_slots.push(slot);
            }
        }
        let [slot] = needed_slots[..] else { return None };
        Some(Culprit::UnresetSlot { account: self.contract, slot, preimages: self.run.preimages.clone() })
    }

    /// The recipient's mapping entries, except those of a stake in another asset, which may equal the amount by chance.
    fn entries_without_other_stakes(&self, lab: &mut Lab<'_>) -> BTreeSet<U256> {
        let mut entries = BTreeSet::from_iter(account_storage::keys(self.recipient, &self.run.preimages));
        for record in &self.run.records {
            let Some((staked_asset, staked)) = spent(lab.runner.ledger(record), self.recipient) else { continue };
            if staked_asset == self.asset {
                continue;
            }
            entries.retain(|slot| {
                let old = record.before.slot(self.contract, *slot);
                let new = record.after.slot(self.contract, *slot);
                new.wrapping_sub(old) != staked
            });
        }
        for deposit in lab.setup_deposits() {
            if deposit.holder == self.recipient && deposit.asset != self.asset && deposit.amount == self.due {
                for (_, slot) in &deposit.credits {
                    entries.remove(slot);
                }
            }
        }
        entries
    }

    /// Whether the last call reverts or pays nothing if a slot of the contract is zero.
    fn payout_needs(&self, lab: &mut Lab<'_>, slot: U256) -> bool {
        let Some(erased) = lab.success(&self.run.last().scenario(), &[erasure(self.contract, slot)]) else {
            return true;
        };
        lab.runner.ledger(erased.last()).taken(self.asset, &[self.recipient]).is_zero()
    }
}

/// Whether one of an account's mapping entries holds `amount` after the run. A 1 may be a flag, and does not count.
fn stores_amount(run: &Run, contract: Address, account: Address, amount: U256) -> bool {
    amount > U256::ONE
        && account_storage::keys(account, &run.preimages).any(|slot| run.end().slot(contract, slot) == amount)
}

/// Whether a variable in a slot rose or fell by `amount`. It may be packed at any byte offset.
fn differ_by(old: U256, new: U256, amount: U256) -> bool {
    let differences = [old.wrapping_sub(new), new.wrapping_sub(old)];
    (0..256_usize).step_by(8).any(|shift| differences.contains(&(amount << shift)))
}

/// Sets a slot to zero before the first call.
fn erasure(contract: Address, slot: U256) -> Intervention {
    Intervention::Override(0, Override::Store(contract, slot, U256::ZERO))
}

/// The law that an account holds no more of an asset than it does after the recorded call.
fn holds_no_more_than_after(lab: &mut Lab<'_>, record: &Record, asset: Asset, account: Address) -> Option<Law> {
    let holding = Term::holding(asset, account);
    let balance = holding.value(&mut lab.runner, record)?;
    Some(Law::at_most(holding, Term::Number(balance)))
}

/// The last call passes a duplicate array entry. It pays more than two separate calls do, but records only one claim.
pub(crate) fn doubled_claim(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judged(lab, |lab| check_doubled_claim(lab, scenario))
}

fn check_doubled_claim(lab: &mut Lab<'_>, scenario: &Scenario) -> Option<Judgement> {
    let batch = scenario.calls.last()?;
    let attacker = batch.sender;
    if !is_user(attacker) || !is_plain(&lab.harness.calls, batch) {
        return None;
    }
    let single = without_duplicates(batch)?;
    let single_run = lab.success(scenario, &[Replace(scenario.last(), vec![single.clone()])])?;
    let single_ledger = lab.runner.ledger(single_run.last());
    if spent(single_ledger, attacker).is_some() {
        return None;
    }
    let (asset, due) = credited(single_ledger, attacker)?;

    let second_run = lab.after(&single_run, &single);
    let second_call_pays =
        second_run.is_some_and(|run| !lab.runner.ledger(run.last()).change(asset, attacker).is_zero());
    let Some(batch_run) = lab.success(scenario, &[]) else { return HELD };
    // If two separate calls pay twice as well, the batch is not the cause.
    if second_call_pays {
        return None;
    }
    let Some((paid_asset, paid)) = credited(lab.runner.ledger(batch_run.last()), attacker) else { return HELD };
    if paid_asset != asset || paid <= due {
        return HELD;
    }
    if internal_changes(&batch_run, attacker, asset) != internal_changes(&single_run, attacker, asset) {
        return HELD;
    }

    let law = holds_no_more_than_after(lab, single_run.last(), asset, attacker)?;
    let loss = format!(
        "{} gets {} for a claim of {}, which a second call does not pay again.",
        lab.name(attacker),
        asset.text(lab.harness, paid),
        asset.text(lab.harness, due)
    );
    let title = "a claim can be repeated within one batch";
    let remedy = "Mark each entry as used before the next.";
    Some(Violated(Proof::new(scenario.clone(), law, title, loss, remedy)))
}

/// The call with one entry in each array. `None` unless some array has duplicates, and none has different entries.
fn without_duplicates(batch: &Transaction) -> Option<Transaction> {
    for items in batch.arguments.iter().filter_map(|argument| argument.as_array()) {
        if items.iter().any(|item| *item != items[0]) {
            return None;
        }
    }
    with_entries(batch, &|_| 1).filter(|single| single != batch)
}

/// The last call's changes to an account's entries outside of the asset's token: contract, old value and new value.
fn internal_changes(run: &Run, account: Address, asset: Asset) -> Vec<(Address, U256, U256)> {
    let mut changes = account_storage::changes(account, &run.last().before, run);
    changes.retain(|(contract, ..)| asset.token() != Some(*contract));
    changes
}

/// An account claims and transfers its position. The new holder is paid for the same period, and so is the next holder.
pub(crate) fn handed_over(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judged(lab, |lab| check_handover(lab, scenario))
}

fn check_handover(lab: &mut Lab<'_>, scenario: &Scenario) -> Option<Judgement> {
    if !ends_with_handover(lab, scenario) {
        return None;
    }
    let transfer_at = scenario.last() - 1;
    let first_claim_at = transfer_at - 1;
    let holder = scenario.calls[transfer_at].sender;
    let heir = scenario.calls[scenario.last()].sender;
    let run = lab.success(scenario, &[])?;
    let (asset, due) = credited(lab.runner.ledger(&run.records[first_claim_at]), holder)?;
    let handover = Handover { scenario, transfer_at, holder, heir, asset, due };

    // The holder must give up its position. An owner that awards a prize is not debited.
    let transfer_run = lab.runner.run(&run.records[transfer_at].scenario())?;
    if !account_storage::is_debited(holder, &transfer_run) {
        return None;
    }
    if !handover.is_free(lab, transfer_run.last()) || handover.is_withdrawal(lab, &run) {
        return None;
    }
    if !handover.pays_claim(lab, &run) {
        return HELD;
    }
    if has_unseen_payment(lab, run.last()) {
        return None;
    }

    let multiplies_claim = handover.multiplies_claim(lab, &run);
    let law = holds_no_more_than_after(lab, transfer_run.last(), asset, heir)?;
    if !multiplies_claim {
        return None;
    }
    let loss = format!(
        "{} claims {}, and each account that gets its position can claim again.",
        lab.name(holder),
        asset.text(lab.harness, due)
    );
    let title = "a claim can be repeated from another account";
    let remedy = "Settle both accounts before their positions change.";
    Some(Violated(Proof::new(scenario.clone(), law, title, loss, remedy).blaming(transfer_at)))
}

/// Whether the last three calls may be a claim, its sender's transfer and another account's claim, all in one block.
/// All calls must be plain.
fn ends_with_handover(lab: &Lab<'_>, scenario: &Scenario) -> bool {
    let table = &lab.harness.calls;
    let [.., first_claim, transfer, second_claim] = &scenario.calls[..] else { return false };
    for call in [transfer, second_claim] {
        if call.env != EnvStep::default() || call.call.target != lab.subject.id {
            return false;
        }
    }
    transfer.sender == first_claim.sender
        && second_claim.sender != first_claim.sender
        && second_claim.call == first_claim.call
        && scenario.calls.iter().all(|call| is_plain(table, call))
}

/// A scenario that ends with the holder's claim, the transfer of its position to the heir, and the heir's claim.
struct Handover<'s> {
    scenario: &'s Scenario,
    transfer_at: usize,
    holder: Address,
    heir: Address,
    asset: Asset,
    /// The amount that the holder's own claim paid.
    due: U256,
}

impl Handover<'_> {
    /// Whether the transfer costs the holder nothing but its position.
    fn is_free(&self, lab: &mut Lab<'_>, transfer: &Record) -> bool {
        let ledger = lab.runner.ledger(transfer);
        if ledger.change(self.asset, self.holder).is_negative() {
            return false;
        }
        // A token that does not go to the heir buys it a new position, as a deposit of WETH does for ether.
        spent(ledger, self.holder).is_none_or(|(token, _)| ledger.change(token, self.heir).is_positive())
    }

    /// Whether the heir only withdraws a balance: the transfer or its own call passes the amount, and it is debited.
    fn is_withdrawal(&self, lab: &Lab<'_>, run: &Run) -> bool {
        let table = &lab.harness.calls;
        let mut arguments = self.scenario.calls[self.transfer_at..].iter().flat_map(|call| numbers(table, call));
        arguments.any(|(_, number)| number == self.due) && account_storage::is_debited(self.heir, run)
    }

    /// Whether the last call pays its sender more than half of the holder's claim, at no cost.
    fn pays_claim(&self, lab: &mut Lab<'_>, run: &Run) -> bool {
        let sender = run.last().transaction.sender;
        let ledger = lab.runner.ledger(run.last());
        let Some((asset, paid)) = credited(ledger, sender) else { return false };
        asset == self.asset && paid > self.due >> 1 && !ledger.has_loss(&[sender])
    }

    /// Whether the last call succeeds and pays the claim after these interventions.
    fn pays_claim_after(&self, lab: &mut Lab<'_>, interventions: &[Intervention]) -> bool {
        let Some(run) = lab.success(self.scenario, interventions) else { return false };
        self.pays_claim(lab, &run)
    }

    /// Whether each transfer creates a new claim: without the transfer neither account is paid again, and after one
    /// more transfer a third account is paid too.
    fn multiplies_claim(&self, lab: &mut Lab<'_>, run: &Run) -> bool {
        let table = &lab.harness.calls;
        let claim_at = self.scenario.last();
        let without_transfer = Drop(Select::At(vec![self.transfer_at]));
        if self.pays_claim_after(lab, std::slice::from_ref(&without_transfer)) {
            return false;
        }
        let claim_by_holder = sent_by(table, &self.scenario.calls[claim_at], self.holder);
        if self.pays_claim_after(lab, &[Replace(claim_at, vec![claim_by_holder]), without_transfer]) {
            return false;
        }

        let mut next_round = self.scenario.calls[self.transfer_at..].to_vec();
        for call in &mut next_round {
            map_accounts(table, call, &|account| self.successor(account));
        }
        let mut interventions = vec![Insert(claim_at + 1, next_round)];
        if let Some(contract) = payer(lab.runner.ledger(run.last()), self.asset) {
            interventions.push(Intervention::Override(claim_at, Override::Fund(self.asset, contract, self.due << 1)));
        }
        self.pays_claim_after(lab, &interventions)
    }

    /// The account that takes the part of `account` when the heir passes the position on.
    fn successor(&self, account: Address) -> Address {
        if account == self.holder {
            self.heir
        } else if account == self.heir {
            STRANGER
        } else {
            account
        }
    }
}
