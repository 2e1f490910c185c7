//! [`Approach`] tracks the smallest branch distance to each uncovered source edge, and detects runs that reduce it
//! substantially. Reaching an edge often takes several calls that each add no coverage, such as donations that move a
//! price or increments of a counter. sFuzz keeps the closest input for each branch (§3.2). Here a run that halves the
//! distance is kept together with its starting state, since the same calls may get closer still.

use crate::corpus::{Coverage, Objective};
use alloy_primitives::map::HashMap;
use bellwether_evm::evm::{Edge, Observation};

/// The maximum number of tracked edges. Heuristic: a contract has a few hundred branches.
const MAX_EDGES: usize = 4_096;

/// The smallest branch distances to uncovered edges.
#[derive(Debug, Default)]
pub struct Approach {
    /// The length of the smallest distance in bits, by edge.
    nearest: HashMap<Edge, usize>,
}

impl Approach {
    /// Whether a run reduced the bit length of the distance to an uncovered edge. An edge's first miss does not count.
    pub fn comes_nearer(&mut self, observation: &Observation, coverage: &Coverage) -> bool {
        let mut nearer = false;
        for branch in observation.branches.iter().filter(|branch| branch.in_source) {
            let missed = Edge::of(branch).other();
            if !Objective::Edge(missed).is_open(coverage) {
                continue;
            }
            let bits = branch.cost().bit_len();
            let has_room = self.nearest.len() < MAX_EDGES;
            match self.nearest.get_mut(&missed) {
                Some(nearest) if bits < *nearest => {
                    *nearest = bits;
                    nearer = true;
                }
                None if has_room => {
                    self.nearest.insert(missed, bits);
                }
                _ => {}
            }
        }
        nearer
    }

    /// Forgets edges that were taken.
    pub fn forget_taken(&mut self, coverage: &Coverage) {
        self.nearest.retain(|edge, _| Objective::Edge(*edge).is_open(coverage));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::corpus::MemoryAccount;
    use alloy_primitives::U256;
    use bellwether_evm::{
        code::{ProgramId, Programs},
        evm::{Branch, Operator},
    };
    use bellwether_source::compile::Build;
    use std::sync::Arc;

    /// A run with one branch on `left < 10`.
    fn run(left: u64) -> Observation {
        let branch = Branch {
            program: ProgramId(0),
            pc: 1,
            taken: left < 10,
            operator: Operator::Less,
            negated: false,
            in_source: true,
            left: U256::from(left),
            right: U256::from(10),
        };
        Observation { branches: vec![branch], ..Observation::default() }
    }

    /// Coverage of no code: no edge is ever taken.
    fn coverage() -> Coverage {
        Coverage::new(Arc::new(Programs::of(&Build::default())), MemoryAccount::new())
    }

    #[test]
    fn run_is_closer_if_the_distance_loses_a_bit() {
        let (mut approach, coverage) = (Approach::default(), coverage());
        let nearer = [1_000, 900, 400, 500, 20, 20, 10].map(|left| approach.comes_nearer(&run(left), &coverage));
        assert_eq!(nearer, [false, false, true, false, true, false, true]);
    }

    #[test]
    fn compiler_generated_branches_are_ignored() {
        let (mut approach, coverage) = (Approach::default(), coverage());
        let generated = |left| {
            let mut run = run(left);
            run.branches[0].in_source = false;
            run
        };
        assert!(!approach.comes_nearer(&generated(1_000), &coverage));
        assert!(!approach.comes_nearer(&generated(11), &coverage));
    }
}
