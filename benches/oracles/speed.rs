//! The cost of the oracles: throughput with all of them, relative to `assertion` alone.

use crate::support::{fuzzer_judged, harness, report::line, statistics::median};
use bellwether_evm::code::Programs;
use bellwether_oracle::oracle::OracleMeta;
use bellwether_source::project::{Config, Level, Project};
use bellwether_world::harness::Harness;
use std::{
    path::Path,
    sync::Arc,
    time::{Duration, Instant},
};

/// Fixture and contract: those of the throughput benchmark, and some with payments, unchecked arithmetic and low-level
/// calls.
const CONTRACTS: [(&str, &str); 8] = [
    ("vault", "VaultFixed"),
    ("token", "TokenFixed"),
    ("channel", "ChannelFixed"),
    ("vesting", "VestingFixed"),
    ("places", "Gateway"),
    ("payments", "BankFixed"),
    ("overflow", "LedgerFixed"),
    ("calls", "RelayFixed"),
];

/// Transactions in a turn. The two fuzzers take short turns, so that a change in the machine's speed affects both.
const TURN: u64 = 2_000;

/// Fuzzes each contract with both settings, for as many transactions.
pub fn measure(project: Option<&Path>, seeds: u64, transactions: u64, wanted: impl Fn(&str) -> bool) {
    let fixtures =
        || CONTRACTS.iter().filter(|it| wanted(it.1)).map(|(fixture, name)| harness(fixture, name)).collect();
    let harnesses = project.map_or_else(fixtures, |root| products(root, &wanted));
    line(&format!(
        "\n### All oracles beside `assertion` alone\n\nA round of {transactions} transactions for each of the seeds 1 to {seeds}.\n"
    ));
    line("| contract | `assertion` alone, k/s | all, k/s | all / alone | trial runs of 1,000 transactions |");
    line("|---|---:|---:|---:|---:|");
    let others = OracleMeta::ids().filter(|id| *id != "assertion").map(|id| (id.to_owned(), Level::Off)).collect();
    let [alone, all] = [Config { oracles: others, ..Config::default() }, Config::default()];
    let mut ratios = Vec::new();
    for harness in harnesses {
        let contract = &harness.compiled().name;
        let [mut of_alone, mut of_all, mut of_both] = [vec![], vec![], vec![]];
        let mut trial_runs = Vec::new();
        for seed in 1..=seeds {
            let [(one, _), (both, runs)] = rates(&harness, [&alone, &all], seed, transactions);
            trial_runs.push((runs * 1_000 / transactions) as f64);
            of_alone.push(one);
            of_all.push(both);
            of_both.push(both / one);
        }
        let ratio = median(of_both);
        ratios.push(ratio);
        line(&format!(
            "| {contract} | {:.0} | {:.0} | {ratio:.2} | {:.0} |",
            median(of_alone),
            median(of_all),
            median(trial_runs)
        ));
    }
    line(&format!("\nMedian: {:.2}.", median(ratios)));
}

/// The production contracts of a project.
fn products(root: &Path, wanted: impl Fn(&str) -> bool) -> Vec<Arc<Harness>> {
    let project = Project::load(root).expect("a project");
    let build = crate::campaign::build(&project);
    let programs = Arc::new(Programs::of(&build));
    let ids = build.contract_ids().filter(|id| {
        let (contract, (file, name)) = (build.contract(*id), build.qualified_name(*id));
        contract.is_deployable()
            && !build.source(contract.source).foreign
            && project.config.products().support(file, name).is_none()
            && wanted(name)
    });
    ids.filter_map(|id| Harness::new(build.clone(), programs.clone(), id).ok()).map(Arc::new).collect()
}

/// For each setting, thousands of transactions in a second, and the number of transactions that triage ran meanwhile.
fn rates(harness: &Arc<Harness>, configs: [&Config; 2], seed: u64, transactions: u64) -> [(f64, u64); 2] {
    let mut runs = configs.map(|it| (fuzzer_judged(harness, seed, it.clone()), harness.executor(), 0, Duration::ZERO));
    for turn in 1..=transactions.div_ceil(TURN) {
        for (fuzzer, executor, spent, time) in &mut runs {
            let (due, started) = ((turn * TURN).min(transactions).saturating_sub(*spent), Instant::now());
            *spent += fuzzer.run(executor, due, transactions - *spent, &|| false);
            *time += started.elapsed();
        }
    }
    runs.map(|(fuzzer, _, spent, time)| (spent as f64 / time.as_secs_f64() / 1000.0, fuzzer.session().trial_runs()))
}
