//! Solves a call together with the steps before it.

use super::{
    operation::repair,
    path::Path,
    runner::{Runner, RunnerParts},
    step::KnownCall,
    trace::{Goal, Trace},
};
use crate::{
    input::{Field, Transaction},
    world::action::Action,
};

/// The nodes that the solver may evaluate for several calls. Heuristic.
const WORK: usize = 24_000;
/// The solver backs off from a goal by one step for this many misses in a row, and at most to this part of its work. Heuristics.
const MISSES_PER_STEP: usize = 16;
const MAX_BACK_OFF: usize = 16;

/// The work for a goal after these misses. A check that holds is missed for ever, but a few tries still get all of the work.
fn work_after(misses: usize) -> usize {
    let back_off = (1 + misses / MISSES_PER_STEP).min(MAX_BACK_OFF);
    if misses.is_multiple_of(back_off * back_off) { WORK } else { WORK / back_off }
}

/// Solves for a goal of the next call together with the last `count` steps, and repeats those with their new words.
/// Returns the solved call.
pub fn solve_with_earlier(
    runner: &mut impl Runner,
    count: usize,
    next: &Transaction,
    goal: Goal,
) -> Option<Transaction> {
    let steps = runner.steps();
    let steps = &steps[steps.len().saturating_sub(count)..];
    let mut calls = Vec::from_iter(steps.iter().map(|(_, step)| &step.call).chain([next]).cloned());
    if !runner.solves_sequences() || !calls.iter().all(|_| runner.pay_for_trace()) {
        return None;
    }
    let end = runner.position();
    let mut trace = Trace::with_state();
    for (index, before) in steps.iter().map(|(before, _)| before).chain([&end]).enumerate() {
        runner.go_to(before.clone());
        let RunnerParts { scope, executor, state, .. } = runner.parts();
        trace.run(scope, executor, state, Action::Call(&calls[index]), Some((index, &calls[index])));
    }
    trace.prepare(goal);
    let RunnerParts { generator, rng, guards, .. } = runner.parts();
    let misses = guards.misses_of(next.call, goal);
    let work = work_after(*misses);
    let is_solved = trace.solve(goal, &mut calls, generator, rng, work);
    *misses = if is_solved { 0 } else { *misses + 1 };
    if !is_solved && !trace.approach(goal, &mut calls, generator, rng, work) {
        return None;
    }

    let solved = calls.pop()?;
    let mut changed = steps.iter().zip(calls).skip_while(|((_, step), call)| step.call == *call).peekable();
    if let Some(((before, _), _)) = changed.peek() {
        runner.go_to(before.clone());
    }
    for ((_, step), call) in changed {
        let call = with_new_hashes(&runner.parts(), call);
        repeat_as(runner, step, call, &step.path, &[]);
    }
    Some(with_new_hashes(&runner.parts(), solved))
}

/// Makes a call in the place of a step, so that later steps refer to its results. Returns whether it got through.
pub fn repeat_as(runner: &mut impl Runner, step: &KnownCall, call: Transaction, path: &Path, pinned: &[Field]) -> bool {
    let Ok(run) = repair(runner, call, path, pinned) else { return false };
    runner.append(run);
    let RunnerParts { generator, guards, renaming, last_step, .. } = runner.parts();
    if let Some(last) = last_step.filter(|last| last.call.call == step.call.call) {
        renaming.learn(step, last, generator, guards);
    }
    true
}

/// The solver takes hashed ids for constants, but they change with the words that it has set.
fn with_new_hashes(parts: &RunnerParts<'_>, mut solved: Transaction) -> Transaction {
    let renamed = parts.renaming.apply(&solved, parts.generator, parts.guards);
    solved
        .replace_words(parts.scope.calls, |field, word| if word.bit_len() > 200 { renamed.word(field) } else { None });
    solved
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_goal_that_is_always_missed_gets_little_work_and_some_full_tries() {
        assert!((0..MISSES_PER_STEP).all(|misses| work_after(misses) == WORK));
        let late = Vec::from_iter((1_000..2_000).map(work_after));
        assert!(late.contains(&WORK) && late.iter().sum::<usize>() < late.len() * WORK / 10);
    }
}
