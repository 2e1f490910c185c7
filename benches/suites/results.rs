//! The [`Results`] of a measurement, as `--json` stores them and as Markdown.

use crate::set::Set;
use serde::{Deserialize, Serialize};
use std::fmt::{self, Display};

#[derive(Serialize, Deserialize)]
pub(super) struct Results {
    /// The version of each tool.
    pub(super) bellwether: String,
    pub(super) forge: Option<String>,
    pub(super) seconds: u64,
    pub(super) seeds: Vec<u64>,
    pub(super) totals: Vec<Total>,
    pub(super) rows: Vec<Row>,
}

/// The counts of one set. All but `targets` count runs, of which each target has one for each seed.
#[derive(Serialize, Deserialize, Default)]
pub(super) struct Total {
    pub(super) set: String,
    pub(super) repository: String,
    pub(super) targets: usize,
    runs: usize,
    pub(super) bellwether_found: usize,
    bellwether_found_where_forge_runs: usize,
    pub(super) forge_found: usize,
    pub(super) forge_cannot_run: usize,
}

/// One target on one seed.
#[derive(Serialize, Deserialize)]
pub(super) struct Row {
    pub(super) set: String,
    pub(super) target: String,
    pub(super) seed: u64,
    pub(super) bellwether: Outcome,
    pub(super) forge: Option<Outcome>,
}

#[derive(Serialize, Deserialize, Clone)]
#[serde(tag = "outcome", rename_all = "snake_case")]
pub(super) enum Outcome {
    Found {
        milliseconds: u64,
        /// Only from Bellwether.
        transactions: Option<u64>,
        message: String,
    },
    Missed {
        /// Transactions, or the runs of a fuzz test in forge.
        calls: u64,
    },
    CannotRun {
        reason: String,
    },
    /// The run says nothing about the tool's search, as when the project does not compile.
    Error {
        reason: String,
    },
}

impl Results {
    /// Sums up the rows of a set.
    pub(super) fn add_total(&mut self, name: &str, set: &Set) {
        let mut total = Total {
            set: name.to_owned(),
            repository: set.repository.clone(),
            targets: set.targets.len(),
            ..Total::default()
        };
        for row in self.rows.iter().filter(|row| row.set == name) {
            let is_found = matches!(row.bellwether, Outcome::Found { .. });
            let forge_runs = !matches!(row.forge, Some(Outcome::CannotRun { .. }));
            total.runs += 1;
            total.bellwether_found += usize::from(is_found);
            total.bellwether_found_where_forge_runs += usize::from(is_found && forge_runs);
            total.forge_found += usize::from(matches!(row.forge, Some(Outcome::Found { .. })));
            total.forge_cannot_run += usize::from(!forge_runs);
        }
        self.totals.push(total);
    }

    pub(super) fn table_of_totals(&self) -> String {
        let mut table = format!("| Set | Bugs | {} |", self.bellwether);
        table += &match &self.forge {
            Some(forge) => {
                format!(" The same, where forge runs | {forge} | forge cannot run |\n|---|---:|---:|---:|---:|---:|")
            }
            None => "\n|---|---:|---:|".to_owned(),
        };
        for total in &self.totals {
            table += &self.row_of_totals(&format!("`{}`", total.repository), std::slice::from_ref(total));
        }
        table + &self.row_of_totals("All", &self.totals)
    }

    fn row_of_totals(&self, title: &str, totals: &[Total]) -> String {
        let sum = |count: fn(&Total) -> usize| totals.iter().map(count).sum::<usize>();
        let runs = sum(|total| total.runs);
        let found = sum(|total| total.bellwether_found);
        let row = format!("\n| {title} | {} | {found} of {runs} |", sum(|total| total.targets));
        if self.forge.is_none() {
            return row;
        }
        let cannot_run = sum(|total| total.forge_cannot_run);
        let shared_runs = runs - cannot_run;
        let shared_found = sum(|total| total.bellwether_found_where_forge_runs);
        let forge_found = sum(|total| total.forge_found);
        format!("{row} {shared_found} of {shared_runs} | {forge_found} of {shared_runs} | {cannot_run} |")
    }
}

impl Row {
    pub(super) const HEADER: &str = "| Set | Target | Seed | Bellwether | forge |\n|---|---|---:|---|---|";

    pub(super) fn has_error(&self) -> bool {
        matches!(self.bellwether, Outcome::Error { .. }) || matches!(self.forge, Some(Outcome::Error { .. }))
    }
}

impl Display for Row {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        let forge = self.forge.as_ref().map(Outcome::to_string).unwrap_or_default();
        write!(out, "| {} | {} | {} | {} | {forge} |", self.set, self.target, self.seed, self.bellwether)
    }
}

impl Outcome {
    /// An error, on one line that fits into a table's cell.
    pub(super) fn error(error: impl Display) -> Self {
        let text = error.to_string().replace('|', " ");
        Self::Error { reason: Vec::from_iter(text.split_whitespace()).join(" ") }
    }
}

impl Display for Outcome {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        match self {
            Self::Found { milliseconds, transactions, .. } => {
                write!(out, "{:.2} s", *milliseconds as f64 / 1000.0)?;
                match transactions {
                    Some(transactions) => write!(out, ", {transactions} transactions"),
                    None => Ok(()),
                }
            }
            Self::Missed { calls } => write!(out, "missed in {calls} calls"),
            Self::CannotRun { reason } => write!(out, "cannot run: {reason}"),
            Self::Error { reason } => write!(out, "error: {reason}"),
        }
    }
}
