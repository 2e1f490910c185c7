//! Steers a fuzzer to its targets: the missed branches that lead to one are searched first.

use super::{context::Context, target_distance::distance_to_target};

impl Context {
    /// Handles changed targets: proves targets unreachable where possible, and measures the distance of each missed branch
    /// to the open ones.
    pub(super) fn sync_targets(&mut self) {
        let session = self.session.clone();
        if self.puts_check_first && session.defers_analysis() {
            return;
        }
        let targets = &session.targets;
        if session.techniques.lookahead && targets.guide() && targets.begin_proofs() {
            session.prove_targets();
        }
        if !self.target_calls.has_targets() || self.steered_for == Some(targets.version()) {
            return;
        }
        session.start_steering();
        self.steered_for = Some(targets.version());
        self.search.queue.set_distances(|objective| distance_to_target(&session, objective));
        self.frontier.steer(&session);
    }
}
