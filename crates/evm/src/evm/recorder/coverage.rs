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
    pub(in crate::evm) fn compare(&mut self, pc: usize, left: &U256, right: &U256) {
        let Some(table) = &self.table else { return };
        if let Some(site) = table.site.get(pc) {
            self.clock += 1;
            self.seen[self.base + site as usize] = SeenOperands { clock: self.clock, left: *left, right: *right };
        }
        if self.detailed || self.watched_comparisons.is_some() {
            self.keep_comparison(pc, left, right);
        }
    }

    #[cold]
    fn keep_comparison(&mut self, pc: usize, left: &U256, right: &U256) {
        let at = (ProgramId(self.program), pc as u32);
        if self.watched_comparisons.as_ref().is_none_or(|watched| watched.binary_search(&at).is_ok()) {
            let kept = &mut self.observation.comparisons;
            if kept.len() >= MAX_COMPARISONS {
                kept.pop_front();
            }
            kept.push_back(Comparison { program: ProgramId(self.program), pc: pc as u32, left: *left, right: *right });
        }
    }

    /// Records a JUMPI and its `condition`.
    #[inline(always)]
    pub(in crate::evm) fn branch(&mut self, pc: usize, condition: &U256) {
        let Some(table) = &self.table else { return };
        let Some(index) = table.branch.get(pc) else { return };
        let taken = !condition.is_zero();
        let enters_next_block = !taken && table.branches[index as usize].falls_through;
        let edge = spread((u64::from(self.program) << 33) | ((pc as u64) << 1) | u64::from(taken));
        self.observation.length += 1;
        let stamp = &mut self.edge_stamps[self.first.edge + index as usize * 2 + usize::from(taken)];
        let is_first = std::mem::replace(stamp, self.epoch) != self.epoch;
        // Count an annotation's edges only once: it may loop over all keys of a mapping, and an extra key is not a new
        // path.
        if self.forks == 0 || is_first {
            self.observation.path = (self.observation.path.rotate_left(5) ^ edge).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        }
        if is_first {
            self.observation.edges ^= edge;
        }
        if (is_first || !self.is_light) && self.observation.branches.len() < MAX_BRANCHES {
            self.keep_branch(pc as u32, index as usize, condition);
        }
        if enters_next_block {
            self.arrive(pc + 1);
        }
    }

    #[inline(never)]
    fn keep_branch(&mut self, pc: u32, index: usize, condition: &U256) {
        let Some(table) = &self.table else { return };
        let site = &table.branches[index];
        let DecidingComparison { operator, negated, left, right, .. } = if self.is_light {
            DecidingComparison::of_sum(*condition, U256::ZERO)
        } else {
            let history = &self.histories[self.frames.len() - 1];
            ConditionTracer::new(&table.conditions, &self.seen[self.base..], history).decide(
                site.plain,
                site.tested,
                *condition,
            )
        };
        self.observation.branches.push(Branch {
            program: ProgramId(self.program),
            pc,
            taken: !condition.is_zero(),
            operator,
            negated,
            left,
            right,
            in_source: site.in_source,
        });
    }

    /// Records entry into the block at `pc`.
    #[inline(always)]
    pub(in crate::evm) fn arrive(&mut self, pc: usize) {
        let Some(table) = &self.table else { return };
        let Some(block) = table.block.get(pc) else { return };
        self.histories[self.frames.len() - 1].push(BlockEntry { block, clock: self.clock });
        if self.block_stamps[self.first.block + block as usize].kept != self.epoch || self.detailed {
            self.keep_block(BlockId(block));
        }
    }

    /// Not inlined, so that entering a block again saves no registers.
    #[inline(never)]
    fn keep_block(&mut self, block: BlockId) {
        let visit = BlockVisit { program: ProgramId(self.program), block };
        let stamp = &mut self.block_stamps[self.first.block + block.0 as usize];
        if std::mem::replace(&mut stamp.kept, self.epoch) != self.epoch {
            self.kept.blocks.push(visit);
        }
        if std::mem::replace(&mut stamp.visited, self.epoch) != self.epoch {
            self.observation.blocks.push(visit);
        }
        self.trace(TraceStep::Block(block));
    }

    /// Adds a step to the trace, which detailed runs keep.
    #[inline]
    pub(in crate::evm) fn trace(&mut self, step: TraceStep) {
        if self.detailed && self.forks == 0 && self.observation.trace.len() < MAX_TRACE {
            self.observation.trace.push(step);
        }
    }
}
