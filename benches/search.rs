//! Ablation of search stages on any project: `cargo bench --bench search -- TRANSACTIONS FOLDER:CONTRACT...`.
//! Prints the branches covered, summed over three seeds that were not used for tuning, and the time relative to all stages.

mod support;

use std::{path::Path, process::ExitCode, time::Instant};
use support::{
    Mode,
    report::{line, say},
};

const SEEDS: std::ops::RangeInclusive<u64> = 101..=103;
const WITHOUT: [&str; 4] = ["nothing", "inversion", "crossover", "live-values"];

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).filter(|word| word != "--bench").collect();
    let subjects: Option<Vec<_>> = arguments.iter().skip(1).map(|it| it.rsplit_once(':')).collect();
    let (Some(Ok(transactions)), Some(subjects)) = (arguments.first().map(|it| it.parse::<u64>()), subjects) else {
        say("usage: cargo bench --bench search -- TRANSACTIONS FOLDER:CONTRACT...");
        return ExitCode::FAILURE;
    };
    line(&format!("| contract | branches | without {} |\n|---|---:|---:|---:|---:|---:|", WITHOUT.join(" | ")));
    for (folder, contract) in subjects {
        let (harness, mut known) = (support::harness_at(Path::new(folder), contract), 0);
        let results = WITHOUT.map(|stage| {
            let started = Instant::now();
            let shares = Vec::from_iter(SEEDS.map(|seed| {
                let mut fuzzer = support::fuzzer(&harness, Mode::Stateful, seed).without(stage);
                fuzzer.run(&mut harness.executor(), transactions, transactions, &|| false);
                fuzzer.session().branches()
            }));
            known = shares.iter().map(|share| share.known).sum();
            (shares.iter().map(|share| share.covered).sum::<u32>(), started.elapsed())
        });
        let cells = results.map(|(covered, time)| format!("{covered} ({:.2})", time.div_duration_f64(results[0].1)));
        line(&format!("| {contract} | {known} | {} |", cells.join(" | ")));
    }
    ExitCode::SUCCESS
}
