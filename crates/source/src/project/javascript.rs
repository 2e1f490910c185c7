//! Reads the value that a JavaScript or TypeScript configuration exports, without running it. The file and its local imports are
//! parsed with oxc and partially evaluated: the evaluator has no access to processes or the network, writes nothing, and reads
//! only inside the workspace. Any other value is *unknown*, and carries the line and the cause, so that the caller can warn about
//! the keys that it needs.

mod builtins;
mod calls;
mod evaluator;
mod export;
mod expressions;
mod heap;
mod methods;
mod modules;
mod objects;
mod operators;
mod sources;
mod statements;
mod value;
mod variables;
mod yargs;

use super::{boundary::Boundary, document::DocumentNode, environment::Environment};
use evaluator::Evaluator;
pub(super) use export::{COMPUTED, UnknownKey};
pub(super) use heap::Variables;
use oxc_allocator::Allocator;
pub(super) use sources::SourceMap;
use std::path::Path;

/// The evaluator's stack, enough for its deepest recursion in an unoptimised build. Only used pages take memory.
const STACK_BYTES: usize = 32 << 20;

/// The export of a configuration file. Line numbers refer to `sources`.
pub(super) struct Exported {
    /// The wanted keys. An unknown value is replaced by its assumed value, or else by [`COMPUTED`].
    pub(super) document: DocumentNode,
    /// The wanted keys whose values are unknown, one for each cause.
    pub(super) unknown: Vec<UnknownKey>,
    /// Problems of the whole configuration, such as a syntax error, each with its line.
    pub(super) problems: Vec<(Option<usize>, String)>,
    pub(super) sources: SourceMap,
}

/// Reads the export of `file`. `is_wanted` selects the keys by their paths, in which an array's items have their index.
pub(super) fn read(
    file: &Path,
    boundary: &Boundary,
    environment: &Environment,
    is_wanted: &dyn Fn(&[&str]) -> bool,
) -> Exported {
    read_with(file, boundary, (environment, Variables::Hidden), is_wanted)
}

/// Like [`read`], with a choice of what `process.env` holds.
pub(super) fn read_with(
    file: &Path,
    boundary: &Boundary,
    environment: (&Environment, Variables),
    is_wanted: &dyn Fn(&[&str]) -> bool,
) -> Exported {
    stacker::grow(STACK_BYTES, || {
        let allocator = Allocator::default();
        let mut evaluator = Evaluator::new(&allocator, file.parent().unwrap_or(file), boundary, environment);
        let value = evaluator.entry_point(file);
        let (document, unknown) = export::document(&evaluator.objects, &value, is_wanted);
        Exported { document, unknown, problems: evaluator.problems, sources: evaluator.sources }
    })
}

#[cfg(test)]
mod tests;
