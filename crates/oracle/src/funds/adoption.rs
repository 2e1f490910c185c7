//! Turns a sequence of the fuzzer into calls of the holder and the owner.

use super::{base::HOLDER, history::History};
use crate::{
    attack::{
        Lab,
        effects::{is_plain, is_user},
    },
    experiment::map_accounts,
};
use bellwether_world::{
    input::{EnvStep, Transaction},
    world::World,
};

/// The calls and waits without which the last call of a sequence moves no funds. The holder sends that call, and those of all
/// users.
pub(super) fn for_holder(lab: &mut Lab<'_>, start: &History, calls: &[Transaction]) -> Option<Vec<Transaction>> {
    let (table, last) = (&lab.harness.calls, calls.last()?);
    let moves_funds = |lab: &mut Lab<'_>, calls: &[Transaction]| {
        start.replay(lab, calls).is_some_and(|end| end.last().ledger.entries().any(|entry| entry.1 == HOLDER))
    };
    let mut calls = Vec::from_iter(calls.iter().filter(|call| is_plain(table, call)).cloned());
    let last_index = calls.len().checked_sub(1)?;
    for (index, call) in calls.iter_mut().enumerate() {
        // The owner may have made a grant to itself.
        let is_of_owner = call.sender == World::owner() && index < last_index;
        map_accounts(table, call, &|account| if is_user(account) || account == last.sender { HOLDER } else { account });
        if is_of_owner {
            call.sender = World::owner();
        }
    }
    if !moves_funds(lab, &calls) {
        return None;
    }

    for index in (0..calls.len()).rev() {
        let mut shorter = calls.clone();
        shorter.remove(index);
        let mut at_once = calls.clone();
        at_once[index].env = EnvStep::default();
        if index < last_index && moves_funds(lab, &shorter) {
            calls = shorter;
        } else if at_once != calls && moves_funds(lab, &at_once) {
            calls = at_once;
        }
    }
    Some(calls)
}
