//! A batch that pays for one claim twice, because it checks its entries against storage but not against each other.

use super::{
    books,
    moves::{is_plain, is_user, ledger_of, spent, success},
};
use crate::{
    experiment::{Intervention::Replace, Law, Term, magnitude},
    input::{InstanceId, Transaction, Value},
    oracle::{exploit::Exploit, trial::Trial},
};

/// The last call pays more with its first entry twice than two calls with that entry do, and books nothing more for it.
pub(in crate::oracle) fn repeated_claim(trial: &mut Trial<'_>) -> Option<Exploit> {
    let (table, scenario) = (&trial.harness.calls, trial.scenario()?);
    let call = scenario
        .calls
        .last()
        .filter(|it| is_user(it.sender) && it.call.target == InstanceId::MAIN && is_plain(table, it))?;
    let (once, attacker) = (with_entries(call, &|_| 1)?, call.sender);
    let run =
        |trial: &mut Trial<'_>, calls| trial.runner.run(&trial.vary(&scenario, &[Replace(scenario.last(), calls)]));
    let single = run(trial, vec![once.clone()]).filter(|it| it.succeeded())?;
    let ledger = trial.runner.ledger(single.last());
    let (asset, _, due) = ledger
        .entries()
        .find(|it| it.1 == attacker && it.2.is_positive())
        .filter(|_| spent(ledger, attacker).is_none())?;
    let separate = run(trial, vec![once; 2])?;
    if ledger_of(trial, &separate, attacker).change(asset, attacker)
        != ledger_of(trial, &single, attacker).change(asset, attacker)
    {
        return None;
    }
    // All lists are parallel, or one holds the claims and the others what they refer to.
    let lists = (0..call.arguments.len()).filter(|at| call.arguments[*at].as_array().is_some());
    let twice = [None]
        .into_iter()
        .chain(lists.map(Some))
        .filter_map(|only| with_entries(call, &|at| 1 + usize::from(only.is_none_or(|it| it == at))));
    let (twice, paid) = Vec::from_iter(twice).into_iter().find_map(|twice| {
        let run = success(trial, &scenario, &[Replace(scenario.last(), vec![twice.clone()])])?;
        let [booked, usual] = [&run, &single].map(|it| books::changes(attacker, &it.last().before, it));
        let own = |all: Vec<(_, _, _)>| Vec::from_iter(all.into_iter().filter(|it| Some(it.0) != asset.token()));
        let paid = trial.runner.ledger(run.last()).change(asset, attacker);
        (paid > due && own(booked) == own(usual)).then_some((twice, paid))
    })?;
    let holding = Term::holding(asset, attacker);
    let law = Law::AtMost(holding.clone(), Term::Number(holding.value(&mut trial.runner, single.last())?));
    let loss = format!(
        "{} gets {} for a claim of {}, which a second call does not pay again.",
        trial.name(attacker),
        asset.text(trial.harness, magnitude(paid)),
        asset.text(trial.harness, magnitude(due))
    );
    let attack = trial.vary(&scenario, &[Replace(scenario.last(), vec![twice])]);
    Some(Exploit::new(
        attack,
        law,
        "a claim can be repeated within one batch",
        loss,
        "Mark each entry as used before the next.",
    ))
}

/// The call with the first entry of each list so many times; `None` if it has no entry.
fn with_entries(call: &Transaction, times: &dyn Fn(usize) -> usize) -> Option<Transaction> {
    let (mut changed, mut has_entry) = (call.clone(), false);
    for (at, argument) in changed.arguments.iter_mut().enumerate() {
        if let Value::Array(items) = argument
            && let Some(first) = items.first()
        {
            (*items, has_entry) = (vec![first.clone(); times(at)], true);
        }
    }
    has_entry.then_some(changed)
}
