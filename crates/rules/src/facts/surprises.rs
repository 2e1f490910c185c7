//! What is surprising about a call that any account can make. Each is a common result of a missing access check.

use super::{
    names::{Names, word},
    replayer::Run,
};
use crate::{effect::Write, terms::Sort};
use alloy_primitives::Address;

/// `names` is of a successful run by an account that had no part in the example.
pub(super) fn of_open_call(names: Names<'_>) -> Option<String> {
    changed_entry(names).or_else(|| changed_setting(names)).or_else(|| payout(names))
}

/// An entry of another account that the call clears, lowers or overwrites.
fn changed_entry(names: Names<'_>) -> Option<String> {
    let is_credit = |write: &Write| sort(names, write) == Sort::Number && write.new > write.old;
    names.run.writes().iter().filter(|write| !is_credit(write)).find_map(|write| {
        let holder = holder(names, write)?;
        let name = names.cell(&write.cell, write.old).text;
        let record = name.rsplit_once("].").map_or_else(|| name.clone(), |(record, _)| format!("{record}]"));
        let verb = if write.new.is_zero() { "clear" } else { "change" };
        Some(format!("anyone can {verb} {}'s `{record}`", names.account(holder)))
    })
}

/// The other account that an entry belongs to: one of its keys, or the account that is stored under the same keys.
fn holder(names: Names<'_>, write: &Write) -> Option<Address> {
    let (run, keys) = (names.run, &write.cell.keys);
    let read = run.read.iter().map(|(cell, value)| (cell, *value));
    let cells = read.chain(run.writes().iter().map(|write| (&write.cell, write.old)));
    let stored = cells.filter(|(cell, _)| !keys.is_empty() && cell.keys == *keys);
    let stored = stored.filter(|(cell, _)| names.reader.terms.get(cell.term).sort() == Sort::Account);
    let words = Vec::from_iter(keys.iter().copied().chain(stored.map(|(_, value)| value)));
    let sender = run.last().sender;
    if words.contains(&word(sender)) {
        return None;
    }
    names.reader.harness.senders().into_iter().find(|account| words.contains(&word(*account)))
}

/// A variable without keys that a call overwrites with one of its inputs, for free.
fn changed_setting(names: Names<'_>) -> Option<String> {
    let writes = names.run.writes();
    if moves_assets(names.run) || writes.iter().any(|write| !write.cell.keys.is_empty()) {
        return None;
    }
    let is_input = |write: &&Write| match sort(names, write) {
        Sort::Account => names.input(write.new, true).is_some(),
        Sort::Number => names.input(write.new, false).is_some(),
        _ => true,
    };
    let write = writes.iter().find(is_input)?;
    Some(format!("anyone can set `{}`", names.cell(&write.cell, write.old).text))
}

/// An asset that the contract pays to the caller, who gives nothing and has no entry that changes.
fn payout(names: Names<'_>) -> Option<String> {
    let (run, sender) = (names.run, names.run.last().sender);
    let own = Vec::from_iter(run.ledger.entries().filter(|(_, account, _)| *account == sender));
    if own.iter().any(|(.., change)| change.is_negative()) || run.writes().iter().any(|it| !it.cell.keys.is_empty()) {
        return None;
    }
    let (asset, ..) = own.iter().find(|(asset, ..)| run.ledger.change(*asset, names.reader.account).is_negative())?;
    Some(format!("anyone can take the contract's {}", asset.name(names.reader.harness)))
}

fn moves_assets(run: &Run) -> bool {
    run.ledger.entries().next().is_some()
}

fn sort(names: Names<'_>, write: &Write) -> Sort {
    names.reader.terms.get(write.cell.term).sort()
}
