//! A cold session is put away: it keeps its verdicts, its findings and the entries that added coverage, and drops what the search
//! can find again.

use super::model::Session;
use bellwether_search::corpus::memory::MIB;

/// The bytes of other entries and states that a cold session keeps. Heuristic.
const SPARE_BYTES: u64 = MIB / 2;

impl Session {
    /// Frees most of the session's memory, and its hold on earlier builds. Its fuzzers can go on.
    pub fn put_away(&self) {
        self.shared.replays.drop_spare();
        self.shared.evict_spare(SPARE_BYTES);
        self.steering.put_away();
        let mut kept = self.shared.kept_states();
        // A migration that has begun is finished.
        if kept.change.take().is_some() {
            kept.handover = None;
        }
    }
}
