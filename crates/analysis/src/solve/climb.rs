//! Brings the operands of a comparison nearer to each other by hill climbing on a formula. It helps where the traced
//! calls cannot flip the comparison, and further calls have to do the rest: each of them then does as much as it may.

use super::{
    invert::{Wanted, mask},
    walk::{MOVE_WORK, Walk},
};
use alloy_primitives::U256;
use bellwether_evm::evm::formula::{Condition, Formula, NodeId};
use rand::{
    Rng, RngExt,
    seq::{IndexedRandom, IteratorRandom},
};

/// The most moves that may follow one move to make all conditions hold again. Heuristic.
const MAX_CORRECTIONS: usize = 6;

/// The inputs to change, by index, so that the `distance` between two nodes falls and all conditions still hold. Stops
/// after evaluating `work` nodes.
pub fn climb(
    formula: &Formula,
    conditions: &[Condition],
    operands: [NodeId; 2],
    distance: fn(U256, U256) -> U256,
    rng: &mut impl Rng,
    mut work: usize,
) -> Vec<(usize, U256)> {
    let Some(mut walk) = Walk::new(formula, conditions, &operands) else { return Vec::new() };
    let inputs = formula.dependencies(&operands).inputs;
    let measure = |walk: &Walk<'_>| distance(walk.values[operands[0]], walk.values[operands[1]]);
    let (mut best, mut undo) = (measure(&walk), Vec::new());
    while work > 0
        && !best.is_zero()
        && let Some(&input) = inputs.choose(rng)
    {
        undo.clear();
        let side = rng.random_range(0..2_usize);
        let wanted = Wanted { value: walk.values[operands[1 - side]], bits: 256 };
        let aimed = walk.descend(rng, operands[side], wanted).filter(|_| rng.random_ratio(1, 4));
        let id = walk.cones[input][0];
        let mut next =
            Some(aimed.unwrap_or_else(|| (input, neighbour(walk.values[id], rng) & mask(formula.nodes[id].bits))));
        for _ in 0..=MAX_CORRECTIONS {
            let Some((input, value)) = next else { break };
            work = work.saturating_sub(MOVE_WORK + walk.cones[input].len());
            walk.assign(input, value, &mut undo);
            next = walk.violated().choose(rng).and_then(|condition| walk.satisfy(rng, condition));
        }
        if measure(&walk) < best && walk.violated().next().is_none() {
            best = measure(&walk);
        } else {
            walk.restore(&undo);
        }
    }
    walk.changes(&[])
}

/// A word with a power of two added or subtracted, mostly one of its own size, or with some bits flipped.
fn neighbour(word: U256, rng: &mut impl Rng) -> U256 {
    let top = (word.bit_len() + 2).min(255);
    let bit = if rng.random() { top.saturating_sub(rng.random_range(0..8)) } else { rng.random_range(0..=top) };
    match rng.random_range(0..4_u32) {
        0 => word.saturating_add(U256::ONE << bit),
        1 => word.saturating_sub(U256::ONE << bit),
        2 => word ^ (U256::ONE << bit),
        _ => word ^ (U256::from_limbs(rng.random()) & mask(bit)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;
    use revm::bytecode::opcode;

    proptest! {
        #[test]
        fn two_capped_amounts_rise_to_their_cap(cap in 10..u64::MAX, seed: u64) {
            let mut formula = Formula::default();
            let amounts = [0, 1].map(|index| formula.input(index, U256::ONE, 256));
            let [limit, goal] = [1_u8, 5].map(|times| formula.constant(U256::from(cap) * U256::from(times)));
            let conditions = amounts.map(|amount| {
                Condition { node: formula.apply(opcode::GT, [amount, limit]).unwrap(), holds: false, branch: None, is_pin: false }
            });
            let sum = formula.apply(opcode::ADD, amounts).unwrap();
            let changes = climb(&formula, &conditions, [sum, goal], U256::abs_diff, &mut ChaCha8Rng::seed_from_u64(seed), 16_000);
            prop_assert_eq!(changes, [(0, U256::from(cap)), (1, U256::from(cap))]);
        }
    }
}
