//! A guard is an `assert` that validates the arguments of a pure library function, as in SafeMath before 0.8. Its
//! failure is located at the call site.

use super::frame_position::Walker;
use crate::{
    code::BlockId,
    compile::{Build, ContractKind, Node, NodeKind, SourceRange, wrapped_file},
    syntax::Definition,
    witness::Place,
};

/// Whether a place is in a pure function of a library.
pub(super) fn is_guard(build: &Build, place: &Place) -> bool {
    let source = build.source(place.source);
    let is_library = source.ast.contract_at(place.span).is_some_and(|contract| {
        let mut kinds = source.ast.contract_kinds.iter();
        kinds.any(|(name, kind)| *name == contract.name && *kind == ContractKind::Library)
    });
    let head = |function: &Node| {
        let definition = Definition::at(&source.text, function.span);
        definition.is("pure") || definition.is("constant")
    };
    is_library && source.ast.function_at(place.span).is_some_and(head)
}

/// The innermost call from outside the library on the path to a guard, or the guard itself if the path shows none
/// outside of a generated wrapper.
pub(super) fn call_of_guard(walker: &Walker<'_>, way: &[BlockId], guard: Place) -> Place {
    let build = walker.build;
    let Some(library) = build.source(guard.source).ast.contract_at(guard.span) else { return guard };
    let is_outside = |(source, span): &SourceRange| *source != guard.source || !library.span.contains(*span);
    let call = walker.calls(way).into_iter().find(is_outside);
    let call = call.filter(|(source, _)| wrapped_file(&build.source(*source).name) == build.source(*source).name);
    let named = call.and_then(|(source, span)| {
        let call = build.source(source).ast.smallest(span, |node| node.kind == NodeKind::Call)?;
        Some(Place::of(build, source, call.span))
    });
    named.unwrap_or(guard)
}
