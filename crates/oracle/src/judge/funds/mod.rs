//! Judges that compare the cash-outs after two histories with the same waits and privileged calls.

pub(crate) mod shortfall;
pub(crate) mod theft;

use crate::{
    attack::{
        Lab,
        effects::{is_plain, spent},
    },
    experiment::{Run, Scenario},
    funds::is_ordinary_deposit,
    proof::{Assumption, Proof},
};

/// The most calls of a history that is judged. Heuristic: each judgement takes several cash-outs.
const MAX_CALLS: usize = 24;

/// The run of a scenario that accounts without code can make.
fn plain_run(lab: &mut Lab<'_>, scenario: &Scenario) -> Option<Run> {
    let table = &lab.harness.calls;
    let is_judged = scenario.calls.len() <= MAX_CALLS && scenario.calls.iter().all(|call| is_plain(table, call));
    is_judged.then(|| lab.runner.run(scenario))?
}

/// Adds what a proof needs to know about the numbers of its run, which the fuzzer may have made up.
fn with_numbers(lab: &mut Lab<'_>, run: &Run, proof: Proof) -> Proof {
    let setting = run.records.iter().find(|record| record.succeeded() && lab.is_setting(record));
    let name = setting.map(|setting| lab.harness.calls.function(setting.transaction.call).name.clone());
    let mut payments =
        run.records.iter().filter_map(|record| spent(lab.runner.ledger(record), record.transaction.sender));
    let has_ordinary_amounts = payments.next().is_some_and(|(_, amount)| is_ordinary_deposit(amount));
    Proof { has_ordinary_amounts, ..proof.assuming(name.map(Assumption::FuzzedSetting)) }
}
