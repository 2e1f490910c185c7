//! Names and comments that say what the author intends. They lower a finding's level and never hide it.

use super::violation::Place;
use crate::{
    compile::{Build, OperationKind},
    evm::Wrap,
    harness::{Harness, HarnessKind},
    project::{PlaceNames, name_words},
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
    let (before, after) = build.source(place.source).text.split_at_checked(place.span.start as usize)?;
    let above = before.rsplit('\n').nth(1).filter(|line| line.trim_start().starts_with("//"));
    let own = after.lines().take(after.get(..place.span.len() as usize)?.lines().count());
    let mut comments = own.chain(above).filter_map(|line| line.split_once("//"));
    comments.any(|(_, comment)| approves(comment)).then(|| "a comment says that wrapping is intended".to_owned())
}

fn approves(comment: &str) -> bool {
    has_any(comment, &WRAPS)
        && comment.split([',', ';', '.']).any(|it| has_any(it, &APPROVES) && !has_any(it, &NEGATES))
}

fn has_any(text: &str, words: &[&str]) -> bool {
    name_words(text).iter().any(|word| words.contains(&word.as_str()))
}
