//! The frames of a detailed run, each with its blocks, so that any instruction in its trace can be located by the path that led to it.

use super::merged::{Located, MergedCode, Path};
use bellwether_evm::{
    code::{BlockId, Exit, ProgramId},
    evm::{CallNode, Observation, TraceStep},
};
use bellwether_source::compile::{NodeKind, SourceRange};
use bellwether_world::harness::Harness;

/// The number of blocks before a branch to examine for merges. Heuristic.
const MAX_BLOCKS: usize = 128;

/// The frames of a trace, in the order in which they start.
#[derive(Debug)]
pub struct TracedFrames<'a> {
    harness: &'a Harness,
    observation: &'a Observation,
    /// Each frame's program (`None` for code outside the build) and executed blocks.
    pub(crate) frames: Vec<(Option<ProgramId>, Vec<BlockId>)>,
    /// The frame of each branch, and the position of its block there.
    branches: Vec<(usize, usize)>,
}

impl<'a> TracedFrames<'a> {
    pub fn of(harness: &'a Harness, observation: &'a Observation) -> Self {
        let mut traced = Self { harness, observation, frames: Vec::new(), branches: Vec::new() };
        let mut open = Vec::new();
        for step in &observation.trace {
            match (*step, open.last().copied()) {
                (TraceStep::Enter(program), _) => {
                    open.push(traced.frames.len());
                    traced.frames.push((program, Vec::new()));
                }
                (TraceStep::Leave(_), _) => drop(open.pop()),
                (TraceStep::Block(block), Some(frame)) => {
                    let (program, blocks) = &mut traced.frames[frame];
                    let last = program.zip(blocks.last()).map(|(id, last)| harness.programs.get(id).block(*last));
                    if last.is_some_and(|last| last.exit == Exit::Branch) {
                        traced.branches.push((frame, blocks.len() - 1));
                    }
                    blocks.push(block);
                }
                (TraceStep::Block(_) | TraceStep::CallWithoutFrame(_), _) => {}
            }
        }
        traced
    }

    /// A frame up to the block at this position.
    pub fn path(&self, frame: usize, position: usize) -> Option<Path<'_>> {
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

    /// The source range of the observation's branch with this index. `None` if it is in merged code and is not a check.
    pub fn range_of_branch(&self, merged: &mut MergedCode, index: usize) -> Option<SourceRange> {
        let branch = self.observation.branches.get(index)?;
        let program = self.harness.programs.get(branch.program);
        let range @ (source, span) = program.range(branch.pc)?;
        let path = self.branches.get(index).and_then(|(frame, position)| self.path(*frame, *position));
        let is_its = |path: &Path<'_>| {
            path.program == branch.program && path.blocks.last().copied() == program.block_of(branch.pc)
        };
        let Some(path) = path.filter(is_its) else { return Some(range) };
        let mut nodes = self.harness.build.source(source).ast.nodes.iter();
        let check = nodes.find(|node| node.span == span && matches!(node.kind, NodeKind::Call | NodeKind::Assert));
        let mapped = Located { range, kind: check.map(|node| node.kind) };
        let blocks = &path.blocks[path.blocks.len().saturating_sub(MAX_BLOCKS)..];
        let original = merged.original(&Path { blocks, ..path }, mapped);
        (original == mapped || original.kind.is_some()).then_some(original.range)
    }
}
