//! A program's [`ControlFlowGraph`] is built by forward analysis from its entry, in an unconstrained state. A block
//! that is unreachable in the graph is unreachable in every state.

use super::{
    code::Code,
    domain::Words,
    forward::ForwardAnalysis,
    jumps::{self, Node},
    reach::{Beyond, Reach},
};
use bellwether_evm::code::BlockId;
use std::collections::VecDeque;

/// Sentinel for an infinite or unknown distance.
pub(super) const FAR: u32 = u32::MAX;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Precision {
    /// Only jumps are resolved.
    Coarse,
    /// Branches are refuted too.
    Precise,
}

/// The control-flow graph of a program. A block has one node for each calling context.
#[derive(Debug)]
pub(super) struct ControlFlowGraph {
    /// The blocks reachable from the entry, including the entry block.
    pub(super) entry: Reach,
    /// Whether every jump target is resolved.
    pub(super) is_complete: bool,
    block_count: usize,
    /// The block of each node.
    blocks: Vec<BlockId>,
    successors: Edges,
    predecessors: Edges,
    /// The nodes with exits from the program.
    exits: Vec<(u32, Reach)>,
}

impl ControlFlowGraph {
    /// `None` if `stop` ended the analysis.
    pub(super) fn new(code: &Code, words: &mut Words, precision: Precision, stop: &dyn Fn() -> bool) -> Option<Self> {
        let count = code.program.blocks.len();
        if count == 0 || precision == Precision::Coarse {
            let nodes = if count == 0 { Vec::new() } else { jumps::follow(code, words) };
            return Some(Self::of(&nodes, count, Reach::nothing(count)));
        }
        let mut search = ForwardAnalysis::new(code, words);
        search.run(stop).then(|| {
            let nodes =
                search.nodes.into_iter().map(|node| Node { block: node.block, next: node.next, beyond: node.beyond });
            Self::of(&Vec::from_iter(nodes), count, search.reach)
        })
    }

    fn of(nodes: &[Node], block_count: usize, mut entry: Reach) -> Self {
        let mut edges = Vec::new();
        let mut exits = Vec::new();
        for (number, Node { block, next, beyond }) in (0..).zip(nodes) {
            entry.add(*block);
            edges.extend(next.iter().map(|next| (number, *next)));
            if *beyond != Reach::nothing(0) {
                entry.extend(beyond);
                exits.push((number, beyond.clone()));
            }
        }
        Self {
            is_complete: !entry.goes_beyond(Beyond::Anything),
            entry,
            block_count,
            blocks: nodes.iter().map(|node| node.block).collect(),
            successors: Edges::new(nodes.len(), edges.iter().copied()),
            predecessors: Edges::new(nodes.len(), edges.iter().map(|(from, to)| (*to, *from))),
            exits,
        }
    }

    /// Its approximate size in memory.
    pub(super) fn bytes(&self) -> usize {
        size_of::<u32>() * (3 * self.blocks.len() + 2 * self.successors.ends.len()) + size_of_val(&*self.exits)
    }

    /// The blocks reachable from `block` that have an exit of kind `way`. `None` if a jump is unknown.
    pub(super) fn leaving(&self, block: BlockId, way: Beyond) -> Option<Vec<BlockId>> {
        if !self.is_complete || block.0 as usize >= self.block_count {
            return None;
        }
        let distance = self.search(&self.successors, self.nodes_of(|it| it == block));
        let leaving =
            self.exits.iter().filter(|(_, exits)| exits.goes_beyond(way)).map(|(node, _)| self.blocks[*node as usize]);
        let mut blocks = Vec::from_iter(leaving.filter(|block| distance[block.0 as usize] != FAR));
        blocks.sort_unstable();
        blocks.dedup();
        Some(blocks)
    }

    /// The distance of each block from the goal, in edges. In a complete graph, [`FAR`] proves that there is no path.
    pub(super) fn distances(&self, goal: &Reach) -> Vec<u32> {
        let leaving = self.exits.iter().filter(|(_, exits)| exits.meets(goal)).map(|(node, _)| *node);
        self.search(&self.predecessors, self.nodes_of(|block| goal.contains(block)).chain(leaving))
    }

    fn nodes_of(&self, is_wanted: impl Fn(BlockId) -> bool) -> impl Iterator<Item = u32> {
        (0..self.blocks.len() as u32).filter(move |node| is_wanted(self.blocks[*node as usize]))
    }

    /// The least distance of each block from these nodes, by breadth-first search.
    fn search(&self, edges: &Edges, start: impl Iterator<Item = u32>) -> Vec<u32> {
        let (mut distances, mut seen) = (vec![FAR; self.block_count], vec![false; self.blocks.len()]);
        let mut queue = VecDeque::from_iter(start.map(|node| (node as usize, 0)));
        while let Some((node, distance)) = queue.pop_front() {
            if !std::mem::replace(&mut seen[node], true) {
                let least = &mut distances[self.blocks[node].0 as usize];
                *least = u32::min(distance, *least);
                for next in edges.of(node) {
                    queue.push_back((*next as usize, distance + 1));
                }
            }
        }
        distances
    }
}

/// Adjacency lists, in compressed sparse rows.
#[derive(Debug)]
struct Edges {
    offsets: Vec<u32>,
    ends: Vec<u32>,
}

impl Edges {
    fn new(nodes: usize, edges: impl Iterator<Item = (u32, u32)> + Clone) -> Self {
        let mut offsets = vec![0_u32; nodes + 1];
        edges.clone().for_each(|(from, _)| offsets[from as usize] += 1);
        (0..nodes).for_each(|node| offsets[node + 1] += offsets[node]);
        let mut ends = vec![0; offsets[nodes] as usize];
        for (from, to) in edges {
            offsets[from as usize] -= 1;
            ends[offsets[from as usize] as usize] = to;
        }
        Self { offsets, ends }
    }

    fn of(&self, node: usize) -> &[u32] {
        &self.ends[self.offsets[node] as usize..self.offsets[node + 1] as usize]
    }
}
