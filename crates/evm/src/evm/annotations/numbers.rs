//! Calculates with the whole numbers that are too large for instrumented code (see `spec/hook.rs`).

use crate::evm::checker::{Checker, EvaluationError, OVERFLOW, Whole};
use alloy_primitives::{I256, U256, Uint};
use bellwether_source::spec::hook::{Calculation, SMALL_BITS};

/// The most large numbers at a time: 8 MiB.
const MAX_NUMBERS: usize = 1 << 16;
/// The panic code of a division by zero.
const DIVISION_BY_ZERO: u8 = 0x12;

impl Checker {
    pub(super) fn calculate(&mut self, calculation: Calculation, [a, b]: [U256; 2]) -> Result<U256, EvaluationError> {
        let result = match calculation {
            Calculation::FromUnsigned => return self.encode(unsigned(a)),
            Calculation::FromSigned => return self.encode(signed(a)),
            Calculation::Wrap => return Ok(low(self.decode(a))),
            Calculation::Compare => {
                let difference = self.decode(a).saturating_sub(self.decode(b)).saturating_add(Whole::ONE);
                return Ok(low(difference.clamp(signed(I256::MIN.into_raw()), signed(I256::MAX.into_raw()))));
            }
            Calculation::Divide | Calculation::Remainder if b.is_zero() => {
                return Err(EvaluationError::Reverts(Some(DIVISION_BY_ZERO)));
            }
            Calculation::Power | Calculation::ShiftRight if self.decode(b).is_negative() => None,
            Calculation::Add => self.decode(a).checked_add(self.decode(b)),
            Calculation::Subtract => self.decode(a).checked_sub(self.decode(b)),
            Calculation::Multiply => self.decode(a).checked_mul(self.decode(b)),
            Calculation::Divide => self.decode(a).checked_div(self.decode(b)),
            Calculation::Remainder => self.decode(a).checked_rem(self.decode(b)),
            Calculation::Power => self.decode(a).checked_pow(self.decode(b).into_raw()),
            Calculation::ShiftRight => Some(self.decode(a).asr(b.saturating_to())),
        };
        self.encode(result.ok_or(EvaluationError::Reverts(Some(OVERFLOW)))?)
    }

    /// Records an operand, if it fits a `uint256` or an `int256`.
    pub(super) fn show_whole(&mut self, operand: u16, word: U256) {
        let number = self.decode(word);
        if fits(number) {
            self.evaluation.operands.push((operand.saturating_add(number.is_negative().into()), low(number)));
        }
    }

    fn decode(&mut self, word: U256) -> Whole {
        let index = usize::try_from(word.wrapping_sub(U256::ONE << SMALL_BITS)).ok();
        let number = index.and_then(|at| self.numbers.get(at)).copied().unwrap_or_else(|| signed(word));
        self.evaluation.is_wide |= !fits(number);
        number
    }

    fn encode(&mut self, number: Whole) -> Result<U256, EvaluationError> {
        if number.unsigned_abs().bit_len() <= SMALL_BITS {
            return Ok(low(number));
        }
        if self.numbers.len() >= MAX_NUMBERS {
            return Err(EvaluationError::OutOfGas);
        }
        self.numbers.push(number);
        Ok((U256::ONE << SMALL_BITS) + U256::from(self.numbers.len() - 1))
    }
}

fn unsigned(word: U256) -> Whole {
    Whole::from_raw(Uint::from(word))
}

fn signed(word: U256) -> Whole {
    if word.bit(255) { !unsigned(!word) } else { unsigned(word) }
}

fn low(number: Whole) -> U256 {
    U256::from_limbs_slice(&number.as_limbs()[..U256::LIMBS])
}

fn fits(number: Whole) -> bool {
    number == if number.is_negative() { signed(low(number)) } else { unsigned(low(number)) }
}

#[cfg(test)]
mod tests {
    use super::{Calculation::*, *};
    use proptest::prelude::*;

    fn word() -> impl Strategy<Value = U256> {
        (any::<[u64; 4]>(), prop_oneof![0..4_usize, 0..=256_usize])
            .prop_map(|(limbs, shift)| U256::from_limbs(limbs) >> shift)
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            failure_persistence: None, rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default()
        })]

        #[test]
        fn results_are_exact_and_wrap_like_words(a in word(), b in word()) {
            let mut checker = Checker::default();
            let mut run = |calculation, a, b| checker.calculate(calculation, [a, b]).unwrap();
            let [x, y] = [a, b].map(|it| run(FromUnsigned, it, U256::ZERO));
            prop_assert_eq!(I256::from_raw(run(Compare, x, y)).cmp(&I256::ONE), a.cmp(&b));
            for (there, back, wrapped) in
                [(Add, Subtract, a.wrapping_add(b)), (Subtract, Add, a.wrapping_sub(b)), (Multiply, Divide, a.wrapping_mul(b))]
            {
                let result = run(there, x, y);
                prop_assert_eq!(run(Wrap, result, U256::ZERO), wrapped);
                if !b.is_zero() {
                    let start = run(back, result, y);
                    prop_assert_eq!(run(Compare, start, x), U256::ONE);
                }
            }
        }
    }
}
