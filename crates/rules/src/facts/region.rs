//! A [`Region`] finds the lines of one function that a call has run.

use bellwether_evm::{
    code::{BlockId, Lines, ProgramId},
    evm::BlockVisit,
};
use bellwether_source::compile::SourceRange;
use bellwether_world::harness::Harness;
use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
};

type LinesByBlock = BTreeMap<BlockId, Vec<u32>>;

pub(super) struct Region<'a> {
    harness: &'a Harness,
    definition: SourceRange,
    programs: RefCell<BTreeMap<ProgramId, LinesByBlock>>,
}

impl<'a> Region<'a> {
    pub(super) fn new(harness: &'a Harness, definition: SourceRange) -> Self {
        Self { harness, definition, programs: RefCell::default() }
    }

    pub(super) fn lines(&self, visits: &[BlockVisit]) -> BTreeSet<u32> {
        let (mut programs, mut lines) = (self.programs.borrow_mut(), BTreeSet::new());
        for visit in visits {
            let blocks = programs.entry(visit.program).or_insert_with(|| self.blocks_of(visit.program));
            lines.extend(blocks.get(&visit.block).into_iter().flatten());
        }
        lines
    }

    fn blocks_of(&self, program: ProgramId) -> LinesByBlock {
        let (build, (source, span)) = (&self.harness.build, self.definition);
        let mut by_block = LinesByBlock::new();
        let contract = build.contract(self.harness.programs.get(program).contract);
        if !build.imported_by(contract.source).contains(&source) {
            return by_block;
        }
        let [first, last] = [span.start, span.end].map(|offset| build.source(source).lines.line(offset));
        let all = Lines::of(build, &self.harness.programs).blocks(program);
        for ((_, line), blocks) in all.range((source, first)..=(source, last)) {
            for block in blocks {
                by_block.entry(*block).or_default().push(*line);
            }
        }
        by_block
    }
}
