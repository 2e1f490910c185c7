//! A donation of one unit breaks an equality that a call requires, and no function repairs it.

use super::moves::{callee, donation, is_plain, moves, received, success};
use crate::{
    code::PANIC_SELECTOR,
    evm::{Edge, Operator, Status},
    experiment::{
        Asset,
        Intervention::{self, Drop, Insert},
        Law, Override, Run, Scenario, Select,
    },
    oracle::{exploit::Exploit, trial::Trial},
};
use alloy_primitives::U256;

const TITLE: &str = "a donation blocks this function";
const REMEDY: &str = "Anyone can raise a balance, so do not require an exact one.";

/// The exploit in which the call before the last one is the donation.
pub(in crate::oracle) fn direct(trial: &mut Trial<'_>, attack: &Scenario, run: &Run) -> Option<Exploit> {
    let (table, at) = (&trial.harness.calls, attack.last().checked_sub(1)?);
    let (gift, victim) = (&attack.calls[at], run.last().transaction.sender);
    let (asset, to) = match gift.arguments.first() {
        Some(to) => (Asset::Erc20(callee(table, gift)), to.as_address()?),
        None => (Asset::Ether, callee(table, gift)),
    };
    donation(table, asset, (gift.sender, to), U256::ONE).filter(|it| it == gift && gift.sender != victim)?;
    let without = success(trial, attack, &[Drop(Select::At(vec![at]))])?;
    // A `receive` that writes storage takes a deposit or a bid.
    let is_gift = asset != Asset::Ether || run.records[at].before.changes(&run.records[at].after).is_empty();
    let loss = format!(
        "After {} sends the contract {}, {}'s call reverts.",
        trial.name(gift.sender),
        asset.text(trial.harness, U256::ONE),
        trial.name(victim)
    );
    (is_gift && is_final(trial, attack, run, &without))
        .then(|| Exploit::new(attack.clone(), Law::Succeeds, TITLE, loss, REMEDY))
}

/// The exploit in which ether that no function accepted blocks the withdrawal in which `honest` ends. An `assert` about the
/// balance is left to the `assertion` oracle.
pub(in crate::oracle) fn forced(trial: &mut Trial<'_>, scenario: &Scenario, honest: &Run) -> Option<Exploit> {
    let (table, call) = (&trial.harness.calls, &honest.last().transaction);
    received(trial.runner.ledger(honest.last()), call.sender).filter(|_| is_plain(table, call))?;
    let contract = callee(table, call);
    let gift = Intervention::Override(scenario.last(), Override::Fund(Asset::Ether, contract, U256::ONE));
    let attack = trial.vary(scenario, &[gift]);
    let run = trial.runner.run(&attack)?;
    let outcome = &run.last().outcome;
    let is_refused = outcome.status == Status::Revert && !outcome.output.starts_with(&PANIC_SELECTOR.to_be_bytes());
    let loss = format!(
        "After anyone forces 1 wei into the contract with `selfdestruct`, {}'s last call reverts.",
        trial.name(call.sender)
    );
    (is_refused && is_final(trial, &attack, &run, honest))
        .then(|| Exploit::new(scenario.clone(), Law::SurvivesGift(contract), TITLE, loss, REMEDY))
}

/// Whether the attack's last call fails at an equality that `honest` passes, whichever call the victim makes first.
fn is_final(trial: &mut Trial<'_>, attack: &Scenario, run: &Run, honest: &Run) -> bool {
    let is_strict = run.branches.iter().rfind(|it| it.in_source).is_some_and(|check| {
        matches!(check.operator, Operator::Equal | Operator::Differ)
            && check.left != check.right
            && honest.branches.iter().any(|it| Edge::of(it) == Edge::of(check).other())
    });
    let calls = moves(trial, run.last().transaction.sender).into_iter();
    let mut repairs = calls.filter(|it| it.arguments.iter().all(|it| it.as_address().is_some()));
    is_strict && !repairs.any(|repair| success(trial, attack, &[Insert(attack.last(), vec![repair])]).is_some())
}
