//! Ablation of lookahead: `cargo bench --bench lookahead`.
//!
//! It counts the transactions until the reachable assertion of the paper's running example (`fixtures/mill`,
//! both variants) fails, with and without lookahead, with 24 seeds and one worker.
//!
//! `--seeds N` sets the number of seeds. Markdown goes to standard output, and progress to standard error.

mod search;
#[path = "../support/mod.rs"]
mod support;

use bellwether_evm::code::{BlockId, ProgramId};
use bellwether_fuzzer::{Targets, Techniques};
use bellwether_world::harness::Harness;
use search::{Goal, runs};
use std::process::ExitCode;
use support::{
    arguments::Arguments,
    report::{line, probability, say},
    runs::Runs,
    statistics::{a12, mann_whitney},
};

const SEEDS: u64 = 24;
/// Transactions after which a search is given up.
const CAP: u64 = 1_000_000;
const CONTRACTS: [&str; 2] = ["Mill", "Windmill"];

fn main() -> ExitCode {
    let mut arguments = Arguments::of_process();
    match arguments.number("--seeds", SEEDS).and_then(|seeds| arguments.paths::<0>().map(|_| seeds)) {
        Ok(seeds) => example(seeds),
        Err(error) => {
            say(&error);
            return ExitCode::FAILURE;
        }
    }
    ExitCode::SUCCESS
}

fn example(seeds: u64) {
    line("### The paper's running example\n");
    line(
        "| contract | lookahead | reached | executions, median | quartiles | ms, median | quartiles | / on | p | A12 |",
    );
    line("|---|---|---|---|---|---|---|---|---|---|");
    for contract in CONTRACTS {
        let harness = support::harness("mill", contract);
        let blocks = assertions(&harness);
        let wanted = line_of(&harness, "flour != 4_309");
        let goal = Goal { blocks, line: wanted };
        let [off, on] = [false, true]
            .map(|lookahead| runs(&harness, &goal, Techniques { lookahead, ..Techniques::default() }, CAP, seeds));
        line(&row(&format!("{contract} | off"), &off, &on));
        line(&row(&format!("{contract} | on"), &on, &on));
    }
}

/// A line that compares runs with those with lookahead. A12 is how likely they take longer.
fn row(what: &str, other: &Runs, best: &Runs) -> String {
    let (left, right) = (other.executions(), best.executions());
    format!(
        "| {what} | {} | {} | {} | {} | {:.2} | {} | {:.2} |",
        other.found(),
        other.shown_median(),
        other.shown_quartiles(),
        other.shown_milliseconds(),
        other.median() / best.median(),
        probability(mann_whitney(&left, &right)),
        a12(&left, &right)
    )
}

/// The blocks in which the assertions of a contract fail.
fn assertions(harness: &Harness) -> Vec<(ProgramId, BlockId)> {
    let targets = Targets::of_first_build(harness);
    let asserts = |line: u32, source| {
        let text = &harness.build.source(source).text;
        text.lines().nth(line as usize - 1).is_some_and(|line| line.contains("assert("))
    };
    let failing = targets.list().iter().filter(|target| target.fails && asserts(target.line, target.source));
    failing.flat_map(|target| target.blocks.clone()).collect()
}

/// The line of a contract's source that holds these words.
fn line_of(harness: &Harness, words: &str) -> u32 {
    let source = harness.build.source(harness.compiled().source);
    let at = source.text.lines().position(|line| line.contains(words));
    at.expect("the fixture says what is planted") as u32 + 1
}
