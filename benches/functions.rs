//! Counts the state-changing functions of contracts that succeed with an effect in their inferred worlds:
//!
//! `cargo bench --bench functions -- TRANSACTIONS FOLDER:CONTRACT...`
//!
//! A call has an effect if its transaction changed storage or an ether balance. Calls of the setup and of other contracts count.

mod support;

use bellwether_evm::evm::{CallKind, Status};
use bellwether_world::{
    harness::{ExecutedStep, Harness},
    input::FunctionKind,
};
use std::{collections::BTreeSet, path::Path, process::ExitCode, sync::Arc};
use support::report::{line, say};

const SEED: u64 = 101;

fn main() -> ExitCode {
    let arguments = Vec::from_iter(std::env::args().skip(1).filter(|word| word != "--bench"));
    let Some(transactions) = arguments.first().and_then(|number| number.parse().ok()) else { return usage() };
    let subjects: Option<Vec<_>> = arguments.iter().skip(1).map(|subject| subject.rsplit_once(':')).collect();
    let Some(subjects) = subjects else { return usage() };
    line("| Contract | With an effect | Without |\n|---|---:|---|");
    let mut total = 0;
    let mut total_missed = 0;
    for (folder, contract) in subjects {
        let harness = support::harness_at(Path::new(folder), contract);
        let effective = effective_selectors(&harness, transactions);
        let mut functions = Vec::from_iter(&harness.interface().functions);
        functions.retain(|function| function.kind == FunctionKind::Function && function.can_change_state());
        let missed = functions.iter().filter(|function| !effective.contains(&function.selector));
        let missed = Vec::from_iter(missed.map(|function| function.name.as_str()));
        line(&format!(
            "| {contract} | {} of {} | {} |",
            functions.len() - missed.len(),
            functions.len(),
            missed.join(", ")
        ));
        total += functions.len();
        total_missed += missed.len();
    }
    line(&format!("| All | {} of {total} | |", total - total_missed));
    ExitCode::SUCCESS
}

fn usage() -> ExitCode {
    say("usage: cargo bench --bench functions -- TRANSACTIONS FOLDER:CONTRACT...");
    ExitCode::FAILURE
}

/// Fuzzes a contract, and replays its corpus.
fn effective_selectors(harness: &Arc<Harness>, transactions: u64) -> BTreeSet<Option<[u8; 4]>> {
    let mut fuzzer = support::fuzzer(harness, SEED);
    fuzzer.run(&mut harness.executor(), transactions, transactions, &|| false);
    let mut executor = harness.executor();
    executor.set_detailed(true);
    let mut effective = BTreeSet::new();
    let main = harness.calls.main().address;
    for sequence in fuzzer.session().corpus_for(harness).into_sequences() {
        harness.run(&mut executor, &sequence, |step| {
            if has_effect(step) {
                let calls = step.executor.observation().calls.nodes().iter();
                let own = calls.filter(|call| call.success && call.target == main && call.kind != CallKind::Create);
                effective.extend(own.map(|call| call.selector()));
            }
        });
    }
    effective
}

fn has_effect(step: &ExecutedStep<'_>) -> bool {
    let mut callees = step.executor.observation().calls.nodes().iter().map(|call| call.target);
    step.outcome.status == Status::Success
        && (callees.any(|callee| step.before.balance(callee) != step.after.balance(callee))
            || !step.before.changes(step.after).is_empty())
}
