//! [`Outlines`] caches the [`ProgramOutline`]s of the last queried build. They depend only on its code and sources, and
//! are polled once a second.

use bellwether_evm::code::{ProgramId, ProgramOutline, Programs};
use bellwether_source::compile::{Build, SourceRange};
use parking_lot::{Mutex, MutexGuard};
use std::{collections::HashMap, sync::Arc};

/// Outlines by program.
#[derive(Debug, Default)]
pub struct Outlines(Mutex<Known>);

#[derive(Debug, Default)]
struct Known {
    /// The programs of the build.
    of: Option<Arc<Programs>>,
    outlines: HashMap<ProgramId, Arc<ProgramOutline>>,
    selectors: HashMap<SourceRange, Option<[u8; 4]>>,
}

impl Outlines {
    /// The selector of a function in an outline of the current build, if it is external.
    pub(crate) fn selector(&self, build: &Build, (source, span): SourceRange) -> Option<[u8; 4]> {
        let find = || build.source(source).ast.function_at(span)?.selector;
        *self.0.lock().selectors.entry((source, span)).or_insert_with(find)
    }

    /// The outline of one of a build's programs.
    pub(crate) fn of(&self, build: &Build, programs: &Arc<Programs>, id: ProgramId) -> Arc<ProgramOutline> {
        let outline = || Arc::new(ProgramOutline::of(build, programs, id));
        self.known(programs).outlines.entry(id).or_insert_with(outline).clone()
    }

    fn known(&self, programs: &Arc<Programs>) -> MutexGuard<'_, Known> {
        let mut known = self.0.lock();
        if known.of.as_ref().is_none_or(|of| !Arc::ptr_eq(of, programs)) {
            *known = Known { of: Some(programs.clone()), ..Known::default() };
        }
        known
    }
}
