//! The source code that one transaction has run. The optimizer shares equal blocks between functions, and maps each to only one of
//! them. So code counts only if the functions that were called can reach the function that it stands in.

use bellwether_evm::{
    code::{Line, Lines, Program, Stage},
    evm::{BlockVisit, CallNode, Observation},
};
use bellwether_source::compile::{Build, ContractKind, SourceRange};
use bellwether_syntax::Tree;
use bellwether_world::harness::Harness;
use std::collections::{BTreeMap, BTreeSet};

/// The functions and modifiers that a detailed run has entered.
pub fn functions_run(harness: &Harness, observation: &Observation) -> BTreeSet<SourceRange> {
    let ranges = own_ranges(harness, observation).flat_map(|(_, ranges)| ranges);
    ranges.filter_map(|range| function_at(&harness.build, range)).collect()
}

/// The lines of a detailed run, block by block.
pub(crate) fn lines_run(harness: &Harness, observation: &Observation) -> Vec<Line> {
    let lines = Lines::of(&harness.build, &harness.programs);
    let start = |(source, span): &SourceRange| (*source, harness.build.source(*source).lines.line(span.start));
    let mut run = Vec::new();
    for (visit, ranges) in own_ranges(harness, observation) {
        let own = BTreeSet::from_iter(ranges.iter().map(start));
        run.extend(lines.of_block(visit.program, visit.block).into_iter().filter(|line| own.contains(line)));
    }
    run
}

/// Each block that ran, with its source ranges outside the functions that cannot have run.
fn own_ranges<'a>(
    harness: &'a Harness,
    observation: &'a Observation,
) -> impl Iterator<Item = (&'a BlockVisit, Vec<SourceRange>)> {
    let selectors = BTreeSet::from_iter(observation.calls.nodes().iter().filter_map(CallNode::selector));
    let mut of_programs = BTreeMap::new();
    observation.blocks.iter().map(move |visit| {
        let program = harness.programs.get(visit.program);
        let instructions = program.instructions_of(program.block(visit.block));
        let mut ranges = Vec::from_iter(instructions.iter().filter_map(|instruction| program.range(instruction.pc)));
        ranges.dedup();
        let find = || reachable_functions(&harness.build, program, &selectors);
        if let Some(reachable) = of_programs.entry(visit.program).or_insert_with(find) {
            ranges.retain(|range| function_at(&harness.build, *range).is_none_or(|it| reachable.contains(&it)));
        }
        (visit, ranges)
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
    let selected = selectors.iter().filter_map(|selector| view.selected(*selector).first().copied());
    let special = ["fallback", "receive"].into_iter().filter_map(|label| view.special_function(label));
    let reachable = view.reachable(selected.map(|range| view.semantics.at(range)).chain(special));
    (!reachable.is_empty()).then(|| reachable.into_iter().filter_map(Tree::range).collect())
}

fn function_at(build: &Build, (source, span): SourceRange) -> Option<SourceRange> {
    Some((source, build.source(source).semantics.function_at(span)?.span))
}
