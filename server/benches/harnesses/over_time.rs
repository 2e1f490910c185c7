//! Compares searches by the checks that they break over CPU time.

use crate::{
    peers,
    tools::{Attempt, Timeline},
};
use std::{
    collections::BTreeSet,
    ops::Range,
    path::{Path, PathBuf},
};

/// The stages without which only the random walk of an earlier executable is left.
const NOT_THE_WALK: &str = "reach,search,unblock,counters,splice,mutate-last,attack,funds";
/// The CPU seconds at which failing checks are counted, besides the end of the run.
const MARKS: [u64; 4] = [6, 10, 60, 600];

pub(crate) enum Search {
    Bellwether { name: String, binary: PathBuf, without: String },
    Recon(PathBuf),
    Forge,
}

impl Search {
    /// The executable without these stages.
    pub(crate) fn ours(binary: &Path, without: &str) -> Self {
        let name = if without.is_empty() { "this".to_owned() } else { format!("without {without}") };
        Self::Bellwether { name, binary: binary.to_owned(), without: without.to_owned() }
    }

    /// An earlier executable, and its random walk.
    pub(crate) fn baselines(binary: &Path) -> [Self; 2] {
        [("baseline", ""), ("baseline's walk", NOT_THE_WALK)].map(|(name, without)| Self::Bellwether {
            name: name.to_owned(),
            binary: binary.to_owned(),
            without: without.to_owned(),
        })
    }

    fn name(&self) -> &str {
        match self {
            Self::Bellwether { name, .. } => name,
            Self::Recon(_) => "Recon",
            Self::Forge => "forge",
        }
    }

    fn run(&self, attempt: &Attempt<'_>) -> Timeline {
        match self {
            Self::Bellwether { binary, without, .. } => attempt.timeline(binary, without),
            Self::Recon(executable) => peers::recon(attempt, executable),
            Self::Forge => peers::forge(attempt),
        }
    }
}

/// Prints a row for each search, and compares it with the first. They take turns, so that a change of load affects all of them.
pub(crate) fn compare(attempt: &Attempt<'_>, searches: &[Search], seeds: Range<u64>) {
    let binaries = BTreeSet::from_iter(searches.iter().filter_map(|search| match search {
        Search::Bellwether { binary, .. } => Some(binary),
        _ => None,
    }));
    for binary in binaries {
        // The first run includes compilation.
        Attempt { seconds: 1, ..*attempt }.bellwether(binary);
    }
    let mut runs = Vec::from_iter(searches.iter().map(|_| Vec::new()));
    for seed in seeds {
        for (search, runs) in searches.iter().zip(&mut runs) {
            let run = search.run(&Attempt { seed, ..*attempt });
            eprintln!("{}, seed {seed}: {:.2?}", search.name(), run.failures);
            runs.push(run);
        }
    }

    let marks = Vec::from_iter(MARKS.into_iter().filter(|mark| *mark < attempt.seconds).chain([attempt.seconds]));
    let columns = String::from_iter(marks.iter().map(|mark| format!(" {mark} s |")));
    println!("| {} |{columns} branches | its time, times this one's | only it breaks |", attempt.contract);
    println!("|---|{}---:|---:|---|", "---:|".repeat(marks.len()));
    for (search, theirs) in searches.iter().zip(&runs) {
        let counts = String::from_iter(marks.iter().map(|mark| format!(" {} |", counts_at(theirs, *mark))));
        let branches = median(theirs.iter().filter_map(|run| run.branches).collect());
        let branches = branches.map(|count| count.to_string()).unwrap_or_default();
        println!("| {} |{counts} {branches} | {} |", search.name(), against(&runs[0], theirs, attempt.seconds));
    }
}

/// The median number of failing checks, and that of each seed.
fn counts_at(runs: &[Timeline], seconds: u64) -> String {
    let count = |run: &Timeline| run.failures.values().filter(|time| **time <= seconds as f64).count() as u64;
    let counts = Vec::from_iter(runs.iter().map(count));
    format!("{} {counts:?}", median(counts.clone()).unwrap_or_default())
}

/// The geometric mean of their time over ours, for each check that they break, and the checks that we miss. A miss counts as the
/// whole run, so the mean is then an upper bound.
fn against(ours: &[Timeline], theirs: &[Timeline], seconds: u64) -> String {
    let mut logarithms = Vec::new();
    let mut missed = BTreeSet::new();
    for (ours, theirs) in ours.iter().zip(theirs) {
        for (check, their_time) in &theirs.failures {
            let our_time = ours.failures.get(check).copied();
            if our_time.is_none() {
                missed.insert(check.as_str());
            }
            logarithms.push((their_time / our_time.unwrap_or(seconds as f64)).ln());
        }
    }
    if logarithms.is_empty() {
        return "|".to_owned();
    }
    let mean = (logarithms.iter().sum::<f64>() / logarithms.len() as f64).exp();
    let bound = if missed.is_empty() { "" } else { "<" };
    format!("{bound}{mean:.2} | {}", Vec::from_iter(missed).join(", "))
}

fn median(mut values: Vec<u64>) -> Option<u64> {
    values.sort_unstable();
    values.get(values.len() / 2).copied()
}
