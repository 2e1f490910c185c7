//! [`Effort`] keeps a contract's transactions in proportion to its branches, above all the uncovered ones. Backing off alone
//! treats all contracts alike once none finds anything, so that a wrapper of getters would get as many as the core of the project.

use bellwether_fuzzer::{Session, session::worlds::source_branches};
use bellwether_search::corpus::Share;
use bellwether_world::harness::HarnessKind;

/// The weight of a contract without branches, in covered edges. Heuristic, as are the following.
const BASE: u64 = 8;
/// The weight of an uncovered edge.
const UNCOVERED: u64 = 3;
/// The largest contract counts for at most this many others.
const MAX_RATIO: u64 = 16;
/// The transactions that a contract gets beyond its share.
const FREE: u64 = 2_048;
/// A contract is not held back for this many transactions after a discovery.
const GRACE: u64 = 128;
/// The most rounds that others copy from the largest contract, which waits far longer after an expensive slice.
const MAX_COPIED_ROUNDS: u64 = 256;

/// The measure for one build: the production contract with the most edges, as of its last turn.
#[derive(Debug, Default)]
pub(super) struct Effort {
    edges: u32,
    executions: u64,
    rounds: u64,
}

impl Effort {
    /// The rounds that a fuzzer waits, if by itself it would wait `rounds`. Tests and properties, which can fail at full
    /// coverage, wait no longer. Nor does a contract whose edited code has not been reached.
    pub(super) fn rounds(&mut self, session: &Session, rounds: u64) -> u64 {
        let executions = session.executions();
        if session.harness.kind() != HarnessKind::Contract || executions == 0 {
            return rounds;
        }
        let edges = source_branches(&session.harness, &session.coverage.alone());
        if edges.known >= self.edges && !session.role.is_support() {
            *self = Self { edges: edges.known, executions, rounds: rounds.min(MAX_COPIED_ROUNDS) };
        }
        let is_promising = executions < session.shared.last_discovery() + GRACE || session.targets.has_open_named();
        if is_promising { rounds } else { self.held_back(edges, executions, rounds) }
    }

    /// A smaller contract that is ahead of its share gets half of that share's turns.
    fn held_back(&self, Share { covered, known }: Share, executions: u64, rounds: u64) -> u64 {
        let weight = BASE + u64::from(covered) + UNCOVERED * u64::from(known - covered);
        let ratio = ((BASE + u64::from(self.edges)) / weight).min(MAX_RATIO);
        let is_ahead = ratio > 1 && executions > FREE + self.executions / ratio;
        if is_ahead { 2 * ratio * rounds.max(self.rounds) } else { rounds }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_contract_waits_once_it_is_ahead_of_the_share_of_its_branches() {
        let effort = Effort { edges: 200, executions: 70_000, rounds: 10 };
        let rounds = |covered, known, executions| effort.held_back(Share { covered, known }, executions, 1);
        assert_eq!([6_000, 7_000].map(|executions| rounds(0, 0, executions)), [1, 320]);
        assert_eq!([0, 10, 20].map(|covered| rounds(covered, 20, 22_000)), [1, 80, 140]);
        assert_eq!(rounds(150, 150, 1_000_000), 1, "contracts of a similar size are left alone");
    }
}
