//! Runs a project's own harnesses under Bellwether and under forge or Recon's fuzzer, for the same time and seeds:
//! `cargo bench --bench harnesses -- FOLDER CONTRACT...`. `BENCHMARKS.md` has the method.

#![allow(clippy::disallowed_macros, reason = "a benchmark's output is not the protocol")]

mod baseline;
#[path = "../../tests/client/mod.rs"]
mod client;
#[allow(dead_code, reason = "shared with another benchmark")]
#[path = "../edit_loop/copy.rs"]
mod copy;
#[allow(dead_code, reason = "shared with another benchmark")]
#[path = "../edit_loop/process.rs"]
mod process;
mod speed;
#[path = "../../tests/support/mod.rs"]
mod support;
mod tools;

use clap::Parser;
use copy::ProjectCopy;
use std::{collections::BTreeMap, path::PathBuf};
use support::forge;
use tools::{Attempt, Run};

/// Smaller seeds were used for tuning.
const FIRST_SEED: u64 = 101;

#[derive(Parser)]
struct Arguments {
    /// A trusted Foundry project with its dependencies in place, and without tests that fork.
    folder: PathBuf,
    /// A Foundry test contract, or `CONTRACT=FILE.yaml` for an Echidna harness, which Recon runs. Except with `--speed`, the
    /// contract may be `FILE.sol:CONTRACT`.
    #[arg(required = true)]
    harnesses: Vec<String>,
    /// The time of each tool, for each harness and seed.
    #[arg(long, default_value_t = 5)]
    seconds: u64,
    /// Another time for Bellwether.
    #[arg(long)]
    our_seconds: Option<u64>,
    /// The executable to measure.
    #[arg(long, value_name = "PATH", default_value = env!("CARGO_BIN_EXE_bellwether"))]
    binary: PathBuf,
    /// Compares with the search of this earlier executable and with its random walk, in place of another tool.
    #[arg(long, value_name = "PATH", conflicts_with = "speed")]
    baseline: Option<PathBuf>,
    /// Holds the copy of the project.
    #[arg(long, value_name = "DIR", default_value = concat!(env!("CARGO_TARGET_TMPDIR"), "/harnesses"))]
    work: PathBuf,
    /// The number of seeds.
    #[arg(long, default_value_t = 8)]
    seeds: u64,
    /// The executable of Recon's fuzzer.
    #[arg(long, default_value = "recon")]
    recon: PathBuf,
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

fn main() {
    let Arguments {
        folder,
        harnesses,
        seconds,
        our_seconds,
        binary,
        baseline,
        work,
        seeds,
        recon,
        speed,
        forge_runs,
        ..
    } = Arguments::parse();
    let folder = folder.canonicalize().unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    let copy = ProjectCopy::new(&folder, work.join(folder.file_name().unwrap()));
    if speed {
        println!("{}", speed::HEADER);
        for contract in &harnesses {
            let comparison = speed::Comparison {
                copy: &copy,
                binary: &binary,
                contract,
                seconds: our_seconds.unwrap_or(seconds),
                forge_runs,
            };
            println!("{}", comparison.row(FIRST_SEED..FIRST_SEED + seeds));
        }
        return;
    }
    if let Some(baseline) = baseline {
        println!("{}", baseline::HEADER);
        for harness in &harnesses {
            baseline::compare(
                &Attempt::of(&copy, harness, seconds),
                &binary,
                &baseline,
                FIRST_SEED..FIRST_SEED + seeds,
            );
        }
        return;
    }
    println!("| harness | tests | other tool | broken: ours | theirs | only theirs | calls a second: ours | theirs |");
    println!("|---|---:|---|---:|---:|---|---:|---:|");
    for harness in &harnesses {
        let first = Attempt::of(&copy, harness, 1);
        let Attempt { contract, config, .. } = first;
        // The first run includes compilation.
        let (_, tests) = first.bellwether(&binary);
        let (ours, theirs): (Vec<Run>, Vec<Run>) = (FIRST_SEED..FIRST_SEED + seeds)
            .map(|seed| {
                let attempt = Attempt { seed, seconds, ..first };
                let (ours, _) = Attempt { seconds: our_seconds.unwrap_or(seconds), ..attempt }.bellwether(&binary);
                (ours, if config.is_some() { attempt.recon(&recon) } else { attempt.forge(tests) })
            })
            .unzip();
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
        let tool = if config.is_some() { "Recon" } else { "forge" };
        println!("| {contract} | {tests} | {tool} | {} | {missed} | {} |", broken.join(" | "), rates.join(" | "));
    }
}
