//! Solves branch conditions by propagation-based local search: each move picks a violated condition and pushes the value
//! that it needs down to one input. It is incomplete, and proves nothing when it fails.

use super::walk::{MOVE_WORK, Walk};
use alloy_primitives::U256;
use bellwether_evm::evm::formula::{Condition, Formula, NodeId};
use rand::{Rng, RngExt, seq::IndexedRandom};

/// A move that violates `n` more conditions is accepted with probability `1 / NOISE^n`. Heuristic.
const NOISE: u32 = 6;

/// The inputs to change, by index, so that all conditions hold. Gives up after evaluating `work` nodes. The inputs in
/// `minimised` grow no more than they have to.
pub fn propagate(
    formula: &Formula,
    conditions: &[Condition],
    minimised: &[usize],
    rng: &mut impl Rng,
    mut work: usize,
) -> Option<Vec<(usize, U256)>> {
    let mut walk = Walk::new(formula, conditions, &[])?;
    let mut violated: Vec<(NodeId, bool)> = walk.violated().collect();
    let mut undo = Vec::new();
    while let Some(&condition) = violated.choose(rng) {
        let (input, value) = walk.satisfy(rng, condition)?;
        undo.clear();
        work = work.checked_sub(MOVE_WORK + walk.cones[input].len())?;
        walk.assign(input, value, &mut undo);
        if (violated.len()..walk.violated().count()).all(|_| rng.random_ratio(1, NOISE)) {
            violated.clear();
            violated.extend(walk.violated());
        } else {
            walk.restore(&undo);
        }
    }
    Some(walk.changes(minimised))
}

#[cfg(test)]
mod tests {
    use super::*;
    use bellwether_evm::evm::formula::evaluate;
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
            let solved = propagate(&formula, &[Condition { node, holds: true, branch: None, is_pin: false }], &[], rng, 10_000).unwrap();
            prop_assert_eq!(compute(solved.first().map_or(U256::ZERO, |it| it.1)), target);
        }
    }
}
