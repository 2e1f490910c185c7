//! Records control flow: comparison operands, branches, block coverage and the trace.

use super::{Recorder, spread};
use crate::{
    code::{BlockId, ProgramId},
    evm::{
        block_history::BlockEntry,
        decide::{ConditionTracer, DecidingComparison, SeenOperands},
        observation::{BlockVisit, Branch, Comparison, MAX_BRANCHES, MAX_COMPARISONS, MAX_TRACE, TraceStep},
    },
};
use alloy_primitives::U256;

impl Recorder {
    /// Records the operands of a comparison.
    #[inline(always)]
    pub(in crate::evm) fn compare(&mut self, pc: usize, left: U256, right: U256) {
        let Some(table) = &self.table else { return };
        if let Some(site) = table.site.get(pc) {
            self.clock += 1;
            self.seen[self.base + site as usize] = SeenOperands { clock: self.clock, left, right };
        }
        if self.detailed || self.watched_comparisons.is_some() {
            self.keep_comparison(pc, left, right);
        }
    }

    #[cold]
    fn keep_comparison(&mut self, pc: usize, left: U256, right: U256) {
        let at = (ProgramId(self.program), pc as u32);
        if self.watched_comparisons.as_ref().is_none_or(|watched| watched.binary_search(&at).is_ok()) {
            let kept = &mut self.observation.comparisons;
            if kept.len() >= MAX_COMPARISONS {
                kept.pop_front();
            }
            kept.push_back(Comparison { program: ProgramId(self.program), pc: pc as u32, left, right });
        }
    }

    /// Records a JUMPI and its `condition`.
    #[inline]
    pub(in crate::evm) fn branch(&mut self, pc: usize, condition: U256) {
        let Some(table) = &self.table else { return };
        let Some(index) = table.branch.get(pc) else { return };
        let site = &table.branches[index as usize];
        let taken = !condition.is_zero();
        let edge = spread((u64::from(self.program) << 33) | ((pc as u64) << 1) | u64::from(taken));
        self.observation.length += 1;
        let stamp = &mut self.seen_programs[self.place].crossed[index as usize * 2 + usize::from(taken)];
        // Count an annotation's edges only once: it may loop over all keys of a mapping, and an extra key is not a new
        // path.
        if self.forks == 0 || *stamp != self.epoch {
            self.observation.path = (self.observation.path.rotate_left(5) ^ edge).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        }
        if *stamp != self.epoch {
            *stamp = self.epoch;
            self.observation.edges ^= edge;
        }
        if self.observation.branches.len() < MAX_BRANCHES {
            let history = &self.histories[self.frames.len() - 1];
            let mut search = ConditionTracer::new(&table.conditions, &self.seen[self.base..], history);
            let DecidingComparison { operator, negated, left, right, .. } =
                search.decide(site.plain, site.tested, condition);
            let (program, pc, in_source) = (ProgramId(self.program), pc as u32, site.in_source);
            self.observation.branches.push(Branch { program, pc, taken, operator, negated, left, right, in_source });
        }
        if !taken && site.falls_through {
            self.arrive(pc + 1);
        }
    }

    /// Records entry into the block at `pc`, also in the trace.
    #[inline(always)]
    pub(in crate::evm) fn arrive(&mut self, pc: usize) {
        self.visit(pc);
        if self.detailed {
            self.trace_block(pc);
        }
    }

    /// Records entry into the block at `pc`.
    #[inline(always)]
    pub(super) fn visit(&mut self, pc: usize) {
        let Some(table) = &self.table else { return };
        let Some(block) = table.block.get(pc) else { return };
        self.histories[self.frames.len() - 1].push(BlockEntry { block, clock: self.clock });
        let stamps = &mut self.seen_programs[self.place];
        if stamps.kept[block as usize] != self.epoch {
            stamps.kept[block as usize] = self.epoch;
            let visit = BlockVisit { program: ProgramId(self.program), block: BlockId(block) };
            self.kept.blocks.push(visit);
            if std::mem::replace(&mut stamps.visited[block as usize], self.epoch) != self.epoch {
                self.observation.blocks.push(visit);
            }
        }
    }

    /// Traces the block at `pc`.
    #[cold]
    fn trace_block(&mut self, pc: usize) {
        let block = self.table.as_ref().and_then(|table| table.block.get(pc));
        if let Some(block) = block {
            self.trace(TraceStep::Block(BlockId(block)));
        }
    }

    /// Adds a step to the trace, which detailed runs keep.
    pub(in crate::evm) fn trace(&mut self, step: TraceStep) {
        if self.detailed && self.forks == 0 && self.observation.trace.len() < MAX_TRACE {
            self.observation.trace.push(step);
        }
    }
}
