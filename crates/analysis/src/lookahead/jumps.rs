//! Resolves a program's jumps by following only the jump destinations on its stack. Every branch may go both ways, so this
//! proves less than the forward analysis, in a fraction of its time.

use super::{
    code::{Code, Landing},
    domain::Words,
    reach::{Beyond, Reach},
};
use alloy_primitives::{U256, map::HashMap};
use bellwether_evm::code::{BlockId, Exit};
use revm::bytecode::opcode;
use std::collections::VecDeque;

/// The most nodes of a graph. Heuristic.
const MAX_NODES: usize = 1 << 17;
/// The highest stack that is followed, which ends recursion. Heuristic.
const MAX_HEIGHT: usize = 192;
/// A word that is not known to be a jump destination.
const UNKNOWN: u32 = 0;
/// Solc masks the address of some internal functions with this word.
const MASK: u32 = u32::MAX;

/// A block in one calling context.
pub(super) struct Node {
    pub(super) block: BlockId,
    pub(super) next: Vec<u32>,
    /// The exits from the program within the block.
    pub(super) beyond: Reach,
}

/// The nodes that the entry block leads to, in breadth-first order.
pub(super) fn follow(code: &Code, words: &Words) -> Vec<Node> {
    let is_tracked = |pc: &u32| *pc == MASK || code.program.jump_target(U256::from(*pc)).is_some();
    let pushes = (0..code.program.instructions.len() as u32).map(|at| words.small(code.push(at)).filter(is_tracked));
    let pushes = Vec::from_iter(pushes.map(|pc| pc.unwrap_or(UNKNOWN)));
    let (mut nodes, mut queue) = (Vec::new(), VecDeque::from([(BlockId(0), Vec::new())]));
    let mut numbers: HashMap<(BlockId, Vec<u32>), u32> = HashMap::default();
    while let Some((block, mut stack)) = queue.pop_front() {
        let mut node = Node { block, next: Vec::new(), beyond: Reach::nothing(0) };
        for landing in run(code, &pushes, &mut node, &mut stack).into_iter().flatten() {
            let count = numbers.len() + 1;
            match landing {
                Landing::Block(next) if count < MAX_NODES && stack.len() <= MAX_HEIGHT => {
                    node.next.push(*numbers.entry((next, stack.clone())).or_insert_with_key(|key| {
                        queue.push_back(key.clone());
                        count as u32
                    }));
                }
                Landing::Block(_) | Landing::Unknown => node.beyond.add_beyond(Beyond::Anything),
                Landing::Nowhere => {}
            }
        }
        nodes.push(node);
    }
    nodes
}

/// Runs a node's block, and returns where it jumps and falls to. `None` if the stack underflows.
fn run(code: &Code, pushes: &[u32], node: &mut Node, stack: &mut Vec<u32>) -> Option<[Landing; 2]> {
    let (block, mut jump) = (code.program.block(node.block), Landing::Nowhere);
    for (instruction, pushed) in
        code.program.instructions_of(block).iter().zip(&pushes[block.instructions.start as usize..])
    {
        let (height, lowest) = (stack.len(), stack.len().checked_sub(instruction.inputs())?);
        let mut result = *pushed;
        match instruction.opcode {
            opcode::DUP1..=opcode::DUP16 => {
                stack.push(stack[lowest]);
                continue;
            }
            opcode::SWAP1..=opcode::SWAP16 => {
                stack.swap(lowest, height - 1);
                continue;
            }
            opcode::AND => result = stack[lowest] & stack[lowest + 1],
            opcode::JUMP | opcode::JUMPI => {
                jump = match stack[height - 1] {
                    UNKNOWN => Landing::Unknown,
                    pc => code.jump(U256::from(pc)),
                }
            }
            opcode::CALL
            | opcode::CALLCODE
            | opcode::DELEGATECALL
            | opcode::STATICCALL
            | opcode::CREATE
            | opcode::CREATE2 => {
                [Beyond::AnyCode, Beyond::Ether, Beyond::Tokens]
                    .into_iter()
                    .for_each(|exit| node.beyond.add_beyond(exit));
            }
            opcode::SELFDESTRUCT => node.beyond.add_beyond(Beyond::Ether),
            _ => {}
        }
        stack.truncate(lowest);
        stack.resize(lowest + instruction.outputs(), result);
    }
    let falls = matches!(block.exit, Exit::Branch | Exit::Fall);
    Some([jump, if falls { code.fall(node.block) } else { Landing::Nowhere }])
}
