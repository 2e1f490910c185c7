//! A contract that is fuzzed through a test's mock is not blamed for what the mock adds.

use crate::session::sessions::{is_test_code, stands_in_for_base};
use bellwether_finding::{Confirmed, last_functions};
use bellwether_oracle::oracle::traits;
use bellwether_source::{
    compile::{Semantics, SourceRange},
    project::Products,
};
use bellwether_syntax::{Syntax, Tree};
use bellwether_world::harness::HarnessKind;

/// Whether the finding's contract stands in for its base, and the finding may depend on the mock: it lies there, calls
/// one of the mock's functions, or ends with a call that runs one, such as an empty hook. A token standard must hold in
/// every state that the base's own code makes, so a `mint` that only calls `_mint` does not count against its findings.
pub(super) fn needs_mock(confirmed: &Confirmed, products: &Products) -> bool {
    let (harness, build) = (&confirmed.harness, &confirmed.harness.build);
    if !stands_in_for_base(harness, products) || harness.kind() != HarnessKind::Contract {
        return false;
    }
    let view = build.semantics().view(harness.compiled());
    let mocks = view.bases.iter().filter(|base| is_test_code(build, products, base.source(), base.name()));
    let functions = mocks.flat_map(|mock| mock.definitions()).filter(|member| member.as_function().is_some());
    let added = Vec::from_iter(functions.filter_map(|function| function.range()));
    let is_added = |(source, span): SourceRange| added.iter().any(|(of, whole)| *of == source && whole.contains(span));
    // The optimizer leaves no code of an empty hook, so its call counts.
    let calls_added = |function: SourceRange| {
        view.callees(view.semantics.at(function)).filter_map(|callee| callee.range()).any(is_added)
    };
    let mut called =
        Vec::from_iter(confirmed.sequence.transactions.iter().filter_map(|call| harness.definition(call.call)));
    if traits(confirmed.violation.oracle).checks_conformance {
        called.retain(|function| {
            let reached = view.reachable([view.semantics.at(*function)]);
            reached.into_iter().any(|code| code.range().is_some_and(is_added) && may_write(&view.semantics, code))
        });
    }
    let place = confirmed.violation.place;
    is_added((place.source, place.span))
        || called.into_iter().any(is_added)
        || last_functions(harness, &confirmed.sequence)
            .into_iter()
            .any(|function| is_added(function) || calls_added(function))
}

/// Whether a function may write storage itself, apart from the functions that it calls.
fn may_write<'a>(semantics: &Semantics<'a>, function: Tree<'a>) -> bool {
    semantics.accesses(function).iter().any(|access| access.write.is_some())
        || function.descendants().any(|node| matches!(node.syntax(), Syntax::Assembly(_)))
}
