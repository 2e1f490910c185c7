//! Compares the search with that of an earlier executable, and with that executable's random walk, by CPU time.

use crate::tools::{Attempt, Run};
use std::{ops::Range, path::Path};

pub(crate) const HEADER: &str = "| harness | CPU s | search | failing checks | median | branches | transactions |\n|---|---:|---|---|---:|---:|---:|";

/// The stages without which only the random walk is left.
const NOT_THE_WALK: &str = "reach,search,unblock,counters,splice,mutate-last,attack,funds";

/// Prints a row for each search. The searches take turns, so that a change of the machine's load affects all of them.
pub(crate) fn compare(attempt: &Attempt<'_>, binary: &Path, baseline: &Path, seeds: Range<u64>) {
    let searches = [("this", binary, ""), ("baseline", baseline, ""), ("baseline's walk", baseline, NOT_THE_WALK)];
    for binary in [binary, baseline] {
        // The first run includes compilation.
        Attempt { seconds: 1, ..*attempt }.bellwether(binary);
    }
    let mut runs: [Vec<Run>; 3] = Default::default();
    for seed in seeds {
        for ((_, binary, without), runs) in searches.iter().zip(&mut runs) {
            runs.push(Attempt { seed, ..*attempt }.bellwether_by_cpu_time(binary, without));
        }
    }
    for ((name, ..), runs) in searches.iter().zip(&runs) {
        let checks = Vec::from_iter(runs.iter().map(|run| run.broken.len() as u64));
        let each = Vec::from_iter(checks.iter().map(u64::to_string)).join(", ");
        let branches = median(runs.iter().map(|run| run.branches).collect());
        let transactions = median(runs.iter().map(|run| run.transactions).collect());
        println!(
            "| {} | {} | {name} | {each} | {} | {branches} | {transactions} |",
            attempt.contract,
            attempt.seconds,
            median(checks)
        );
    }
}

fn median(mut values: Vec<u64>) -> u64 {
    values.sort_unstable();
    values.get(values.len() / 2).copied().unwrap_or_default()
}
