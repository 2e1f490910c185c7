//! [`Registers`] holds the running frame's stack, temporaries and constants in one array, so that all operands are read alike.

use alloy_primitives::{U256, map::HashMap};

/// The farthest that a superblock reaches below or above the top of the stack, and the most temporaries or constants that it has.
pub(super) const REACH: u16 = 256;
/// The first register beyond the reach of a full stack.
const TEMPORARIES: u16 = 1024 + 2 * REACH;
const CONSTANTS: usize = (TEMPORARIES + REACH) as usize;
/// Every `u16` is a valid index, which saves the bounds checks.
const COUNT: usize = 1 << 16;

/// An operand. A stack register is relative to the top of the stack at the superblock's entry.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Register(u16);

impl Register {
    /// Breaks a cycle of moves, and stands for an operand that an instruction does not have.
    pub(super) const SPARE: Self = Self(TEMPORARIES + REACH - 1);

    /// The top word has offset -1.
    pub(super) fn stack(offset: i16) -> Self {
        Self(REACH.wrapping_add_signed(offset))
    }

    pub(super) fn temporary(number: usize) -> Self {
        Self(TEMPORARIES + number as u16)
    }
}

pub(super) struct Registers {
    /// As limbs, which the allocator zeroes lazily.
    words: Box<[[u64; 4]; COUNT]>,
    constants: HashMap<U256, Register>,
}

impl Default for Registers {
    fn default() -> Self {
        Self { words: vec![[0; 4]; COUNT].try_into().expect("the lengths are equal"), constants: HashMap::default() }
    }
}

impl Registers {
    /// Whether the constants of another superblock fit.
    pub(super) fn has_room(&self) -> bool {
        CONSTANTS + self.constants.len() + usize::from(REACH) <= COUNT
    }

    pub(super) fn constant(&mut self, word: U256) -> Register {
        let next = CONSTANTS + self.constants.len();
        *self.constants.entry(word).or_insert_with(|| {
            self.words[next] = word.into_limbs();
            Register(next as u16)
        })
    }

    /// Empties a stack into the registers, and returns its height.
    pub(super) fn load(&mut self, stack: &mut Vec<U256>) -> u16 {
        let height = stack.len() as u16;
        self.words[REACH.into()..].iter_mut().zip(&*stack).for_each(|(to, word)| *to = word.into_limbs());
        stack.clear();
        height
    }

    /// The inverse of [`load`](Self::load).
    pub(super) fn store(&self, stack: &mut Vec<U256>, height: u16) {
        stack.extend(self.words[REACH.into()..][..height.into()].iter().copied().map(U256::from_limbs));
    }

    #[inline(always)]
    pub(super) fn window(&mut self, height: u16) -> Window<'_> {
        Window { words: &mut self.words, height }
    }
}

/// The registers of a superblock that was entered with a stack of some height.
pub(super) struct Window<'a> {
    words: &'a mut [[u64; 4]; COUNT],
    height: u16,
}

impl Window<'_> {
    #[inline(always)]
    pub(super) fn get(&self, register: Register) -> U256 {
        U256::from_limbs(self.words[self.index(register)])
    }

    #[inline(always)]
    pub(super) fn set(&mut self, register: Register, word: U256) {
        self.words[self.index(register)] = word.into_limbs();
    }

    #[inline(always)]
    fn index(&self, Register(number): Register) -> usize {
        number.wrapping_add(std::hint::select_unpredictable(number < TEMPORARIES, self.height, 0)).into()
    }
}
