//! The [`ProgramOutline`]s of a world's code. They are polled once a second, and kept for as long as their program is unchanged.

use bellwether_evm::code::{ProgramId, ProgramOutline};
use bellwether_source::compile::SourceRange;
use bellwether_world::harness::Harness;
use std::{collections::BTreeMap, sync::Arc};

/// The selectors of a program's external functions, by their definitions.
struct Selectors(BTreeMap<SourceRange, [u8; 4]>);

pub(crate) fn outline(harness: &Harness, id: ProgramId) -> Arc<ProgramOutline> {
    harness.programs.get(id).analysis(|| ProgramOutline::of(&harness.build, &harness.programs, id))
}

/// The selector of a function in a program's outline, if it is external.
pub(crate) fn selector(harness: &Harness, id: ProgramId, definition: SourceRange) -> Option<[u8; 4]> {
    let selectors = harness.programs.get(id).analysis(|| {
        let mut selectors = BTreeMap::new();
        for function in &outline(harness, id).functions {
            let (source, span) = function.definition;
            if let Some(selector) =
                harness.build.source(source).semantics.function_at(span).and_then(|node| node.selector)
            {
                selectors.insert(function.definition, selector);
            }
        }
        Selectors(selectors)
    });
    selectors.0.get(&definition).copied()
}
