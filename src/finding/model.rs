//! The released [`Finding`].

use crate::{
    code::Line,
    compile::{Build, SourceRange, Span},
    convert::{IntoReleased, ToEngine, mirror, shared},
    finding::{Comparison, Discovery, Ignored, LineValues, Story, TextRange, TurningPoint},
    harness::Harness,
    input::Sequence,
    oracle::{Place, StoredRead, Violation},
    project::{Config, Level, Project},
};
use bellwether_finding as engine;
use serde_json::Value;
use std::{collections::BTreeSet, path::PathBuf, sync::Arc};

mirror! {
    /// A bug with its proof.
    #[derive(Debug, Clone)]
    pub struct Finding wraps engine::Finding {
        /// A short id, stable for the same bug in the same source.
        pub id: String,
        /// The violated property and its location.
        pub violation: Violation,
        /// The configured severity, capped at `most`.
        pub level: Level,
        /// The highest severity that its proof allows.
        pub most: Level,
        /// The suppression that applies to it, if any.
        pub ignored: Option<Ignored>,
        /// The explanation of the bug and its severity.
        pub because: String,
        /// The comparison that failed.
        pub comparison: Comparison,
        /// The contract that was fuzzed.
        pub contract: String,
        /// The source's name, relative to the root.
        pub file: String,
        /// The source's absolute path.
        pub path: PathBuf,
        /// The failing expression.
        pub span: Span,
        /// The failing expression's range in lines and columns.
        pub lines: TextRange,
        /// The title, without the calls.
        pub what: String,
        /// A one-line message with the title and the calls.
        pub message: String,
        /// When and how it was found.
        pub discovery: Discovery,
        /// The sequence that shows the bug.
        pub sequence: Sequence => twin,
        /// The lines that its last call ran, in order.
        pub passed: Vec<Line>,
        /// Whether shrinking has finished: until then a shorter sequence may follow, under the same id.
        pub shrunk: bool,
        /// The sequence in readable form.
        pub story: Story,
        /// For an invariant, the call that broke it.
        pub turning_point: Option<TurningPoint>,
        /// For a layout change, the old build's storage that a test must write before the last call.
        pub stored: Option<StoredRead>,
        /// The harness that it was replayed on.
        pub harness: Arc<Harness> => twin,
    }
}

shared!(Finding, engine::Finding);

impl Finding {
    /// Like `under`, for a shared finding, which is cloned only if it changes.
    pub fn shared_under(this: &Arc<Self>, config: &Config) -> Arc<Self> {
        let before = this.to_engine();
        let after = engine::Finding::shared_under(&before, config);
        if Arc::ptr_eq(&before, &after) { this.clone() } else { after.into_released() }
    }

    /// The reported location: the violation's, or the nearest project frame if the violation is in a dependency.
    pub fn place(&self) -> Place {
        self.to_engine().place()
    }

    /// The file and line of the violation in a dependency, if the finding is reported at a call site.
    pub fn dependency_line(&self) -> Option<(&str, u32)> {
        self.engine.dependency_line()
    }

    /// Other code that contributes to the bug, each with its role.
    pub fn related(&self) -> &[(SourceRange, &'static str)] {
        self.engine.related()
    }

    /// The abridged counterexample: the setup is one step, repeated calls appear once, and only state used by the last
    /// call is shown.
    pub fn summary(&self) -> &Story {
        self.engine.summary()
    }

    /// Applies a configuration's severity levels and suppressions.
    #[must_use]
    pub fn under(self, config: &Config) -> Self {
        self.to_engine().under(config).into_released()
    }

    /// The values on the lines that its last call ran. The first use replays the sequence.
    pub fn line_values(&self) -> &[LineValues] {
        self.engine.line_values()
    }

    /// The title and the calls that reproduce it.
    pub fn told(&self, separator: &str) -> String {
        self.to_engine().told(separator)
    }

    /// Whether the finding fails a build: an unsuppressed warning or error.
    pub fn is_serious(&self) -> bool {
        self.to_engine().is_serious()
    }

    /// The SWC entry of its oracle.
    pub fn swc(&self) -> &'static str {
        self.engine.swc()
    }

    /// Serializes the finding without run-specific data, so that a seed gives the same JSON on every machine. `project`
    /// is the root as the user gave it.
    pub fn to_json(&self, project: &str) -> Value {
        self.to_engine().to_json(project)
    }

    /// Whether the finding comes from a test that failed to compile in `build`, and its sources have since changed.
    pub fn is_outdated(&self, build: &Build) -> bool {
        self.to_engine().is_outdated(build)
    }

    /// The files that need the project's own build to confirm the finding. Empty unless it was found on a
    /// provisional build: one without the configured via-IR, or with a linked test that measures gas.
    pub fn awaits_via_ir(&self, project: &Project) -> BTreeSet<String> {
        self.to_engine().awaits_via_ir(project)
    }

    /// The title, the trace and the explanation. Replays the sequence.
    pub fn trace(&self) -> String {
        self.to_engine().trace()
    }
}
