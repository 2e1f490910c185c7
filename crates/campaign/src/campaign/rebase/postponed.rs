//! Findings that an edit is unlikely to affect are replayed once the fuzzers run, so that the edit's verdict does not wait for
//! them. One bug is often found in many worlds. Once one of its findings is confirmed, the others are left to the scheduler.

use super::turn::{Postponed, Rebase};
use bellwether_finding::Finding;
use bellwether_fork::budget::Budget;
use bellwether_fuzzer::Triage;
use bellwether_fuzzer::{
    Session,
    session::{
        findings::{Earlier, ends_in_own_contract},
        sessions::Sessions,
    },
};
use bellwether_oracle::oracle::is_stated;
use bellwether_world::harness::HarnessKind;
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
                || self.is_duplicate(finding)
                || !is_stated(oracle) && !self.edited_code(&finding.harness).contains((place.source, place.span))
        });
        self.report_fixed(Triage::of(session).replay_earlier(&urgent));
        if !findings.is_empty() {
            Triage::of(session).await_replay_of(&findings);
            self.postponed.push(Postponed { session: session.clone(), findings });
        }
    }

    /// The findings that an early session has yet to replay, for its successor.
    pub(super) fn take_postponed(&mut self, early: &Arc<Session>) -> Vec<Arc<Earlier>> {
        self.postponed
            .extract_if(.., |postponed| Arc::ptr_eq(&postponed.session, early))
            .flat_map(|postponed| postponed.findings)
            .collect()
    }

    pub(super) fn replay_postponed(&mut self, sessions: &Sessions) {
        let _phase = tracing::trace_span!(target: "phase", "replay").entered();
        let mut later = Vec::new();
        for Postponed { session, findings } in std::mem::take(&mut self.postponed) {
            let is_duplicate =
                |old: &Arc<Earlier>| old.finding.as_ref().is_some_and(|finding| self.is_duplicate(finding));
            let (duplicates, others): (Vec<_>, Vec<_>) = findings.into_iter().partition(is_duplicate);
            let fixed = self.planning.in_turn(Budget::default(), || Triage::of(&session).replay_earlier(&others));
            self.report_fixed(fixed.unwrap_or_default());
            later.push((session, duplicates));
        }
        for (session, duplicates) in later {
            let mut waiting = Vec::new();
            for old in duplicates {
                if self.has_confirmed_twin(&old, &session, sessions) {
                    waiting.push(old);
                } else {
                    self.report_fixed(Triage::of(&session).replay_earlier(&[old]));
                }
            }
            Triage::of(&session).await_replay_of(&waiting);
            self.report_fixed(waiting.iter().filter_map(|old| Triage::of(&session).replay_later(old)).collect());
        }
    }

    /// Whether another finding was shown in its place. A test needs its own finding for its verdict.
    pub(super) fn is_duplicate(&self, finding: &Arc<Finding>) -> bool {
        finding.harness.kind() == HarnessKind::Contract && !self.shown.iter().any(|shown| Arc::ptr_eq(shown, finding))
    }

    /// Whether a finding on the new build already gives every verdict that this one of a session would give.
    fn has_confirmed_twin(&self, earlier: &Earlier, session: &Session, sessions: &Sessions) -> bool {
        let Some(old) = &earlier.finding else { return false };
        let (line, fails_its_contract) = (earlier.line_in(self.build), ends_in_own_contract(old));
        let is_twin = |new: &Arc<Finding>| {
            (new.violation.oracle, &new.file, new.lines.line) == (old.violation.oracle, &old.file, line)
                && new.level <= old.level
                && (!fails_its_contract
                    || new.harness.contract == session.harness.contract && ends_in_own_contract(new))
        };
        sessions.values().filter(|other| !other.is_outdated).any(|other| other.findings().iter().any(is_twin))
    }
}
