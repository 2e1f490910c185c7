//! Builds a [`Finding`] from a layout comparison.

use super::demonstration::Demonstration;
use bellwether_finding::{Discovery, Finding, Words};
use bellwether_oracle::{
    oracle::{Place, Violation, traits},
    proof::{Assumption, Grounds, Proof, Reason},
};
use bellwether_source::compile::Span;
use bellwether_world::harness::Harness;
use std::sync::Arc;

/// A finding with the call that shows it, if there is one.
pub(super) fn finding(
    harness: &Arc<Harness>,
    violation: Violation,
    proof: Proof,
    words: Words,
    shown: Option<Demonstration>,
    discovery: Discovery,
) -> Finding {
    let (calls, stored) = shown.map_or((Vec::new(), None), |shown| (vec![shown.call], shown.read));
    Finding { stored, ..Finding::stated(harness, violation, proof, words, calls, discovery) }
}

/// The proof of a layout change that moves no variable.
pub(super) fn layout_proof() -> Proof {
    Proof::of(Grounds::Layout(Box::default()))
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
    // The calls and slots of the old proof belong to the old build.
    let empty = if traits(violation.oracle).is_static { layout_proof() } else { Proof::of(Grounds::Declared) };
    let proof = Proof { assumptions: old.proof.assumptions.clone(), ..empty };
    let words = Words { what: old.what.clone(), because: String::new() };
    Finding {
        id: old.id.clone(),
        because: old.because.clone(),
        ..finding(harness, violation, proof, words, None, old.discovery)
    }
}

/// The assumption of an overlap between two variables of one type.
pub(super) fn may_be_alias() -> Assumption {
    Reason::UnprovedCorruption.as_in("both have the same type, and may be meant as one variable")
}
