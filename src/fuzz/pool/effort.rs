//! [`Effort`] weighs a contract's turns by its branches, above all the uncovered ones. Backing off alone treats all contracts
//! alike once none finds anything, so that a wrapper of getters would get as many transactions as the core of the project.

use crate::{corpus::Share, fuzz::session::Session, harness::HarnessKind};

/// The weight of a contract without branches, in covered edges. Heuristic, as are the following.
const BASE: u64 = 8;
/// The weight of an uncovered edge.
const UNCOVERED: u64 = 3;
/// The lightest contract waits at most this many times as long as the largest.
const MAX_DELAY: u64 = 16;
/// The delay grows by at most one for this many transactions without new coverage.
const RAMP: u64 = 256;

/// The scale of one build's weights.
#[derive(Debug, Default)]
pub(super) struct Effort {
    /// The most edges in any production contract that has had a turn.
    largest: u32,
}

impl Effort {
    /// The factor by which a session's fuzzers wait longer. It is 1 for tests and properties, which can fail at full coverage,
    /// and while edited code has not been reached.
    pub(super) fn delay(&mut self, session: &Session) -> u64 {
        if session.harness.kind() != HarnessKind::Contract || session.is_support() || session.executions() == 0 {
            return 1;
        }
        let edges = session.branches();
        self.largest = self.largest.max(edges.known);
        let idle = session.executions().saturating_sub(session.shared.last_discovery());
        if session.targets.has_open_named() { 1 } else { self.delay_after(idle, edges) }
    }

    fn delay_after(&self, idle: u64, Share { covered, known }: Share) -> u64 {
        let weight = BASE + u64::from(covered) + UNCOVERED * u64::from(known - covered);
        ((BASE + u64::from(self.largest)) / weight).min(1 + idle / RAMP).clamp(1, MAX_DELAY)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn small_covered_contracts_wait_longest_once_they_find_nothing() {
        let delay = |idle, covered, known| Effort { largest: 200 }.delay_after(idle, Share { covered, known });
        assert_eq!([0, 600, 100_000].map(|idle| delay(idle, 0, 0)), [1, 3, MAX_DELAY]);
        assert_eq!([0, 10, 20].map(|covered| delay(100_000, covered, 20)), [3, 4, 7]);
        assert_eq!(delay(100_000, 200, 200), 1);
    }
}
