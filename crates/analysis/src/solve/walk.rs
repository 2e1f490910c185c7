//! A [`Walk`] is an assignment to the inputs of a formula, which local search changes one input at a time.

use super::invert::{Wanted, invert, mask, up_to};
use alloy_primitives::U256;
use bellwether_evm::evm::formula::{Condition, Expression, Formula, NodeId, evaluate};
use rand::{Rng, RngExt};

/// The most inputs of a formula, since input sets are 64-bit masks.
pub const MAX_INPUTS: usize = 64;
/// The fixed cost of a move, in node evaluations. Heuristic.
pub(super) const MOVE_WORK: usize = 16;

pub(super) struct Walk<'a> {
    formula: &'a Formula,
    conditions: Vec<(NodeId, bool)>,
    pub(super) values: Vec<U256>,
    /// For each input, the nodes between it and the conditions, in order of evaluation.
    pub(super) cones: Vec<Vec<NodeId>>,
}

impl<'a> Walk<'a> {
    /// `None` if one node must be both true and false. The `watched` nodes are evaluated too.
    pub(super) fn new(formula: &'a Formula, conditions: &[Condition], watched: &[NodeId]) -> Option<Self> {
        let mut conditions: Vec<_> = conditions.iter().map(|condition| (condition.node, condition.holds)).collect();
        // A condition that holds, and that no input moves, would only slow each move down.
        conditions.retain(|(id, holds)| formula.nodes[*id].is_solvable || formula.nodes[*id].value.is_zero() == *holds);
        conditions.sort_unstable();
        conditions.dedup();
        if conditions.windows(2).any(|pair| pair[0].0 == pair[1].0) {
            return None;
        }
        let mut is_used = vec![false; formula.nodes.len()];
        for node in conditions.iter().map(|(node, _)| node).chain(watched) {
            is_used[*node] = true;
        }
        for (id, node) in formula.nodes.iter().enumerate().rev() {
            if let (true, Expression::Apply(_, [a, b])) = (is_used[id], node.expression) {
                (is_used[a], is_used[b]) = (true, true);
            }
        }
        let (mut inputs, mut cones) = (vec![0_u64; is_used.len()], vec![Vec::new(); MAX_INPUTS]);
        for (id, node) in formula.nodes.iter().enumerate().filter(|(id, _)| is_used[*id]) {
            inputs[id] = match node.expression {
                Expression::Constant(_) | Expression::Opaque(_) => 0,
                Expression::Input(index) => 1 << index,
                Expression::Apply(_, [a, b]) => inputs[a] | inputs[b],
            };
            (0..MAX_INPUTS).filter(|index| inputs[id] >> index & 1 == 1).for_each(|index| cones[index].push(id));
        }
        Some(Self { formula, conditions, values: formula.nodes.iter().map(|node| node.value).collect(), cones })
    }

    pub(super) fn violated(&self) -> impl Iterator<Item = (NodeId, bool)> {
        self.conditions.iter().copied().filter(|(node, holds)| self.values[*node].is_zero() == *holds)
    }

    /// Propagates `wanted` down a random path to an input. Returns the input's index and its required value.
    pub(super) fn descend(&self, rng: &mut impl Rng, mut id: NodeId, mut wanted: Wanted) -> Option<(usize, U256)> {
        let nodes = &self.formula.nodes;
        loop {
            match nodes[id].expression {
                Expression::Constant(_) | Expression::Opaque(_) => return None,
                Expression::Input(index) => return Some((index, wanted.value & mask(wanted.bits.min(nodes[id].bits)))),
                Expression::Apply(opcode, operands) => {
                    let constant = operands.iter().position(|operand| !nodes[*operand].is_solvable);
                    let side = constant.map_or_else(|| rng.random_range(0..2), |at| 1 - at);
                    id = operands[side];
                    wanted = invert(
                        rng,
                        (opcode, operands.map(|operand| self.values[operand])),
                        (side, nodes[id].bits),
                        wanted,
                    );
                }
            }
        }
    }

    /// The input and value that may make a violated condition hold.
    pub(super) fn satisfy(&self, rng: &mut impl Rng, (root, holds): (NodeId, bool)) -> Option<(usize, U256)> {
        let value = if holds { up_to(rng, mask(self.formula.nodes[root].bits)).max(U256::ONE) } else { U256::ZERO };
        self.descend(rng, root, Wanted { value, bits: 256 })
    }

    /// Takes back the assignments that filled `undo`.
    pub(super) fn restore(&mut self, undo: &[(NodeId, U256)]) {
        for (node, value) in undo.iter().rev() {
            self.values[*node] = *value;
        }
    }

    /// The inputs that have changed, by index. Those in `minimised` have grown no more than they had to.
    pub(super) fn changes(mut self, minimised: &[usize]) -> Vec<(usize, U256)> {
        for input in minimised {
            self.lower(*input);
        }
        let changed = self.formula.nodes.iter().zip(self.values).filter_map(|(node, value)| match node.expression {
            Expression::Input(index) if value != node.value => Some((index, value)),
            _ => None,
        });
        changed.collect()
    }

    /// Bisects for the least value of an input, from its traced one up, with which all conditions still hold.
    fn lower(&mut self, input: usize) {
        let Some(&id) = self.cones[input].first() else { return };
        let (mut low, mut high, mut undo) = (self.formula.nodes[id].value, self.values[id], Vec::new());
        while low < high {
            let middle = low + ((high - low) >> 1_usize);
            self.assign(input, middle, &mut undo);
            if self.violated().next().is_none() {
                high = middle;
            } else {
                low = middle + U256::ONE;
            }
        }
        self.assign(input, high, &mut undo);
    }

    /// Sets an input, and adds the replaced values to `undo`.
    pub(super) fn assign(&mut self, input: usize, value: U256, undo: &mut Vec<(NodeId, U256)>) {
        for &id in &self.cones[input] {
            undo.push((id, self.values[id]));
            self.values[id] = match self.formula.nodes[id].expression {
                Expression::Apply(opcode, [a, b]) => {
                    evaluate(opcode, self.values[a], self.values[b]).unwrap_or_default()
                }
                _ => value,
            };
        }
    }
}
