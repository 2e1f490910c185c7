//! A [`Formula`] holds the branch conditions of a run as expressions over its inputs.

use alloy_primitives::{I256, U256, map::HashMap};
use revm::bytecode::opcode as op;

/// The index of a node. Operands come before the nodes that use them.
pub type NodeId = usize;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Expression {
    Constant(U256),
    Input(usize),
    /// An opcode with its operands, the top of the stack first.
    Apply(u8, [NodeId; 2]),
}

#[derive(Debug, Clone, Copy)]
pub struct Node {
    #[doc(hidden)]
    pub expression: Expression,
    /// Its value in the traced run.
    #[doc(hidden)]
    pub value: U256,
    /// An upper bound on the bit length of its values.
    #[doc(hidden)]
    pub bits: usize,
}

/// A node that must be nonzero, or zero, for a run to stay on its path.
#[derive(Debug, Clone, Copy)]
pub struct Condition {
    #[doc(hidden)]
    pub node: NodeId,
    #[doc(hidden)]
    pub holds: bool,
    /// The index of the corresponding branch in the last transaction, if any.
    #[doc(hidden)]
    pub branch: Option<usize>,
}

#[derive(Debug, Default)]
pub struct Formula {
    pub nodes: Vec<Node>,
    pub conditions: Vec<Condition>,
    known: HashMap<Expression, NodeId>,
}

impl Formula {
    pub fn input(&mut self, index: usize, value: U256, bits: usize) -> NodeId {
        self.add(Node { expression: Expression::Input(index), value, bits })
    }

    pub fn constant(&mut self, value: U256) -> NodeId {
        self.add(Node { expression: Expression::Constant(value), value, bits: value.bit_len() })
    }

    /// The result of an opcode; `None` if it is not modelled or does not depend on the operands.
    pub fn apply(&mut self, opcode: u8, operands: [NodeId; 2]) -> Option<NodeId> {
        let [a, b] = operands.map(|id| self.nodes[id]);
        let value = evaluate(opcode, a.value, b.value)?;
        if operands[0] == operands[1] && matches!(opcode, op::LT..=op::EQ | op::SUB | op::XOR) {
            return None;
        }
        // Unoptimised code masks a narrow value before each use.
        for (mask, kept) in [(a, operands[1]), (b, operands[0])] {
            let is_mask = opcode == op::AND && matches!(mask.expression, Expression::Constant(_));
            if is_mask && mask.value.trailing_ones() >= self.nodes[kept].bits {
                return Some(kept);
            }
        }
        let bits = match opcode {
            op::LT..=op::EQ => 1,
            op::AND | op::MOD => a.bits.min(b.bits),
            op::OR | op::XOR => a.bits.max(b.bits),
            op::ADD => a.bits.max(b.bits) + 1,
            op::MUL => a.bits + b.bits,
            op::DIV => a.bits,
            op::SHR => b.bits,
            _ => 256,
        };
        Some(self.add(Node { expression: Expression::Apply(opcode, operands), value, bits: bits.min(256) }))
    }

    fn add(&mut self, node: Node) -> NodeId {
        *self.known.entry(node.expression).or_insert_with(|| {
            self.nodes.push(node);
            self.nodes.len() - 1
        })
    }
}

/// The result of a binary opcode, where `a` is the top of the stack; `None` for other opcodes.
#[inline]
pub fn evaluate(opcode: u8, a: U256, b: U256) -> Option<U256> {
    let signed = I256::from_raw;
    Some(match opcode {
        op::ADD => a.wrapping_add(b),
        op::SUB => a.wrapping_sub(b),
        op::MUL => a.wrapping_mul(b),
        op::DIV..=op::SMOD if b.is_zero() => U256::ZERO,
        op::DIV => a / b,
        op::MOD => a % b,
        op::SDIV => signed(a).wrapping_div(signed(b)).into_raw(),
        op::SMOD => signed(a).wrapping_rem(signed(b)).into_raw(),
        op::EXP => a.wrapping_pow(b),
        op::SIGNEXTEND => {
            let unused = 248 - 8 * a.saturating_to::<usize>().min(31);
            (b << unused).arithmetic_shr(unused)
        }
        op::LT => U256::from(a < b),
        op::GT => U256::from(a > b),
        op::SLT => U256::from(signed(a) < signed(b)),
        op::SGT => U256::from(signed(a) > signed(b)),
        op::EQ => U256::from(a == b),
        op::AND => a & b,
        op::OR => a | b,
        op::XOR => a ^ b,
        op::SHL => b << a.saturating_to::<usize>().min(256),
        op::SHR => b >> a.saturating_to::<usize>().min(256),
        op::SAR => b.arithmetic_shr(a.saturating_to::<usize>().min(255)),
        _ => return None,
    })
}
