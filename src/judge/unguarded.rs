//! Privilege without a guard: a free call that never looks at its sender does what a contract with roles reserves for them.

use super::{
    gain::has_unseen_payment,
    privilege::{asks_mock_authority, guard},
    settings::{REMEDY, open_settings, overwritten},
};
use crate::{
    attack::{
        Lab, UNIT,
        books::{has_part, is_keyed_by},
        calls::{by_outsider, moves, variants, with_word},
        effects::{has_effect, is_entry, is_plain},
        numbers,
    },
    evm::CallKind,
    experiment::{Asset, Intervention::Repeat, Law, OUTSIDER, Run, Scenario, Term, magnitude},
    input::{EnvStep, InstanceId, Transaction},
    witness::Witness,
    world::{ACTORS, World},
};
use alloy_primitives::U256;
use std::rc::Rc;

/// The last call mints, sets a value or flips a switch, for anyone.
pub(crate) fn judge(lab: &mut Lab<'_>, scenario: &Scenario, run: &Run) -> Option<Witness> {
    let (table, call) = (&lab.harness.calls, &run.last().transaction);
    let is_free =
        call.call.target == InstanceId::MAIN && is_plain(table, call) && !table.function(call.call).is_payable();
    (is_free && has_effect(run.last())).then_some(())?;
    let exploit = match lab.moves_assets(run.last()) {
        true => mint(lab, run),
        false if ignores_sender(lab, run) => setting(lab, scenario, run).or_else(|| switch(lab, scenario, run)),
        false => None,
    }?;
    let attack = lab.scenario_of(exploit.sequence.clone()?)?;
    let is_real = !asks_mock_authority(lab, run.last()) && !has_unseen_payment(lab, run.last());
    (is_real && lab.as_planned(&attack, |lab, it| lab.success(it, &[]).is_some())).then_some(exploit)
}

/// Whether an outsider's copy of the last call does the same, and neither compares its sender, looks it up nor passes it on.
fn ignores_sender(lab: &mut Lab<'_>, run: &Run) -> bool {
    let mut copy = run.last().scenario();
    copy.calls[0].sender = OUTSIDER;
    lab.success(&copy, &[]).is_some_and(|other| {
        let mut bytes =
            other.preimages.iter().map(|it| &it.bytes[..]).chain(other.calls.iter().map(|it| &it.input[..]));
        other.end().changes(run.end()).is_empty()
            && !bytes.any(|it| has_part(it, &OUTSIDER[..]))
            && other.branches.iter().all(|it| ![it.left, it.right].contains(&OUTSIDER.into_word().into()))
    })
}

/// Of these calls, those that a check of the sender reserves after the run, each as its holder makes it.
fn restricted(lab: &mut Lab<'_>, run: &Run, calls: impl Iterator<Item = Transaction>) -> Vec<Transaction> {
    let state = Rc::new(run.end().clone());
    let reserved = calls.filter(|it| it.call.target == InstanceId::MAIN).filter_map(|call| {
        let denied = Transaction { sender: OUTSIDER, env: EnvStep::default(), ..call };
        let (sender, _) = lab.after(run, &denied).is_none().then(|| guard(lab, &state, &denied))??;
        Some(Transaction { sender, ..denied })
    });
    reserved.collect()
}

/// The name of a restricted function that takes only an account, a role and a flag, as those do that appoint one.
fn appointment(lab: &mut Lab<'_>, run: &Run) -> Option<String> {
    let (table, user) = (&lab.harness.calls, run.last().transaction.sender);
    let calls = moves(lab, World::owner()).into_iter().filter_map(|mut call| {
        *call.arguments.iter_mut().find(|it| it.as_address().is_some())? = user.into();
        numbers(table, &call).is_empty().then_some(call)
    });
    restricted(lab, run, calls).iter().map(|it| table.function(it.call).name.clone()).min()
}

