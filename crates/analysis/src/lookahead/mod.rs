//! `lookahead` computes a path's no-target-ahead prefix: the part after which no target block is reachable (Wüstholz
//! and Christakis, "Targeted Greybox Fuzzing with Static Lookahead Analysis"). It executes the path abstractly over
//! constants (prefix inference), and at each first entry of a block checks whether any continuation reaches a target
//! (suffix checking). The first "no" ends the prefix, and a targeted fuzzer treats paths with the same prefix as equal.
//! "No" is a proof; "yes" may be a false positive. The module assigns no energy and runs nothing.

mod arithmetic;
mod calls;
mod code;
mod control_flow;
mod domain;
mod graph_cache;
mod jumps;
mod memory;
mod prefix;
mod reach;
mod refine;
mod slots;
mod state;
mod step;
mod suffix;
mod targets;
#[cfg(test)]
mod tests;

pub use arithmetic::{evaluate, is_arithmetic};

use alloy_primitives::{U256, map::HashMap, map::HashSet};
use bellwether_evm::{
    code::{BlockId, Exit, ProgramId, Programs, Stage},
    evm::{Observation, TraceStep, spread},
};
use code::Code;
use control_flow::{ControlFlowGraph, Precision};
use domain::{Inputs, Words};
use prefix::Prefix;
use reach::{Beyond, Reach};
use revm::bytecode::opcode;
use state::AbstractState;
use std::sync::Arc;
use suffix::{ForwardAnalysis, POINT, VisitOrder};
use targets::{CallsToTarget, TargetBlocks};

/// Split points are limited to this many leading instructions of a path (paper, §5).
const MAX_LOCATIONS: u64 = 8192;
/// The most blocks visited by the searches for one path. Beyond this, a target is assumed reachable. Heuristic.
const MAX_VISITS: u64 = 2_048;
/// Guidance uses a coarse graph for a program with more blocks, whose precise graph may take seconds. Heuristic.
const LARGE_PROGRAM: usize = 512;
/// The most path points whose reachable blocks are cached. Heuristic.
const MAX_POINTS: usize = 1 << 14;
/// The most interned words kept between paths. Heuristic.
const MAX_WORDS: usize = 1 << 18;

/// The id of a no-target-ahead prefix (λ in the paper): equal for paths with the same prefix.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LookaheadId(pub u64);

/// A path's first entry into a block, where the analysis checks whether a target is still reachable.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SplitPoint {
    /// The program.
    pub program: ProgramId,
    /// The block.
    pub block: BlockId,
}

/// The result for one path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ahead {
    /// The id of its no-target-ahead prefix, which is the whole path if no shorter one was found.
    pub id: LookaheadId,
    /// The split points along that prefix, in order.
    pub split_points: Vec<SplitPoint>,
    /// Whether the prefix ends at the last split point, rather than at the end of the path.
    pub is_cut: bool,
    /// The number of branches that the prefix decides.
    pub branches: usize,
}

/// Counts of the work done so far.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct WorkCounts {
    /// Paths analysed.
    pub paths: u64,
    /// Reachability queries.
    pub questions: u64,
    /// Queries answered by the control-flow graph.
    pub by_graph: u64,
    /// Queries answered from the cache.
    pub by_memory: u64,
    /// Queries that needed a search.
    pub searches: u64,
    /// Blocks visited in these searches.
    pub visits: u64,
    /// Queries left unanswered because the path is inconsistent with the code.
    pub misfits: u64,
}

/// The blocks that can be reached from a point, whatever the targets are.
#[derive(Debug)]
struct KnownReach {
    reach: Reach,
    /// Whether the search ran to completion.
    is_complete: bool,
}

/// The targets of a program, and the distance to them.
#[derive(Debug)]
struct TargetDistances {
    goal: Reach,
    /// The distance of each block from the goal, in edges.
    distance: Vec<u32>,
    /// For each block, whether the graph proves that it does not lead to the goal.
    is_ruled_out: Vec<bool>,
}

/// A frame of a path, without its abstract state.
struct OpenFrame {
    program: Option<ProgramId>,
    /// The current block; `None` before the first.
    block: Option<BlockId>,
    /// The hash of the path up to the start of the frame.
    key: u64,
    /// Whether its caller can reach a target after it returns.
    is_ahead_of_caller: Option<bool>,
}

