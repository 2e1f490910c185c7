//! A [`Score`] counts how often one way past a guard has worked, so that a hopeless one is tried less and less often.

use rand::{Rng, RngExt};

/// The tries at which both counts are halved, so that old results fade. Heuristic.
const MAX_TRIES: u32 = 1 << 10;

#[derive(Debug, Clone, Copy, Default)]
pub struct Score {
    tries: u32,
    passes: u32,
}

impl Score {
    /// Always true while it works at least once in `patience` tries.
    pub fn is_worth_trying(self, patience: u32, rng: &mut impl Rng) -> bool {
        rng.random_range(0..=self.tries) < patience * self.passes + 2
    }

    pub fn count_try(&mut self) {
        self.tries += 1;
        if self.tries >= MAX_TRIES {
            *self = Self { tries: self.tries / 2, passes: self.passes / 2 };
        }
    }

    pub fn count_pass(&mut self) {
        self.passes = (self.passes + 1).min(MAX_TRIES);
    }

    /// The expected tries for one pass, in 64ths.
    pub(super) fn cost(self) -> u32 {
        64 * (self.tries + 2) / (self.passes + 1)
    }
}
