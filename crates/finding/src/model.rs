//! The types of a finding.

use super::{
    compared::Comparison,
    ignore::{self, Ignored},
    rank::Rank,
    story::Story,
    trace_values::{CauseLine, LineValues},
    turning_point::TurningPoint,
};
use bellwether_evm::{code::Line, evm::BlockSet};
use bellwether_oracle::{
    oracle::{OracleMeta, Place, StoredRead, Violation, contract_place, traits},
    proof::{Culprit, Grounds, Proof, ProxyFault},
};
use bellwether_source::{
    compile::{SourceRange, Span},
    project::{Config, Level},
};
use bellwether_world::{
    harness::{Harness, WorldSource},
    input::Sequence,
};
use std::{
    path::PathBuf,
    sync::{Arc, OnceLock},
    time::Duration,
};

/// The most characters of a headline with calls.
const MAX_HEADLINE: usize = 110;

/// A range in a source as editors show it: counted from 1, columns in Unicode scalars.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TextRange {
    /// First line.
    pub line: u32,
    /// Column of the first character.
    pub column: u32,
    /// Last line.
    pub end_line: u32,
    /// Column after the last character.
    pub end_column: u32,
}

/// When in a session a finding was found.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Discovery {
    /// The session's seed.
    pub seed: u64,
    /// Transactions executed in the session until then.
    pub executions: u64,
    /// Time from the session's start, compile time excluded; `None` if it was found in another process.
    pub elapsed: Option<Duration>,
}

/// A bug with its proof.
#[derive(Debug, Clone)]
pub struct Finding {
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
    pub sequence: Sequence,
    /// The lines that its last call ran, in order.
    pub passed: Vec<Line>,
    /// The basic blocks that the calls entered, or that the failing setup step entered if there are no calls.
    pub blocks: BlockSet,
    /// The values on the lines that it ran, computed on first use.
    pub line_values: Arc<OnceLock<Vec<LineValues>>>,
    /// Its cause, computed on first use.
    pub cause: Arc<OnceLock<Vec<CauseLine>>>,
    /// The call to read first, computed on first use.
    pub suspect: Arc<OnceLock<Option<Suspect>>>,
    /// Whether shrinking has finished: until then a shorter sequence may follow, under the same id.
    pub shrunk: bool,
    /// The sequence in readable form.
    pub story: Story,
    /// The abridged counterexample.
    pub summary: Story,
    /// The project code that leads to a violation in a dependency. If set, `file`, `path`, `span` and `lines` refer to
    /// this location.
    pub call_site: Option<Place>,
    /// The assertion or call at which a test fails.
    pub failing_check: Option<SourceRange>,
    /// Why the sequence shows a bug.
    pub proof: Arc<Proof>,
    /// For an invariant, the call that broke it.
    pub turning_point: Option<TurningPoint>,
    /// For a layout change, the old build's storage that a test must write before the last call.
    pub stored: Option<StoredRead>,
    /// The harness that it was replayed on.
    pub harness: Arc<Harness>,
}

impl Finding {
    /// The reported location: the violation's, or the nearest project frame if the violation is in a dependency.
    pub fn place(&self) -> Place {
        self.call_site.unwrap_or(self.violation.place)
    }

    /// The location used for deduplication: the function at fault, or else the violation's location.
    pub(super) fn own_place(&self) -> Place {
        match self.call_site {
            Some(function) if self.proof.blame.is_some() => function,
            _ => self.violation.place,
        }
    }

    /// The file and line of the violation in a dependency, if the finding is reported at a call site.
    pub fn dependency_line(&self) -> Option<(&str, u32)> {
        if self.call_site.is_none() || self.proof.blame.is_some() {
            return None;
        }
        let Place { source, span, .. } = self.violation.place;
        let source = self.harness.build.source(source);
        Some((&source.name, source.lines.line(span.start)))
    }

