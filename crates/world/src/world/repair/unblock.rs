//! To [`unblock`] a call is to repair it, after the enablers that its guards need. An enabler may be blocked in turn.

use super::{
    blocked::Blocked,
    enablers::{self, Enabler},
    operation::repair,
    path::Path,
    runner::{Runner, RunnerParts},
};
use crate::input::{Choice, Field, Transaction, Type};
use alloy_primitives::U256;
use std::sync::Arc;

/// The most enablers before one call, apart from those that they need. Heuristic.
const MAX_ENABLERS: usize = 8;
/// The calls of one function that may leave a place as it was, before its other arguments are skipped. Heuristic.
const MAX_MISSES: usize = 2;

/// Appends a call after its enablers, which are nested at most `depth` deep.
///
/// # Errors
///
/// If the call stays blocked. The sequence is then as it was.
pub fn unblock<R: Runner>(
    runner: &mut R,
    call: &Transaction,
    pinned: &[Field],
    depth: u32,
) -> Result<(), Box<Blocked>> {
    let start = runner.position();
    let mut result = append_with_effect(runner, call, &Path::default(), pinned);
    for _ in 0..MAX_ENABLERS {
        let Err(blocked) = &mut result else { break };
        // The wait that it has gained so far may be wrong after an enabler.
        blocked.call.env = call.env;
        // Enablers that need no others come first.
        let Some(further) = (0..depth).find_map(|nesting| pass_guard(runner, blocked, pinned, nesting)) else { break };
        result = further;
    }
    if result.is_err() {
        runner.go_to(start);
    }
    result
}

/// Appends an enabler after which the call gets further, and returns the call's new result.
fn pass_guard<R: Runner>(
    runner: &mut R,
    blocked: &Blocked,
    pinned: &[Field],
    depth: u32,
) -> Option<Result<(), Box<Blocked>>> {
    let start = runner.position();
    let mut useless = Vec::new();
    for enabler in enablers::guess(runner.parts(), blocked) {
        let writer = (enabler.call.call, enabler.place.slot);
        if useless.iter().filter(|known| **known == writer).count() == MAX_MISSES {
            continue;
        }
        if changes_place(runner, &enabler, depth)? {
            match append_with_effect(runner, &blocked.call, &Path::default(), pinned) {
                Err(again) if again.length <= blocked.length => {}
                further => return Some(further),
            }
        } else {
            useless.push(writer);
        }
        runner.go_to(start.clone());
    }
    None
}

/// Appends an enabler, and returns whether it has changed its place. `None` once the budget is spent.
fn changes_place(runner: &mut impl Runner, enabler: &Enabler, depth: u32) -> Option<bool> {
    if runner.is_spent() {
        return None;
    }
    let before = enabler.place.value_in(runner.parts().state);
    let succeeded = unblock(runner, &enabler.call, &enabler.pinned, depth).is_ok();
    let RunnerParts { guards, state, .. } = runner.parts();
    let has_changed = enabler.place.value_in(state) != before;
    let score = guards.guessed_writers.entry((enabler.call.call, enabler.place.variable)).or_default();
    score.count_try();
    if has_changed {
        score.count_pass();
    } else if succeeded {
        // This says more than a revert.
        score.count_try();
    }
    Some(has_changed)
}

/// Repairs a call and appends it.
///
/// # Errors
///
/// If it is blocked. Repair gets past a missing balance or a full cap with an amount of zero, and then nothing happens.
/// Such a call counts as blocked at that guard.
pub fn append_with_effect(
    runner: &mut impl Runner,
    call: &Transaction,
    path: &Path,
    pinned: &[Field],
) -> Result<(), Box<Blocked>> {
    let start = runner.position();
    let previous = runner.parts().last_step.map(Arc::as_ptr);
    let run = repair(runner, call.clone(), path, pinned)?;
    runner.append(run);
    if runner.parts().last_step.map(Arc::as_ptr) == previous {
        return Ok(());
    }
    let zeroed = zeroed_amounts(&runner.parts(), call);
    if zeroed.is_empty() {
        return Ok(());
    }
    runner.go_to(start);
    let run = repair(runner, call.clone(), path, &[pinned, &zeroed].concat())?;
    runner.append(run);
    Ok(())
}

/// The amounts of a call that are zero in the last step, if that left most of its slots as they were.
fn zeroed_amounts(parts: &RunnerParts<'_>, call: &Transaction) -> Vec<Field> {
    let Some(step) = parts.last_step else { return Vec::new() };
    if step.call.call != call.call || step.idle_writes.len() < step.writes.len() {
        return Vec::new();
    }
    let mut zeroed = Vec::new();
    for Choice { field, word, ty } in call.choices(parts.scope.calls) {
        let is_amount = matches!(ty, Some(Type::Uint(_))) && !parts.guards.may_be_key(call.call, &field);
        if is_amount && !word.is_zero() && step.call.word(&field) == Some(U256::ZERO) {
            zeroed.push(field);
        }
    }
    zeroed
}
