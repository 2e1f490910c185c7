//! Finds the blocks that any path can reach from the entry of a program. It is a forward fixpoint
//! over the bytecode with one state for each block and each combination of jump destinations on the stack, so that an internal
//! function returns to where it was called from, however many callers it has.

use super::{
    calls::{call, may_send_ether},
    code::{Code, Landing},
    domain::{Word, Words},
    reach::{Beyond, Reach},
    state::AbstractState,
    step::{Departure, run},
};
use alloy_primitives::{U256, map::HashMap};
use bellwether_evm::code::BlockId;
use revm::bytecode::opcode;
use std::collections::BTreeSet;

/// The most calling contexts of a block. Recursion needs one per depth. Heuristic.
const MAX_CONTEXTS: u32 = 512;
/// The most block states that are visited. Heuristic.
const MAX_VISITS: u32 = 32_768;
/// How often one return address may occur on the stack before the analysis gives up on the recursion. Heuristic.
const MAX_RECURSION: usize = 12;
/// The number of joins after which a state is widened to its stack constants. Heuristic.
const MAX_JOINS: u32 = 12;

/// A block with the state in which it is entered.
#[derive(Debug)]
pub(super) struct GraphNode {
    pub(super) block: BlockId,
    state: AbstractState,
    joins: u32,
    /// Its successors.
    pub(super) next: Vec<u32>,
    /// The exits from the program within this block.
    pub(super) beyond: Reach,
}

/// States of a block with the same key are joined.
#[derive(Debug, PartialEq, Eq, Hash)]
struct StateKey {
    block: u32,
    height: u32,
    /// Jump destinations on the stack, with their heights.
    destinations: Vec<(u32, Word)>,
}

/// The analysis of one program.
#[derive(Debug)]
pub(super) struct ForwardAnalysis<'a> {
    code: &'a Code,
    words: &'a mut Words,
    pub(super) nodes: Vec<GraphNode>,
    index: HashMap<StateKey, u32>,
    contexts: HashMap<u32, u32>,
    queue: BTreeSet<(u32, u32)>,
    /// The blocks and exits that were reached.
    pub(super) reach: Reach,
}

impl<'a> ForwardAnalysis<'a> {
    pub(super) fn new(code: &'a Code, words: &'a mut Words) -> Self {
        let state = AbstractState::entry(words);
        let reach = Reach::nothing(code.program.blocks.len());
        let mut search = Self {
            code,
            words,
            nodes: Vec::new(),
            index: HashMap::default(),
            contexts: HashMap::default(),
            queue: BTreeSet::new(),
            reach,
        };
        search.flow(BlockId(0), &state);
        search
    }

    /// Runs to a fixpoint. Returns false if `stop` ended that.
    pub(super) fn run(&mut self, stop: &dyn Fn() -> bool) -> bool {
        for _ in 0..MAX_VISITS {
            let Some((_, node)) = self.queue.pop_first() else { return true };
            if stop() {
                return false;
            }
            self.visit(node);
        }
        if !self.queue.is_empty() {
            self.reach.add_beyond(Beyond::Anything);
        }
        true
    }

