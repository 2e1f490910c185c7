//! Finds the [`Limit`]s that a round of calls approaches at a steady pace.

use super::drive::advance;
use crate::fuzzer::{budget::TransactionBudget, context::Context};
use alloy_primitives::{U256, map::HashSet};
use bellwether_evm::{
    code::ProgramId,
    evm::{CheckResult, Edge, Executor, Observation, SlotWrite},
};
use bellwether_search::{corpus::State, search::KeepState};
use bellwether_world::input::{CallId, Transaction};
use std::sync::Arc;

/// Other stages reach a limit that is fewer rounds away. Heuristic.
const MIN_ROUNDS: usize = 4;

/// A point at which a loop may behave differently.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Limit {
    /// A branch flips, in a loop that ends with this function.
    Branch(CallId, Edge),
    /// The lowest byte of a counter wraps, at this `SSTORE`. No branch guards an unchecked `uint8` or a cast.
    Wrap(Option<(ProgramId, u32)>),
    /// A call of this function needs more gas than the chain allows.
    Gas(CallId),
}

/// The edges that calls took, each with the distance to its other side.
type Distances = Vec<(Edge, U256)>;

/// Three rounds that succeeded.
pub(super) struct Measured {
    function: CallId,
    /// The state after each round.
    states: [Arc<State>; 3],
    /// Each limit, with the further rounds that reach it.
    pub(super) limits: Vec<(Limit, usize)>,
    /// The hashes of the sets of edges that were taken.
    pub(super) edges: HashSet<u64>,
}

impl Measured {
    /// `None` if a call reverts, or no slot moves steadily.
    pub(super) fn of(
        cx: &mut Context,
        executor: &mut Executor,
        mut state: Arc<State>,
        round: &[Transaction],
        budget: &mut TransactionBudget<'_>,
    ) -> Option<Self> {
        let (mut states, mut runs) = ([(); 3].map(|()| state.clone()), <[Distances; 3]>::default());
        let (mut edges, mut writes) = (HashSet::default(), Vec::<SlotWrite>::new());
        for (after, run) in states.iter_mut().zip(&mut runs) {
            writes.clear();
            for call in round {
                state = try_call(cx, executor, &state, call, budget)?;
                run.extend(distances(executor.observation()));
                edges.insert(executor.observation().edges);
                writes.extend(&executor.observation().writes);
            }
            *after = state.clone();
        }
        let words = |write: &SlotWrite| states.each_ref().map(|it| it.snapshot.slot(write.address, write.slot));
        if !writes.iter().any(|write| is_steady(words(write))) {
            return None;
        }
        let limits =
            writes.iter().filter_map(|write| Some((Limit::Wrap(write.at), rounds_to_wrap(words(write))?))).collect();
        let mut measured = Self { function: round.last()?.call, states, limits, edges };
        measured.add_branches(&runs);
        Some(measured)
    }

    /// The state after the last round.
    pub(super) fn state(&self) -> &Arc<State> {
        &self.states[2]
    }

    /// Adds the limits in a call that is no part of the round.
    pub(super) fn add_probe(
        &mut self,
        cx: &mut Context,
        executor: &mut Executor,
        probe: &Transaction,
        budget: &mut TransactionBudget<'_>,
    ) {
        let (mut runs, mut gas_left) = (<[Distances; 3]>::default(), [U256::ZERO; 3]);
        for ((state, run), left) in self.states.iter().zip(&mut runs).zip(&mut gas_left) {
            try_call(cx, executor, state, probe, budget);
            *left = U256::from(executor.gas_cap().saturating_sub(cx.runner.cost.last));
            self.edges.insert(executor.observation().edges);
            let reads = executor.observation().reads.iter().map(|read| (read.address, read.slot));
            if budget.is_over() || !self.states[0].snapshot.differs_at(&self.state().snapshot, reads) {
                return;
            }
            run.extend(distances(executor.observation()));
        }
        self.add_branches(&runs);
        if executor.checks().iter().any(|check| matches!(check.result, CheckResult::Held { .. })) {
            // The first growth may include costs that are paid once.
            let [_, second, third] = gas_left;
            let rounds = (third < second).then(|| third.div_ceil(second - third).saturating_to());
            self.limits.extend(rounds.map(|rounds| (Limit::Gas(probe.call), rounds)));
        }
    }

    /// Aligns the runs from both ends, since a loop between them may grow with each round.
    fn add_branches(&mut self, runs: &[Distances; 3]) {
        let shortest = runs.iter().map(Vec::len).min().unwrap_or(0);
        let forward = (0..shortest).map(|at| runs.each_ref().map(|run| run[at]));
        let backward = (1..=shortest).map(|at| runs.each_ref().map(|run| run[run.len() - at]));
        for same in forward.chain(backward).filter(|[one, two, three]| one.0 == two.0 && two.0 == three.0) {
            let limit = Limit::Branch(self.function, same[0].0);
            if let Some(rounds) = rounds_to_zero(same.map(|(_, distance)| distance))
                && rounds >= MIN_ROUNDS
                && !self.limits.contains(&(limit, rounds))
            {
                self.limits.push((limit, rounds));
            }
        }
    }
}

/// The state after a call, which is judged only if it breaks an annotation.
fn try_call(
    cx: &mut Context,
    executor: &mut Executor,
    state: &Arc<State>,
    call: &Transaction,
    budget: &mut TransactionBudget<'_>,
) -> Option<Arc<State>> {
    let next = advance(cx, executor, state, call, budget);
    if !budget.is_over() && executor.checks().iter().any(|check| matches!(check.result, CheckResult::Broken { .. })) {
        cx.execute(executor, state, call.clone(), KeepState::IfNewPath, budget);
    }
    next
}

fn distances(observation: &Observation) -> impl Iterator<Item = (Edge, U256)> {
    observation.branches.iter().map(|branch| (Edge::of(branch), branch.cost()))
}

pub(super) fn is_steady([first, second, third]: [U256; 3]) -> bool {
    first != second && first.wrapping_sub(second) == second.wrapping_sub(third)
}

/// The further rounds in which a distance that falls steadily is used up.
fn rounds_to_zero(distances @ [_, second, third]: [U256; 3]) -> Option<usize> {
    (is_steady(distances) && third < second).then(|| third.div_ceil(second - third))?.try_into().ok()
}

/// The further rounds after which a byte that counts up by one is zero.
fn rounds_to_wrap(words: [U256; 3]) -> Option<usize> {
    let mut bytes = (0..32).map(|at| words.map(|word| usize::from(word.byte(at))));
    bytes.find(|[first, second, third]| first + 1 == *second && second + 1 == *third).map(|[.., third]| 256 - third)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn the_predicted_round_is_the_first_at_the_limit(left in 1_usize..1 << 20, step in 1_usize..1 << 10) {
            let rounds = rounds_to_zero([left + 2 * step, left + step, left].map(U256::from)).unwrap();
            prop_assert!(rounds * step >= left && (rounds - 1) * step < left);
        }
    }

    #[test]
    fn a_distance_that_stays_grows_or_slows_has_no_limit() {
        for distances in [[5_u8, 5, 5], [5, 6, 7], [40, 20, 10]] {
            assert_eq!(rounds_to_zero(distances.map(U256::from)), None);
        }
    }
}
