//! Findings that an edit is unlikely to affect are replayed once the fuzzers run, so that the edit's verdict does not wait for
//! them.

use super::turn::{Postponed, Rebase};
use crate::{
    fuzz::session::{Session, findings::Earlier},
    oracle::is_stated,
};
use std::sync::Arc;

impl Rebase<'_> {
    /// Replays a session's earlier findings, or leaves them for later. If its code `has_changed`, the user's own checks and
    /// the findings in edited functions go first.
    pub(super) fn replay_or_postpone(&mut self, session: &Arc<Session>, earlier: Vec<Arc<Earlier>>, has_changed: bool) {
        // With a transaction budget, the result must not depend on which thread is faster.
        let may_wait = self.options.executions.is_none();
        let (findings, urgent): (Vec<_>, Vec<_>) = earlier.into_iter().partition(|old| {
            let Some(finding) = old.finding.as_ref().filter(|_| may_wait) else { return false };
            let (oracle, place) = (finding.violation.oracle, finding.violation.place);
            !has_changed
                || !is_stated(oracle) && !self.edited_code(&finding.harness).contains((place.source, place.span))
        });
        self.report_fixed(session.replay_earlier(&urgent));
        if !findings.is_empty() {
            session.await_replay_of(&findings);
            self.postponed.push(Postponed { session: session.clone(), findings });
        }
    }

    pub(super) fn replay_postponed(&mut self) {
        let _phase = tracing::trace_span!(target: "phase", "replay").entered();
        for Postponed { session, findings } in std::mem::take(&mut self.postponed) {
            self.report_fixed(session.replay_earlier(&findings));
            session.await_replay_of(&[]);
        }
    }
}
