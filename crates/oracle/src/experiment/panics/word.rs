//! A [`Word`] is an abstract EVM word: a constant, or a term with the storage [`Region`] that it points into.

use alloy_primitives::{U256, map::HashMap};
use bellwether_analysis::lookahead::evaluate;
use bellwether_source::compile::Build;
use revm::bytecode::opcode as op;
use std::collections::BTreeSet;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Word {
    Constant(U256),
    /// Terms with the same number are equal within one call. The last field has the bits that may be set.
    Term(Option<usize>, Region, U256),
}

impl Word {
    /// The bits that may be set.
    pub(super) fn bits(self) -> U256 {
        let (Self::Constant(bits) | Self::Term(_, _, bits)) = self;
        bits
    }

    /// The same word, given that only these bits may be set.
    pub(super) fn within(self, bits: U256) -> Self {
        match self {
            _ if bits.is_zero() => ZERO,
            Self::Term(number, region, _) => Self::Term(number, region, bits),
            Self::Constant(_) => self,
        }
    }
}

pub(super) const ZERO: Word = Word::Constant(U256::ZERO);
pub(super) const ONE: Word = Word::Constant(U256::ONE);
pub(super) const UNKNOWN: Word = Word::Term(None, Region::Any, U256::MAX);

/// A set of storage slots. Like the compiler, this assumes that hashes do not collide.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Region {
    Slot(U256),
    /// The entries of the mapping or array at this slot, at any depth.
    Entries(U256),
    /// The entries of any mapping or array.
    Hashed,
    Any,
}

impl Region {
    /// The slot of the state variable.
    pub(super) fn root(self) -> Option<U256> {
        if let Self::Slot(slot) | Self::Entries(slot) = self { Some(slot) } else { None }
    }

    pub(super) fn covers(self, other: Self) -> bool {
        self == other || self == Self::Any || self == Self::Hashed && other.is_hashed()
    }

    fn is_hashed(self) -> bool {
        matches!(self, Self::Entries(_) | Self::Hashed)
    }

    fn join(self, other: Self) -> Self {
        [self, Self::Hashed].into_iter().find(|it| it.covers(self) && it.covers(other)).unwrap_or(Self::Any)
    }
}

/// The namespace of a slot, which ERC-7201 aligns to 256 slots. `None` for the slots that the compiler assigns.
pub(super) fn namespace(slot: U256) -> Option<U256> {
    (slot.bit_len() > 64).then(|| slot.wrapping_shr(8))
}

/// Numbers the terms.
pub(super) struct Terms {
    numbers: HashMap<(u8, Vec<Word>), usize>,
    /// The namespaces that the sources spell out. Any other large constant may be a hash that the optimizer computed.
    namespaces: BTreeSet<U256>,
}

impl Terms {
    pub(super) fn new(build: &Build) -> Self {
        let literals = build.sources.iter().flat_map(|source| source.text.split("0x").skip(1));
        let namespaces =
            literals.filter_map(|literal| namespace(U256::from_str_radix(literal.get(..64)?, 16).ok()?)).collect();
        Self { numbers: HashMap::default(), namespaces }
    }

    pub(super) fn region(&self, word: Word) -> Region {
        match word {
            // A negative offset.
            Word::Constant(offset) if namespace(!offset).is_none() => Region::Any,
            Word::Constant(slot) if namespace(slot).is_none_or(|it| self.namespaces.contains(&it)) => {
                Region::Slot(slot)
            }
            Word::Constant(_) => Region::Hashed,
            Word::Term(_, region, _) => region,
        }
    }

    pub(super) fn join(&self, one: Word, other: Word) -> Word {
        if one == other {
            one
        } else {
            Word::Term(None, self.region(one).join(self.region(other)), one.bits() | other.bits())
        }
    }

    /// The result of an instruction that depends only on these inputs.
    pub(super) fn term(&mut self, opcode: u8, inputs: &[Word]) -> Word {
        let region = match (opcode, inputs) {
            (op::KECCAK256, [.., slot]) => self.region(*slot).root().map_or(Region::Hashed, Region::Entries),
            (op::ADD, _) => {
                let bases = inputs.iter().map(|input| self.region(*input)).filter(|it| it.is_hashed());
                bases.reduce(Region::join).unwrap_or(Region::Any)
            }
            _ => Region::Any,
        };
        let (next, is_known) = (self.numbers.len(), inputs.iter().all(|input| !matches!(input, Word::Term(None, ..))));
        Word::Term(is_known.then(|| *self.numbers.entry((opcode, inputs.to_vec())).or_insert(next)), region, U256::MAX)
    }

