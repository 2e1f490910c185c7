//! Gain from a debit that is rounded down to nothing. Each call pays too little for the other judges, which ignore dust.

use crate::{
    attack::{
        Lab, account_storage,
        calls::{is_named, sized},
        effects::{dust, is_plain, is_user, payer, received, spent},
        exits::Position,
        numbers,
    },
    experiment::{Law, Scenario, Term},
    judge::{
        caveats::has_unseen_payment,
        judgement::{HELD, Judgement, judged},
    },
    proof::{Checked::Violated, Proof},
};
use bellwether_world::input::EnvStep;

/// An account without a position withdraws dust twice. For a larger amount, the same function reverts for that account
/// and debits a real depositor.
pub(crate) fn judge(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judged(lab, |lab| {
        let (table, [earlier @ .., first, call]) = (&lab.harness.calls, &scenario.calls[..]) else { return None };
        let attacker = call.sender;
        let is_fair = first == call
            && is_user(attacker)
            && call.call.target == lab.subject.id
            && earlier.iter().all(|it| it.sender != attacker)
            && scenario.calls.iter().all(|call| is_plain(table, call))
            && !is_named(table, scenario, attacker);
        let Some(run) = is_fair.then(|| lab.success(scenario, &[]))? else { return HELD };
        let ledger = lab.runner.ledger(run.last());
        let (asset, paid) = received(ledger, attacker).filter(|_| !ledger.has_loss(&[attacker]))?;
        let is_free = numbers(table, call).iter().any(|number| number.1 == paid)
            && account_storage::changes(attacker, &scenario.start, &run)
                .iter()
                .all(|change| Some(change.0) == asset.token())
            && !has_unseen_payment(lab, run.last());
        let contract = payer(ledger, asset).filter(|_| is_free)?;
        let mut holders = Vec::from_iter(lab.setup_principals(asset).into_keys());
        let deposits = run
            .records
            .iter()
            .filter(|it| spent(lab.runner.ledger(it), it.transaction.sender).is_some_and(|it| it.0 == asset));
        holders.extend(deposits.map(|deposit| deposit.transaction.sender));
        holders.into_iter().find(|&holder| {
            Position::of(lab, &run, holder, lab.subject.id, asset).exits(lab, EnvStep::default()).iter().any(|exit| {
                exit.call.call == call.call
                    && exit.paid > dust(paid)
                    && lab.after(&run, &exit.call).is_some_and(|it| account_storage::is_debited(holder, &it))
                    && lab.after(&run, &sized(lab, call, exit.paid)).is_none()
            })
        })?;
        let holding = Term::holding(asset, attacker);
        let held = holding.value(&mut lab.runner, run.last())?.checked_sub(paid)?;
        let loss = format!(
            "{} has no position, and gets {} from {} with each call.",
            lab.name(attacker),
            asset.text(lab.harness, paid),
            lab.name(contract)
        );
        let law = Law::at_most(holding, Term::Number(held));
        let proof = Proof::new(scenario.clone(), law, "a small withdrawal is free", loss, "Round the debit up.");
        lab.as_planned(scenario, |lab, it| lab.success(it, &[]).is_some())
            .then(|| Violated(proof.starting(earlier.len())))
    })
}
