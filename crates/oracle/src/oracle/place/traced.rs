//! The frames of a detailed run, each with its blocks, so that any instruction in its trace can be located by the path that led to it.

use super::merged::Path;
use bellwether_evm::{
    code::{BlockId, ProgramId},
    evm::{CallNode, Observation, TraceStep},
};
use bellwether_world::harness::Harness;

/// The frames of a trace, in the order in which they start.
#[derive(Debug)]
pub(crate) struct TracedFrames<'a> {
    harness: &'a Harness,
    observation: &'a Observation,
    /// Each frame's program (`None` for code outside the build) and executed blocks.
    pub(crate) frames: Vec<(Option<ProgramId>, Vec<BlockId>)>,
}

impl<'a> TracedFrames<'a> {
    pub(crate) fn of(harness: &'a Harness, observation: &'a Observation) -> Self {
        let mut traced = Self { harness, observation, frames: Vec::new() };
        let mut open = Vec::new();
        for step in &observation.trace {
            match (*step, open.last().copied()) {
                (TraceStep::Enter(program), _) => {
                    open.push(traced.frames.len());
                    traced.frames.push((program, Vec::new()));
                }
                (TraceStep::Leave(_), _) => drop(open.pop()),
                (TraceStep::Block(block), Some(frame)) => traced.frames[frame].1.push(block),
                (TraceStep::Block(_) | TraceStep::CallWithoutFrame(_), _) => {}
            }
        }
        traced
    }

    /// A frame up to the block at this position.
    pub(crate) fn path(&self, frame: usize, position: usize) -> Option<Path<'_>> {
        let (program, blocks) = self.frames.get(frame)?;
        let outermost = self.observation.calls.nodes().first().filter(|_| frame == 0);
        Some(Path {
            build: &self.harness.build,
            programs: &self.harness.programs,
            visited: &self.observation.blocks,
            program: (*program)?,
            selector: outermost.and_then(CallNode::selector),
            blocks: blocks.get(..=position)?,
        })
    }
}
