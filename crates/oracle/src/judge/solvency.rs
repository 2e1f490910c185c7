//! Solvency: the contract has paid out only valid claims, yet lacks the funds for the next claim.

use super::judgement::{HELD, Judgement, judged};
use crate::{
    attack::{
        Lab, account_storage,
        effects::{dust, is_plain, payer, received, spent},
    },
    experiment::{Asset, Intervention, Law, Override, Run, Scenario, Select, Term},
    proof::{Checked::Violated, Proof},
};
use alloy_primitives::{Address, U256};
use bellwether_world::input::EnvStep;

/// What a contract pays a depositor who withdraws alone.
#[derive(Clone, Copy)]
struct Debt {
    contract: Address,
    victim: Address,
    asset: Asset,
    amount: U256,
}

/// The last call is a depositor's withdrawal. It reverts after the withdrawals of others, and succeeds with more funds.
pub(crate) fn judge(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judged(lab, |lab| {
        let victim = scenario.calls.last()?.sender;
        // Interest over time explains a shortfall, and so does an owner's setting.
        let is_fair = |call| is_plain(&lab.harness.calls, call) && call.env == EnvStep::default();
        if !scenario.calls.iter().all(is_fair) {
            return None;
        }
        let run = lab.runner.run(scenario)?;
        if run.succeeded() {
            return HELD;
        }
        let others = paid_senders(lab, &run, victim);
        let first_paid = *others.first()?;
        let debt = debt_without(lab, scenario, &others, victim)?;
        let was_funded = is_backed_in_setup(lab, &run, debt);
        let first_payout = first_payout(lab, &run, debt)?.min(scenario.last());
        let has_deposit = was_funded || deposits(lab, &run, debt);
        if !has_deposit || others.iter().any(|other| has_traded(lab, &run, *other, debt.asset)) {
            return None;
        }
        let is_short = |lab: &mut Lab<'_>, scenario: &Scenario| lacks_funds(lab, scenario, debt);
        if !is_short(lab, scenario) || !lab.as_planned(scenario, is_short) {
            return None;
        }
        let loss = format!(
            "After {} withdraws, the contract cannot pay the {} that it owes {}.",
            lab.name(first_paid),
            debt.asset.text(lab.harness, debt.amount),
            lab.name(victim)
        );
        let remedy = "The contract credits more than it receives.";
        let exploit = Proof::new(scenario.clone(), Law::succeeds(), "not all users can withdraw", loss, remedy);
        Some(Violated(exploit.starting(first_payout)))
    })
}

/// The senders other than the victim that receive something in their own call.
fn paid_senders(lab: &mut Lab<'_>, run: &Run, victim: Address) -> Vec<Address> {
    let mut paid = Vec::new();
    for record in &run.records {
        let (sender, ledger) = (record.transaction.sender, lab.runner.ledger(record));
        if sender != victim && received(ledger, sender).is_some() {
            paid.push(sender);
        }
    }
    paid
}

/// What the victim's last call receives from the victim's own balance, if `others` send nothing.
fn debt_without(lab: &mut Lab<'_>, scenario: &Scenario, others: &[Address], victim: Address) -> Option<Debt> {
    let without_others = Vec::from_iter(others.iter().map(|other| Intervention::Drop(Select::SentBy(*other))));
    let alone = lab.success(scenario, &without_others).filter(|run| account_storage::is_debited(victim, run))?;
    let ledger = lab.runner.ledger(alone.last());
    let (asset, amount) = received(ledger, victim)?;
    Some(Debt { contract: payer(ledger, asset)?, victim, asset, amount })
}

/// Whether the victim deposited in the setup, and the contract starts with all deposits. A test may take funds from the
/// contract, to model a loss.
fn is_backed_in_setup(lab: &mut Lab<'_>, run: &Run, debt: Debt) -> bool {
    let principals = lab.setup_principals(debt.asset);
    let total = principals.values().copied().reduce(U256::saturating_add);
    principals.contains_key(&debt.victim)
        && Term::holding(debt.asset, debt.contract).value(&mut lab.runner, run.undone().last()) >= total
}

/// Whether the victim pays the asset into the contract during the run.
fn deposits(lab: &mut Lab<'_>, run: &Run, debt: Debt) -> bool {
    run.records.iter().filter(|record| record.succeeded()).any(|record| {
        let (call, ledger) = (&record.transaction, lab.runner.ledger(record));
        call.sender == debt.victim
            && !lab.subject.is_of_other_token(call.call)
            && ledger.change(debt.asset, debt.contract).is_positive()
            && spent(ledger, debt.victim).is_some_and(|(asset, _)| asset == debt.asset)
    })
}

/// The index of the first call in which the contract pays the asset, or else the number of calls. `None` if a call explains the
/// shortfall: a setting, or a payout that is no claim.
fn first_payout(lab: &mut Lab<'_>, run: &Run, debt: Debt) -> Option<usize> {
    let mut first = run.records.len();
    for (index, record) in run.records.iter().enumerate().filter(|(_, record)| record.succeeded()) {
        let is_payout = lab.runner.ledger(record).change(debt.asset, debt.contract).is_negative();
        let is_setting = lab.is_setting(record) && !is_payout;
        if is_setting || is_payout && !lab.pays_claim(record, debt.asset) {
            return None;
        }
        if is_payout {
            first = first.min(index);
        }
    }
    Some(first)
}

/// Whether an account gave up another asset than the one that it received.
fn has_traded(lab: &mut Lab<'_>, run: &Run, account: Address, received: Asset) -> bool {
    let ledger = lab.ledger_of(run, account);
    ledger.entries().any(|(asset, holder, change)| asset != received && holder == account && change.is_negative())
}

/// Whether the last call succeeds once the contract is given the debt, but not if it is given only dust.
fn lacks_funds(lab: &mut Lab<'_>, scenario: &Scenario, debt: Debt) -> bool {
    let mut succeeds_with = |amount: U256| {
        let funding = Intervention::Override(scenario.last(), Override::Fund(debt.asset, debt.contract, amount));
        lab.success(scenario, &[funding]).is_some()
    };
    !succeeds_with(dust(debt.amount)) && succeeds_with(debt.amount)
}
