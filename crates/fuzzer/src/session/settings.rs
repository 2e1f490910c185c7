//! [`SearchSettings`] say how a session searches. They stay the same across builds.

use crate::{options::QUIET_AFTER, techniques::Techniques};
use bellwether_search::tuning::Tuning;
use std::sync::Arc;

#[derive(Debug, Clone)]
pub struct SearchSettings {
    pub seed: u64,
    pub techniques: Techniques,
    pub tuning: Arc<Tuning>,
    /// The length of a coverage plateau, in transactions: see [`Options`](crate::Options).
    pub quiet_after: u64,
    /// Whether the session only replays the stored corpus.
    pub replays_only: bool,
    /// Whether a finding is reported again while its shrinking goes on.
    pub reports_improvements: bool,
    /// Whether it records what the session after an edit needs in order to keep its states.
    pub keeps_states: bool,
}

impl SearchSettings {
    pub(super) fn with_seed(seed: u64) -> Self {
        Self {
            seed,
            techniques: Techniques::default(),
            tuning: Arc::default(),
            quiet_after: QUIET_AFTER,
            replays_only: false,
            reports_improvements: false,
            keeps_states: false,
        }
    }
}
