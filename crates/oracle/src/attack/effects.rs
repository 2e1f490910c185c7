//! The effects of a call: the assets that it moved, and between which accounts.

use crate::experiment::{Asset, Ledger, Record, Transfer, magnitude};
use alloy_primitives::{Address, Log, U256};
use bellwether_evm::{
    code::PANIC_SELECTOR,
    evm::{FailureKind, Observation, Outcome, SlotWrite, Snapshot, Status},
};
use bellwether_world::{
    harness::Harness,
    input::{CallTable, FunctionKind, Transaction},
    world::users,
};

/// The largest shortfall of an amount that counts as rounding: one part in a thousand, plus a thousand units. Heuristic.
pub(crate) fn dust(amount: U256) -> U256 {
    amount / U256::from(1_000) + U256::from(1_000)
}

/// Whether a payout falls short by more than a fee or a rounding would explain: by a twentieth, and more than dust. Heuristic.
pub(crate) fn is_much_less(paid: U256, due: U256) -> bool {
    due.saturating_sub(paid) > dust(due).max(due / U256::from(20))
}

pub fn is_user(account: Address) -> bool {
    users().any(|user| user == account)
}

pub(crate) fn callee(table: &CallTable, call: &Transaction) -> Address {
    call.at.unwrap_or(table.instance(call.call.target).address)
}

/// Whether a call is plain: not a mock's return value, and without a callback or a signature.
pub(crate) fn is_plain(table: &CallTable, call: &Transaction) -> bool {
    table.function(call.call).kind != FunctionKind::Answer && call.is_plain() && !call.is_signed(table)
}

/// The first asset that an account receives from others, and how much.
pub(crate) fn received(ledger: &Ledger, account: Address) -> Option<(Asset, U256)> {
    ledger.entries().map(|(asset, ..)| (asset, ledger.taken(asset, &[account]))).find(|it| !it.1.is_zero())
}

/// The recipient, asset and amount of a payout: to the sender if it is paid, or else to the first account that is.
pub(crate) fn payout(ledger: &Ledger, sender: Address) -> Option<(Address, Asset, U256)> {
    let mut accounts = [sender].into_iter().chain(ledger.entries().map(|entry| entry.1));
    accounts.find_map(|account| received(ledger, account).map(|(asset, amount)| (account, asset, amount)))
}

/// The first asset whose balance fell for an account, and by how much.
pub(crate) fn spent(ledger: &Ledger, account: Address) -> Option<(Asset, U256)> {
    ledger
        .entries()
        .find(|entry| entry.1 == account && entry.2.is_negative())
        .map(|(asset, _, change)| (asset, magnitude(change)))
}

/// The account that loses most of an asset.
pub(crate) fn payer(ledger: &Ledger, asset: Asset) -> Option<Address> {
    ledger
        .entries()
        .filter(|entry| entry.0 == asset && entry.2.is_negative())
        .min_by_key(|entry| entry.2)
        .map(|it| it.1)
}

/// Whether a call changes storage or moves ether.
pub(crate) fn has_effect(record: &Record) -> bool {
    let Record { before, after, .. } = record;
    let differs = |it: Address| before.balance(it) != after.balance(it) || before.has_code(it) && !after.has_code(it);
    record.succeeded() && (before.touched(after).into_iter().any(differs) || !before.changes(after).is_empty())
}

/// Whether a slot looks like a hash, and so belongs to a mapping or a dynamic array.
pub(crate) fn is_entry(slot: U256) -> bool {
    slot.bit_len() > 64
}

/// Whether a call changes the storage of a token, other than its callee, that logs nothing. Mocks often have no events.
pub(crate) fn moves_silently(
    table: &CallTable,
    callee: Address,
    before: &Snapshot,
    writes: &[SlotWrite],
    logs: &[Log],
) -> bool {
    writes.iter().filter(|write| write.address != callee && logs.iter().all(|log| log.address != write.address)).any(
        |it| {
            it.value != before.slot(it.address, it.slot)
                && table.at(it.address).is_some_and(|it| table.instance(it).interface.is_token())
        },
    )
}

/// Whether a sender stands for a user. Tests often deposit as the test contract or as accounts of their own.
pub(crate) fn is_customer(harness: &Harness, account: Address) -> bool {
    is_user(account) || harness.observed_in().is_some()
}

/// Whether a call panics on overflow, division by zero or an out-of-bounds index.
pub fn panics(outcome: &Outcome) -> bool {
    outcome.status == Status::Revert
        && outcome.output.starts_with(&PANIC_SELECTOR.to_be_bytes())
        && matches!(outcome.output.last(), Some(0x11 | 0x12 | 0x32))
}

/// The first asset whose balance rose for an account, and by how much. Minting counts.
pub(crate) fn credited(ledger: &Ledger, account: Address) -> Option<(Asset, U256)> {
    ledger
        .entries()
        .find(|entry| entry.1 == account && entry.2.is_positive())
        .map(|entry| (entry.0, magnitude(entry.2)))
}

/// Whether the sender pays ether or tokens in its call, even if the call pays more back.
pub(crate) fn is_paid_for(record: &Record) -> bool {
    let call = &record.transaction;
    !call.value.is_zero()
        || Transfer::all(&record.outcome.logs).any(|it| it.from == call.sender && !it.amount.is_zero())
}

/// Whether a contract sends ether during the observed call.
pub fn sends_ether(observation: &Observation) -> bool {
    observation.failures.iter().any(|failure| matches!(failure.kind, FailureKind::CallOut { pays: true, .. }))
}
