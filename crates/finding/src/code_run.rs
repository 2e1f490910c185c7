//! The source code that one transaction has run. The optimizer shares equal blocks between functions, and maps each to only one of
//! them. So code counts only if the functions that were called can reach the function that it stands in.

use bellwether_evm::{
    code::{Line, Lines, Program, Stage},
    evm::{CallNode, Observation},
};
use bellwether_source::compile::{Build, ContractKind, SourceRange};
use bellwether_syntax::Tree;
use bellwether_world::{harness::Harness, input::Sequence};
use std::collections::{BTreeMap, BTreeSet};

/// The functions and modifiers that the last step of a sequence enters.
pub fn last_functions(harness: &Harness, sequence: &Sequence) -> BTreeSet<SourceRange> {
    let lines = Lines::of(&harness.build, &harness.programs);
    read_step(harness, sequence, 0, |observation| {
        let ranges = own_ranges(harness, &lines, observation).flatten();
        ranges.filter_map(|range| function_at(&harness.build, range)).collect()
    })
}

/// Replays a sequence in detail, and reads the step that has `left` steps after it.
pub(crate) fn read_step<T: Default>(
    harness: &Harness,
    sequence: &Sequence,
    left: usize,
    read: impl Fn(&Observation) -> T,
) -> T {
    let mut executor = harness.executor();
    executor.set_detailed(true);
    let mut result = T::default();
    harness.run(&mut executor, sequence, |step| {
        if step.left == left {
            result = read(step.executor.observation());
        }
    });
    result
}

/// The lines of a detailed run, block by block.
pub(crate) fn lines_run(harness: &Harness, observation: &Observation) -> Vec<Line> {
    let lines = Lines::of(&harness.build, &harness.programs);
    own_ranges(harness, &lines, observation).flat_map(|ranges| lines.of_ranges(ranges)).collect()
}

/// For each block that ran, its source ranges outside the functions that cannot have run.
fn own_ranges(
    harness: &Harness,
    lines: &Lines<'_>,
    observation: &Observation,
) -> impl Iterator<Item = Vec<SourceRange>> {
    let calls = &observation.calls;
    let selectors = (!calls.lacks_calls()).then(|| calls.nodes().iter().filter_map(CallNode::selector).collect());
    let mut of_programs = BTreeMap::new();
    observation.blocks.iter().map(move |visit| {
        let mut ranges = Vec::from_iter(lines.ranges(visit.program, visit.block));
        ranges.dedup();
        let find = || reachable_functions(&harness.build, harness.programs.get(visit.program), selectors.as_ref()?);
        if let Some(reachable) = of_programs.entry(visit.program).or_insert_with(find) {
            ranges.retain(|range| function_at(&harness.build, *range).is_none_or(|it| reachable.contains(&it)));
        }
        ranges
    })
}

/// The functions that calls with these selectors may run. `None` if the program shares no blocks, or its calls are not known.
fn reachable_functions(
    build: &Build,
    program: &Program,
    selectors: &BTreeSet<[u8; 4]>,
) -> Option<BTreeSet<SourceRange>> {
    let contract = build.contract(program.contract);
    // The ABI of a library lacks the functions that take storage.
    if !contract.is_optimized() || program.stage != Stage::Runtime || contract.kind == ContractKind::Library {
        return None;
    }
    let view = build.semantics().view(contract);
    let reachable = view.may_run(view.entry_points(selectors.iter().copied()).map(|(_, function)| function));
    (!reachable.is_empty()).then(|| reachable.into_iter().filter_map(Tree::range).collect())
}

fn function_at(build: &Build, (source, span): SourceRange) -> Option<SourceRange> {
    Some((source, build.source(source).semantics.function_at(span)?.span))
}
