//! The id of a finding: stable as long as the failing expression, its function and its file keep their names, so that edits
//! elsewhere do not turn an old finding into a new one. Line ends do not count, so a Windows checkout has the same ids.

use alloy_primitives::keccak256;
use bellwether_oracle::oracle::Violation;
use bellwether_world::harness::Harness;

/// The id of a violation, as sixteen hex digits.
pub fn id(harness: &Harness, violation: &Violation) -> String {
    hash(harness, violation, world_of(harness), with_line_feeds)
}

/// The id of a violation, and the id that earlier releases gave it, which hashed line ends as they are written. The two
/// differ only if the expression spans lines in a file with carriage returns.
pub(super) fn ids(harness: &Harness, violation: &Violation) -> [String; 2] {
    ids_in(harness, violation, world_of(harness))
}

/// The [`ids`] that a violation has in the world of this name, or else in the contract's own.
pub(super) fn ids_in(harness: &Harness, violation: &Violation, world: Option<&str>) -> [String; 2] {
    [hash(harness, violation, world, with_line_feeds), hash(harness, violation, world, str::to_owned)]
}

/// A finding in a test's or a recording's world has its own id, since it can be fixed separately.
fn world_of(harness: &Harness) -> Option<&str> {
    let proxy = harness.proxied().map(|proxied| proxied.world.name());
    harness.observed_in().or(proxy)
}

fn hash(harness: &Harness, violation: &Violation, world: Option<&str>, respell: fn(&str) -> String) -> String {
    let source = harness.build.source(violation.place.source);
    let text = respell(violation.place.span.text(&source.text));
    let function = source.semantics.function_name_at(violation.place.span);
    let contract = source.semantics.contract_name_at(violation.place.span);
    // Equal expressions in one file are told apart by their order.
    let before = respell(source.text.get(..violation.place.span.start as usize).unwrap_or(""));
    let nth = if text.is_empty() { 0 } else { before.matches(text.as_str()).count() };
    let fuzzed = harness.compiled().name.as_str();
    let nth = nth.to_string();
    let parts = [violation.oracle, &source.name, contract, function, &text, &nth, fuzzed];
    let parts: Vec<&str> = parts.into_iter().chain(world).collect();
    let parts = parts.join("\0");
    alloy_primitives::hex::encode(&keccak256(parts)[..8])
}

fn with_line_feeds(text: &str) -> String {
    text.replace("\r\n", "\n").replace('\r', "\n")
}
