//! Makes the histories in which everybody else leaves before a holder does.

use super::{cash_out::CashOut, history::History};
use crate::{
    attack::{Lab, Ordinary, account_storage, calls::sent_by, effects::received},
    experiment::Scenario,
};
use alloy_primitives::Address;
use bellwether_world::{input::Transaction, world::World};

/// If the last call of a sequence is a withdrawal: the attacker takes the same position, and everybody else leaves first.
pub(crate) fn before_withdrawal(lab: &mut Lab<'_>, ordinary: &Ordinary) -> Vec<Scenario> {
    let Ordinary { scenario, run, attacker } = ordinary;
    let holder = ordinary.last().sender;
    if received(lab.runner.ledger(run.last()), holder).is_none() || !account_storage::is_debited(holder, run) {
        return Vec::new();
    }
    let start = History::of(lab, run, 0);
    let runs = bank_runs(lab, &start, &scenario.calls[..scenario.last()], [holder, *attacker], CashOut::IMPATIENT);
    runs.into_iter().map(|calls| Scenario::new(scenario.start.clone(), calls)).collect()
}

/// Calls that end with an exit of the holder, which reverts only because the others have cashed out. `copier` takes the same
/// position as the holder does in `calls`, after it or before it.
pub(super) fn bank_runs(
    lab: &mut Lab<'_>,
    start: &History,
    calls: &[Transaction],
    [holder, copier]: [Address; 2],
    cash_out: CashOut<'_>,
) -> Vec<Vec<Transaction>> {
    let own = calls.iter().filter(|call| call.sender == holder);
    let copies = Vec::from_iter(own.map(|call| sent_by(&lab.harness.calls, call, copier)));
    let mut orders = vec![[calls, &copies].concat(), [&copies, calls].concat()];
    orders.dedup();
    let mut runs = Vec::new();
    for order in orders {
        let Some(history) = start.replay(lab, &order) else { break };
        let Some(alone) = cash_out.run(lab, &history, &[holder]) else { break };
        let mut others = Vec::from_iter(history.accounts());
        others.retain(|account| ![holder, World::owner()].contains(account));
        // The owner's fees may be the cause, but its sweep would hide any other.
        let mut left = history.clone();
        for accounts in [others, vec![World::owner()]] {
            let Some(next) = cash_out.run(lab, &left, &accounts) else { break };
            if next.steps.len() > left.steps.len() {
                runs.extend(until_refused(lab, &next, &alone, history.steps.len()));
            }
            left = next;
        }
    }
    runs
}

/// The calls of a history, followed by the steps of another from an index on, up to the first that reverts and is not the owner's.
fn until_refused(lab: &mut Lab<'_>, history: &History, other: &History, from: usize) -> Option<Vec<Transaction>> {
    let mut history = history.clone();
    for step in &other.steps[from..] {
        history = history.replay(lab, &[history.at(step.time, &step.call)])?;
        if !history.last().succeeded && step.call.sender != World::owner() {
            return Some(history.calls());
        }
    }
    None
}
