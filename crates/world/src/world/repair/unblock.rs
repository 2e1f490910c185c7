//! To [`unblock`] a call is to repair it, after calls that change the storage behind its guards. Those enablers may be
//! blocked in turn (demand-driven sequences, HARVEY §V).

use super::{
    blocked::Blocked,
    joint::solve_with_earlier,
    operation::repair,
    path::Path,
    runner::{Runner, RunnerParts},
    trace::Goal,
};
use crate::input::{Choice, EnvStep, Field, Transaction, Type};
use alloy_primitives::{Address, U256};
use rand::{RngExt, seq::IteratorRandom};
use std::sync::Arc;

/// The most enablers before one call, apart from those that they need. Heuristic.
const MAX_ENABLERS: usize = 8;
/// The most enablers that are solved together with the call. Heuristic.
const MAX_SOLVED: usize = 3;

/// A call that should get through.
#[derive(Debug, Clone, Copy)]
pub struct Request<'a> {
    pub call: &'a Transaction,
    pub path: &'a Path,
    /// The fields that repair must keep.
    pub pinned: &'a [Field],
    /// How deep enablers may be nested. With zero, the call gets none.
    pub depth: u32,
}

/// Where the enablers of one request come from: the fuzzer's corpus, or [`Guesses`](super::Guesses).
pub trait EnablerSource<R>: Default {
    /// Appends the next enabler, and returns the call to try after it. `None` if there is none left.
    fn append_next(&mut self, runner: &mut R, blocked: &Blocked, request: Request<'_>) -> Option<Transaction>;

    /// Learns whether the last enabler has brought the call further.
    fn record(&mut self, runner: &mut R, has_helped: bool);

    /// Whether the last enabler stays, although the call is blocked `again`.
    fn keeps(&mut self, runner: &mut R, blocked: &Blocked, again: &Blocked) -> bool;
}

/// Appends a call after the enablers that it needs.
///
/// # Errors
///
/// If the call stays blocked. The sequence is then as it was.
pub fn unblock<S: EnablerSource<R>, R: Runner>(runner: &mut R, request: Request<'_>) -> Result<(), Box<Blocked>> {
    let start = runner.position();
    let mut result = append_with_effect(runner, request.call, request.path, request.pinned);
    if request.depth > 0 {
        result = result.or_else(|blocked| enable::<S, R>(runner, blocked, request));
    }
    if result.is_err() {
        runner.go_to(start);
    }
    result
}

fn enable<S: EnablerSource<R>, R: Runner>(
    runner: &mut R,
    mut blocked: Box<Blocked>,
    request: Request<'_>,
) -> Result<(), Box<Blocked>> {
    let mut source = S::default();
    let start_length = runner.steps().len();
    let mut solved_enablers = Vec::new();
    let mut has_come_nearer = false;
    let mut kept = 0;
    while kept < MAX_ENABLERS && !runner.is_spent() {
        // The wait that it has gained so far may be wrong after an enabler.
        blocked.call.env = request.call.env;
        if with_other_sender::<S, R>(runner, &blocked, request) {
            return Ok(());
        }

        let before = runner.position();
        let next = if has_come_nearer && repeat_last_step::<S, R>(runner, request.depth - 1) {
            Some(blocked.call.clone())
        } else {
            source.append_next(runner, &blocked, request)
        };
        let Some(call) = next else { break };
        let result = append_with_effect(runner, &call, request.path, request.pinned);
        source.record(runner, result.as_ref().err().is_none_or(|again| again.is_further_than(&blocked)));
        let Err(mut again) = result else { return Ok(()) };

        let enabler = runner.parts().last_step.map(|step| step.call.call);
        if again.guard == blocked.guard && !solved_enablers.contains(&enabler) {
            solved_enablers.push(enabler);
            let count = runner.steps().len().saturating_sub(start_length).min(MAX_SOLVED);
            if let Some(solved) = solve_with_earlier(runner, count, &again.call, Goal::LastCheck) {
                match append_with_effect(runner, &solved, request.path, request.pinned) {
                    Ok(()) => return Ok(()),
                    Err(still) => again = still,
                }
            }
        }

        has_come_nearer = false;
        if source.keeps(runner, &blocked, &again) {
            has_come_nearer = again.is_much_nearer_than(&blocked);
            blocked = again;
            kept += 1;
        } else {
            runner.go_to(before);
        }
    }
    Err(blocked)
}

/// The sender may have used up its turn, and another one may first need a role or a balance.
fn with_other_sender<S: EnablerSource<R>, R: Runner>(runner: &mut R, blocked: &Blocked, request: Request<'_>) -> bool {
    let RunnerParts { state, rng, .. } = runner.parts();
    let is_used_up = blocked.keys.contains(&Field::Sender)
        && blocked.places.first().is_some_and(|place| !place.value_in(state).is_zero());
    if !is_used_up || request.pinned.contains(&Field::Sender) || rng.random() {
        return false;
    }
    let Some(sender) = other_sender(runner.parts(), &blocked.call) else { return false };
    let call = &Transaction { sender, ..blocked.call.clone() };
    let pinned = &[request.pinned, &blocked.keys].concat();
    unblock::<S, R>(runner, Request { call, path: &Path::default(), pinned, ..request }).is_ok()
}

/// Repeats the last step with the same arguments, if need be from another account, as a quorum takes.
fn repeat_last_step<S: EnablerSource<R>, R: Runner>(runner: &mut R, depth: u32) -> bool {
    let Some(step) = runner.parts().last_step.cloned() else { return false };
    let call = Transaction { env: EnvStep::default(), ..step.call.clone() };
    let mut pinned = call.argument_fields(runner.parts().scope.calls);
    let Err(blocked) = append_with_effect(runner, &call, &step.path, &pinned) else { return true };
    if !blocked.keys.contains(&Field::Sender) {
        return false;
    }
    let Some(sender) = other_sender(runner.parts(), &call) else { return false };
    pinned.push(Field::Sender);
    let call = &Transaction { sender, ..call };
    unblock::<S, R>(runner, Request { call, path: &Path::default(), pinned: &pinned, depth }).is_ok()
}

/// Another sender for a call, if possible one that has not called its function lately.
fn other_sender(parts: RunnerParts<'_>, call: &Transaction) -> Option<Address> {
    let RunnerParts { generator, rng, last_step, .. } = parts;
    let recent = last_step.iter().flat_map(|last| last.history()).take(MAX_ENABLERS);
    let used = Vec::from_iter(recent.filter(|step| step.call.call == call.call).map(|step| step.call.sender));
    let others = generator.senders.iter().copied().filter(|sender| *sender != call.sender);
    others.clone().filter(|sender| !used.contains(sender)).choose(rng).or_else(|| others.choose(rng))
}

/// Repairs a call and appends it.
///
/// # Errors
///
/// If it is blocked. Repair gets past a missing balance or a full cap with an amount of zero, and then nothing happens.
/// Such a call counts as blocked at that guard.
fn append_with_effect(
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
