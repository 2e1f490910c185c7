//! The variables that a function writes and that no annotation reads. A contract's invariants say nothing about those writes.

use super::writers::Writers;
use bellwether_source::compile::SourceRange;
use bellwether_world::harness::Harness;
use std::collections::{BTreeMap, BTreeSet};

/// For each external function, the names of the variables that it writes, apart from those whose declarations are `read`. The
/// writes of its modifiers, such as a lock, do not count.
pub(super) fn of_functions(
    harness: &Harness,
    read: &BTreeSet<Option<SourceRange>>,
) -> BTreeMap<SourceRange, Vec<String>> {
    let build = &*harness.build;
    let Some(layout) = harness.programs.layout(build, harness.contract) else { return BTreeMap::new() };
    let writers = Writers::of(build, harness.compiled());
    let mut unread = BTreeMap::new();
    for function in writers.entry_points() {
        let Some(range) = function.range() else { continue };
        let mut written = writers.written_in(&layout, function.body());
        written.retain(|variable| !read.contains(&variable.declaration));
        unread.insert(range, written.into_iter().map(|variable| variable.name.clone()).collect());
    }
    unread
}