    /// Other code that contributes to the bug, each with its role.
    pub fn related(&self) -> &[(SourceRange, &'static str)] {
        &self.proof.related
    }

    /// Whether another sequence may show the bug at a higher level, or in a more real world.
    pub fn is_provisional(&self) -> bool {
        self.proof.has_caveats() || self.rank().is_invented
    }

    /// Whether it proves as much as another finding of the same bug.
    pub fn is_as_severe_as(&self, other: &Self) -> bool {
        (self.most, self.proof.is_only_pattern) <= (other.most, other.proof.is_only_pattern)
    }

    /// Its id, and the one that earlier releases gave it, which depended on the file's line ends.
    pub fn ids(&self) -> [String; 2] {
        let [_, earlier] = super::identity::ids(&self.harness, &self.violation);
        [self.id.clone(), earlier]
    }

    /// The [ids](Self::ids) that it would have in the world of the named test contract, or else in the inferred one.
    pub fn ids_in(&self, suite: Option<&str>) -> [String; 2] {
        super::identity::ids_in(&self.harness, &self.violation, suite)
    }

    /// The id that earlier releases gave it, which their baselines and saved findings have. All lost state of a contract had one.
    pub fn former_id(&self) -> Option<String> {
        let place = if self.is_lost_state() { contract_place(&self.harness) } else { self.violation.place };
        let [_, former] = super::identity::ids(&self.harness, &Violation { place, ..self.violation });
        (former != self.id).then_some(former)
    }

    /// Whether a call that changed state reverts after an upgrade.
    pub fn blocks_users(&self) -> bool {
        let reverts = matches!(self.proof.proxy_fault(), Some(ProxyFault::Lost { actual, .. }) if !actual.succeeded());
        reverts
            && self.sequence.last_call().is_some_and(|last| self.harness.calls.function(last.call).can_change_state())
    }

    fn is_lost_state(&self) -> bool {
        matches!(self.proof.proxy_fault(), Some(ProxyFault::Lost { .. }))
    }

    /// The source of the world that it needs.
    pub fn source(&self) -> WorldSource {
        if self.proof.varies_world() { WorldSource::Varied } else { self.harness.source() }
    }

    /// Orders one session's counterexamples for a bug, the best first.
    pub fn rank(&self) -> Rank {
        Rank::of(&self.harness, &self.proof)
    }

    /// The abridged counterexample: the setup is one step, repeated calls appear once, and only state used by the last
    /// call is shown.
    pub fn summary(&self) -> &Story {
        &self.summary
    }

    /// Applies a configuration's severity levels and suppressions.
    #[must_use]
    pub fn under(self, config: &Config) -> Self {
        let (level, ignored) = self.judged_by(config);
        Self { level, ignored, ..self }
    }

    /// Like `under`, for a shared finding, which is cloned only if it changes.
    pub fn shared_under(this: &Arc<Self>, config: &Config) -> Arc<Self> {
        let (level, ignored) = this.judged_by(config);
        let is_same = this.level == level && this.ignored == ignored;
        if is_same { this.clone() } else { Arc::new(Self { level, ignored, ..Self::clone(this) }) }
    }

    fn judged_by(&self, config: &Config) -> (Level, Option<Ignored>) {
        let (build, violation) = (&self.harness.build, &self.violation);
        let place = self.own_place().names(build);
        let level = config.level_of_finding(violation.oracle, &place, self.proof.is_only_pattern).max(self.most);
        // Suppressions of earlier releases stand at the contract's name, where the findings of a hook and of lost state were shown.
        let is_at_hook = matches!(self.proof.culprit, Some(Culprit::EmptyHook { .. }));
        let contract = (is_at_hook || self.is_lost_state()).then(|| contract_place(&self.harness));
        let mut places = std::iter::once(violation.place).chain(self.call_site).chain(contract);
        (
            level,
            places.find_map(|place| ignore::ignored(build, &Violation { place, ..*violation }, ignore::rules(config))),
        )
    }

    /// The title and the calls that reproduce it.
    pub fn told(&self, separator: &str) -> String {
        // A layout change without a proving call lists no calls.
        let is_shown = !self.summary.steps.is_empty();
        let calls = if is_shown { format!(": {}", self.summary.calls(separator)) } else { String::new() };
        format!("{}{calls}", self.what)
    }

    /// Like [`told`](Self::told) on one short line: long calls lose their arguments, and many are only counted.
    pub fn headline(&self, separator: &str) -> String {
        let steps = self.summary.told_steps();
        let names = Vec::from_iter(steps.iter().map(|step| step.brief_call())).join(separator);
        let calls = self.sequence.transactions.len();
        let candidates = [self.told(separator), format!("{}: {names}", self.what)];
        let fitting = candidates.into_iter().find(|line| steps.is_empty() || line.chars().count() <= MAX_HEADLINE);
        fitting.unwrap_or_else(|| {
            if calls > 1 { format!("{}, after {calls} calls", self.what) } else { self.what.clone() }
        })
    }

    /// Whether it is information that only says why it is no bug: a check rejects invalid arguments, or any call.
    pub fn dismisses_itself(&self) -> bool {
        !self.level.is_serious()
            && matches!(self.proof.grounds, Grounds::OtherArguments(_) | Grounds::FromTheStart)
            && traits(self.violation.oracle).user_check.is_none()
    }

    /// Whether the finding fails a build: an unsuppressed warning or error.
    pub fn is_serious(&self) -> bool {
        self.level.is_serious() && self.ignored.is_none()
    }

    /// The SWC entry of its oracle.
    pub fn swc(&self) -> &'static str {
        OracleMeta::of(self.violation.oracle).map_or("", |oracle| oracle.swc)
    }
}

/// The call to read first.
#[derive(Debug, Clone)]
pub struct Suspect {
    /// The index of the call among the transactions.
    pub call: usize,
    /// Whether the check held before it and not after it. Otherwise the last call passes without it.
    pub is_turning_point: bool,
    /// The lines that it runs.
    pub lines: Vec<Line>,
    /// The state-changing production functions that it calls, if it is a call of a test or a handler.
    pub callees: Vec<SourceRange>,
}
