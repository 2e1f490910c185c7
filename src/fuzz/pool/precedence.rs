//! [`Precedence`] decides when a task's [`Priority`] puts it ahead of the fair queue. Tests of edited code always go ahead. The
//! corpus and other unit tests leave half of the work to the open file, and the runs of fuzz tests leave half to any task. Work is
//! counted in basic blocks.

use crate::{budget::QUICK_BLOCKS, fuzz::session::priority::Priority};

/// The least that a slice counts for, since a task may return without running code. Heuristic.
const LEAST_BLOCKS: u64 = 1 << 12;

#[derive(Debug, Default)]
pub(super) struct Precedence {
    /// The blocks that the search is behind. Negative if it is ahead.
    owed: i64,
}

impl Precedence {
    /// Whether a task of this priority goes next. `open_file_waits` if a contract of the open file has a waiting task.
    pub(super) fn admits(&self, priority: Priority, open_file_waits: bool) -> bool {
        match priority {
            Priority::UnitTests | Priority::FuzzTests => true,
            Priority::Corpus | Priority::OtherTests => self.owed <= 0 || !open_file_waits,
            Priority::FuzzRuns => self.owed <= 0,
            Priority::Search => false,
        }
    }

    /// Counts a slice that began with this priority.
    pub(super) fn count(&mut self, priority: Priority, blocks: u64) {
        let (blocks, most) = (blocks.clamp(LEAST_BLOCKS, QUICK_BLOCKS) as i64, QUICK_BLOCKS as i64);
        self.owed = match priority {
            Priority::UnitTests | Priority::FuzzTests => self.owed.min(0),
            Priority::Corpus | Priority::OtherTests | Priority::FuzzRuns => (self.owed + blocks).min(most),
            Priority::Search => (self.owed - blocks).max(-most),
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn fuzz_runs_and_the_search_differ_by_at_most_a_slice(
            test in LEAST_BLOCKS..QUICK_BLOCKS,
            search in LEAST_BLOCKS..QUICK_BLOCKS,
        ) {
            let (mut precedence, mut tested, mut searched) = (Precedence::default(), 0_u64, 0);
            for _ in 0..200 {
                if precedence.admits(Priority::FuzzRuns, false) {
                    precedence.count(Priority::FuzzRuns, test);
                    tested += test;
                } else {
                    precedence.count(Priority::Search, search);
                    searched += search;
                }
                prop_assert!(tested.abs_diff(searched) <= test.max(search));
            }
        }
    }
}
