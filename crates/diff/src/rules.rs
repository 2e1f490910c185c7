//! Finds a rule about sums or assets that holds on the baseline, and that a change breaks.

use super::{
    effects::Effects,
    lockstep::{Lockstep, PairedCall, Prefixes},
};
use bellwether_oracle::experiment::{AccountingLayout, Balances, Movement, Rule};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::Sequence,
};
use std::sync::Arc;

/// The most other sequences that try to refute a rule on the baseline. Heuristic.
const MAX_REFUTERS: usize = 64;

/// An accounting rule that holds on the baseline throughout `steps` and `others`, but is false after `steps` on the
/// current build. The steps must have recorded hash preimages.
pub(super) fn broken(lockstep: &mut Lockstep<'_>, steps: &[Arc<PairedCall>], others: &[Sequence]) -> Option<Rule> {
    let (builds, harness) = (lockstep.builds, &**lockstep.harness);
    let replaced =
        builds.baseline.contracts.get(&harness.contract).filter(|_| harness.kind() == HarnessKind::Contract)?;
    let account = harness.calls.main().address;
    let old = AccountingLayout::of(&builds.baseline.build, replaced.old_id, account)?;
    let new = AccountingLayout::of(&builds.build, harness.contract, account)?;
    let (before, after) = (values(harness, &old, steps, 0)?, values(harness, &new, steps, 1)?.pop()?);
    let mut rules = Vec::from_iter(before.iter().flat_map(Movement::rules).filter(|rule| new.has(rule)));
    rules.retain(|rule| !rule.holds(&after) && before.iter().all(|it| rule.holds(it)));
    for sequence in others.iter().take(MAX_REFUTERS) {
        rules.first()?;
        lockstep.name_slots(true);
        let steps = lockstep.run(&lockstep.comparable(sequence), &mut Prefixes::default());
        lockstep.name_slots(false);
        let seen = values(harness, &old, &steps, 0).unwrap_or_default();
        rules.retain(|rule| seen.iter().all(|it| rule.holds(it)));
    }
    rules.into_iter().next()
}

/// The values after each step on one side; `None` if the last step wrote a slot of an unknown variable.
fn values(
    harness: &Harness,
    accounting: &AccountingLayout,
    steps: &[Arc<PairedCall>],
    side: usize,
) -> Option<Vec<Movement>> {
    let (mut balances, mut total, mut is_known) = (Balances::default(), Movement::default(), false);
    let values = Vec::from_iter(steps.iter().map(|step| {
        let Effects { before, after, outcome, preimages, .. } = &step.sides[side];
        let ledger = balances.ledger(harness, before, after, &outcome.logs);
        let (movement, is_complete) = accounting.movement(harness, [before, after], preimages, &ledger);
        is_known = is_complete;
        total.merge(&movement);
        total.clone()
    }));
    is_known.then_some(values)
}