    /// The simplified result of an arithmetic instruction. The top of the stack comes first.
    pub(super) fn compute(&mut self, opcode: u8, inputs: &[Word]) -> Word {
        let constants = inputs.iter().map(|it| if let Word::Constant(it) = it { Some(*it) } else { None });
        if let Some(constants) = constants.collect::<Option<Vec<U256>>>() {
            return Word::Constant(evaluate(opcode, &constants));
        }
        let &[left, right] = inputs else {
            return self.term(opcode, inputs).within(if opcode == op::ISZERO { U256::ONE } else { U256::MAX });
        };
        let is_same = left == right && matches!(left, Word::Term(Some(_), ..));
        match opcode {
            op::SUB | op::XOR | op::MOD | op::LT | op::GT | op::SLT | op::SGT if is_same => ZERO,
            op::EQ if is_same => ONE,
            op::MUL | op::AND | op::DIV | op::MOD | op::GT if left == ZERO => ZERO,
            op::MUL | op::AND | op::SHL | op::SHR | op::LT if right == ZERO => ZERO,
            op::ADD | op::SUB if right == ZERO => left,
            op::ADD if left == ZERO => right,
            _ => self.term(opcode, inputs).within(possible_bits(opcode, left, right)),
        }
    }
}

/// The bits that a result may have, for the instructions that pack and unpack a slot.
fn possible_bits(opcode: u8, left: Word, right: Word) -> U256 {
    let is_shift = |word| matches!(word, Word::Constant(it) if it.is_power_of_two());
    let is_bitwise = match opcode {
        op::AND | op::OR => true,
        op::SHL | op::SHR => matches!(left, Word::Constant(_)),
        op::MUL => is_shift(left) || is_shift(right),
        op::DIV => is_shift(right),
        _ => false,
    };
    if is_bitwise { evaluate(opcode, &[left.bits(), right.bits()]) } else { U256::MAX }
}

#[cfg(test)]
mod tests {
    use super::*;

    proptest::proptest! {
        #[test]
        fn a_result_has_only_possible_bits(mask: u64, value: u64, shift in 0..256_usize) {
            let (term, value) = (UNKNOWN.within(U256::from(mask)), U256::from(value & mask));
            for opcode in [op::AND, op::OR, op::SHL, op::SHR, op::MUL, op::DIV] {
                for other in [U256::from(shift), U256::ONE << shift] {
                    let word = Word::Constant(other);
                    assert_eq!(evaluate(opcode, &[value, other]) & !possible_bits(opcode, term, word), U256::ZERO);
                    assert_eq!(evaluate(opcode, &[other, value]) & !possible_bits(opcode, word, term), U256::ZERO);
                }
            }
        }
    }

    #[test]
    fn simplification_agrees_with_the_evm() {
        let mut terms = Terms { numbers: HashMap::default(), namespaces: BTreeSet::new() };
        let x = terms.term(op::CALLVALUE, &[]);
        let unary_or_ternary = [op::ISZERO, op::NOT, op::ADDMOD, op::MULMOD];
        for opcode in (op::ADD..=op::SIGNEXTEND).chain(op::LT..=op::SAR).filter(|it| !unary_or_ternary.contains(it)) {
            assert_eq!(terms.compute(opcode, &[UNKNOWN, UNKNOWN]), UNKNOWN);
            for value in [U256::ZERO, U256::ONE, U256::from(77), U256::MAX] {
                let concrete = |word: Word| if word == x { Word::Constant(value) } else { word };
                for inputs in [[x, x], [x, ZERO], [ZERO, x]] {
                    if let simplified @ Word::Constant(_) = concrete(terms.compute(opcode, &inputs)) {
                        assert_eq!(simplified, terms.compute(opcode, &inputs.map(concrete)), "{opcode:#x}");
                    }
                }
            }
        }
    }
}
