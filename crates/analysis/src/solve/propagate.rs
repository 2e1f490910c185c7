//! Solves branch conditions by propagation-based local search: each move picks a violated condition and pushes the value
//! that it needs down to one input. It is incomplete, and proves nothing when it fails.

use super::invert::{Wanted, invert, mask, up_to};
use crate::evm::formula::{Condition, Expression, Formula, NodeId, evaluate};
use alloy_primitives::U256;
use rand::{Rng, RngExt, seq::IndexedRandom};

/// The most inputs of a formula, since input sets are 64-bit masks.
pub const MAX_INPUTS: usize = 64;
/// A move that violates `n` more conditions is accepted with probability `1 / NOISE^n`. Heuristic.
const NOISE: u32 = 6;
/// The fixed cost of a move, in node evaluations. Heuristic.
const MOVE_WORK: usize = 16;

/// The inputs to change, by index, so that all conditions hold. Gives up after evaluating `work` nodes.
pub fn propagate(
    formula: &Formula,
    conditions: &[Condition],
    rng: &mut impl Rng,
    mut work: usize,
) -> Option<Vec<(usize, U256)>> {
    let mut walk = Walk::new(formula, conditions)?;
    let mut violated: Vec<(NodeId, bool)> = walk.violated().collect();
    let mut undo = Vec::new();
    while let Some(&(root, holds)) = violated.choose(rng) {
        let value = if holds { up_to(rng, mask(formula.nodes[root].bits)).max(U256::ONE) } else { U256::ZERO };
        let (input, value) = walk.descend(rng, root, Wanted { value, bits: 256 })?;
        work = work.checked_sub(MOVE_WORK + walk.cones[input].len())?;
        walk.assign(input, value, &mut undo);
        if (violated.len()..walk.violated().count()).all(|_| rng.random_ratio(1, NOISE)) {
            violated.clear();
            violated.extend(walk.violated());
        } else {
            undo.iter().for_each(|(node, value)| walk.values[*node] = *value);
        }
    }
    let changed = formula.nodes.iter().zip(walk.values).filter_map(|(node, value)| match node.expression {
        Expression::Input(index) if value != node.value => Some((index, value)),
        _ => None,
    });
    Some(changed.collect())
}

struct Walk<'a> {
    formula: &'a Formula,
    conditions: Vec<(NodeId, bool)>,
    values: Vec<U256>,
    /// For each input, the nodes between it and the conditions, in order of evaluation.
    cones: Vec<Vec<NodeId>>,
}

impl<'a> Walk<'a> {
    /// `None` if one node must be both true and false.
    fn new(formula: &'a Formula, conditions: &[Condition]) -> Option<Self> {
        let mut conditions: Vec<_> = conditions.iter().map(|it| (it.node, it.holds)).collect();
        conditions.sort_unstable();
        conditions.dedup();
        if conditions.windows(2).any(|pair| pair[0].0 == pair[1].0) {
            return None;
        }
        let mut is_used = vec![false; formula.nodes.len()];
        conditions.iter().for_each(|(node, _)| is_used[*node] = true);
        for (id, node) in formula.nodes.iter().enumerate().rev() {
            if let (true, Expression::Apply(_, [a, b])) = (is_used[id], node.expression) {
                (is_used[a], is_used[b]) = (true, true);
            }
        }
        let (mut inputs, mut cones) = (vec![0_u64; is_used.len()], vec![Vec::new(); MAX_INPUTS]);
        for (id, node) in formula.nodes.iter().enumerate().filter(|(id, _)| is_used[*id]) {
            inputs[id] = match node.expression {
                Expression::Constant(_) => 0,
                Expression::Input(index) => 1 << index,
                Expression::Apply(_, [a, b]) => inputs[a] | inputs[b],
            };
            (0..MAX_INPUTS).filter(|index| inputs[id] >> index & 1 == 1).for_each(|index| cones[index].push(id));
        }
        Some(Self { formula, conditions, values: formula.nodes.iter().map(|node| node.value).collect(), cones })
    }

    fn violated(&self) -> impl Iterator<Item = (NodeId, bool)> {
        self.conditions.iter().copied().filter(|(node, holds)| self.values[*node].is_zero() == *holds)
    }

    /// Propagates `wanted` down a random path to an input. Returns the input's index and its required value.
    fn descend(&self, rng: &mut impl Rng, mut id: NodeId, mut wanted: Wanted) -> Option<(usize, U256)> {
        let nodes = &self.formula.nodes;
        loop {
            match nodes[id].expression {
                Expression::Constant(_) => return None,
                Expression::Input(index) => return Some((index, wanted.value & mask(wanted.bits.min(nodes[id].bits)))),
                Expression::Apply(opcode, operands) => {
                    let constant =
                        operands.iter().position(|it| matches!(nodes[*it].expression, Expression::Constant(_)));
                    let side = constant.map_or_else(|| rng.random_range(0..2), |at| 1 - at);
                    id = operands[side];
                    wanted = invert(rng, (opcode, operands.map(|it| self.values[it])), (side, nodes[id].bits), wanted);
                }
            }
        }
    }

    /// Sets an input, and leaves the replaced values in `undo`.
    fn assign(&mut self, input: usize, value: U256, undo: &mut Vec<(NodeId, U256)>) {
        undo.clear();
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

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::{collection::vec, prelude::any, prop_assert_eq, proptest, sample::select};
    use rand::SeedableRng;
    use revm::bytecode::opcode as op;

    proptest! {
        #[test]
        fn inverts_an_operation_on_a_sum(
            secret: u128,
            opcode in select(vec![op::MUL, op::DIV, op::MOD, op::AND, op::OR, op::XOR, op::SUB]),
            constants in vec(any::<u64>(), 2),
        ) {
            let steps = [(op::ADD, U256::from(constants[0])), (opcode, U256::from(constants[1]))];
            let compute = |x| steps.iter().fold(x, |x, (opcode, constant)| evaluate(*opcode, x, *constant).unwrap());
            let (mut formula, target) = (Formula::default(), compute(U256::from(secret)));
            let mut node = formula.input(0, U256::ZERO, 256);
            for (opcode, constant) in steps.into_iter().chain([(op::EQ, target)]) {
                let constant = formula.constant(constant);
                node = formula.apply(opcode, [node, constant]).unwrap();
            }
            let rng = &mut rand_chacha::ChaCha8Rng::seed_from_u64(1);
            let solved = propagate(&formula, &[Condition { node, holds: true, branch: None }], rng, 10_000).unwrap();
            prop_assert_eq!(compute(solved.first().map_or(U256::ZERO, |it| it.1)), target);
        }
    }
}
