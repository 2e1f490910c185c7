//! A [`Rank`] orders the proofs of one bug, the best first.

use bellwether_oracle::proof::{Proof, Reason};
use bellwether_source::project::Level;
use bellwether_world::harness::Harness;

/// A warning in the planned world comes before an error in an invented one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Rank {
    level_up_to_warning: Level,
    is_only_pattern: bool,
    /// Whether its world is less real than the planned one. The planner's arguments are as invented as the fuzzer's,
    /// unless the latter fail the check by themselves.
    pub is_invented: bool,
    level: Level,
}

impl Rank {
    pub fn of(harness: &Harness, proof: &Proof) -> Self {
        let is_invented = harness.source().is_real() && proof.varies_world() || proof.assumes(Reason::FailingSetup);
        Self {
            level_up_to_warning: proof.level().max(Level::Warning),
            is_only_pattern: proof.is_only_pattern,
            is_invented,
            level: proof.level(),
        }
    }
}
