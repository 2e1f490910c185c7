//! Inverts one opcode: finds the operand value that gives a wanted result, with the other operand fixed.

use alloy_primitives::{I256, U256};
use rand::{Rng, RngExt};
use revm::bytecode::opcode as op;

/// A wanted value, of which only the low `bits` matter.
#[derive(Debug, Clone, Copy)]
pub(super) struct Wanted {
    pub(super) value: U256,
    pub(super) bits: usize,
}

pub(super) fn mask(bits: usize) -> U256 {
    U256::MAX >> (256 - bits)
}

/// A random number up to `most`, biased towards the bounds and small values.
pub(super) fn up_to(rng: &mut impl Rng, most: U256) -> U256 {
    let bits = match rng.random_range(0..8_u32) {
        0..3 => return U256::ZERO,
        3 => return most,
        4 | 5 => rng.random_range(1..=6),
        6 => rng.random_range(0..=most.bit_len()),
        _ => most.bit_len(),
    };
    let number = U256::from_limbs(rng.random()) & mask(bits);
    if number > most { number % (most + U256::ONE) } else { number }
}

/// A value for operand `side`, of at most `width` bits, that yields the wanted result, or else the nearest result.
pub(super) fn invert(
    rng: &mut impl Rng,
    (opcode, operands): (u8, [U256; 2]),
    (side, width): (usize, usize),
    Wanted { value, bits }: Wanted,
) -> Wanted {
    let (own, other) = (operands[side], operands[1 - side]);
    let (low, exactly) = (|value| Wanted { value, bits }, |value| Wanted { value, bits: 256 });
    let (result, shift) = (value & mask(bits), other.saturating_to::<usize>().min(256));
    match (opcode, side) {
        (op::ADD, _) => low(value.wrapping_sub(other)),
        (op::SUB, 0) => low(value.wrapping_add(other)),
        (op::SUB, _) => low(other.wrapping_sub(value)),
        (op::XOR, _) => low(value ^ other),
        (op::OR, _) => low(value & !other | own & other & value),
        (op::AND, _) if other == mask(other.bit_len()) && rng.random_ratio(3, 4) => {
            Wanted { value, bits: bits.min(other.bit_len()) }
        }
        (op::AND, _) => low(value | own & !other),
        (op::MUL, _) if !other.is_zero() => {
            let (quotient, remainder) = result.div_rem(other);
            if rng.random_ratio(if remainder.is_zero() { 7 } else { 4 }, 8) {
                return exactly(quotient + U256::from(!remainder.is_zero() && rng.random()));
            }
            // The product wraps. An even factor leaves the top bits free.
            let zeros = other.trailing_zeros();
            let solved = (result >> zeros).wrapping_mul((other >> zeros).inv_ring().unwrap_or_default());
            low(solved.wrapping_add(up_to(rng, mask(zeros)) << bits.saturating_sub(zeros)))
        }
        (op::DIV, 0) => {
            exactly(result.saturating_mul(other).saturating_add(up_to(rng, other.saturating_sub(U256::ONE))))
        }
        (op::DIV, _) => exactly(other.checked_div(result).unwrap_or(other.saturating_add(U256::ONE))),
        (op::SDIV, 0) => exactly(value.wrapping_mul(other)),
        (op::MOD, 0) if !other.is_zero() => {
            let rounds = if rng.random() { own / other } else { up_to(rng, mask(width) / other) };
            exactly((rounds * other).wrapping_add(result))
        }
        (op::MOD, 1) => exactly(other.saturating_sub(result).max(result.saturating_add(U256::ONE))),
        (op::SHL, 1) => exactly(result >> shift | if rng.random() { own & !mask(256 - shift) } else { U256::ZERO }),
        (op::SHR | op::SAR, 1) => exactly(result << shift | own & !(mask(bits) << shift)),
        (op::SHL, _) => exactly(U256::from(result.bit_len().saturating_sub(other.bit_len()))),
        (op::SHR, _) => exactly(U256::from(other.bit_len().saturating_sub(result.bit_len()))),
        (op::EXP, 0) if shift > 0 => exactly(result.root(shift)),
        (op::SMOD, 0) => {
            let rounds = I256::from_raw(own).checked_div(I256::from_raw(other)).unwrap_or_default();
            let step = I256::from_raw(up_to(rng, mask(6)));
            let rounds = rounds.wrapping_add(if rng.random() { step } else { -step });
            let (multiple, remainder) = (rounds.wrapping_mul(I256::from_raw(other)), I256::from_raw(value));
            // A remainder has the sign of its dividend.
            let is_opposed = !remainder.is_zero() && multiple.is_negative() != remainder.is_negative();
            exactly(if is_opposed { multiple.wrapping_neg() } else { multiple }.wrapping_add(remainder).into_raw())
        }
        (op::SIGNEXTEND, 1) => exactly(value),
        (op::EQ, _) if !result.is_zero() => exactly(other),
        (op::EQ, _) => exactly(other ^ up_to(rng, mask(width)).max(U256::ONE)),
        (op::LT..=op::SGT, _) => {
            // Signed order is unsigned order with the sign bit flipped.
            let sign = U256::from(opcode >= op::SLT) << 255_usize;
            let (bound, most) = (other ^ sign, mask(width) | sign);
            let holds = !result.is_zero();
            let is_below = (matches!(opcode, op::LT | op::SLT) == (side == 0)) == holds;
            let number = if is_below {
                let edge = bound.saturating_sub(U256::from(holds)).min(most);
                if rng.random_ratio(1, 4) { up_to(rng, edge) } else { edge - up_to(rng, edge) }
            } else {
                let edge = bound.saturating_add(U256::from(holds)).min(most);
                edge + up_to(rng, most - edge)
            };
            exactly(number ^ sign)
        }
        _ => exactly(up_to(rng, mask(width))),
    }
}