    fn visit(&mut self, node: u32) {
        let GraphNode { block, ref state, .. } = self.nodes[node as usize];
        let mut state = state.clone();
        let mut beyond = Reach::nothing(0);
        let mut from = self.code.program.block(block).instructions.start;
        let leaving = loop {
            match run(self.code, self.words, &mut state, block, from) {
                Departure::Call(index) => {
                    let byte = self.code.program.instructions[index as usize].opcode;
                    if may_send_ether(self.words, &state, byte) {
                        beyond.add_beyond(Beyond::Ether);
                    }
                    if byte != opcode::STATICCALL {
                        beyond.add_beyond(Beyond::Tokens);
                    }
                    match call(self.words, &mut state, byte) {
                        Some(callee) => beyond.add_call(callee),
                        None => break Departure::End,
                    }
                    from = index + 1;
                }
                other => break other,
            }
        };
        let mut next = Vec::new();
        match leaving {
            Departure::Fall => next.extend(self.enter(self.code.fall(block), &state, &mut beyond)),
            Departure::Jump(target) => next.extend(self.jump(target, &state, &mut beyond)),
            Departure::Branch(target, condition) => {
                let decided = state.decide(self.words, condition);
                if decided != Some(true) {
                    let mut state = state.clone();
                    if state.assume(self.words, condition, U256::ZERO) {
                        next.extend(self.enter(self.code.fall(block), &state, &mut beyond));
                    }
                }
                if decided != Some(false) && state.assume_nonzero(self.words, condition) {
                    next.extend(self.jump(target, &state, &mut beyond));
                }
            }
            Departure::End | Departure::Call(_) => {
                let last = self.code.program.block(block).instructions.end - 1;
                if self.code.program.instructions[last as usize].opcode == opcode::SELFDESTRUCT {
                    beyond.add_beyond(Beyond::Ether);
                }
            }
        }
        self.reach.extend(&beyond);
        let node = &mut self.nodes[node as usize];
        node.beyond.extend(&beyond);
        for next in next {
            if !node.next.contains(&next) {
                node.next.push(next);
            }
        }
    }

    fn jump(&mut self, target: Word, state: &AbstractState, beyond: &mut Reach) -> Option<u32> {
        let landing = match state.value(self.words, target) {
            Some(target) => self.code.jump(target),
            None => Landing::Unknown,
        };
        self.enter(landing, state, beyond)
    }

    fn enter(&mut self, landing: Landing, state: &AbstractState, beyond: &mut Reach) -> Option<u32> {
        match landing {
            Landing::Block(block) => {
                self.reach.add(block);
                let node = self.flow(block, state);
                if node.is_none() {
                    beyond.add_beyond(Beyond::Anything);
                }
                node
            }
            Landing::Nowhere => None,
            Landing::Unknown => {
                beyond.add_beyond(Beyond::Anything);
                None
            }
        }
    }

    /// Propagates a state into a block. `None` if the block has too many calling contexts.
    fn flow(&mut self, block: BlockId, state: &AbstractState) -> Option<u32> {
        let state = state.canonical(self.words);
        let destinations: Vec<(u32, Word)> = (0_u32..)
            .zip(&state.stack)
            .filter(|(_, word)| self.code.is_destination(self.words, **word))
            .map(|(height, word)| (height, *word))
            .collect();
        if is_recursion(&destinations) {
            return None;
        }
        let context = StateKey { block: block.0, height: state.stack.len() as u32, destinations };
        if let Some(&node) = self.index.get(&context) {
            let known = &mut self.nodes[node as usize];
            if known.state == state {
                return Some(node);
            }
            let joined = known.state.join(&state, self.words);
            if joined != known.state {
                known.joins += 1;
                known.state = if known.joins > MAX_JOINS { joined.coarse(self.words) } else { joined };
                self.queue.insert((block.0, node));
            }
            return Some(node);
        }
        let contexts = self.contexts.entry(block.0).or_default();
        *contexts += 1;
        if *contexts > MAX_CONTEXTS {
            return None;
        }
        let node = self.nodes.len() as u32;
        let beyond = Reach::nothing(0);
        self.nodes.push(GraphNode { block, state, joins: 0, next: Vec::new(), beyond });
        self.index.insert(context, node);
        self.queue.insert((block.0, node));
        Some(node)
    }
}

/// Whether one return address is on the stack often enough to imply recursion.
fn is_recursion(destinations: &[(u32, Word)]) -> bool {
    let times = |wanted: Word| destinations.iter().filter(|(_, word)| *word == wanted).count();
    destinations.len() > MAX_RECURSION && destinations.iter().any(|(_, word)| times(*word) > MAX_RECURSION)
}
