//! A [`Run`] holds the numbers and notes of each project. To add a column, list a [`Column`] in its part's `COLUMNS` and
//! [`set`](Measured::set) it. Saved runs without that column still open.

use crate::Part;
use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
};

pub(crate) struct Column {
    /// The heading, and the key in a saved run.
    pub(crate) title: &'static str,
    pub(crate) decimals: usize,
    /// The smallest and the largest value that meet the goal.
    goal: (f64, f64),
}

impl Column {
    pub(crate) const fn new(title: &'static str, decimals: usize) -> Self {
        Self { title, decimals, goal: (f64::NEG_INFINITY, f64::INFINITY) }
    }

    pub(crate) const fn at_most(self, goal: f64) -> Self {
        Self { goal: (self.goal.0, goal), ..self }
    }

    pub(crate) const fn at_least(self, goal: f64) -> Self {
        Self { goal: (goal, self.goal.1), ..self }
    }

    pub(crate) fn is_missed_by(&self, value: f64) -> bool {
        value < self.goal.0 || value > self.goal.1
    }
}

/// The result of one part for one project.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Measured {
    cells: BTreeMap<String, f64>,
    /// Crashes, timeouts and other reasons why the part has no complete result.
    pub(crate) failures: BTreeSet<String>,
    /// Errors, warnings and what was left out, each as `KIND: TEXT`.
    pub(crate) notes: BTreeSet<String>,
}

impl Measured {
    pub(crate) fn set(&mut self, column: &Column, value: f64) {
        self.cells.insert(column.title.to_owned(), value);
    }

    pub(crate) fn count(&mut self, column: &Column, count: usize) {
        self.set(column, count as f64);
    }

    pub(crate) fn get(&self, column: &Column) -> Option<f64> {
        self.cells.get(column.title).copied()
    }

    pub(crate) fn note(&mut self, kind: &str, text: &str) {
        self.notes.insert(one_line(kind, text));
    }

    pub(crate) fn fail(&mut self, kind: &str, text: &str) {
        self.failures.insert(one_line(kind, text));
    }

    fn meets_goals(&self, part: Part) -> bool {
        let is_missed = |column: &Column| self.get(column).is_some_and(|value| column.is_missed_by(value));
        self.failures.is_empty() && !part.columns().iter().any(is_missed)
    }
}

fn one_line(kind: &str, text: &str) -> String {
    format!("{kind}: {}", Vec::from_iter(text.split_whitespace()).join(" "))
}

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Run {
    pub(crate) projects: BTreeMap<String, BTreeMap<Part, Measured>>,
}

impl Run {
    pub(crate) fn read(file: &Path) -> Result<Self> {
        let text = fs::read(file).with_context(|| format!("{} cannot be read", file.display()))?;
        serde_json::from_slice(&text).with_context(|| format!("{} is not a file that --save wrote", file.display()))
    }

    pub(crate) fn write(&self, file: &Path) -> Result<()> {
        let partial = file.with_extension("partial");
        fs::write(&partial, serde_json::to_vec_pretty(self)?)
            .and_then(|()| fs::rename(partial, file))
            .with_context(|| format!("{} cannot be written", file.display()))
    }

    pub(crate) fn get(&self, project: &str, part: Part) -> Option<&Measured> {
        self.projects.get(project)?.get(&part)
    }

    pub(crate) fn meets_goals(&self) -> bool {
        self.projects.values().flatten().all(|(part, measured)| measured.meets_goals(*part))
    }
}
