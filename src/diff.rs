//! The behaviour diff: the same calls run on the current build and on a baseline.

use crate::{
    compile::Compiler,
    convert::{IntoReleased, ToEngine, mirror, shared},
    finding::{RegressionError, RegressionTest, Story, Verified, VerifyError},
    harness::Harness,
    input::Sequence,
    project::{Level, Project},
};
use bellwether_diff as engine;
use std::{path::PathBuf, sync::Arc};

pub use engine::{ChangeKind, Edit, Version, files_with_edited_code, focus_on_edits};

mirror! {
    /// A difference between the baseline and the current build.
    #[derive(Debug, Clone)]
    pub struct Change wraps engine::Change {
        /// Identifies the change within a report.
        pub id: String,
        /// The kind of difference.
        pub kind: ChangeKind,
        /// A warning or a hint.
        pub level: Level,
        /// The reason given by the suppression that lowers the change to a hint, if any.
        pub ignored: Option<String>,
        /// The first edited function that the call runs.
        pub edit: Edit,
        /// The contract that is called.
        pub contract: String,
        /// The function that is called.
        pub function: String,
        /// The difference in one line, with code in backticks.
        pub message: String,
        /// The baseline's behaviour, one observable per line.
        pub before: Vec<String>,
        /// The current build's behaviour, one observable per line.
        pub after: Vec<String>,
        /// The calls, as they run on the current build.
        pub story: Story,
        /// The same calls as data.
        pub sequence: Sequence => twin,
        /// The world in which the calls run.
        pub harness: Arc<Harness> => twin,
    }
}

shared!(Change, engine::Change);

impl Change {
    /// The behaviour of both builds and the call sequence, as indented lines.
    pub fn details(&self) -> String {
        self.to_engine().details()
    }

    /// The details as a Markdown code block.
    pub fn details_as_markdown(&self) -> String {
        self.to_engine().details_as_markdown()
    }

    /// The path of the test file for this change.
    pub fn test_path(&self, project: &Project) -> PathBuf {
        self.to_engine().test_path(project)
    }

    /// A Foundry test that passes on this version and fails on the other. `existing` is the text of the test file, if
    /// it exists.
    ///
    /// # Errors
    ///
    /// If no test can distinguish the two versions, or the test cannot be added to the file.
    pub fn pin(
        &self,
        version: Version,
        project: &Project,
        existing: Option<&str>,
    ) -> Result<RegressionTest, RegressionError> {
        self.to_engine().pin(version, project, existing).into_released()
    }

    /// Compiles a test from [`Change::pin`] and runs it on the current code, in Bellwether's EVM. Writes nothing into
    /// the project.
    ///
    /// # Errors
    ///
    /// If the test does not compile, if it pins the new behaviour and fails, or if it pins the old behaviour and does
    /// not fail at its own check.
    pub fn verify(
        &self,
        version: Version,
        test: &RegressionTest,
        project: &Project,
        existing: Option<&str>,
        compiler: &mut Compiler,
    ) -> Result<Verified, VerifyError> {
        self.to_engine().verify(version, &test.to_engine(), project, existing, compiler)
    }
}

mirror! {
    /// The result of a behaviour diff so far.
    #[derive(Debug, Clone, Default)]
    pub struct DiffReport wraps engine::DiffReport {
        /// One example for each function and kind: risky changes first, then those with ordinary calls, each by seriousness.
        pub changes: Vec<Arc<Change>> => twin,
        /// Every edit.
        pub edits: Vec<EditReport> => twin,
        /// Notes on the code and calls that were left out of the comparison.
        pub not_compared: Vec<String>,
    }
}

mirror! {
    /// The result for one edit.
    #[derive(Debug, Clone)]
    pub struct EditReport wraps engine::EditReport {
        /// The edit.
        pub edit: Edit,
        /// The changes whose call runs the edit.
        pub changes: Vec<Arc<Change>> => twin,
        /// The number of sequences that ran the edit on both builds.
        pub sequences: u64,
        /// The changed lines that no sequence reached, 1-based.
        pub unreached: Vec<u32>,
        /// The result in one line, with code in backticks.
        pub summary: String,
        /// Whether a change was found, or the calls covered the edit well enough to reveal one.
        pub is_conclusive: bool,
    }
}
