//! Decides which conditions an edit changes, by matching the evaluations of one call on both builds.
//!
//! Two evaluations match if they are equally far from flipping. That distance is the same for `a > 5`, `5 < a`, `a >= 6` and
//! `!(a <= 5)`. It differs if the boundary moved, whether through the operator, a constant or an earlier computation.

use super::conditions::{Condition, ConditionId, Evaluation, Origin};
use alloy_primitives::{U256, map::HashSet};
use bellwether_evm::evm::{Branch, Operator};

/// What has to be seen of a condition before its edit can have "no difference".
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Need {
    /// The edit does not affect it.
    #[default]
    Nothing,
    /// Both outcomes: it was rewritten, with the same boundary.
    Outcomes,
    /// Both sides of its boundary, which only one build has.
    Boundary,
}

/// An evaluation, with the need that it reveals.
#[derive(Debug, Clone, Copy)]
pub(super) struct Matched {
    pub(super) condition: ConditionId,
    pub(super) branch: Branch,
    pub(super) need: Need,
}

/// What matching has to know of a call.
pub(super) struct Matcher<'a> {
    pub(super) conditions: &'a [Condition],
    pub(super) succeeded: bool,
    /// Whether a constant may have changed. Otherwise, other operands in unchanged assembly are taken for memory addresses.
    pub(super) has_global_edit: bool,
    /// The size of each replaced contract on both builds, which any edit changes.
    pub(super) code_sizes: &'a [[U256; 2]],
}

impl Matcher<'_> {
    /// The evaluations of the baseline, then those of the current build.
    pub(super) fn run(&self, sides: &[Vec<Evaluation>; 2]) -> Vec<Matched> {
        let mut matched = [0, 1].map(|side| self.by_text(side, sides));
        let open =
            matched.each_ref().map(|all| Vec::from_iter(all.iter().filter(|it| it.need == Need::Boundary).copied()));
        let is_inequality = |it: &Matched| !self.conditions[it.condition].is_branch && is_ordered(&it.branch);
        let inequalities = open.each_ref().map(|all| Vec::from_iter(all.iter().filter(|it| is_inequality(it))));
        for (side, all) in matched.iter_mut().enumerate() {
            let costs: HashSet<U256> = open[1 - side].iter().map(|it| it.branch.cost()).collect();
            let mut in_order = inequalities[1 - side].iter().filter(|_| inequalities[0].len() == inequalities[1].len());
            for it in all.iter_mut().filter(|it| it.need == Need::Boundary) {
                let (cost, partner) = (it.branch.cost(), if is_inequality(it) { in_order.next() } else { None });
                if partner.map_or(costs.contains(&cost), |partner| partner.branch.cost() == cost) {
                    it.need = Need::Outcomes;
                }
            }
        }
        matched.concat()
    }

    /// Matches one side with the evaluations of the same text on the other. Those that remain need their boundary.
    fn by_text(&self, side: usize, sides: &[Vec<Evaluation>; 2]) -> Vec<Matched> {
        let others = sides[1 - side].iter().map(|(id, branch)| (&self.conditions[*id], branch));
        let keys: HashSet<usize> = others.clone().map(|(it, _)| it.key).collect();
        let costs: HashSet<_> = others.map(|(it, branch)| (it.key, branch.cost(), it.edit.is_some())).collect();
        let need = |condition: &Condition, branch: &Branch| {
            let has = |cost, is_edited| costs.contains(&(condition.key, cost, is_edited));
            let cost = branch.cost();
            if condition.origin == Origin::Compiler {
                return if has(cost, true) { Need::Nothing } else { Need::Outcomes };
            }
            if condition.edit.is_some() {
                return if has(cost, false) { Need::Outcomes } else { Need::Boundary };
            }
            let is_same = if keys.contains(&condition.key) {
                has(cost, false)
                    || has(cost, true)
                    || condition.origin == Origin::Assembly && !self.has_global_edit
                    || self.code_sizes.iter().any(|sizes| sizes[side] == cost && has(sizes[1 - side], false))
            } else {
                // After checks were reordered, a reverting call ends earlier on one build.
                !self.succeeded
            };
            if is_same { Need::Nothing } else { Need::Boundary }
        };
        let matched = |&(condition, branch): &Evaluation| Matched {
            condition,
            branch,
            need: need(&self.conditions[condition], &branch),
        };
        sides[side].iter().map(matched).collect()
    }
}

/// Whether a branch tests an inequality. The two sides of any other condition are its two outcomes.
pub(super) fn is_ordered(branch: &Branch) -> bool {
    !matches!(branch.operator, Operator::Equal | Operator::Differ)
}
