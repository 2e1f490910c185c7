//! A program's [`ControlFlowGraph`] is built by forward analysis from its entry, in an unconstrained state. A block
//! that is unreachable in the graph is unreachable in every state.

use super::{
    code::Code,
    domain::Words,
    jumps::{self, Node},
    reach::{Beyond, Reach},
    state::AbstractState,
    suffix::{ForwardAnalysis, GRAPH, VisitOrder},
};
use bellwether_evm::code::BlockId;
use std::collections::VecDeque;

/// Sentinel for an infinite or unknown distance.
pub(super) const FAR: u32 = u32::MAX;
/// The nodes of a coarse graph that cost as much as one visit of the forward analysis. Heuristic.
const NODES_PER_VISIT: usize = 32;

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
    /// The position of each block in reverse postorder.
    pub(super) place: Vec<u32>,
    /// The block of each node.
    blocks: Vec<BlockId>,
    successors: Edges,
    predecessors: Edges,
    /// The nodes with exits from the program.
    exits: Vec<(u32, Reach)>,
    /// The cost of building it, in visits of blocks.
    pub(super) visits: u32,
}

impl ControlFlowGraph {
    /// `None` if `stop` ended the analysis.
    pub(super) fn new(code: &Code, words: &mut Words, precision: Precision, stop: &dyn Fn() -> bool) -> Option<Self> {
        let count = code.program.blocks.len();
        if count == 0 || precision == Precision::Coarse {
            let nodes = if count == 0 { Vec::new() } else { jumps::follow(code, words) };
            return Some(Self::of(&nodes, count, Reach::nothing(count), (nodes.len() / NODES_PER_VISIT) as u32));
        }
        let state = AbstractState::entry(words);
        let order = VisitOrder { distance: None, place: None, limits: GRAPH };
        let mut search = ForwardAnalysis::new(code, words, BlockId(0), 0, &state, order);
        search.run_until(|_| stop()).then(|| {
            let nodes =
                search.nodes.into_iter().map(|node| Node { block: node.block, next: node.next, beyond: node.beyond });
            Self::of(&Vec::from_iter(nodes), count, search.reach, search.visits)
        })
    }

    fn of(nodes: &[Node], blocks: usize, mut entry: Reach, visits: u32) -> Self {
        let (mut place, mut edges, mut exits) = (vec![FAR; blocks], Vec::new(), Vec::new());
        for (position, number) in (0..).zip(postorder(nodes).into_iter().rev()) {
            let Node { block, next, beyond } = &nodes[number as usize];
            place[block.0 as usize] = place[block.0 as usize].min(position);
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
            place,
            blocks: nodes.iter().map(|node| node.block).collect(),
            successors: Edges::new(nodes.len(), edges.iter().copied()),
            predecessors: Edges::new(nodes.len(), edges.iter().map(|(from, to)| (*to, *from))),
            exits,
            visits,
        }
    }

    /// Its approximate size in memory.
    pub(super) fn bytes(&self) -> usize {
        size_of::<u32>() * (self.place.len() + 3 * self.blocks.len() + 2 * self.successors.ends.len())
            + size_of_val(&*self.exits)
    }

    /// The blocks reachable from `block` that have an exit of kind `way`. `None` if a jump is unknown.
    pub(super) fn leaving(&self, block: BlockId, way: Beyond) -> Option<Vec<BlockId>> {
        self.place.get(block.0 as usize).filter(|_| self.is_complete)?;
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
        let (mut distances, mut seen) = (vec![FAR; self.place.len()], vec![false; self.blocks.len()]);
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

/// The nodes in depth-first postorder.
fn postorder(nodes: &[Node]) -> Vec<u32> {
    let mut order = Vec::with_capacity(nodes.len());
    let mut seen = vec![false; nodes.len()];
    let mut open: Vec<(u32, usize)> = Vec::new();
    if !nodes.is_empty() {
        seen[0] = true;
        open.push((0, 0));
    }
    while let Some((node, child)) = open.last_mut() {
        match nodes[*node as usize].next.get(*child) {
            Some(next) => {
                *child += 1;
                if !std::mem::replace(&mut seen[*next as usize], true) {
                    open.push((*next, 0));
                }
            }
            None => {
                order.push(*node);
                open.pop();
            }
        }
    }
    order
}
