//! Solvency: the contract has paid out only valid claims, yet lacks the funds for the next claim.

use super::judgement::{HELD, Judgement, judged};
use crate::{
    attack::{
        Lab, account_storage,
        effects::{dust, is_plain, payer, received, spent},
    },
    experiment::{Intervention, Law, Override, Scenario, Select, Term},
    witness::{Checked::Violated, Witness},
};
use alloy_primitives::U256;
use bellwether_world::input::EnvStep;

/// The last call is a depositor's withdrawal. It reverts after the withdrawals of others, and succeeds with more funds.
pub(crate) fn judge(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judged(lab, |lab| {
        let (table, victim) = (&lab.harness.calls, scenario.calls.last()?.sender);
        // Interest over time explains a shortfall, and so does an owner's setting.
        let is_fair = scenario.calls.iter().all(|call| is_plain(table, call) && call.env == EnvStep::default());
        let run = is_fair.then(|| lab.runner.run(scenario))??;
        if run.succeeded() {
            return HELD;
        }
        let paid = run.records.iter().map(|record| (record.transaction.sender, lab.runner.ledger(record)));
        let others = Vec::from_iter(
            paid.filter(|(sender, it)| *sender != victim && received(it, *sender).is_some()).map(|it| it.0),
        );
        let first = *others.first()?;
        let alone = Vec::from_iter(others.iter().map(|other| Intervention::Drop(Select::SentBy(*other))));
        let alone = lab.success(scenario, &alone).filter(|it| account_storage::is_debited(victim, it))?;
        let ledger = lab.runner.ledger(alone.last());
        let (asset, due) = received(ledger, victim)?;
        let contract = payer(ledger, asset)?;

        // A test may take funds from the contract, to model a loss.
        let earlier = lab.setup_principals(asset);
        let total = earlier.values().copied().reduce(U256::saturating_add);
        let mut has_deposit = earlier.contains_key(&victim)
            && Term::holding(asset, contract).value(&mut lab.runner, run.undone().last()) >= total;
        let mut from = scenario.last();
        for (at, record) in run.records.iter().enumerate().filter(|it| it.1.succeeded()) {
            let (call, ledger) = (&record.transaction, lab.runner.ledger(record));
            has_deposit |= call.sender == victim
                && !lab.subject.is_of_other_token(call.call)
                && ledger.change(asset, contract).is_positive()
                && spent(ledger, victim).is_some_and(|it| it.0 == asset);
            let is_payout = ledger.change(asset, contract).is_negative();
            if lab.is_setting(record) && !is_payout || is_payout && !lab.pays_claim(record, asset) {
                return None;
            }
            from = if is_payout { from.min(at) } else { from };
        }
        // An account that gave up another asset has traded.
        let has_traded = others.iter().any(|other| {
            lab.ledger_of(&run, *other)
                .entries()
                .any(|entry| entry.0 != asset && entry.1 == *other && entry.2.is_negative())
        });
        let lacks_funds = |lab: &mut Lab<'_>, it: &Scenario| {
            let funded = |amount| [Intervention::Override(it.last(), Override::Fund(asset, contract, amount))];
            lab.success(it, &funded(dust(due))).is_none() && lab.success(it, &funded(due)).is_some()
        };
        let loss = format!(
            "After {} withdraws, the contract cannot pay the {} that it owes {}.",
            lab.name(first),
            asset.text(lab.harness, due),
            lab.name(victim)
        );
        let remedy = "The contract credits more than it receives.";
        let exploit = Witness::new(scenario.clone(), Law::Succeeds, "not all users can withdraw", loss, remedy);
        (has_deposit && !has_traded && lacks_funds(lab, scenario) && lab.as_planned(scenario, lacks_funds))
            .then_some(Violated(exploit.starting(from)))
    })
}
