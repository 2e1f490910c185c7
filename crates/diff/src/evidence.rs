//! [`Evidence`] is what the calls that ran one edit have shown of the conditions that it changes.

use super::{
    conditions::{Condition, ConditionId},
    needs::{Matched, Need, is_ordered},
};
use alloy_primitives::U256;
use std::collections::{BTreeMap, BTreeSet};

/// The distinct distances that are kept for each outcome, and from which a stride is believed. Heuristic.
const SAMPLES: usize = 8;
/// The most edited conditions of a call that are checked for disagreement, which takes quadratic time.
const MAX_PAIRED: usize = 16;

#[derive(Debug, Default)]
pub(super) struct Evidence {
    conditions: BTreeMap<ConditionId, Seen>,
    /// The outcomes that an old and a new condition had in the same call.
    pairs: BTreeMap<[ConditionId; 2], BTreeSet<[bool; 2]>>,
}

impl Evidence {
    /// Records a call. `is_kept` says whether the edited code ran without being rolled back.
    pub(super) fn record<'a>(&mut self, all: &[Condition], call: impl Iterator<Item = &'a Matched>, is_kept: bool) {
        let mut edited = BTreeMap::new();
        for Matched { condition, branch, need } in call {
            let seen = self.conditions.entry(*condition).or_default();
            seen.need = seen.need.max(*need);
            let distance = if is_ordered(branch) { branch.cost() } else { U256::ONE };
            seen.outcomes[usize::from(branch.taken)].add(distance, is_kept);
            if is_kept && all[*condition].edit.is_some() && edited.len() < MAX_PAIRED {
                edited.entry(*condition).or_insert(branch);
            }
        }
        let side = |in_baseline| edited.iter().filter(move |(id, _)| all[**id].in_baseline == in_baseline);
        for ((old, before), (new, after)) in side(true).flat_map(|old| side(false).map(move |new| (old, new))) {
            if [before.left, before.right].iter().any(|it| [after.left, after.right].contains(it)) {
                self.pairs.entry([*old, *new]).or_default().insert([before.taken, after.taken]);
            }
        }
    }

    pub(super) fn merge(&mut self, more: Self) {
        for (id, more) in more.conditions {
            let seen = self.conditions.entry(id).or_default();
            seen.need = seen.need.max(more.need);
            for (own, more) in seen.outcomes.iter_mut().zip(more.outcomes) {
                more.nearest.into_iter().for_each(|distance| own.add(distance, more.is_kept));
            }
        }
        more.pairs.into_iter().for_each(|(pair, outcomes)| self.pairs.entry(pair).or_default().extend(outcomes));
    }

    pub(super) fn has_evaluated(&self, id: ConditionId) -> bool {
        self.conditions.contains_key(&id)
    }

    /// A condition that lacks evidence, and what it lacks. Those of the current build come first.
    pub(super) fn lacking<'a>(&self, all: &'a [Condition]) -> Option<(&'a Condition, Need)> {
        let lacking = self.conditions.iter().filter_map(|(id, seen)| match seen.need {
            Need::Nothing => None,
            _ if seen.outcomes.iter().any(|outcome| outcome.nearest.is_empty()) => Some((&all[*id], Need::Outcomes)),
            Need::Boundary if !seen.meets_boundary() && !self.has_disagreed(*id, all) => {
                Some((&all[*id], Need::Boundary))
            }
            _ => None,
        });
        lacking.min_by_key(|(it, need)| (it.in_baseline, it.line, *need))
    }

    /// Whether a condition disagreed with its counterpart. That is known only if one boundary moved on each build.
    fn has_disagreed(&self, id: ConditionId, all: &[Condition]) -> bool {
        let moved = self.conditions.iter().filter(|(_, seen)| seen.need == Need::Boundary).map(|(other, _)| *other);
        let moved = Vec::from_iter(moved.filter(|other| all[*other].is_branch == all[id].is_branch));
        // Conditions that are equivalent, or each other's negation, have two combinations of outcomes.
        self.pairs.get(&moved[..]).is_some_and(|outcomes| outcomes.len() > 2)
    }
}

/// The evaluations of one condition.
#[derive(Debug, Default)]
struct Seen {
    need: Need,
    outcomes: [Distances; 2],
}

impl Seen {
    /// Whether the operands took neighbouring values with different outcomes. Those of `2 * a > b * 4` are 2 apart.
    fn meets_boundary(&self) -> bool {
        let [Some(one), Some(other)] = self.outcomes.each_ref().map(|it| it.nearest.first()) else { return false };
        let stride = one.saturating_add(*other).saturating_sub(U256::ONE).max(U256::ONE);
        let is_regular =
            |it: &Distances| it.nearest.iter().all(|distance| ((*distance - it.nearest[0]) % stride).is_zero());
        stride == U256::ONE
            || self.outcomes.iter().any(|outcome| outcome.nearest.len() == SAMPLES)
                && self.outcomes.iter().all(is_regular)
    }
}

/// How far the evaluations with one outcome were from flipping.
#[derive(Debug, Default)]
struct Distances {
    /// The smallest distances, in order.
    nearest: Vec<U256>,
    /// A revert hides a difference, so reverted calls count only for an outcome that always reverts.
    is_kept: bool,
}

impl Distances {
    fn add(&mut self, distance: U256, is_kept: bool) {
        if is_kept && !self.is_kept {
            *self = Self { nearest: Vec::new(), is_kept };
        }
        if is_kept == self.is_kept
            && let Err(at @ 0..SAMPLES) = self.nearest.binary_search(&distance)
        {
            self.nearest.insert(at, distance);
            self.nearest.truncate(SAMPLES);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// The evaluations of `value < 100`, each with whether its call was kept.
    fn seen(calls: impl IntoIterator<Item = (u32, bool)>) -> Seen {
        let mut seen = Seen::default();
        for (value, is_kept) in calls {
            let distance = if value < 100 { 100 - value } else { value - 99 };
            seen.outcomes[usize::from(value < 100)].add(U256::from(distance), is_kept);
        }
        seen
    }

    #[test]
    fn a_reverted_call_counts_only_for_an_outcome_that_always_reverts() {
        assert!(seen([(99, true), (100, false)]).meets_boundary());
        assert!(!seen([(99, true), (100, false), (150, true)]).meets_boundary());
    }

    proptest! {
        #[test]
        fn a_boundary_needs_both_neighbours_in_any_order(
            stride in 1..10_u32,
            steps in Just(Vec::from_iter(0..200_u32)).prop_shuffle(),
        ) {
            let without = |gap| seen(steps.iter().filter(|step| **step != gap).map(|step| (step * stride, true))).meets_boundary();
            prop_assert!(without(0) && !without(99 / stride) && !without(99 / stride + 1));
        }
    }
}
