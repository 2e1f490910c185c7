//! An [`Objective`] is an effect that a transaction nearly achieved. Entries remember the objectives they missed;
//! [`Coverage`] determines whether an objective is still open, and the search decides how to reach it.

use super::coverage::Coverage;
use bellwether_evm::{
    code::{ProgramId, Programs},
    evm::{Edge, spread},
};

/// An effect that the search tries to achieve.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Objective {
    /// Take an edge.
    Edge(Edge),
    /// Take an edge with `context` as the preceding source-level edge. Code can behave differently after a different
    /// branch, and compilers share one check routine among many call sites.
    EdgeInContext {
        /// The preceding source-level edge.
        context: Edge,
        /// The edge to take.
        edge: Edge,
    },
    /// Change the sentinel slot by the SSTORE at `pc`: a caller able to do that can write to any slot (HARVEY §IV-C, memory
    /// accesses).
    ArbitraryWrite {
        /// The program that the SSTORE is in.
        program: ProgramId,
        /// The byte offset of the SSTORE.
        pc: u32,
    },
}

impl Objective {
    /// An id that is stable across processes, derived from code hashes and byte offsets.
    pub fn number(self, programs: &Programs) -> u64 {
        let place = |program: ProgramId, pc: u32, side: u32| {
            spread(programs.get(program).hash() ^ (u64::from(pc) << 2 | u64::from(side)))
        };
        let of_edge = |edge: Edge| place(edge.program, edge.pc, u32::from(edge.taken));
        match self {
            Self::Edge(edge) => of_edge(edge),
            Self::EdgeInContext { context, edge } => spread(of_edge(context).rotate_left(1) ^ of_edge(edge)),
            Self::ArbitraryWrite { program, pc } => place(program, pc, 2),
        }
    }

    /// Whether the objective is still unreached, according to `coverage`.
    pub fn is_open(self, coverage: &Coverage) -> bool {
        match self {
            Self::Edge(Edge { program, pc, taken }) => !coverage.has_edge(program, pc, taken),
            Self::EdgeInContext { context, edge } => !coverage.has_edge_in_context(context, edge),
            Self::ArbitraryWrite { program, pc } => !coverage.has_write_anywhere(program, pc),
        }
    }
}
