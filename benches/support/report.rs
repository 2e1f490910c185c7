//! Benchmark output, and parallel searches.

use std::{
    collections::BTreeMap,
    fmt::Display,
    io::Write,
    process::ExitCode,
    sync::{
        Mutex, PoisonError,
        atomic::{AtomicUsize, Ordering},
    },
    thread,
};

const THREADS: usize = 2;

/// Prints a line of the report, and flushes it.
pub fn line(text: &str) {
    let mut out = std::io::stdout().lock();
    // A closed pipe is not an error.
    let _ = writeln!(out, "{text}").and_then(|()| out.flush());
}

/// Prints progress to standard error.
pub fn say(text: &str) {
    let _ = writeln!(std::io::stderr(), "{text}");
}

/// Prints a benchmark's error, if it has one, with its usage.
pub fn exit_code(result: Result<(), impl Display>, usage: &str) -> ExitCode {
    let Err(error) = result else { return ExitCode::SUCCESS };
    say(&format!("{error}\n{usage}"));
    ExitCode::FAILURE
}

/// Formats a p-value.
pub fn probability(p: f64) -> String {
    if p < 0.001 { "< 0.001".to_owned() } else { format!("{p:.3}") }
}

/// Runs `work` in parallel for each index below `count`, and returns the results in order.
pub fn parallel<T: Send>(count: usize, work: impl Fn(usize) -> T + Sync) -> Vec<T> {
    let next = AtomicUsize::new(0);
    let done = Mutex::new(BTreeMap::new());
    thread::scope(|scope| {
        for _ in 0..THREADS {
            scope.spawn(|| {
                loop {
                    let number = next.fetch_add(1, Ordering::Relaxed);
                    if number >= count {
                        break;
                    }
                    let result = work(number);
                    done.lock().unwrap_or_else(PoisonError::into_inner).insert(number, result);
                }
            });
        }
    });
    done.into_inner().unwrap_or_else(PoisonError::into_inner).into_values().collect()
}
