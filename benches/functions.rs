//! Counts the state-changing functions of production contracts that succeed with an effect:
//!
//! `cargo bench --bench functions -- TRANSACTIONS FOLDER[:CONTRACT]...`
//!
//! A contract is fuzzed alone in its inferred world. A project is fuzzed as a whole, as `bellwether fuzz` does it.
//! A call has an effect if its transaction changed storage or an ether balance. Calls of the setup and of other contracts
//! count, and those of tests do not.

mod support;

use bellwether_campaign::Campaign;
use bellwether_evm::evm::{CallKind, Status};
use bellwether_fuzzer::{Callers, Event, Options, Session, session::sessions::is_product};
use bellwether_source::{
    compile::{Compiler, ContractId, default_cache},
    project::Project,
};
use bellwether_world::{
    harness::{ExecutedStep, Harness, HarnessKind},
    input::FunctionKind,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    error::Error,
    path::Path,
    process::ExitCode,
    sync::Arc,
};
use support::report::{exit_code, line};

const USAGE: &str = "usage: cargo bench --bench functions -- TRANSACTIONS FOLDER[:CONTRACT]...";
const SEED: u64 = 101;

/// A contract that was called, and the selector.
type Called = (ContractId, [u8; 4]);

/// The contracts to count, and the sessions that fuzzed them.
struct Run {
    contracts: Vec<Arc<Harness>>,
    sessions: Vec<Arc<Session>>,
}

fn main() -> ExitCode {
    exit_code(run(), USAGE)
}

fn run() -> Result<(), Box<dyn Error>> {
    let arguments = Vec::from_iter(std::env::args().skip(1).filter(|word| word != "--bench"));
    let (transactions, subjects) = arguments.split_first().ok_or("too few arguments")?;
    let transactions = transactions.parse()?;
    line("| Contract | With an effect | Without |\n|---|---:|---|");
    let mut total = 0;
    let mut total_missed = 0;
    for subject in subjects {
        let run = match subject.rsplit_once(':') {
            Some((folder, contract)) => fuzz_contract(Path::new(folder), contract, transactions),
            None => fuzz_project(Path::new(subject), transactions)?,
        };
        let effective = BTreeSet::from_iter(run.sessions.iter().flat_map(|session| effective_calls(session)));
        for harness in &run.contracts {
            let mut functions = Vec::from_iter(&harness.interface().functions);
            functions.retain(|function| function.kind == FunctionKind::Function && function.can_change_state());
            let selectors = selectors_of(harness, &effective);
            let missed =
                functions.iter().filter(|function| function.selector.is_none_or(|it| !selectors.contains(&it)));
            let missed = Vec::from_iter(missed.map(|function| function.name.as_str()));
            let name = &harness.compiled().name;
            line(&format!(
                "| {name} | {} of {} | {} |",
                functions.len() - missed.len(),
                functions.len(),
                missed.join(", ")
            ));
            total += functions.len();
            total_missed += missed.len();
        }
    }
    line(&format!("| All | {} of {total} | |", total - total_missed));
    Ok(())
}

fn fuzz_contract(root: &Path, contract: &str, transactions: u64) -> Run {
    let harness = support::harness_at(root, contract);
    let mut fuzzer = support::fuzzer(&harness, SEED);
    fuzzer.run(&mut harness.executor(), transactions, transactions, &|| false);
    Run { contracts: vec![harness], sessions: vec![fuzzer.session().clone()] }
}

fn fuzz_project(root: &Path, transactions: u64) -> Result<Run, Box<dyn Error>> {
    let project = Project::load(&root.canonicalize()?)?;
    let build = Arc::new(Compiler::new(&default_cache(), &project.root, true).build(&project));
    if build.has_errors() {
        return Err(format!("{} does not compile: {:#?}", root.display(), build.diagnostics).into());
    }
    let options =
        Options { workers: 1, seed: SEED, executions: Some(transactions), until_quiet: true, ..Options::default() };
    let (campaign, events) = Campaign::start_with_events(options)?;
    campaign.rebase(&build, &project.config, 1);
    while !matches!(events.recv()?, Event::Quiet { .. }) {}
    let mut sessions = campaign.sessions_of(&build, Callers::All);
    campaign.stop();

    sessions.retain(|session| session.harness.kind() == HarnessKind::Contract);
    let products = build.products(&project.config);
    let mut contracts = BTreeMap::from_iter(sessions.iter().map(|it| (it.harness.contract, it.harness.clone())));
    contracts.retain(|contract, _| is_product(&build, &products, *contract));
    Ok(Run { contracts: contracts.into_values().collect(), sessions })
}

/// The selectors that were called on a harness's contract, or on a contract that inherits it.
fn selectors_of(harness: &Harness, calls: &BTreeSet<Called>) -> BTreeSet<[u8; 4]> {
    let build = &harness.build;
    let base = harness.compiled();
    let runs_it = |id| build.semantics().inherits(build.contract(id), base.source, &base.name);
    calls.iter().filter(|(contract, _)| runs_it(*contract)).map(|(_, selector)| *selector).collect()
}

/// Replays a session's corpus.
fn effective_calls(session: &Session) -> BTreeSet<Called> {
    let harness = &session.harness;
    let mut executor = harness.executor();
    executor.set_detailed(true);
    let mut called = BTreeSet::new();
    for sequence in session.hand_over_corpus(harness).into_sequences() {
        harness.run(&mut executor, &sequence, |step| {
            if has_effect(step) {
                let calls = step.executor.observation().calls.nodes().iter();
                let succeeded = calls.filter(|call| call.success && call.kind != CallKind::Create);
                called.extend(succeeded.filter_map(|call| Some((step.after.code(call.code), call.selector()?))));
            }
        });
    }
    let mut calls = BTreeSet::new();
    for (code, selector) in called {
        calls.extend(harness.contracts_with(&code).into_iter().map(|contract| (contract, selector)));
    }
    calls
}

fn has_effect(step: &ExecutedStep<'_>) -> bool {
    let mut callees = step.executor.observation().calls.nodes().iter().map(|call| call.target);
    step.outcome.status == Status::Success
        && (callees.any(|callee| step.before.balance(callee) != step.after.balance(callee))
            || !step.before.changes(step.after).is_empty())
}
