//! Recognises a contract that was written for a fuzzer.

use bellwether_source::names;
use bellwether_world::harness::{Harness, HarnessKind};

/// Whether the fuzzed contract was written for a fuzzer, so that each `assert` in it is a property.
pub fn is_harness(harness: &Harness) -> bool {
    let (file, name) = harness.build.qualified_name(harness.contract);
    harness.kind() != HarnessKind::Contract
        || harness.is_in_assertion_mode()
        || names::HARNESSES.is_in(name)
        || !file.starts_with('/') && names::HARNESSES.is_in(file)
}