/// Right after the setup, an outsider mints as much of the contract's token as it asks for, again and again.
fn mint(lab: &mut Lab<'_>, run: &Run) -> Option<Witness> {
    let (table, token) = (&lab.harness.calls, lab.harness.calls.main().address);
    let minted = |lab: &mut Lab<'_>, run: &Run| {
        let [(asset, to, amount)] = Vec::from_iter(lab.runner.ledger(run.last()).entries())[..] else { return None };
        let is_alone = run.calls.iter().all(|it| it.kind == CallKind::Static || it.target == token);
        (is_alone && amount.is_positive() && asset.token() == Some(token) && asset != Asset::Erc721(token)).then_some((
            asset,
            to,
            magnitude(amount),
        ))
    };
    let ((asset, to, amount), call) = (minted(lab, run)?, &run.last().transaction);
    let (plenty, at_once) = (UNIT * U256::from(1_000_000), Transaction { env: EnvStep::default(), ..call.clone() });
    let mut larger = numbers(table, call).into_iter().filter_map(|it| with_word(table, &at_once, &it.0, plenty));
    larger.find(|call| {
        let again = lab.scenario_of(vec![by_outsider(table, call)]).and_then(|it| lab.success(&it, &[Repeat(0..1, 2)]));
        again.and_then(|it| minted(lab, &it)).is_some_and(|it| it.2 == plenty)
    })?;
    let loss = format!(
        "{} gets {} for nothing, and may ask for any amount. `{}` is restricted, so the contract has roles.",
        lab.name(to),
        asset.text(lab.harness, amount),
        appointment(lab, run)?
    );
    Some(Witness::new(lab.scenario_of(vec![at_once])?, Law::Reverts, "anyone can mint", loss, REMEDY))
}

/// The call overwrites an open setting with its argument.
fn setting(lab: &mut Lab<'_>, scenario: &Scenario, run: &Run) -> Option<Witness> {
    let (table, last) = (&lab.harness.calls, run.last());
    let open = Some(open_settings(lab, last)).filter(|it| !it.is_empty())?;
    let mut chosen = variants(table, &last.transaction).flat_map(|other| overwritten(lab, last, other));
    let (contract, slot) = chosen.find(|it| open.contains(it))?;
    // A table in which a number picks the entry may be shared on purpose.
    let written = last.before.changes(&last.after);
    let mut others = numbers(table, &last.transaction)
        .into_iter()
        .filter_map(|it| with_word(table, &last.transaction, &it.0, it.1 ^ U256::ONE));
    let is_table = others.any(|call| {
        let other = lab.after(run, &call).filter(|it| it.end().slot(contract, slot) == run.end().slot(contract, slot));
        other.is_some_and(|other| {
            run.end().changes(other.end()).iter().any(|it| written.iter().all(|own| (own.0, own.1) != (it.0, it.1)))
        })
    });
    if is_table {
        return None;
    }
    let holder =
        ACTORS.iter().find(|it| it.address != last.transaction.sender && is_keyed_by(it.address, slot, &run.preimages));
    let loss = format!(
        "Any account can replace {} with a value of its choice. `{}` is restricted, so the contract has roles.",
        holder.map_or("it".to_owned(), |it| format!("{}'s entry", it.name)),
        appointment(lab, run)?
    );
    let law = Law::Equal(Term::Stored(contract, slot), Term::Number(last.before.slot(contract, slot)));
    Some(Witness::new(scenario.clone(), law, "anyone can overwrite a setting", loss, REMEDY))
}

/// The call does nothing but what a restricted call undoes exactly, and needs neither a wait nor a payment.
fn switch(lab: &mut Lab<'_>, scenario: &Scenario, run: &Run) -> Option<Witness> {
    let (table, last) = (&lab.harness.calls, run.last());
    let changes = last.before.changes(&last.after);
    let is_switch = last.transaction.arguments.is_empty()
        && changes.iter().all(|it| !is_entry(it.1) || run.preimages.is_empty())
        && run.records.iter().all(|it| it.transaction.env == EnvStep::default() && !lab.moves_assets(it))
        && lab.after(run, &last.transaction).is_none_or(|it| !has_effect(it.last()));
    let &(contract, slot, old, _) = changes.first().filter(|_| is_switch)?;
    let calls = scenario.calls.iter().cloned().chain(moves(lab, World::owner()));
    let undoing = restricted(lab, run, calls)
        .into_iter()
        .find(|it| lab.after(run, it).is_some_and(|it| it.end().changes(&last.before).is_empty()))?;
    let loss =
        format!("Its opposite, `{}`, is reserved for {}.", table.function(undoing.call).name, lab.name(undoing.sender));
    let law = Law::Equal(Term::Stored(contract, slot), Term::Number(old));
    Some(Witness::new(scenario.clone(), law, "anyone can undo a restricted call", loss, REMEDY))
}
