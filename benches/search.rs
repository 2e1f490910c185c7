//! Ablation of search stages on any project: `cargo bench --bench search -- TRANSACTIONS SEEDS FOLDER:CONTRACT...`.
//! Prints the branches covered and the errors and warnings found, summed over seeds that were not used for tuning.

mod support;

use bellwether::project::Level;
use std::{path::Path, process::ExitCode};
use support::{
    Mode,
    report::{line, say},
};

const FIRST_SEED: u64 = 101;
const WITHOUT: [&str; 4] = ["nothing", "inversion", "crossover", "live-values"];

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).filter(|word| word != "--bench").collect();
    let number = |at: usize| arguments.get(at)?.parse::<u64>().ok();
    let subjects: Option<Vec<_>> = arguments.iter().skip(2).map(|it| it.rsplit_once(':')).collect();
    let (Some(transactions), Some(seeds), Some(subjects)) = (number(0), number(1), subjects) else {
        say("usage: cargo bench --bench search -- TRANSACTIONS SEEDS FOLDER:CONTRACT...");
        return ExitCode::FAILURE;
    };
    line(&format!("| branches, findings | without {} |\n|---|---:|---:|---:|---:|", WITHOUT.join(" | ")));
    let (mut totals, cell) =
        (WITHOUT.map(|_| (0, 0)), |(branches, findings): (u32, usize)| format!("{branches}, {findings}"));
    for (folder, contract) in subjects {
        let (harness, mut sums) = (support::harness_at(Path::new(folder), contract), WITHOUT.map(|_| (0, 0)));
        for (at, stage) in WITHOUT.into_iter().enumerate() {
            for seed in FIRST_SEED..FIRST_SEED + seeds {
                let mut fuzzer = support::fuzzer(&harness, Mode::Stateful, seed).without(stage);
                fuzzer.run(&mut harness.executor(), transactions, transactions, &|| false);
                let found = fuzzer.session().findings().iter().filter(|it| it.level <= Level::Warning).count();
                for sum in [&mut sums[at], &mut totals[at]] {
                    *sum = (sum.0 + fuzzer.session().branches().covered, sum.1 + found);
                }
            }
        }
        line(&format!("| {contract} | {} |", sums.map(cell).join(" | ")));
    }
    line(&format!("| all | {} |", totals.map(cell).join(" | ")));
    ExitCode::SUCCESS
}
