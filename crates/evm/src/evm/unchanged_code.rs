//! [`UnchangedCode`] maps the blocks and edges that an edit left as they were to their places in the new build.

use super::{block_set::BlockSet, edge::Edge};
use crate::code::{BlockId, CodeChange, Exit, Program, ProgramId, Programs};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

#[derive(Debug)]
pub struct UnchangedCode {
    old_programs: Arc<Programs>,
    new_programs: Arc<Programs>,
    /// The new place of each block of an old program.
    successors: BTreeMap<ProgramId, Vec<Option<(ProgramId, BlockId)>>>,
}

impl UnchangedCode {
    /// The unchanged code in these programs of the new build.
    pub fn of(
        programs: impl IntoIterator<Item = ProgramId>,
        change: &CodeChange,
        old_programs: Arc<Programs>,
        new_programs: Arc<Programs>,
    ) -> Self {
        let mut successors = BTreeMap::new();
        for program in programs {
            let neighbours = neighbours(new_programs.get(program), change.changed_in(program));
            for block in new_programs.get(program).code_blocks().filter(|block| !neighbours.contains(block)) {
                let Some((old_program, old_block)) = change.old(program, block) else { continue };
                let blocks = successors
                    .entry(old_program)
                    .or_insert_with(|| vec![None; old_programs.get(old_program).blocks.len()]);
                blocks[old_block.0 as usize] = Some((program, block));
            }
        }
        Self { old_programs, new_programs, successors }
    }

    /// `None` if one of the blocks has changed.
    pub fn blocks(&self, old: &BlockSet) -> Option<BlockSet> {
        old.iter().map(|(program, block)| self.block(program, block)).collect()
    }

    pub fn edge(&self, old: Edge) -> Option<Edge> {
        let old_block = self.old_programs.find(old.program)?.block_of(old.pc)?;
        let (program, block) = self.block(old.program, old_block)?;
        Some(Edge { program, pc: self.new_programs.get(program).block(block).last, taken: old.taken })
    }

    fn block(&self, program: ProgramId, block: BlockId) -> Option<(ProgramId, BlockId)> {
        *self.successors.get(&program)?.get(block.0 as usize)?
    }
}

/// The blocks right before and after `changed` ones. A statement can be inserted between two blocks without changing either.
fn neighbours(program: &Program, changed: &[BlockId]) -> BTreeSet<BlockId> {
    let mut neighbours = BTreeSet::new();
    if changed.is_empty() {
        return neighbours;
    }
    let is_changed = |id: BlockId| changed.binary_search(&id).is_ok();
    for id in program.code_blocks() {
        let block = program.block(id);
        let is_call = program.calls_function(block);
        let next =
            if is_call || matches!(block.exit, Exit::Fall | Exit::Branch) { program.block_behind(id) } else { None };
        let target = if matches!(block.exit, Exit::Jump | Exit::Branch) { program.jumps_to(block) } else { None };
        if next.into_iter().chain(target).any(is_changed) {
            neighbours.insert(id);
        }
        if is_changed(id) {
            neighbours.extend(next);
            // The other callers of a function do not run the edit.
            if !is_call {
                neighbours.extend(target);
            }
        }
    }
    neighbours
}
