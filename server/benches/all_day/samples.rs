//! [`Samples`] of the memory and CPU time of a server and its compilers.

#![allow(clippy::disallowed_macros, reason = "a benchmark prints its results")]

use crate::{
    client::Client,
    process::{Memory, own_time, processor_time},
};
use std::time::{Duration, Instant};

/// The longest time between two samples.
const STEP: Duration = Duration::from_secs(3);

pub(crate) struct Samples {
    started: Instant,
    taken: Vec<Sample>,
}

struct Sample {
    at: Duration,
    memory: Memory,
    cpu: Duration,
    /// The part of `cpu` that is not the compilers'.
    own_cpu: Duration,
}

impl Samples {
    pub(crate) fn start() -> Self {
        println!("seconds\tsaves\tserver MiB\tcompilers MiB\tCPU seconds\tstate");
        Self { started: Instant::now(), taken: Vec::new() }
    }

    /// Takes and prints samples until `end`, counted from the start.
    pub(crate) fn take_until(&mut self, end: Duration, saves: u32, client: &mut Client) {
        while let Some(left) = end.checked_sub(self.started.elapsed()) {
            client.discard_unread();
            let (at, memory, cpu) =
                (self.started.elapsed(), Memory::of(client.process_id()), processor_time(client.process_id()));
            let Memory { now, compilers, .. } = memory;
            assert!(now > 0.0, "the server has ended, or this is not Linux");
            let state = client.statuses.last().and_then(|status| status["state"].as_str()).unwrap_or_default();
            println!("{}\t{saves}\t{now:.0}\t{compilers:.0}\t{:.2}\t{state}", at.as_secs(), cpu.as_secs_f64());
            self.taken.push(Sample { at, memory, cpu, own_cpu: own_time(client.process_id()) });
            std::thread::sleep(left.min(STEP));
        }
    }

    /// Prints the median memory in each quarter of the time until `last_save`, the totals, and the CPU use from `rested` on.
    pub(crate) fn print_summary(&self, last_save: Duration, rested: Duration) {
        let between = |from, to| Vec::from_iter(self.taken.iter().filter(|it| (from..to).contains(&it.at)));
        let row = |name: &str, of: fn(&Memory) -> f64| {
            let [first, second, third, fourth] = [0, 1, 2, 3].map(|quarter| {
                let samples = between(last_save * quarter / 4, last_save * (quarter + 1) / 4);
                median(samples.iter().map(|it| of(&it.memory)).collect())
            });
            // A native compiler does not stay in memory.
            if third == 0.0 && fourth == 0.0 {
                return;
            }
            let growth = 100.0 * (fourth / third - 1.0);
            println!("| {name} | {first:.0} | {second:.0} | {third:.0} | {fourth:.0} | {growth:+.1} % |");
        };
        println!("\n| Median MiB by quarter | 1 | 2 | 3 | 4 | From 3 to 4 |\n|---|---|---|---|---|---|");
        row("Server", |memory| memory.now);
        row("Compilers", |memory| memory.compilers);
        if let Some(Sample { at, memory, cpu, own_cpu }) = self.taken.last() {
            let compilers = cpu.saturating_sub(*own_cpu);
            println!("\nCPU time after {at:.0?}: {own_cpu:.0?} of the server, {compilers:.0?} of its compilers");
            println!("The server's peak: {:.0} MiB", memory.most);
        }
        if let [first, .., last] = between(rested, Duration::MAX)[..] {
            let share = 100.0 * last.cpu.saturating_sub(first.cpu).div_duration_f64(last.at - first.at);
            println!("\nCPU use {} s after the last save: {share:.1} % of a core", (rested - last_save).as_secs());
        }
    }
}

fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values.get(values.len() / 2).copied().unwrap_or(f64::NAN)
}
