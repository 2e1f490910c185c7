//! Privilege over settings. An *open setting* is a slot that any account can repeatedly overwrite with a value of its
//! choice, for free. That is a bug if the slot decides what others pay or receive.

use super::{
    interference::Interference,
    judgement::{HELD, Judgement, judged},
    privilege::asks_mock_authority,
};
use crate::{
    attack::{
        Lab,
        calls::{by_outsider, variants},
        effects::{is_plain, is_user, received},
    },
    experiment::{Law, Record, Scenario, Term},
    proof::{Checked::Violated, Proof},
};
use alloy_primitives::{Address, U256};
use bellwether_world::input::{EnvStep, Transaction};

pub(super) const REMEDY: &str = "Restrict this function.";

/// The open settings that a call changes.
pub(super) fn open_settings(lab: &mut Lab<'_>, record: &Record) -> Vec<(Address, U256)> {
    let (table, call) = (&lab.harness.calls, &record.transaction);
    let is_free = call.call.target == lab.subject.id
        && is_user(call.sender)
        && is_plain(table, call)
        && !lab.moves_assets(record);
    let rival = by_outsider(table, call);
    let rivals = is_free.then(|| variants(table, &rival).chain([rival.clone()]));
    let found = rivals.into_iter().flatten().map(|rival| overwritten(lab, record, rival)).find(|it| !it.is_empty());
    found.filter(|_| !asks_mock_authority(lab, record)).unwrap_or_default()
}

/// The slots that the recorded call sets: `other` changes them, repeating the call restores them, and a second
/// repetition leaves them unchanged.
pub(super) fn overwritten(lab: &mut Lab<'_>, record: &Record, other: Transaction) -> Vec<(Address, U256)> {
    let again = Transaction { env: EnvStep::default(), ..record.transaction.clone() };
    let mut changes = record.before.changes(&record.after);
    let mut state = record.after.clone();
    for (call, is_same) in [(other, false), (again.clone(), true), (again, true)] {
        let run = (!changes.is_empty()).then(|| lab.runner.run(&Scenario::new(state.into(), vec![call])));
        let Some(run) = run.flatten() else { return Vec::new() };
        state = run.end().clone();
        changes.retain(|(contract, slot, _, word)| (state.slot(*contract, *slot) == *word) == is_same);
    }
    changes.into_iter().map(|change| (change.0, change.1)).collect()
}

/// The attacker changes a setting, and the victim's call then pays the attacker or leaves the victim with less.
pub(crate) fn abuse(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judged(lab, |lab| {
        let harm = |lab: &mut Lab<'_>, it: &Interference| {
            let [paid, anyway] = [&it.run, &it.honest].map(|run| received(lab.runner.ledger(run.last()), it.attacker));
            let (attacker, victim) = (lab.name(it.attacker), lab.name(it.victim));
            if let Some((asset, amount)) = paid.filter(|_| anyway.is_none()) {
                let holding = Term::holding(asset, it.attacker);
                let law =
                    Law::at_most(holding.clone(), Term::Number(holding.value(&mut lab.runner, it.honest.last())?));
                let loss = format!("{victim}'s call then pays {} to {attacker}.", asset.text(lab.harness, amount));
                return Some((law, "anyone can redirect a payment", loss));
            }
            let (asset, lost) = it.shortfall(lab).filter(|_| it.run.succeeded())?;
            let loss = format!("After {attacker}'s call, {victim} ends with {} less.", asset.text(lab.harness, lost));
            Some((it.law(lab, (asset, lost))?, "anyone can change what others pay or get", loss))
        };
        let found = Interference::of(lab, scenario)?;
        let Some((law, title, loss)) = harm(lab, &found) else { return HELD };
        let is_proved = found.attack().all(|it| !open_settings(lab, it).is_empty())
            && Interference::as_planned(lab, scenario, |lab, it| harm(lab, it).is_some());
        is_proved.then(|| Violated(Proof::new(scenario.clone(), law, title, loss, REMEDY).blaming(found.positions[0])))
    })
}
