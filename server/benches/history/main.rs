//! Measures the comparison with a base revision on the history of a repository: `cargo bench --bench history -- REPOSITORY LIST`.
//! `BENCHMARKS.md` has the method and the format of the list.

#![allow(clippy::disallowed_macros, reason = "a benchmark's output is not the protocol")]

mod checkout;
mod commits;
#[allow(dead_code, reason = "shared with another benchmark")]
#[path = "../verdicts/compare.rs"]
mod compare;
mod slips;
mod upgrades;

use checkout::Checkout;
use clap::Parser;
use compare::{items, text};
use serde_json::Value;
use std::{fs, path::PathBuf, process::Command};

#[derive(Parser)]
struct Arguments {
    /// A trusted git repository with its history, its submodules and `node_modules` in place. It is only read.
    repository: PathBuf,
    /// The commits or releases to measure.
    list: PathBuf,
    /// Runs the lines that are marked `held-out`, in place of the others.
    #[arg(long)]
    held_out: bool,
    /// Compares the whole project with its tests, in place of each changed file.
    #[arg(long)]
    whole: bool,
    /// Seconds of each comparison.
    #[arg(long, default_value_t = 10)]
    seconds: u64,
    /// Slips of each kind to plant in a release.
    #[arg(long, default_value_t = 2)]
    slips: usize,
    /// Seeds the fuzzer and the choice of slips.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// The executable to measure.
    #[arg(long, value_name = "PATH", default_value = env!("CARGO_BIN_EXE_bellwether"))]
    binary: PathBuf,
    /// Holds the clone of the repository.
    #[arg(long, value_name = "DIR", default_value = concat!(env!("CARGO_TARGET_TMPDIR"), "/history"))]
    work: PathBuf,
    /// Passed by cargo.
    #[arg(long, hide = true)]
    bench: bool,
}

impl Arguments {
    /// The JSON report of a command, or its error.
    fn run(&self, checkout: &Checkout, arguments: &[&str]) -> Result<Value, String> {
        let mut command = Command::new(&self.binary);
        command.current_dir(&checkout.root).env_remove("FOUNDRY_PROFILE").args(arguments);
        let output = command.args(["--workers=1", "--format=json", &format!("--seed={}", self.seed)]).output().unwrap();
        let error = |_| String::from_utf8_lossy(&output.stderr).lines().last().unwrap_or("no report").to_owned();
        serde_json::from_slice(&output.stdout).map_err(error)
    }
}

fn main() {
    let arguments = Arguments::parse();
    let list =
        fs::read_to_string(&arguments.list).unwrap_or_else(|error| panic!("{}: {error}", arguments.list.display()));
    let checkout = Checkout::of(&arguments.repository, &arguments.work);
    let mut places = Vec::new();
    for line in list.lines().filter(|line| !line.starts_with('#')) {
        let words = Vec::from_iter(line.split_whitespace());
        let (is_held_out, words) = words.strip_prefix(&["held-out"]).map_or((false, &words[..]), |rest| (true, rest));
        match *words {
            [] => {}
            ["storage" | "slot", file, name] => places.push(slips::Place { file, name, is_slot: words[0] == "slot" }),
            _ if is_held_out != arguments.held_out => {}
            ["fix", commit, ref functions @ ..] => commits::fix(&arguments, &checkout, commit, functions),
            ["refactoring", commit] => commits::refactoring(&arguments, &checkout, commit),
            ["upgrade", old, new] => upgrades::released(&arguments, &checkout, old, new),
            ["plant", release] => upgrades::planted(&arguments, &checkout, release, &places),
            _ => panic!("{}: cannot read `{line}`", arguments.list.display()),
        }
    }
}
