//! A guard is an `assert` that validates the arguments of a pure library function, as in SafeMath before 0.8. Its
//! failure is located at the call site.

use super::frame_position::Walker;
use crate::proof::Place;
use bellwether_evm::code::BlockId;
use bellwether_source::compile::{Build, ContractKind, NodeKind, SourceRange, wrapped_file};
use bellwether_syntax::Syntax;

/// Whether a place is in a pure function of a library that computes a result. A function without one is a check of its own.
pub(super) fn is_guard(build: &Build, place: &Place) -> bool {
    let definition = build.semantics().around((place.source, place.span)).enclosing_function();
    let is_in_library =
        matches!(definition.parent().syntax(), Syntax::Contract(owner) if owner.kind() == ContractKind::Library);
    is_in_library
        && definition.as_function().is_some_and(|function| function.is_pure() && function.returns().count() > 0)
}

/// The innermost call from outside the library on the path to a guard, or the guard itself if the path shows none
/// outside of a generated wrapper.
pub(super) fn call_of_guard(walker: &Walker<'_>, way: &[BlockId], guard: Place) -> Place {
    let build = walker.build;
    let Some(library) = build.source(guard.source).semantics.contract_at(guard.span) else { return guard };
    let is_outside = |(source, span): &SourceRange| *source != guard.source || !library.span.contains(*span);
    let call = walker.calls(way).into_iter().find(is_outside);
    let call = call.filter(|(source, _)| wrapped_file(&build.source(*source).name) == build.source(*source).name);
    let named = call.and_then(|(source, span)| {
        let call = build.source(source).semantics.smallest(span, |node| node.kind == NodeKind::Call)?;
        Some(Place::of(build, source, call.span))
    });
    named.unwrap_or(guard)
}
