//! A [`Formula`] holds the branch conditions of a run as expressions over its inputs.

use super::observation::SlotAccess;
use alloy_primitives::{
    I256, U256,
    map::{HashMap, HashSet},
};
use revm::bytecode::opcode as op;

/// The index of a node. Operands come before the nodes that use them.
pub type NodeId = usize;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Expression {
    Constant(U256),
    Input(usize),
    /// A value that cannot be solved for, by its index in the formula's list of [`Opaque`] values.
    Opaque(usize),
    /// An opcode with its operands, the top of the stack first.
    Apply(u8, [NodeId; 2]),
}

#[derive(Debug, Clone, Copy)]
pub struct Node {
    pub expression: Expression,
    /// Its value in the traced run.
    pub value: U256,
    /// An upper bound on the bit length of its values.
    pub bits: usize,
    /// Whether it is computed from an input by modelled opcodes.
    pub is_solvable: bool,
}

/// A stored word, a balance or a hash.
#[derive(Debug, Default)]
pub struct Opaque {
    /// Where it was loaded from. A balance has the slot [`BALANCE_SLOT`].
    pub slot: Option<SlotAccess>,
    /// The nodes that were hashed, or that gave the slot.
    pub keys: Vec<NodeId>,
}

/// Stands for an account's ether among its storage slots.
pub const BALANCE_SLOT: U256 = U256::MAX;

/// What some nodes are computed from.
#[derive(Debug, Default)]
pub struct Dependencies {
    /// The inputs that they can be solved for.
    pub inputs: Vec<usize>,
    /// The inputs that reach them through a hash or a slot's address.
    pub keys: Vec<usize>,
    /// The slots whose values they are computed from, the last one read first.
    pub slots: Vec<SlotAccess>,
}

/// A node that must be nonzero, or zero, for a run to stay on its path.
#[derive(Debug, Clone, Copy)]
pub struct Condition {
    pub node: NodeId,
    pub holds: bool,
    /// The index of the corresponding branch in the last transaction, if any.
    pub branch: Option<usize>,
    /// Whether it only keeps a mapping key at its value, and is no check of the code.
    pub is_pin: bool,
}

#[derive(Debug, Default)]
pub struct Formula {
    pub nodes: Vec<Node>,
    pub conditions: Vec<Condition>,
    opaque: Vec<Opaque>,
    pinned: HashSet<NodeId>,
    known: HashMap<Expression, NodeId>,
}

impl Formula {
    pub fn input(&mut self, index: usize, value: U256, bits: usize) -> NodeId {
        self.add(Node { expression: Expression::Input(index), value, bits, is_solvable: true })
    }

    pub fn constant(&mut self, value: U256) -> NodeId {
        self.add(Node { expression: Expression::Constant(value), value, bits: value.bit_len(), is_solvable: false })
    }

    pub fn opaque(&mut self, value: U256, opaque: Opaque) -> NodeId {
        let expression = Expression::Opaque(self.opaque.len());
        self.opaque.push(opaque);
        self.add(Node { expression, value, bits: value.bit_len(), is_solvable: false })
    }

    /// Keeps a node at its value, or for a hash, the words of its preimage.
    pub(super) fn pin(&mut self, root: NodeId) {
        let mut open = vec![root];
        while let Some(id) = open.pop() {
            match self.nodes[id] {
                _ if !self.pinned.insert(id) => {}
                Node { is_solvable: true, value, .. } => {
                    let constant = self.constant(value);
                    self.tie(id, constant);
                }
                Node { expression: Expression::Apply(_, operands), .. } => open.extend(operands),
                Node { expression: Expression::Opaque(index), .. } => open.extend(&self.opaque[index].keys),
                _ => {}
            }
        }
    }

    /// Keeps two equal nodes equal.
    pub(super) fn tie(&mut self, one: NodeId, other: NodeId) {
        if let Some(node) = self.apply(op::EQ, [one, other]).filter(|node| !self.nodes[*node].value.is_zero()) {
            self.conditions.push(Condition { node, holds: true, branch: None, is_pin: true });
        }
    }

    /// The last comparison of two numbers from which a word is computed.
    pub fn last_comparison(&self, root: NodeId) -> Option<NodeId> {
        let mut open = std::collections::BTreeSet::from([root]);
        while let Some(id) = open.pop_last() {
            match self.nodes[id].expression {
                Expression::Apply(op::LT..=op::EQ, _) if self.without_negations(id) == id => return Some(id),
                Expression::Apply(_, operands) => open.extend(operands),
                _ => {}
            }
        }
        None
    }

    pub fn dependencies(&self, roots: &[NodeId]) -> Dependencies {
        let (mut is_operand, mut is_key) = (vec![false; self.nodes.len()], vec![false; self.nodes.len()]);
        for root in roots {
            is_operand[*root] = true;
        }
        let mut found = Dependencies::default();
        for (id, node) in self.nodes.iter().enumerate().rev() {
            match node.expression {
                Expression::Input(index) => {
                    found.inputs.extend(is_operand[id].then_some(index));
                    found.keys.extend(is_key[id].then_some(index));
                }
                Expression::Apply(_, operands) => {
                    for operand in operands {
                        is_operand[operand] |= is_operand[id];
                        is_key[operand] |= is_key[id];
                    }
                }
                Expression::Opaque(index) if is_operand[id] || is_key[id] => {
                    found.slots.extend(self.opaque[index].slot);
                    for key in &self.opaque[index].keys {
                        is_key[*key] = true;
                    }
                }
                Expression::Opaque(_) | Expression::Constant(_) => {}
            }
        }
        found
    }

    /// The node that a condition tests, without the `ISZERO`s around it.
    pub fn without_negations(&self, mut id: NodeId) -> NodeId {
        while let Expression::Apply(op::EQ, [inner, other]) = self.nodes[id].expression
            && self.nodes[other].expression == Expression::Constant(U256::ZERO)
        {
            id = inner;
        }
        id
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
        let is_solvable = a.is_solvable || b.is_solvable;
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
        Some(self.add(Node {
            expression: Expression::Apply(opcode, operands),
            value,
            bits: bits.min(256),
            is_solvable,
        }))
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
