//! Makes a [`Finding`]: the location, the title, the explanation and the steps of a bug that is proved. Nothing is decided here.

use super::{
    behind_proxy,
    compared::{Comparison, compared},
    explain::{because, level_sentences},
    identity,
    ignore::ignored,
    location::Location,
    model::{Discovery, Finding, TextRange},
    overwritten::owner,
    replay_record::ReplayRecord,
    story::{Story, describe_steps, tell},
    summary::{Summary, summarise},
    triage::{Confirmed, Unproven, triage},
    turning_point::turning_point,
};
use bellwether_evm::evm::BlockSet;
use bellwether_oracle::{
    oracle::{Cause, OracleSet, Place, Violation},
    proof::{Assumption, Proof},
};
use bellwether_source::{
    compile::{SourceId, Span},
    project::Level,
};
use bellwether_world::{
    harness::Harness,
    input::{Sequence, SetupStep, Transaction},
};
use std::sync::Arc;

/// Triages a candidate and publishes it, without shrinking.
///
/// # Errors
///
/// If the violation does not reproduce, its oracle rejects it, or it needs a world that the project contradicts.
pub fn describe(
    harness: &Arc<Harness>,
    oracles: &mut OracleSet,
    sequence: Sequence,
    violation: Violation,
    level: Level,
    discovery: Discovery,
) -> Result<Finding, Unproven> {
    let confirmed = triage(harness, oracles, sequence, violation)?;
    if confirmed.proof.is_contradicted() {
        return Err(Unproven::SetAside);
    }
    Ok(confirmed.into_finding(oracles, level, discovery))
}

impl Confirmed {
    /// Puts it into words. `level` is the one that is configured for its oracle.
    pub fn into_finding(mut self, oracles: &mut OracleSet, level: Level, discovery: Discovery) -> Finding {
        let harness = &self.harness.clone();
        let mut executor = harness.executor();
        executor.set_instruments(oracles.instruments());
        let mut replay = ReplayRecord::default();
        let mut summary = Summary::default();
        let story = describe_steps(harness, &self.sequence, &mut executor, |step, slots, names| {
            replay.record(harness, &self.sequence, step);
            summary.record(harness, step, slots, names);
        });
        let Location { call_site, failing_check, is_open_upgrade } = Location::of(&mut self, &replay);
        let Self { sequence, violation, proof, .. } = self;

        let plain_title = title(harness, &violation, &proof, is_open_upgrade);
        let what = behind_proxy::title(harness, &proof, sequence.transactions.last(), plain_title);
        let comparison = match proof.annotation() {
            Some(annotation) => super::annotation::comparison(annotation, harness),
            None => compared(harness, &violation, &proof.grounds),
        };
        let because = because(harness, &sequence, &proof, &comparison);
        Finding {
            level: level.max(proof.level()),
            ignored: ignored(&harness.build, &violation, &[]),
            comparison,
            message: format!("{what}: {}{}", setup_prefix(harness, &sequence), story.calls(", ")),
            summary: summary.of(harness, &sequence, &story),
            turning_point: turning_point(harness, &mut executor, oracles, (&sequence, &replay.steps), &violation),
            call_site,
            failing_check,
            sequence,
            passed: replay.last_lines.iter().copied().collect(),
            blocks: replay.blocks,
            story,
            ..Finding::at(
                call_site.unwrap_or(violation.place),
                harness,
                violation,
                proof,
                Words { what, because },
                discovery,
            )
        }
    }
}

/// The title and the explanation of a finding.
pub struct Words {
    pub what: String,
    pub because: String,
}

impl Finding {
    /// A finding that takes no search, such as one from a comparison of layouts. `calls` follow the planned setup. The explanation
    /// gets the reasons for the level.
    pub fn stated(
        harness: &Arc<Harness>,
        violation: Violation,
        proof: Proof,
        mut words: Words,
        calls: Vec<Transaction>,
        discovery: Discovery,
    ) -> Self {
        for sentence in level_sentences(&proof) {
            words.because = format!("{} {sentence}", words.because);
        }
        let sequence = Sequence { setup: harness.setup.clone(), transactions: calls };
        // Without a call, the last step of the setup would be shown as the failing one.
        let summary = if sequence.transactions.is_empty() { Story::default() } else { summarise(harness, &sequence) };
        let finding = Self {
            story: tell(harness, &sequence),
            summary,
            sequence,
            shrunk: true,
            ..Self::at(violation.place, harness, violation, proof, words, discovery)
        };
        Self { message: finding.told(", "), ..finding }
    }

