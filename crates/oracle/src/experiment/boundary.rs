//! Moves one number in a sequence to a condition's boundary, where `<` and `<=` disagree, and to the values on either
//! side.

use alloy_primitives::{U256, U512};
use bellwether_evm::evm::{Branch, Operator};

/// Secant steps before bisection takes over. Heuristic: one solves a linear condition, the others absorb rounding.
const SECANT_STEPS: usize = 4;
/// The maximum number of bisection steps.
const BISECTIONS: usize = 128;

/// Calls `run` with values that approach the boundary of a branch, which was observed with the value `start`. `run` returns the
/// branch as it was taken with a value, or `None` if it was not reached.
pub fn approach(start: U256, branch: Branch, mut run: impl FnMut(U256) -> Option<Branch>) {
    // Signed order is unsigned order with the sign bit flipped.
    let is_signed = matches!(branch.operator, Operator::SignedLess | Operator::SignedGreater);
    let sign = if is_signed { U256::ONE << 255_usize } else { U256::ZERO };
    let unsigned = |it: Branch| Branch { left: it.left ^ sign, right: it.right ^ sign, ..it };
    approach_unsigned(start ^ sign, unsigned(branch), |value| run(value ^ sign).map(unsigned));
}

fn approach_unsigned(start: U256, branch: Branch, mut run: impl FnMut(U256) -> Option<Branch>) {
    let distance = branch.left.abs_diff(branch.right).max(U256::ONE);
    let guesses = [start.saturating_add(distance), start.saturating_sub(distance), start << 1, start >> 1];
    let mut answers = guesses.into_iter().filter(|guess| *guess != start).filter_map(|it| Some((it, run(it)?)));
    let Some(mut last) = answers.find(|(_, it)| gap(it) != gap(&branch)) else { return };
    let (mut before, mut near, mut far) = ((start, branch), start, None);
    for _ in 0..SECANT_STEPS {
        if last.1.taken == branch.taken {
            near = last.0;
        } else {
            far = Some(last.0);
        }
        let Some(next) = secant(before, last).filter(|next| *next != last.0) else { break };
        let Some(taken) = run(next) else {
            far = far.or(Some(next));
            break;
        };
        (before, last) = (last, (next, taken));
    }
    let neighbours = [last.0.wrapping_sub(U256::ONE), last.0.wrapping_add(U256::ONE)].map(&mut run);
    let is_found = neighbours.iter().flatten().any(|it| it.taken != last.1.taken);
    if is_found {
        return;
    }
    // Rounding can stall the secant steps just short of the boundary, so bisect.
    let far = far.unwrap_or(if near > start { near.saturating_add(near) } else { near >> 1 });
    bisect(near, far, |middle| run(middle).is_some_and(|it| it.taken == branch.taken));
}

/// Two neighbours between `near` and `far`, of which only the first is like `near`. They are further apart if the range has more
/// than 128 bits.
pub fn bisect(mut near: U256, mut far: U256, mut is_like_near: impl FnMut(U256) -> bool) -> (U256, U256) {
    for _ in 0..BISECTIONS {
        let middle = near.min(far) + (near.abs_diff(far) >> 1);
        if middle == near.min(far) {
            break;
        }
        if is_like_near(middle) { near = middle } else { far = middle }
    }
    (near, far)
}

/// `left - right`, offset so that it is never negative.
fn gap(branch: &Branch) -> U512 {
    U512::from(U256::MAX) + U512::from(branch.left) - U512::from(branch.right)
}

/// The value at which the line through two observations makes the operands equal.
fn secant((x0, first): (U256, Branch), (x1, second): (U256, Branch)) -> Option<U256> {
    let missing = U512::from(second.left.abs_diff(second.right));
    let step = (missing * U512::from(x0.abs_diff(x1))).checked_div(gap(&first).abs_diff(gap(&second)))?.saturating_to();
    let rises = (x1 > x0) == (gap(&second) > gap(&first));
    Some(if rises == (second.left < second.right) { x1.saturating_add(step) } else { x1.saturating_sub(step) })
}

#[cfg(test)]
mod tests {
    use super::*;
    use bellwether_evm::code::ProgramId;
    use rand::{RngExt, SeedableRng};

    #[test]
    fn both_sides_of_a_linear_condition_are_tried() {
        let mut rng = rand_chacha::ChaCha8Rng::seed_from_u64(1);
        for _ in 0..500 {
            let [start, bound] = [(); 2].map(|()| U256::from(rng.random_range(1..u64::MAX)));
            let [times, over] = [(); 2].map(|()| U256::from(rng.random_range(1..1000_u64)));
            let branch = |x: U256| {
                let (left, right, operator) = (x * times / over, bound, Operator::Less);
                let (program, taken) = (ProgramId(0), left < right);
                Branch { program, pc: 0, taken, operator, negated: false, in_source: true, left, right }
            };
            let mut tried = Vec::new();
            approach(start, branch(start), |x| {
                tried.push(x);
                Some(branch(x))
            });
            let gaps: Vec<_> = tried.into_iter().map(branch).map(|it| (it.taken, it.left.abs_diff(it.right))).collect();
            let is_close = |side| gaps.iter().any(|(taken, gap)| *taken == side && *gap <= times.div_ceil(over));
            assert!(is_close(true) && is_close(false), "{start} * {times} / {over} < {bound}");
        }
    }
}
