//! Names and comments that say what the author intends. They lower a finding's level and never hide it.

use crate::proof::{Assumption, Place};
use bellwether_evm::evm::Wrap;
use bellwether_source::{
    compile::{Build, OperationKind, Span},
    names,
    project::PlaceNames,
};
use bellwether_syntax::Comments;
use bellwether_world::harness::{Harness, HarnessKind};

/// Bits of a packed timestamp. Heuristic.
const MAX_CLOCK_BITS: u16 = 40;

/// Whether the fuzzed contract was written for a fuzzer, so that each `assert` in it is a property.
pub fn is_harness(harness: &Harness) -> bool {
    let (file, name) = harness.build.qualified_name(harness.contract);
    harness.kind() != HarnessKind::Contract
        || harness.is_in_assertion_mode()
        || names::HARNESSES.is_in(name)
        || !file.starts_with('/') && names::HARNESSES.is_in(file)
}

/// The reason why wrapping looks intended at a location, if any.
pub(super) fn wrapping(build: &Build, place: Place, wrap: &Wrap) -> Option<Assumption> {
    let PlaceNames { function, expression, .. } = place.names(build);
    let is_clock = wrap.ty.bits <= MAX_CLOCK_BITS && names::CLOCKS.is_in(expression);
    if wrap.kind != OperationKind::Narrow && (is_clock || names::ACCUMULATORS.is_in(expression)) {
        return Some(Assumption::WrappingOperands);
    }
    if names::WRAPPING.is_in(function) {
        return Some(Assumption::WrappingFunction(function.to_owned()));
    }
    let source = build.source(place.source);
    let own = source.lines.line(place.span.start)..=source.lines.line(place.span.end);
    // A comment applies if it is on the expression's lines, or alone on the line above.
    let is_about = |comment: &Span| {
        let before = source.text[..comment.start as usize].rsplit('\n').next().unwrap_or_default();
        own.contains(&source.lines.line(comment.start))
            || source.lines.line(comment.end) + 1 == *own.start() && before.trim().is_empty()
    };
    let is_intended = Comments::of(&source.text).spans().filter(is_about).any(|span| approves(span.text(&source.text)));
    is_intended.then_some(Assumption::WrappingComment)
}

fn approves(comment: &str) -> bool {
    names::WRAPS.is_in(comment)
        && comment.split([',', ';', '.']).any(|it| names::APPROVES.is_in(it) && !names::NEGATES.is_in(it))
}
