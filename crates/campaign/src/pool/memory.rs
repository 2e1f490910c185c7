//! Divides the memory limit. Builds, analyses and fuzzers take what they need, and the corpora share the rest. Those far from the
//! user's work give way first.

use super::focus::Rank;

/// The corpora get at least the limit divided by this. Heuristic.
const LEAST_PART: u64 = 16;

/// The memory of a pool's process, in bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MemoryUse {
    /// The largest limit that a campaign asks for.
    pub limit: u64,
    /// All that is not in a corpus.
    pub overhead: u64,
}

impl MemoryUse {
    /// Whether the rest of the process leaves the corpora only their least part.
    pub fn is_tight(self) -> bool {
        self.limit > 0 && self.room() == self.limit / LEAST_PART
    }

    /// The bytes that all corpora may take.
    pub(super) fn room(self) -> u64 {
        self.limit.saturating_sub(self.overhead).max(self.limit / LEAST_PART)
    }
}

/// The bytes for each of the sessions with these ranks. The weights are heuristics.
pub(super) fn divide(bytes: u64, ranks: &[Rank]) -> impl Iterator<Item = u64> {
    let weight = |rank: &Rank| match rank {
        Rank::OpenFile => 16,
        Rank::Changed => 2,
        Rank::Rest | Rank::Support => 1,
    };
    let unit = bytes / ranks.iter().map(weight).sum::<u64>().max(1);
    ranks.iter().map(move |rank| unit * weight(rank))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::{collection::vec, prelude::*, sample::select};

    proptest! {
        #[test]
        fn corpora_fit_beside_the_overhead_and_the_open_file_gets_most(
            limit in 1_u64 << 26..1 << 32,
            percent in 0..90_u64,
            others in vec(select(vec![Rank::Changed, Rank::Rest, Rank::Support]), 0..300),
        ) {
            let used = MemoryUse { limit, overhead: limit / 100 * percent };
            let parts = Vec::from_iter(divide(used.room(), &[&[Rank::OpenFile], &others[..]].concat()));
            prop_assert!(used.overhead + parts.iter().sum::<u64>() <= limit);
            prop_assert!(parts[1..].iter().all(|part| *part < parts[0]));
        }
    }
}
