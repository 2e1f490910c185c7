//! Runs a project's own harnesses under Bellwether and under forge or Recon's fuzzer, for the same time and seeds:
//! `cargo bench --bench harnesses -- FOLDER CONTRACT...`. `BENCHMARKS.md` has the method.

#![allow(clippy::disallowed_macros, reason = "a benchmark's output is not the protocol")]

#[path = "../../tests/client/mod.rs"]
mod client;
#[allow(dead_code, reason = "shared with another benchmark")]
#[path = "../edit_loop/copy.rs"]
mod copy;
mod cpu_clock;
mod over_time;
mod peers;
#[allow(dead_code, reason = "shared with another benchmark")]
#[path = "../edit_loop/process.rs"]
mod process;
mod speed;
#[path = "../../tests/support/mod.rs"]
mod support;
mod tools;

use clap::Parser;
use copy::ProjectCopy;
use over_time::Search;
use std::{collections::BTreeMap, ops::Range, path::PathBuf};
use support::forge;
use tools::{Attempt, Run};

/// Smaller seeds were used for tuning.
const FIRST_SEED: u64 = 101;

#[derive(Parser)]
struct Arguments {
    /// A trusted Foundry project with its dependencies in place, and without tests that fork.
    folder: PathBuf,
    /// A Foundry test contract, or `CONTRACT=FILE.yaml` for an Echidna harness. Except with `--speed`, the contract may be
    /// `FILE.sol:CONTRACT`.
    #[arg(required = true)]
    harnesses: Vec<String>,
    /// The time of each tool, for each harness and seed.
    #[arg(long, default_value_t = 5)]
    seconds: u64,
    /// Another time for Bellwether, where it is compared with forge on a test contract.
    #[arg(long)]
    our_seconds: Option<u64>,
    /// The executable to measure.
    #[arg(long, value_name = "PATH", default_value = env!("CARGO_BIN_EXE_bellwether"))]
    binary: PathBuf,
    /// Compares with the search of this earlier executable and with its random walk.
    #[arg(long, value_name = "PATH", conflicts_with = "speed")]
    baseline: Option<PathBuf>,
    /// Compares with the search without these stages. May be repeated.
    #[arg(long, value_name = "STAGE,...", conflicts_with = "speed")]
    without: Vec<String>,
    /// Compares with this executable of Recon's fuzzer, on an Echidna harness.
    #[arg(long, value_name = "PATH", conflicts_with = "speed")]
    recon: Option<PathBuf>,
    /// Compares with forge, on an Echidna harness.
    #[arg(long, conflicts_with = "speed")]
    forge: bool,
    /// Holds the copy of the project.
    #[arg(long, value_name = "DIR", default_value = concat!(env!("CARGO_TARGET_TMPDIR"), "/harnesses"))]
    work: PathBuf,
    /// The number of seeds.
    #[arg(long, default_value_t = 8)]
    seeds: u64,
    /// Compares only the speed of tests and handler calls with forge's, in CPU time.
    #[arg(long)]
    speed: bool,
    /// With `--speed`: forge's runs of each fuzz test, and its handler calls for each invariant.
    #[arg(long, default_value_t = 1_000)]
    forge_runs: u64,
    /// Passed by cargo.
    #[arg(long, hide = true)]
    bench: bool,
}

impl Arguments {
    fn seeds(&self) -> Range<u64> {
        FIRST_SEED..FIRST_SEED + self.seeds
    }

    fn our_seconds(&self) -> u64 {
        self.our_seconds.unwrap_or(self.seconds)
    }

    /// The searches to compare over CPU time, with ours first.
    fn searches(&self) -> Vec<Search> {
        let mut searches = vec![Search::ours(&self.binary, "")];
        searches.extend(self.without.iter().map(|stages| Search::ours(&self.binary, stages)));
        searches.extend(self.baseline.iter().flat_map(|binary| Search::baselines(binary)));
        searches.extend(self.recon.clone().map(Search::Recon));
        searches.extend(self.forge.then_some(Search::Forge));
        searches
    }
}

fn main() {
    let arguments = Arguments::parse();
    let folder = &arguments.folder;
    let folder = folder.canonicalize().unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    let copy = ProjectCopy::new(&folder, arguments.work.join(folder.file_name().unwrap()));
    let attempts = Vec::from_iter(arguments.harnesses.iter().map(|it| Attempt::of(&copy, it, arguments.seconds)));
    let searches = arguments.searches();
    if arguments.speed {
        compare_speed(&arguments, &copy);
    } else if searches.len() > 1 || attempts.iter().any(|attempt| attempt.config.is_some()) {
        for attempt in &attempts {
            over_time::compare(attempt, &searches, arguments.seeds());
        }
    } else {
        println!("| contract | tests | broken: ours | forge's | only forge's | calls a second: ours | forge's |");
        println!("|---|---:|---:|---:|---|---:|---:|");
        for attempt in &attempts {
            println!("{}", row_beside_forge(&arguments, attempt));
        }
    }
}

fn compare_speed(arguments: &Arguments, copy: &ProjectCopy) {
    println!("{}", speed::HEADER);
    for contract in &arguments.harnesses {
        let comparison = speed::Comparison {
            copy,
            binary: &arguments.binary,
            contract,
            seconds: arguments.our_seconds(),
            forge_runs: arguments.forge_runs,
        };
        println!("{}", comparison.row(arguments.seeds()));
    }
}

/// The tests of a test contract that each tool breaks, summed over the seeds.
fn row_beside_forge(arguments: &Arguments, attempt: &Attempt<'_>) -> String {
    // The first run includes compilation.
    let (_, tests) = Attempt { seconds: 1, ..*attempt }.bellwether(&arguments.binary);
    let run_both = |seed| {
        let (ours, _) = Attempt { seed, seconds: arguments.our_seconds(), ..*attempt }.bellwether(&arguments.binary);
        (ours, Attempt { seed, ..*attempt }.forge(tests))
    };
    let (ours, theirs): (Vec<Run>, Vec<Run>) = arguments.seeds().map(run_both).unzip();
    let mut missed: BTreeMap<&str, u64> = BTreeMap::new();
    for name in ours.iter().zip(&theirs).flat_map(|(ours, theirs)| theirs.broken.difference(&ours.broken)) {
        *missed.entry(name).or_default() += 1;
    }
    let missed = Vec::from_iter(missed.iter().map(|(name, count)| format!("{name} ({count})"))).join(", ");
    let broken = [&ours, &theirs].map(|runs| runs.iter().map(|run| run.broken.len()).sum::<usize>().to_string());
    let rates = [&ours, &theirs].map(|runs| {
        let (calls, seconds) = runs.iter().fold((0, 0.0), |sum, run| (sum.0 + run.calls, sum.1 + run.seconds));
        if calls == 0 { String::new() } else { format!("{:.0}", calls as f64 / seconds) }
    });
    format!("| {} | {tests} | {} | {missed} | {} |", attempt.contract, broken.join(" | "), rates.join(" | "))
}
