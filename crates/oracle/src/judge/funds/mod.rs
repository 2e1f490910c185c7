//! Judges that compare what accounts can take out after two histories with the same waits and privileged calls.

pub(crate) mod repetition;
pub(crate) mod routes;
pub(crate) mod shortfall;
pub(crate) mod theft;

use crate::{
    attack::{
        Lab,
        effects::{is_plain, spent},
    },
    experiment::{Asset, Law, Run, Scenario, Term},
    funds::{amounts::is_round, history::History},
    judge::judgement::{Judgement, judged},
    proof::{Assumption, Checked::Violated, Proof, Reason},
};
use alloy_primitives::{Address, U256};

/// The most calls of a history that is judged. Heuristic: each judgement takes several cash-outs.
const MAX_CALLS: usize = 24;

/// The run of a scenario that accounts without code can make.
fn plain_run(lab: &mut Lab<'_>, scenario: &Scenario) -> Option<Run> {
    let table = &lab.harness.calls;
    let is_judged = scenario.calls.len() <= MAX_CALLS && scenario.calls.iter().all(|call| is_plain(table, call));
    is_judged.then(|| lab.runner.run(scenario))?
}

/// Judges the [plain run](plain_run) of a scenario. Its proof counts if the planned setup gives one too, since random
/// constructor arguments may give the attacker a role.
fn judge_as_planned(
    lab: &mut Lab<'_>,
    scenario: &Scenario,
    prove: impl Fn(&mut Lab<'_>, &Scenario, &Run) -> Option<Proof>,
) -> Judgement {
    judged(lab, |lab| {
        let run = plain_run(lab, scenario)?;
        let proof = prove(lab, scenario, &run)?;
        let is_planned = lab.starts_as_planned()
            || lab.as_planned(scenario, |lab, planned| {
                lab.runner.run(planned).is_some_and(|run| prove(lab, planned, &run).is_some())
            });
        let mut payments =
            run.records.iter().filter_map(|record| spent(lab.runner.ledger(record), record.transaction.sender));
        let has_ordinary_amounts = payments.next().is_some_and(|(_, amount)| is_round(amount));
        is_planned.then_some(Violated(Proof { has_ordinary_amounts, ..proof }))
    })
}

/// The assumption that the numbers of the run's first setting are realistic, if it has one.
fn fuzzed_setting(lab: &mut Lab<'_>, run: &Run) -> Option<Assumption> {
    let setting = run.records.iter().find(|record| record.succeeded() && lab.is_setting(record))?;
    let function = &lab.harness.calls.function(setting.transaction.call).name;
    Some(
        Reason::PrivilegedAccount
            .as_in(format!("it needs numbers that the fuzzer made up for the owner's `{function}`")),
    )
}

/// Whether some accounts end one history with more of another asset than they end the fair one with. Shares do not count.
fn is_compensated(actual: &History, fair: &History, accounts: &[Address], lost: Asset) -> bool {
    actual.assets().into_iter().any(|other| {
        other != lost
            && !actual.is_receipt(other, accounts[0])
            && actual.ledger.net(other, accounts) > fair.ledger.net(other, accounts)
    })
}

/// The law that the last call of a run succeeds, and leaves its sender with about `loss` more of an asset than it does.
fn pays_in_full(lab: &mut Lab<'_>, run: &Run, asset: Asset, loss: U256) -> Option<Law> {
    if !run.succeeded() {
        return Some(Law::succeeds());
    }
    let holding = Term::holding(asset, run.last().transaction.sender);
    let held = holding.value(&mut lab.runner, run.last())?;
    Some(Law::at_most(Term::Number(held.saturating_add(loss - (loss >> 3))), holding))
}

/// The law that an account holds `gain` less of an asset than it does after a run.
fn pays_no_more(lab: &mut Lab<'_>, run: &Run, asset: Asset, account: Address, gain: U256) -> Option<Law> {
    let holding = Term::holding(asset, account);
    let fair = holding.value(&mut lab.runner, run.last())?.saturating_sub(gain);
    Some(Law::at_most(holding, Term::Number(fair)))
}

fn loss_in_money(lab: &Lab<'_>, holder: Address, asset: Asset, loss: U256) -> String {
    format!("After cashing out: {} −{}", lab.name(holder), asset.text(lab.harness, loss))
}
