//! Builds a [`Finding`] from a layout comparison.

use super::proof::Proof;
use crate::{
    identity,
    model::{Discovery, Finding},
    story,
    summary::summarise,
    wording::text_range,
};
use bellwether_oracle::oracle::{Place, Violation};
use bellwether_source::{compile::Span, project::Level};
use bellwether_world::{harness::Harness, input::Sequence};
use std::sync::Arc;

pub(super) fn finding(
    harness: &Arc<Harness>,
    violation: Violation,
    most: Level,
    what: String,
    because: String,
    proof: Option<Proof>,
    discovery: Discovery,
) -> Finding {
    let Place { source, span, .. } = violation.place;
    let file = harness.build.source(source);
    let (transactions, read) = match proof {
        Some(proof) => (vec![proof.call], proof.read),
        None => (Vec::new(), None),
    };
    let sequence = Sequence { setup: harness.setup.clone(), transactions };
    let story = story::tell(harness, &sequence);
    // Without a call, the last step of the setup would be shown as the failing one.
    let summary = if sequence.transactions.is_empty() {
        story::Story { steps: Vec::new() }
    } else {
        summarise(harness, &sequence)
    };
    let mut finding = Finding {
        id: identity::id(harness, &violation),
        violation,
        level: most,
        most,
        ignored: None,
        because,
        comparison: Default::default(),
        contract: harness.compiled().name.clone(),
        file: file.name.clone(),
        path: file.path.clone(),
        span,
        lines: text_range(harness, source, span),
        message: String::new(),
        what,
        discovery,
        sequence,
        passed: Vec::new(),
        blocks: Default::default(),
        line_values: Arc::default(),
        cause: Arc::default(),
        shrunk: true,
        summary,
        call_site: None,
        witness: Arc::default(),
        story,
        turning_point: None,
        stored: read,
        harness: harness.clone(),
    };
    finding.message = finding.told(", ");
    finding
}

/// A finding that lists no calls, with its title and its explanation.
pub(crate) fn finding_without_calls(
    harness: &Arc<Harness>,
    violation: Violation,
    most: Level,
    (what, because): (String, String),
    discovery: Discovery,
) -> Finding {
    finding(harness, violation, most, what, because, None, discovery)
}

/// A finding of an earlier build at the same declaration in this build, or else at the contract's name.
pub(super) fn moved(old: &Finding, harness: &Arc<Harness>) -> Finding {
    let build = &harness.build;
    if Arc::ptr_eq(&old.harness, harness) {
        return old.clone();
    }
    let text = old.span.text(&old.harness.build.source(old.violation.place.source).text);
    let same = build.source_at(&old.path).and_then(|source| {
        let starts = build.source(source).text.match_indices(text).map(|(start, _)| start as u32);
        let start = starts.min_by_key(|start| start.abs_diff(old.span.start))?;
        Some((source, Span::new(start, start + text.len() as u32)))
    });
    let (source, span) = same.unwrap_or((harness.compiled().source, build.name_span(harness.contract)));
    let violation = Violation { place: Place { source, span, ..old.violation.place }, ..old.violation };
    let moved = finding(harness, violation, old.most, old.what.clone(), old.because.clone(), None, old.discovery);
    Finding { id: old.id.clone(), ..moved }
}

/// Lowers a finding to a warning, and says why.
pub(super) fn doubtful(finding: Finding, doubt: &str) -> Finding {
    if finding.most > Level::Warning {
        return finding;
    }
    let because = format!("{} Reported as a warning: {doubt}.", finding.because);
    Finding { most: finding.most.max(Level::Warning), because, ..finding }
}
