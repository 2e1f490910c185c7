//! A [`Path`] is the way through the code that a repaired call should take.

use bellwether_evm::evm::{Branch, Edge, Observation, UnchangedCode};

/// The default path asks only that the call succeeds.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Path {
    /// Its source-level edges, sorted. A set, so a loop may have another number of rounds.
    edges: Box<[Edge]>,
    /// The branch at which it ends, if the call need not succeed.
    end: Option<Edge>,
}

impl Path {
    /// The path of a call that succeeded.
    pub fn of(branches: &[Branch]) -> Self {
        let in_source = branches.iter().filter(|branch| branch.in_source);
        let mut edges = Vec::from_iter(in_source.map(Edge::of));
        edges.sort_unstable_by_key(|edge| edge.number());
        edges.dedup();
        Self { edges: edges.into(), end: None }
    }

    /// The path to the branch with this index, on either of whose sides it may go on.
    pub fn up_to(branches: &[Branch], index: usize) -> Self {
        Self { end: Some(Edge::of(&branches[index])), ..Self::of(&branches[..index]) }
    }

    /// The part of the path that an edit has left unchanged, on the new build.
    pub(super) fn rebased(&self, unchanged: &UnchangedCode) -> Self {
        let mut edges = Vec::from_iter(self.edges.iter().filter_map(|edge| unchanged.edge(*edge)));
        edges.sort_unstable_by_key(|edge| edge.number());
        Self { edges: edges.into(), end: self.end.and_then(|edge| unchanged.edge(edge)) }
    }

    /// Whether a run got to the end of the path, in any way.
    pub(super) fn is_completed(&self, observation: &Observation, succeeded: bool) -> bool {
        let Some(end) = self.end else { return succeeded };
        observation.branches.iter().any(|branch| (branch.program, branch.pc) == (end.program, end.pc))
    }

    /// Whether the path takes only the other side of this branch.
    pub(super) fn is_left_at(&self, branch: &Branch) -> bool {
        branch.in_source && !self.takes(Edge::of(branch)) && self.takes(Edge::of(branch).other())
    }

    /// The edges of this path at whose branches another path takes only the other side.
    pub fn missed_by(&self, other: &Self) -> impl Iterator<Item = Edge> {
        self.edges.iter().copied().filter(|edge| !other.takes(*edge) && other.takes(edge.other()))
    }

    fn takes(&self, edge: Edge) -> bool {
        self.edges.binary_search_by_key(&edge.number(), |edge| edge.number()).is_ok()
    }

    pub(super) fn bytes(&self) -> usize {
        size_of_val(&*self.edges)
    }
}
