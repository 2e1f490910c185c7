//! Finds arguments for a constructor or an initializer that only one build accepts. The search of calls keeps the planned setup, so it
//! never sees a changed check there.

use super::{
    change::ChangeKind,
    lockstep::{Lockstep, PairedCall, Prefixes},
};
use alloy_primitives::U256;
use bellwether_world::input::{Field, Sequence, Setup};
use std::{collections::BTreeSet, sync::Arc};

/// The most words of one step that are varied. Heuristic.
const MAX_WORDS: usize = 16;

/// A setup that ends with a step which succeeds on one build only, and that step.
pub(super) fn differing(lockstep: &mut Lockstep<'_>, stop: &dyn Fn() -> bool) -> Option<(Sequence, Arc<PairedCall>)> {
    let (harness, prefixes) = (lockstep.harness, &mut Prefixes::default());
    let planned = lockstep.run(&Sequence { setup: harness.setup.clone(), transactions: Vec::new() }, prefixes);
    for (at, step) in planned.iter().enumerate().filter(|(_, step)| !step.edits.is_empty()) {
        let Some(setup) = Setup::new(harness.setup.steps()[..=at].to_vec()).filter(|it| it.main().is_some()) else {
            continue;
        };
        let calls = setup.as_calls();
        let mut words = calls[at].words(&harness.calls);
        words.retain(|(field, _)| matches!(field, Field::Argument { .. }));
        words.truncate(MAX_WORDS);
        // A check compares an argument with a constant or another argument, so the operands of the branches are the boundaries.
        let operands = step.branches.iter().flatten().flat_map(|it| [it.left, it.right]);
        let bounds = BTreeSet::from_iter(operands.chain(words.iter().map(|(_, word)| *word)).chain([U256::ZERO]));
        let values =
            bounds.iter().flat_map(|bound| [*bound, bound.wrapping_add(U256::ONE), bound.wrapping_sub(U256::ONE)]);
        for (value, (field, _)) in
            values.flat_map(|value| words.iter().map(move |word| (value, word))).take_while(|_| !stop())
        {
            let mut calls = calls.clone();
            let function = harness.calls.function(calls[at].call);
            if !calls[at].set_word(function, field, value) {
                continue;
            }
            let sequence = Sequence { setup: setup.with_words_of(&calls), transactions: Vec::new() };
            let last = lockstep.run(&sequence, prefixes).get(at).cloned();
            if let Some(last) =
                last.filter(|it| matches!(it.kinds[..], [ChangeKind::NowSucceeds | ChangeKind::NowReverts]))
            {
                return Some((sequence, last));
            }
        }
    }
    None
}