/// The lookahead analysis for one build.
#[derive(Debug)]
pub struct Lookahead {
    programs: Arc<Programs>,
    targets: TargetBlocks,
    calls_to_target: Option<CallsToTarget>,
    distances: Vec<Option<TargetDistances>>,
    words: Words,
    codes: Vec<Option<Code>>,
    graphs: Vec<Option<Arc<ControlFlowGraph>>>,
    points: HashMap<u64, KnownReach>,
    /// Whether a target is assumed reachable from every point.
    is_blind: bool,
    /// Whether paths that reach a target through reentrancy are ignored.
    is_direct: bool,
    /// Blocks visited for the current path.
    visits: u64,
    work: WorkCounts,
}

impl Lookahead {
    /// A lookahead for the code of a build, with these targets.
    pub fn new(programs: Arc<Programs>, targets: impl IntoIterator<Item = (ProgramId, BlockId)>) -> Self {
        let count = programs.len();
        Self {
            targets: TargetBlocks::new(&programs, targets),
            calls_to_target: None,
            distances: nothing(count),
            words: Words::default(),
            codes: nothing(count),
            graphs: nothing(count),
            points: HashMap::default(),
            is_blind: false,
            is_direct: false,
            visits: 0,
            work: WorkCounts::default(),
            programs,
        }
    }

    /// A variant that assumes a target is always ahead (paper, §6.3, RQ2), and so computes only path ids and split
    /// points.
    #[must_use]
    pub fn blind(self) -> Self {
        Self { is_blind: true, ..self }
    }

    /// A variant for guiding the search. It ignores reentrancy, which would put a target just ahead of every token
    /// transfer. Distances are known only in programs with targets, and their external calls are assumed to reach no
    /// target. The distances are not proofs. Large programs get a coarse graph, which proves fewer blocks unreachable.
    pub fn direct(self) -> Self {
        Self { is_direct: true, ..self }
    }

    /// Replaces the targets. Cached reachability results are kept.
    pub fn set_targets(&mut self, targets: impl IntoIterator<Item = (ProgramId, BlockId)>) {
        self.targets = TargetBlocks::new(&self.programs, targets);
        self.calls_to_target = None;
        self.distances.iter_mut().for_each(|distances| *distances = None);
    }

    /// Counts of the work done so far.
    pub fn work(&self) -> WorkCounts {
        self.work
    }

    /// The blocks visited so far. A cached graph counts in full, so that the number does not depend on other sessions.
    pub fn cost(&self) -> u64 {
        self.work.visits + self.graphs.iter().flatten().map(|graph| u64::from(graph.visits)).sum::<u64>()
    }

    /// Builds a program's graph ahead of the queries. Returns false if `stop` ended that.
    pub fn build_graph(&mut self, program: ProgramId, stop: &dyn Fn() -> bool) -> bool {
        let (code, graph) = (self.programs.get(program), &mut self.graphs[program.0 as usize]);
        if graph.is_none() {
            let is_coarse = self.is_direct && code.code_blocks().len() > LARGE_PROGRAM;
            let precision = if is_coarse { Precision::Coarse } else { Precision::Precise };
            *graph = graph_cache::graph_of(code, self.programs.loose(program), precision, stop);
        }
        graph.is_some()
    }

    /// Whether a program has a target block.
    pub fn has_targets_in(&self, program: ProgramId) -> bool {
        self.targets.programs().any(|(holder, _)| holder == program)
    }

