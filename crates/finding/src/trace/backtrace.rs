//! The places in the project's own code that lead to a failure: the call into a dependency, and the statement at which a test fails.
//! A violation keeps its own place, so ids, baselines and ignores do not depend on them.

use bellwether_oracle::oracle::{Place, PlaceKind};
use bellwether_source::compile::{Build, Source, SourceRange};
use bellwether_syntax::{Syntax, Tree};
use bellwether_trace::{Frame, SourceStep, SourceTrace};

/// The folders that forge, npm and Soldeer install into.
const DEPENDENCIES: [&str; 3] = ["lib", "node_modules", "dependencies"];

/// Whether a file belongs to an installed package, including a test library.
pub fn is_installed(source: &Source) -> bool {
    source.foreign && source.name.split('/').any(|folder| DEPENDENCIES.contains(&folder))
}

/// The running statement of a frame and of each frame around it, the innermost first.
pub(super) fn sites(frame: &Frame, statement: Option<SourceRange>) -> impl Iterator<Item = (SourceRange, &Frame)> {
    let callers = frame.ancestors().filter_map(|callee| Some((callee.call_site?, callee.parent.as_deref()?)));
    statement.map(|range| (range, frame)).into_iter().chain(callers)
}

/// The innermost call of production code that was running when `place` last ran. For an inherited function that was called from
/// outside, that is the name of the heir.
pub(crate) fn call_site(trace: &SourceTrace, place: Place) -> Option<Place> {
    let build = &trace.build;
    let overlaps = |(source, span): SourceRange| source == place.source && span.overlaps(place.span);
    let latest_first = || trace.positions().rev().map(|position| trace.step(position));
    let is_in_function = |step: &&SourceStep| step.frame.definition().is_some_and(|it| overlaps(it.range));
    // The optimizer may have left no instruction with the range of the statement.
    let step = latest_first().find(|step| step.range.is_some_and(overlaps));
    let step = step.or_else(|| latest_first().find(is_in_function))?;

    let heir = || {
        let mut contracts = step.frame.ancestors().filter_map(|frame| frame.contract);
        let heir = contracts.find(|id| !build.source(build.contract(*id).source).foreign)?;
        Some((build.contract(heir).source, build.name_span(heir)))
    };
    let (source, span) = innermost_own_call(build, &step.frame).or_else(heir)?;
    Some(Place { source, span, kind: PlaceKind::Span })
}

/// The call that leads to a frame, if it stands after `site`. An inlined call leaves the statement before it in the trace.
pub(super) fn inlined_call_after(build: &Build, frame: &Frame, (source, site): SourceRange) -> Option<SourceRange> {
    innermost_own_call(build, frame).filter(|(call_source, call)| *call_source == source && call.start >= site.end)
}

fn innermost_own_call(build: &Build, frame: &Frame) -> Option<SourceRange> {
    let mut callee_name = "";
    for callee in frame.ancestors() {
        // The call of an account has the name of the function that it enters.
        if let Some(definition) = callee.definition() {
            callee_name = &definition.name;
        }
        let caller = callee.parent.as_ref()?.definition();
        if let Some(caller) = caller.filter(|caller| !build.source(caller.range.0).foreign) {
            return call_by_name(build.semantics().at(caller.range), callee_name, callee.call_site)
                .or(callee.call_site);
        }
    }
    None
}

/// The first call of a function or modifier from a statement on. An inlined call may have no instruction of its own, so that the
/// trace still has the statement before it.
fn call_by_name(caller: Tree<'_>, name: &str, statement: Option<SourceRange>) -> Option<SourceRange> {
    let calls = caller.descendants().filter_map(|node| match node.syntax() {
        Syntax::Invocation { modifier, .. } => (modifier.last_name() == name).then_some(node),
        _ => (node.is_callee() && node.last_name() == name).then(|| node.parent()),
    });
    let start = statement.map_or(0, |(_, span)| span.start);
    calls.filter_map(Tree::range).filter(|(_, span)| span.start >= start).min()
}

/// The statement of a test's own code at which its last transaction ends.
pub(crate) fn last_own_statement(trace: &SourceTrace) -> Option<SourceRange> {
    let steps = &trace.transactions.last()?.steps;
    let in_test = steps.iter().rev().filter(|step| step.frame.message().is_some_and(|(call, _)| call.parent.is_none()));
    let mut statements = in_test.flat_map(|step| sites(&step.frame, step.range)).map(|(statement, _)| statement);
    statements.find(|(source, _)| !is_installed(trace.build.source(*source)))
}
