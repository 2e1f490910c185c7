//! Names and comments that say what the author intends. They lower a finding's level and never hide it.

use super::violation::Place;
use crate::{
    compile::{Build, OperationKind, Span},
    evm::Wrap,
    harness::{Harness, HarnessKind},
    project::{PlaceNames, name_words},
    syntax::Comments,
};

const HARNESSES: [&str; 11] = [
    "echidna",
    "medusa",
    "crytic",
    "halmos",
    "fuzz",
    "fuzzing",
    "harness",
    "invariant",
    "invariants",
    "property",
    "properties",
];
const NAMES: [&str; 7] = ["wrap", "wrapping", "unchecked", "unsafe", "overflow", "overflowing", "raw"];
const ACCUMULATORS: [&str; 3] = ["cumulative", "cumulatives", "growth"];
/// Bits of a packed timestamp. Heuristic.
const MAX_CLOCK_BITS: u16 = 40;
const WRAPS: [&str; 8] =
    ["overflow", "overflows", "underflow", "underflows", "wrap", "wraps", "wrapping", "wraparound"];
const APPROVES: [&str; 7] =
    ["desired", "acceptable", "intended", "intentional", "intentionally", "expected", "purpose"];
/// The last one is the end of "isn't" and the like.
const NEGATES: [&str; 5] = ["no", "not", "never", "cannot", "t"];

/// Whether the fuzzed contract was written for a fuzzer, so that each `assert` in it is a property.
pub(crate) fn is_harness(harness: &Harness) -> bool {
    let (file, name) = harness.build.qualified_name(harness.contract);
    harness.kind() != HarnessKind::Contract
        || harness.is_in_assertion_mode()
        || has_any(name, &HARNESSES)
        || !file.starts_with('/') && has_any(file, &HARNESSES)
}

/// Why wrapping looks intended at a place, if it does.
pub(super) fn wrapping(build: &Build, place: Place, wrap: &Wrap) -> Option<String> {
    let PlaceNames { function, expression, .. } = place.names(build);
    let is_clock = wrap.ty.bits <= MAX_CLOCK_BITS && has_any(expression, &["time", "timestamp"]);
    if wrap.kind != OperationKind::Narrow && (is_clock || has_any(expression, &ACCUMULATORS)) {
        return Some("the operands' names suggest an accumulator or a clock that is meant to wrap".to_owned());
    }
    if has_any(function, &NAMES) {
        return Some(format!("the name `{function}` suggests that wrapping is intended"));
    }
    let source = build.source(place.source);
    let own = source.lines.line(place.span.start)..=source.lines.line(place.span.end);
    // On the same lines, or alone on the line above.
    let is_about = |comment: &Span| {
        let before = source.text[..comment.start as usize].rsplit('\n').next().unwrap_or_default();
        own.contains(&source.lines.line(comment.start))
            || source.lines.line(comment.end) + 1 == *own.start() && before.trim().is_empty()
    };
    let is_intended = Comments::of(&source.text).spans().filter(is_about).any(|it| approves(it.text(&source.text)));
    is_intended.then(|| "a comment says that wrapping is intended".to_owned())
}

fn approves(comment: &str) -> bool {
    has_any(comment, &WRAPS)
        && comment.split([',', ';', '.']).any(|it| has_any(it, &APPROVES) && !has_any(it, &NEGATES))
}

fn has_any(text: &str, words: &[&str]) -> bool {
    name_words(text).iter().any(|word| words.contains(&word.as_str()))
}
