//! A stranger's call that moves no asset, and after which a depositor gets back less or nothing. Loans, trades and
//! liquidations move assets, and lock periods end, so none of them counts.

use super::{
    attacker::sent_by,
    books,
    moves::{dust, is_plain, is_setting, is_user, ledger_of, moves, received, sized, spent, success, then},
};
use crate::{
    experiment::{
        Intervention::{Drop, Replace},
        Law, Run, Scenario, Select, Term,
    },
    input::{EnvStep, InstanceId, Transaction},
    oracle::{exploit::Exploit, trial::Trial},
    world::users,
};
use alloy_primitives::{Address, U256};

/// The wait after which a lock period is taken to have ended, in seconds.
const YEAR: u64 = 365 * 86_400;

/// Calls that may spoil the withdrawal in which a run ends: each function, about the attacker and about the victim.
pub(in crate::oracle) fn attacks(trial: &mut Trial<'_>, last: &Run, attacker: Address) -> Vec<Transaction> {
    let (table, victim) = (&trial.harness.calls, last.last().transaction.sender);
    if !books::is_debited(victim, last) || received(trial.runner.ledger(last.last()), victim).is_none() {
        return Vec::new();
    }
    let mut all = Vec::new();
    for call in moves(trial, attacker).into_iter().filter(|it| it.call.target == InstanceId::MAIN) {
        let call = Transaction { value: U256::ZERO, ..call };
        let targeted = Transaction { sender: attacker, ..sent_by(table, &call, victim) };
        all.extend([call, targeted]);
    }
    all.dedup();
    all
}

/// The exploit in which the call before the last one spoils a withdrawal.
pub(in crate::oracle) fn judge(trial: &mut Trial<'_>, attack: &Scenario, run: &Run) -> Option<Exploit> {
    let (table, at) = (&trial.harness.calls, attack.last().checked_sub(1)?);
    let (spoiler, exit) = (&attack.calls[at], &attack.calls[at + 1]);
    let (attacker, victim) = (spoiler.sender, exit.sender);
    let is_fair = attacker != victim
        && is_user(attacker)
        && spoiler.call.target == InstanceId::MAIN
        && run.records[at].succeeded()
        && attack.calls.iter().all(|it| is_plain(table, it))
        && trial.runner.ledger(&run.records[at]).entries().next().is_none();
    let honest = is_fair.then(|| success(trial, attack, &[Drop(Select::At(vec![at]))]))??;
    let (asset, due) =
        received(trial.runner.ledger(honest.last()), victim).filter(|_| books::is_debited(victim, &honest))?;
    let paid = |trial: &mut Trial<'_>, run: &Run| trial.runner.ledger(run.last()).taken(asset, &[victim]);
    let is_short = |trial: &mut Trial<'_>, run: &Run| paid(trial, run).saturating_add(dust(due)) < due;
    if !is_short(trial, run) {
        return None;
    }
    // The victim asks for no more than its own deposit, and neither time nor a setting has changed what that is worth.
    let total = ledger_of(trial, &honest, victim);
    let is_principal = honest.records.iter().any(|it| {
        it.transaction.sender == victim && spent(trial.runner.ledger(it), victim).is_some_and(|it| it.0 == asset)
    });
    if !is_principal
        || total.entries().any(|(other, account, it)| account == victim && (other != asset || it.is_positive()))
        || attack.calls.iter().any(|it| it.env != EnvStep::default())
        || run.records.iter().any(|it| is_setting(trial, it))
    {
        return None;
    }
    let mut strangers =
        users().filter(|it| attack.calls[..at].iter().all(|call| call.sender != *it && !call.names(*it, table)));
    let by_stranger = Replace(at, vec![sent_by(table, spoiler, strangers.find(|it| *it != victim)?)]);
    for start in trial.starts() {
        let scenario = trial.vary(&Scenario::new(start, attack.calls.clone()), std::slice::from_ref(&by_stranger));
        success(trial, &scenario, &[Drop(Select::At(vec![at]))])?;
        trial.runner.run(&scenario).filter(|run| is_short(trial, run))?;
    }
    if has_way_out(trial, attack, due) {
        return None;
    }
    let left = paid(trial, run);
    let law = if run.succeeded() {
        let holding = Term::holding(asset, victim);
        let expected = holding.value(&mut trial.runner, honest.last())?.saturating_sub(dust(due));
        Law::AtMost(Term::Number(expected), holding)
    } else {
        Law::Succeeds
    };
    let loss = format!(
        "After {}'s call, {} gets {} instead of {}.",
        trial.name(attacker),
        trial.name(victim),
        if left.is_zero() { "nothing".to_owned() } else { asset.text(trial.harness, left) },
        asset.text(trial.harness, due)
    );
    let exploit = Exploit::new(
        attack.clone(),
        law,
        "anyone can spoil another user's withdrawal",
        loss,
        "Restrict this function.",
    );
    Some(Exploit { from: at, fault: at, ..exploit })
}

/// Whether some function still pays the victim something, at once or a year later.
fn has_way_out(trial: &mut Trial<'_>, attack: &Scenario, due: U256) -> bool {
    let (table, exit) = (&trial.harness.calls, &attack.calls[attack.last()]);
    let later = EnvStep::default().with_seconds(YEAR);
    let others = moves(trial, exit.sender).into_iter().filter(|it| it.call != exit.call && it.value.is_zero());
    let calls = Vec::from_iter(others.flat_map(|it| [sized(table, &it, due), it]).chain([exit.clone()]));
    calls.into_iter().flat_map(|it| [Transaction { env: later, ..it.clone() }, it]).any(|call| {
        success(trial, &then(attack, &[call]), &[])
            .is_some_and(|run| received(trial.runner.ledger(run.last()), exit.sender).is_some())
    })
}
