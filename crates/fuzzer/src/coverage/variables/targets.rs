//! Finds the blocks that have to run before a contract's annotations say anything.

use crate::target::At;
use bellwether_evm::code::Stage;
use bellwether_source::{
    compile::SourceRange,
    spec::hook::{Hook, Operation},
};
use bellwether_world::harness::Harness;
use std::collections::{BTreeMap, BTreeSet};

/// The blocks of each of these writes, and each block in which a clause holds.
pub(super) fn of(harness: &Harness, writes: &BTreeSet<SourceRange>) -> Vec<Vec<At>> {
    let id = harness.programs.id(harness.contract, Stage::Runtime);
    let (program, annotations) = (harness.programs.get(id), &harness.programs.annotations().all);
    let (mut of_writes, mut clauses) = (BTreeMap::<SourceRange, Vec<At>>::new(), Vec::new());
    for block in program.code_blocks() {
        let instructions = program.instructions_of(program.block(block));
        let mut hooks = instructions.iter().filter_map(|instruction| Hook::read(instruction.pushed(&program.code)?));
        if hooks.any(|hook| {
            matches!(hook.operation, Operation::Held | Operation::MustSucceed | Operation::MustRevert)
                && annotations.contains_key(&hook.id)
        }) {
            clauses.push(vec![(id, block)]);
        }
        let ranges = instructions.iter().filter_map(|instruction| program.range(instruction.pc));
        for write in BTreeSet::from_iter(ranges.filter(|range| writes.contains(range))) {
            of_writes.entry(write).or_default().push((id, block));
        }
    }
    of_writes.into_values().chain(clauses).collect()
}
