//! Findings of generated wrappers. A wrapper ignores the preconditions and access control that real callers add, so none is an error.

use bellwether_oracle::{
    oracle::{Place, Violation, traits},
    proof::{Assumption, Reason},
};
use bellwether_source::compile::{Build, wrapped_file};
use bellwether_world::harness::Harness;

/// Whether a violation says nothing about the project, because a wrapper causes it or contains it.
pub(super) fn is_caused_by_wrapper(harness: &Harness, violation: &Violation) -> bool {
    let file = &harness.build.source(violation.place.source).name;
    wrapped_file(file) != file
        || (harness.build.is_wrapper(harness.contract) && !traits(violation.oracle).holds_for_any_caller)
}

/// What a violation assumes if it is reached through a wrapper.
pub(super) fn assumption(harness: &Harness, violation: &Violation) -> Option<Assumption> {
    if !harness.build.is_wrapper(harness.contract) {
        return None;
    }
    let reason = match traits(violation.oracle).user_check {
        _ if has_real_caller(&harness.build, violation.place) => Reason::WrapperOfCalledCode,
        Some(_) => Reason::Wrapper,
        None => Reason::InvalidInput,
    };
    Some(reason.implied())
}

/// Whether a production contract contains the failing code, which is then also fuzzed with real preconditions.
fn has_real_caller(build: &Build, place: Place) -> bool {
    let Some(function) = build.source(place.source).semantics.function_at(place.span) else { return false };
    let callers = build.contract_ids().filter(|id| !build.is_wrapper(*id)).map(|id| build.contract(id));
    let callers = callers.filter(|caller| caller.is_deployable() && !build.source(caller.source).is_test);
    let mut code = callers.flat_map(|caller| caller.runtime.map.elements().chain(caller.creation.map.elements()));
    code.any(|it| it.source == Some(place.source) && function.span.contains(it.span))
}
