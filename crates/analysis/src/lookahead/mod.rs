//! Static reachability in bytecode. Abstract execution over constants gives each program a control-flow graph with calling
//! contexts (Wüstholz and Christakis, "Targeted Greybox Fuzzing with Static Lookahead Analysis", §4.3). The graph tells which
//! blocks can run, and how far each is from a target. "No" is a proof; "yes" may be a false positive.

mod arithmetic;
mod calls;
mod code;
mod control_flow;
mod domain;
mod forward;
mod graph_cache;
mod jumps;
mod memory;
mod reach;
mod refine;
mod slots;
mod state;
mod step;
#[cfg(test)]
mod tests;

pub use arithmetic::{evaluate, is_arithmetic};

use bellwether_evm::code::{BlockId, ProgramId, Programs};
use control_flow::{ControlFlowGraph, FAR, Precision};
use reach::{Beyond, Reach};
use std::{collections::BTreeMap, sync::Arc};

/// Guidance uses a coarse graph for a program with more blocks, whose precise graph may take seconds. Heuristic.
const LARGE_PROGRAM: usize = 512;

/// The lookahead analysis for one build.
#[derive(Debug)]
pub struct Lookahead {
    programs: Arc<Programs>,
    targets: BTreeMap<ProgramId, Reach>,
    /// The distance of each block from a target, for the programs that were asked about.
    distances: BTreeMap<ProgramId, Vec<u32>>,
    graphs: BTreeMap<ProgramId, Arc<ControlFlowGraph>>,
    prefers_coarse: bool,
}

impl Lookahead {
    /// A lookahead for the code of a build, with these targets.
    pub fn new(programs: Arc<Programs>, targets: impl IntoIterator<Item = (ProgramId, BlockId)>) -> Self {
        let mut lookahead = Self {
            programs,
            targets: BTreeMap::new(),
            distances: BTreeMap::new(),
            graphs: BTreeMap::new(),
            prefers_coarse: false,
        };
        lookahead.set_targets(targets);
        lookahead
    }

    /// Gives large programs a coarse graph, which is much cheaper and proves fewer blocks unreachable.
    #[must_use]
    pub fn coarse(self) -> Self {
        Self { prefers_coarse: true, ..self }
    }

    /// Replaces the targets. The graphs are kept.
    pub fn set_targets(&mut self, targets: impl IntoIterator<Item = (ProgramId, BlockId)>) {
        self.targets.clear();
        self.distances.clear();
        for (program, block) in targets {
            let count = self.programs.get(program).blocks.len();
            self.targets.entry(program).or_insert_with(|| Reach::nothing(count)).add(block);
        }
    }

    /// Builds a program's graph ahead of the queries. Returns false if `stop` ended that.
    pub fn build_graph(&mut self, program: ProgramId, stop: &dyn Fn() -> bool) -> bool {
        if !self.graphs.contains_key(&program) {
            let code = self.programs.get(program);
            let is_coarse = self.prefers_coarse && code.code_blocks().len() > LARGE_PROGRAM;
            let precision = if is_coarse { Precision::Coarse } else { Precision::Precise };
            let Some(graph) = graph_cache::graph_of(code, self.programs.loose(program), precision, stop) else {
                return false;
            };
            self.graphs.insert(program, graph);
        }
        true
    }

    /// Whether a program has a target block.
    pub fn has_targets_in(&self, program: ProgramId) -> bool {
        self.targets.contains_key(&program)
    }

    /// Whether a frame of this program may enter a block, in any state. False is a proof.
    pub fn is_reachable(&mut self, program: ProgramId, block: BlockId) -> bool {
        let entry = &self.graph(program).entry;
        entry.contains(block) || entry.goes_beyond(Beyond::Anything)
    }

    /// Whether this program may send ether in any state, directly or through delegated code. False is a proof.
    pub fn may_send_ether(&mut self, program: ProgramId) -> bool {
        let entry = &self.graph(program).entry;
        entry.goes_beyond(Beyond::Ether) || entry.goes_beyond(Beyond::Anything)
    }

    /// The blocks reachable from `block` that may send ether. `None` if a jump target is unknown.
    pub fn ether_senders(&mut self, program: ProgramId, block: BlockId) -> Option<Vec<BlockId>> {
        self.graph(program).leaving(block, Beyond::Ether)
    }

    /// The blocks reachable from `block` that may move tokens. `None` if a jump target is unknown.
    pub fn token_senders(&mut self, program: ProgramId, block: BlockId) -> Option<Vec<BlockId>> {
        self.graph(program).leaving(block, Beyond::Tokens)
    }

    /// The distance from a block to a target, in edges. `u32::MAX` if it is unknown, as it is for a target in another program.
    /// `None` if the frame cannot reach a target. Reentrancy is ignored, since it would put a target just ahead of every token
    /// transfer, so `None` is no proof.
    pub fn blocks_to_target(&mut self, program: ProgramId, block: BlockId) -> Option<u32> {
        if !self.distances.contains_key(&program) {
            let goal = self.goal(program);
            let distances = self.graph(program).distances(&goal);
            self.distances.insert(program, distances);
        }
        let distance = self.distances[&program][block.0 as usize];
        if distance == FAR && self.knows_jumps(program) {
            return None;
        }
        Some(if self.has_targets_in(program) { distance } else { FAR })
    }

    /// Whether all jump targets of a program are resolved. An unresolved jump may reach any block.
    pub fn knows_jumps(&mut self, program: ProgramId) -> bool {
        self.graph(program).is_complete
    }

    /// The targets of a program, or else its external calls.
    fn goal(&self, program: ProgramId) -> Reach {
        let mut goal = self.targets.get(&program).cloned().unwrap_or_else(|| {
            let mut calls = Reach::nothing(0);
            calls.add_beyond(Beyond::AnyCode);
            calls
        });
        goal.add_beyond(Beyond::Anything);
        goal
    }

    fn graph(&mut self, program: ProgramId) -> &ControlFlowGraph {
        self.build_graph(program, &|| false);
        &self.graphs[&program]
    }
}
