//! In assertion mode, each function of a harness is a check. [`OpenChecks`] lists those that have not failed, and the branches
//! through which the others did. Functions share helpers such as `eq`, so a covered branch can still be a goal for one of them.

use crate::session::{Session, call_records::CallRecords};
use bellwether_evm::evm::{Edge, Observation};
use bellwether_world::input::CallId;
use rand::{Rng, seq::IndexedRandom};

/// How many of the last branches of a failing run may have decided the failure. Heuristic: a helper tests its condition,
/// and then asserts `false`.
const DECIDING_BRANCHES: usize = 3;

#[derive(Default)]
pub(crate) struct OpenChecks {
    /// The functions that have not failed, in ascending order.
    functions: Vec<CallId>,
    /// The edges at the end of failing runs that no passing run has taken since.
    failing_edges: Vec<Edge>,
}

impl OpenChecks {
    pub(crate) fn of(session: &Session) -> Self {
        let harness = &session.harness;
        let mut functions = harness.calls.calls().to_vec();
        functions.retain(|call| harness.is_assertion_test(*call) && harness.calls.property(*call).is_none());
        functions.sort_unstable();
        Self { functions, failing_edges: Vec::new() }
    }

    /// Any function that has not failed. `None` if there is none.
    pub(crate) fn pick(&self, rng: &mut impl Rng) -> Option<CallId> {
        self.functions.choose(rng).copied()
    }

    pub(crate) fn is_open(&self, function: CallId) -> bool {
        self.functions.binary_search(&function).is_ok()
    }

    /// Whether a function has not failed, and would if it took this edge.
    pub(crate) fn would_fail_at(&self, function: CallId, edge: Edge) -> bool {
        self.failing_edges.contains(&edge) && self.is_open(function)
    }

    /// Learns from the first run in which a function failed an assertion. Returns whether this is that run.
    pub(crate) fn add_failure(&mut self, function: CallId, observation: &Observation) -> bool {
        let Ok(index) = self.functions.binary_search(&function) else { return false };
        self.functions.remove(index);
        let last_branches = observation.branches.iter().rev().filter(|branch| branch.in_source);
        for edge in last_branches.take(DECIDING_BRANCHES).map(Edge::of) {
            if !self.failing_edges.contains(&edge) {
                self.failing_edges.push(edge);
            }
        }
        true
    }

    /// Learns that a passing run took this edge.
    pub(crate) fn add_passing_edge(&mut self, edge: Edge) {
        self.failing_edges.retain(|failing| *failing != edge);
    }

    /// Closes the functions that have failed in any fuzzer of the session.
    pub(crate) fn close_failed(&mut self, records: &CallRecords) {
        self.functions.retain(|function| records.0.get(function).is_none_or(|record| record.violations.is_empty()));
    }
}
