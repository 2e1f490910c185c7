//! An [`Outcome`] is what became of one mutant, and [`Results`] are those of a run.

use super::mutant::Mutant;
use bellwether_diff::Distinction;
use bellwether_world::input::print::counted;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeSet, sync::Arc};

/// What became of a mutant.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Outcome {
    /// The run ended before its turn.
    Pending,
    /// A test or an annotation fails with it. `file` has the contract that was run.
    Killed { by: String, file: String },
    /// Every test passes with it.
    Survived { is_covered: bool, search: Search },
    /// This test does not end with it, and no other was seen to fail.
    Loops(String),
    /// It has this compile error.
    Invalid(String),
    /// It could not be judged, for this reason.
    LeftOut(String),
    /// A comment suppresses it, with this reason.
    Ignored(String),
}

/// The result of the search for calls that tell a survivor from the original.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Search {
    NotRun,
    /// No search is possible, for this reason.
    Impossible(String),
    /// A search with this budget of transactions found nothing.
    Nothing(u64),
    Found(Gap),
}

/// Calls whose result differs on a build of the mutant alone.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Gap {
    /// The function of the last call.
    pub function: String,
    /// What that call does now, and with the mutant.
    pub original: String,
    pub mutated: String,
    /// The calls as numbered, indented lines.
    pub calls: String,
    /// `None` in a stored result.
    #[serde(skip)]
    pub(super) distinction: Option<Arc<Distinction>>,
}

impl Outcome {
    /// Its name in reports.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Killed { .. } => "killed",
            Self::Survived { is_covered: false, .. } => "not-covered",
            Self::Survived { search: Search::Found(_), .. } => "gap",
            Self::Survived { search: Search::Nothing(_), .. } => "no-difference",
            Self::Survived { .. } => "survived",
            Self::Loops(_) => "loops",
            Self::Invalid(_) => "does-not-compile",
            Self::LeftOut(_) => "left-out",
            Self::Ignored(_) => "ignored",
        }
    }

    /// Why the mutant has it, in one line with code in backticks.
    pub fn reason(&self) -> String {
        match self {
            Self::Pending => "the run ended before its turn; run again to resume".to_owned(),
            Self::Killed { by, .. } => format!("{by} fails"),
            Self::Survived { is_covered, search } => {
                let tests =
                    if *is_covered { "the tests that ran still pass" } else { "no passing test runs this code" };
                match search {
                    Search::NotRun => tests.to_owned(),
                    Search::Impossible(why) => format!("{tests}, and it was not searched: {why}"),
                    Search::Nothing(budget) => {
                        format!(
                            "{tests}, and a search of up to {} found no difference",
                            counted(*budget, "transaction")
                        )
                    }
                    Search::Found(Gap { function, original, mutated, .. }) => {
                        format!("{tests}, but `{function}` then {mutated} where it now {original}")
                    }
                }
            }
            Self::Loops(test) => format!("{test} does not end with it"),
            Self::Invalid(why) | Self::LeftOut(why) | Self::Ignored(why) => why.clone(),
        }
    }

    /// The calls that would kill a survivor, if some were found.
    pub fn gap(&self) -> Option<&Gap> {
        if let Self::Survived { search: Search::Found(gap), .. } = self { Some(gap) } else { None }
    }

    /// Whether every test passes with the mutant.
    pub fn is_survivor(&self) -> bool {
        matches!(self, Self::Survived { .. })
    }
}

/// The mutants that the tests kill, among those that they kill or let survive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Score {
    pub killed: usize,
    /// Never 0.
    pub total: usize,
}

impl Score {
    /// `None` if none of the outcomes counts.
    pub fn of<'a>(outcomes: impl Iterator<Item = &'a Outcome>) -> Option<Self> {
        let (mut killed, mut survivors) = (0, 0);
        for outcome in outcomes {
            killed += usize::from(matches!(outcome, Outcome::Killed { .. }));
            survivors += usize::from(outcome.is_survivor());
        }
        Some(Self { killed, total: killed + survivors }).filter(|it| it.total > 0)
    }

    pub fn percent(self) -> f64 {
        100.0 * self.killed as f64 / self.total as f64
    }
}

/// The results of a run.
#[derive(Debug, Clone, Default)]
pub struct Results {
    /// The likely security slips first, then by file and line.
    pub mutants: Vec<(Mutant, Outcome)>,
    /// The tests, annotations and files that were left out, each with the reason and the remedy.
    pub notes: BTreeSet<String>,
    /// The files that could not be compiled or parsed, and the files and contracts with a panic, so that the score may be too high.
    pub unread_files: Vec<String>,
    /// The number of outcomes that an earlier run supplied.
    pub reused: usize,
    /// Whether the run was stopped before its end.
    pub is_stopped: bool,
}

impl Results {
    pub fn score(&self) -> Option<Score> {
        Score::of(self.mutants.iter().map(|(_, outcome)| outcome))
    }
}
