//! Ablation of search stages on any project: `cargo bench --bench search -- TRANSACTIONS SEEDS FOLDER:CONTRACT... [STAGE...]`.
//! Prints the branches covered and the errors and warnings found, summed over seeds that were not used for tuning.

mod support;

use bellwether_source::project::Level;
use std::{path::Path, process::ExitCode};
use support::report::{line, say};

const FIRST_SEED: u64 = 101;
/// The stages that are left out in turn, unless some are named.
const STAGES: [&str; 5] = ["inversion", "reach", "splice", "unblock", "repayment"];

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).filter(|word| word != "--bench").collect();
    let number = |at: usize| arguments.get(at)?.parse::<u64>().ok();
    let (named, subjects): (Vec<_>, Vec<_>) =
        arguments.iter().skip(2).map(String::as_str).partition(|it| STAGES.contains(it));
    let subjects: Option<Vec<_>> = subjects.iter().map(|it| it.rsplit_once(':')).collect();
    let (Some(transactions), Some(seeds), Some(subjects)) = (number(0), number(1), subjects) else {
        say("usage: cargo bench --bench search -- TRANSACTIONS SEEDS FOLDER:CONTRACT... [STAGE...]");
        return ExitCode::FAILURE;
    };
    let without = [&["nothing"][..], if named.is_empty() { &STAGES[..] } else { &named }].concat();
    line(&format!("| branches, findings | without {} |\n|---|{}", without.join(" | "), "---:|".repeat(without.len())));
    let cells = |sums: &[(u32, usize)]| {
        Vec::from_iter(sums.iter().map(|(branches, findings)| format!("{branches}, {findings}"))).join(" | ")
    };
    let mut totals = vec![(0, 0); without.len()];
    for (folder, contract) in subjects {
        let (harness, mut sums) = (support::harness_at(Path::new(folder), contract), vec![(0, 0); without.len()]);
        for (at, stage) in without.iter().enumerate() {
            for seed in FIRST_SEED..FIRST_SEED + seeds {
                let mut fuzzer = support::fuzzer(&harness, seed).without(stage);
                fuzzer.run(&mut harness.executor(), transactions, transactions, &|| false);
                let found = fuzzer.session().findings().iter().filter(|it| it.level <= Level::Warning).count();
                for sum in [&mut sums[at], &mut totals[at]] {
                    *sum = (sum.0 + fuzzer.session().branches().covered, sum.1 + found);
                }
            }
        }
        line(&format!("| {contract} | {} |", cells(&sums)));
    }
    line(&format!("| all | {} |", cells(&totals)));
    ExitCode::SUCCESS
}