    /// Adds an assumption, or an optional one, to a [stated](Self::stated) finding.
    #[must_use]
    pub fn assuming(mut self, assumption: impl Into<Option<Assumption>>) -> Self {
        let Some(assumption) = assumption.into().filter(|assumption| assumption.cap() >= self.most) else {
            return self;
        };
        self.because.extend(assumption.sentence().map(|sentence| format!(" {sentence}")));
        Arc::make_mut(&mut self.proof).assume(assumption);
        self.most = self.proof.level();
        Self { level: self.level.max(self.most), ..self }
    }

    /// A finding without calls that is shown at `place`.
    fn at(
        place: Place,
        harness: &Arc<Harness>,
        violation: Violation,
        proof: Proof,
        words: Words,
        discovery: Discovery,
    ) -> Self {
        let source = harness.build.source(place.source);
        Self {
            id: identity::id(harness, &violation),
            violation,
            level: proof.level(),
            most: proof.level(),
            ignored: None,
            because: words.because,
            comparison: Comparison::default(),
            contract: harness.compiled().name.clone(),
            file: source.name.clone(),
            path: source.path.clone(),
            span: place.span,
            lines: text_range(harness, place.source, place.span),
            what: words.what,
            message: String::new(),
            discovery,
            sequence: Sequence { setup: harness.setup.clone(), transactions: Vec::new() },
            passed: Vec::new(),
            blocks: BlockSet::default(),
            line_values: Arc::default(),
            cause: Arc::default(),
            suspect: Arc::default(),
            shrunk: false,
            story: Story::default(),
            summary: Story::default(),
            call_site: None,
            failing_check: None,
            proof: Arc::new(proof),
            turning_point: None,
            stored: None,
            harness: harness.clone(),
        }
    }
}

fn title(harness: &Harness, violation: &Violation, proof: &Proof, is_open_upgrade: bool) -> String {
    if let Some(title) = proof.annotation().and_then(|annotation| super::annotation::title(annotation, harness)) {
        return title;
    }
    match &proof.blame {
        _ if is_open_upgrade => "anyone can upgrade the contract".to_owned(),
        Some(blame) => blame.title.to_owned(),
        None => title_of_cause(harness, violation.cause),
    }
}

/// The title for a cause. A collision's title names both variables.
fn title_of_cause(harness: &Harness, cause: Cause) -> String {
    let Cause::Collision(own, written) = cause else { return cause.describe().to_owned() };
    format!("{} is written as {}", owner(harness, own), owner(harness, written))
}

/// The range in lines and columns.
pub(super) fn text_range(harness: &Harness, source: SourceId, span: Span) -> TextRange {
    let source = harness.build.source(source);
    let (line, column) = source.lines.position(&source.text, span.start);
    let (end_line, end_column) = source.lines.position(&source.text, span.end);
    TextRange { line, column, end_line, end_column }
}

/// The test functions that build a finding's state, as a prefix for its list of calls.
fn setup_prefix(harness: &Harness, Sequence { setup, transactions }: &Sequence) -> String {
    if transactions.is_empty() && harness.repeated_test(setup).is_none() {
        return String::new();
    }
    if harness.recorded().is_some() {
        let test = harness.repeated_test(setup).map(|test| format!("part of the test {test:?}, "));
        return format!("recorded fixture, {}", test.unwrap_or_default());
    }
    let Some(suite) = harness.suite() else { return String::new() };
    let whole = setup.steps().iter().filter_map(|step| match step {
        SetupStep::Call(call) if harness.is_test_call(call.call) => {
            Some(format!("{}.{}(), ", suite.name, harness.calls.function(call.call).name))
        }
        _ => None,
    });
    whole.chain(harness.repeated_test(setup).map(|test| format!("part of {}(), ", test.escape_debug()))).collect()
}