    /// Whether a call of this program may reach a target, in any state. False is a proof.
    pub fn can_reach(&mut self, program: ProgramId) -> bool {
        self.prepare(program);
        match (&self.graphs[program.0 as usize], &self.distances[program.0 as usize]) {
            (Some(graph), Some(distances)) => graph.entry.meets(&distances.goal),
            _ => true,
        }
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

    /// The distance, in control-flow edges, from a block to a target in its program or to a call that may reach a
    /// target. `u32::MAX` if unknown; `None` if provably no target is reachable before this frame returns.
    pub fn blocks_to_target(&mut self, program: ProgramId, block: BlockId) -> Option<u32> {
        self.prepare(program);
        match &self.distances[program.0 as usize] {
            Some(distances) => {
                (!distances.is_ruled_out[block.0 as usize]).then(|| distances.distance[block.0 as usize])
            }
            None => Some(control_flow::FAR),
        }
    }

    /// Whether all jump targets of a program are resolved. An unresolved jump may reach any block.
    pub fn knows_jumps(&mut self, program: ProgramId) -> bool {
        self.graph(program).is_complete
    }

    /// Computes the no-target-ahead prefix of a detailed run's path.
    pub fn analyze(&mut self, observation: &Observation) -> Ahead {
        self.work.paths += 1;
        self.visits = 0;
        if self.words.len() > MAX_WORDS {
            self.words = Words::default();
            self.codes.iter_mut().for_each(|code| *code = None);
        }
        let steps = &observation.trace;
        let mut prefix = Prefix::new(steps);
        let mut open: Vec<OpenFrame> = Vec::new();
        let mut entered: HashSet<SplitPoint> = HashSet::default();
        let mut split_points = Vec::new();
        let (mut key, mut locations, mut branches) = (0, 0, 0);
        for (at, step) in steps.iter().enumerate() {
            key = follow(key, *step);
            match *step {
                TraceStep::Enter(program) => {
                    open.push(OpenFrame { program, block: None, key, is_ahead_of_caller: None });
                    if let Some(program) = program.filter(|_| locations < MAX_LOCATIONS) {
                        self.code(program);
                    }
                }
                TraceStep::Leave(_) => {
                    open.pop();
                }
                TraceStep::CallWithoutFrame(_) => {}
                TraceStep::Block(block) => {
                    let Some(frame) = open.last_mut() else { continue };
                    let Some(program) = frame.program else { continue };
                    let before = frame.block.replace(block);
                    let code = self.programs.get(program).clone();
                    branches += usize::from(before.is_some_and(|before| code.block(before).exit == Exit::Branch));
                    let split_point = SplitPoint { program, block };
                    if locations < MAX_LOCATIONS && entered.insert(split_point) {
                        split_points.push(split_point);
                        if !self.is_ahead(&mut prefix, at, key, &mut open) {
                            return Ahead { id: LookaheadId(spread(key)), split_points, is_cut: true, branches };
                        }
                    }
                    locations += code.block(block).instructions.len() as u64;
                }
            }
        }
        let branches = observation.branches.len();
        Ahead { id: LookaheadId(observation.path), split_points, is_cut: false, branches }
    }

    /// Whether a target is ahead of the path after the step at this index: in its innermost frame, or in its callers once it
    /// has returned.
    fn is_ahead(&mut self, prefix: &mut Prefix<'_>, at: usize, key: u64, open: &mut [OpenFrame]) -> bool {
        if self.is_blind || open.iter().any(|frame| frame.program.is_none()) {
            // Code from outside the build may do anything.
            return true;
        }
        let Some(innermost) = open.last() else { return true };
        if self.reaches(innermost, key, prefix, at, None) {
            return true;
        }
        // Each frame's caller precedes it in `open`.
        (1..open.len()).any(|callee| match open[callee].is_ahead_of_caller {
            Some(known) => known,
            None => {
                let key = spread(open[callee].key ^ 1);
                let ahead = self.reaches(&open[callee - 1], key, prefix, at, Some(callee - 1));
                open[callee].is_ahead_of_caller = Some(ahead);
                ahead
            }
        })
    }

    /// Whether a target is reachable from a frame's current position. If `caller` gives the frame's depth, the search
    /// starts after its pending call, with an unknown result.
    fn reaches(
        &mut self,
        frame: &OpenFrame,
        key: u64,
        prefix: &mut Prefix<'_>,
        at: usize,
        caller: Option<usize>,
    ) -> bool {
        let (Some(program), Some(block)) = (frame.program, frame.block) else { return true };
        self.prepare(program);
        let index = program.0 as usize;
        let (Some(graph), Some(distances)) = (&self.graphs[index], &self.distances[index]) else { return true };
        self.work.questions += 1;
        if distances.is_ruled_out[block.0 as usize] {
            self.work.by_graph += 1;
            return false;
        }
        let known = self.points.get(&key);
        if let Some(point) = known.filter(|point| point.is_complete || point.reach.meets(&distances.goal)) {
            self.work.by_memory += 1;
            return point.reach.meets(&distances.goal);
        }
        if self.visits + u64::from(POINT.visits) > MAX_VISITS {
            return true;
        }
        let codes = &self.codes;
        let code = |program: ProgramId| codes[program.0 as usize].as_ref().expect("made when a path entered it");
        let Some(frames) = prefix.advance(at, &mut self.words, code) else {
            self.work.misfits += 1;
            return true;
        };
        let stands = caller.map_or(frames.last(), |depth| frames.get(depth));
        let Some(Some(stands)) = stands else { return true };
        let mut state = stands.state.clone();
        let mut from = stands.instruction;
        let code = code(program);
        if caller.is_some() {
            let byte = code.program.instructions[from as usize].opcode;
            if calls::call(&mut self.words, &mut state, byte, None).is_none() {
                return false;
            }
            from += 1;
        }
        let order = VisitOrder { distance: Some(&distances.distance), place: Some(&graph.place), limits: POINT };
        let mut search = ForwardAnalysis::new(code, &mut self.words, block, from, &state, order);
        if caller.is_none() {
            search.reach.add(block);
        }
        let is_complete = search.run(Some(&distances.goal));
        self.work.searches += 1;
        self.work.visits += u64::from(search.visits);
        self.visits += u64::from(search.visits);
        let is_ahead = search.reach.meets(&distances.goal);
        let reach = search.reach;
        if self.points.len() >= MAX_POINTS {
            self.points.clear();
        }
        self.points.insert(key, KnownReach { reach, is_complete });
        is_ahead
    }

    /// Prepares a program: its graph, and its distances to targets.
    fn prepare(&mut self, program: ProgramId) {
        self.graph(program);
        if self.distances[program.0 as usize].is_none() {
            let holds_targets = self.has_targets_in(program);
            let calls = if self.is_direct && holds_targets { CallsToTarget::default() } else { self.calls_to_target() };
            let goal = self.targets.goal(&self.programs, program, calls);
            let graph = self.graph(program);
            let mut distance = graph.distances(&goal);
            let is_ruled_out = distance.iter().map(|edges| graph.is_complete && *edges == control_flow::FAR).collect();
            if self.is_direct && !holds_targets {
                distance.fill(control_flow::FAR);
            }
            self.distances[program.0 as usize] = Some(TargetDistances { goal, distance, is_ruled_out });
        }
    }

    fn code(&mut self, program: ProgramId) -> (&Code, &mut Words) {
        let Self { programs, codes, words, .. } = self;
        let code = codes[program.0 as usize]
            .get_or_insert_with(|| Code::new(programs.get(program).clone(), programs.loose(program), words));
        (code, words)
    }

    fn graph(&mut self, program: ProgramId) -> &ControlFlowGraph {
        self.build_graph(program, &|| false);
        self.graphs[program.0 as usize].as_ref().expect("nothing stops the analysis")
    }

    /// The calls that may lead to a target.
    fn calls_to_target(&mut self) -> CallsToTarget {
        if let Some(calls_to_target) = self.calls_to_target {
            return calls_to_target;
        }
        let holders: Vec<(ProgramId, Reach)> =
            self.targets.programs().map(|(program, blocks)| (program, blocks.clone())).collect();
        let mut calls_to_target = CallsToTarget::default();
        for (program, blocks) in holders {
            let is_hit = |reach: &Reach| reach.meets(&blocks) || reach.goes_beyond(Beyond::Anything);
            if is_hit(&self.graph(program).entry) {
                calls_to_target.any_code = true;
                if self.programs.get(program).stage == Stage::Runtime {
                    let reach = self.reach_by_transfer(program);
                    calls_to_target.transfer |= is_hit(&reach) || reach.goes_beyond(Beyond::AnyCode);
                }
            }
        }
        self.calls_to_target = Some(calls_to_target);
        calls_to_target
    }

    /// The blocks reachable with empty calldata, through the program's `receive` or `fallback` function.
    fn reach_by_transfer(&mut self, program: ProgramId) -> Reach {
        let (code, words) = self.code(program);
        let mut state = AbstractState::entry(words);
        let size = state.make(words, opcode::CALLDATASIZE, Inputs::None);
        let is_possible = state.assume(words, size, U256::ZERO);
        assert!(is_possible || !cfg!(test));
        let order = VisitOrder { distance: None, place: None, limits: POINT };
        let mut search = ForwardAnalysis::new(code, words, BlockId(0), 0, &state, order);
        search.run(None);
        search.reach.add(BlockId(0));
        search.reach
    }
}

fn nothing<T>(count: usize) -> Vec<Option<T>> {
    (0..count).map(|_| None).collect()
}

/// Extends a path hash by one step.
fn follow(key: u64, step: TraceStep) -> u64 {
    let (kind, number) = match step {
        TraceStep::Enter(None) => (0, 0),
        TraceStep::Enter(Some(program)) => (1, program.0),
        TraceStep::Block(block) => (2, block.0),
        TraceStep::Leave(success) => (3, u32::from(success)),
        TraceStep::CallWithoutFrame(success) => (4, u32::from(success)),
    };
    spread(key.rotate_left(5) ^ ((kind << 32) | u64::from(number)).wrapping_mul(0x9e37_79b9_7f4a_7c15))
}
