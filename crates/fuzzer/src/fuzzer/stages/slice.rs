//! Searches the slice of a check: the functions that write what it reads, with its keys, and the choices of the setup behind
//! them. Other functions are called only where a guard needs them, so the size of a contract does not dilute the search.

use super::{reach::claim_for_checks, scheduler::Claim, stage::Stage};
use crate::fuzzer::{
    budget::TransactionBudget,
    chain::{Chain, Demand},
    context::Context,
    feedbacks::examples::Example,
    goals::evaluations::Evaluation,
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::Executor;
use bellwether_search::corpus::State;
use bellwether_world::{
    harness::HarnessKind,
    input::{CallId, EnvStep},
    world::repair::{Goal, Path, Place},
};
use rand::{
    RngExt,
    seq::{IndexedRandom, IteratorRandom},
};
use std::{collections::BTreeSet, sync::Arc};

/// The most writers that one attempt adds. Heuristic.
const MAX_WRITERS: u32 = 3;
/// The calls that evaluate the check after each writer. Heuristic.
const EVALUATIONS: u32 = 3;
/// How much likelier a writer of the check's own variables is than one of those that only its function reads. Heuristic.
const CHECKED_WEIGHT: u32 = 4;
/// The writers that a user tries from inside one call. Heuristic.
const REENTRIES: u32 = 2;
/// One in this many successful calls is repeated, and at most this often. Heuristics.
const REPEAT_INTERVAL: u32 = 12;
const MAX_REPEATS: usize = 32;

pub(super) struct Slice;

impl Stage for Slice {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        claim_for_checks(cx).when(!cx.goals.evaluations.is_empty())
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        if let Some(evaluation) = cx.goals.evaluations.pick(&mut cx.rng) {
            explore(&mut Chain::new(cx, executor, budget, evaluation.state.clone()), &evaluation);
        }
    }
}

/// Changes the history of an evaluation, from whose state the chain starts, and evaluates the check again.
fn explore(chain: &mut Chain<'_, '_>, evaluation: &Evaluation) {
    if chain.cx.rng.random() {
        chain.move_to_repaired_setup();
    }
    match chain.cx.rng.random_range(0..8_u32) {
        0 if chain.change_setup(&evaluation.call, &evaluation.reads, Goal::LastCheck).is_some() => {
            evaluate(chain, evaluation);
        }
        1 => {
            chain.leave_test_steps();
            let later = chain.rewind();
            call_writer(chain, evaluation);
            chain.repeat_all(&later);
            evaluate(chain, evaluation);
        }
        2 => {
            // Without its waits, the sequence may stay in an earlier phase.
            let steps = chain.rewind_by(chain.state.depth);
            chain.keeps_delays = false;
            chain.repeat_all(&steps);
            evaluate(chain, evaluation);
        }
        3..6 => chain.end_with(&evaluation.call),
        _ => {}
    }
    for _ in 0..chain.cx.rng.random_range(1..=MAX_WRITERS) {
        if call_writer(chain, evaluation) {
            evaluate(chain, evaluation);
        }
    }
}

/// A known call that writes something which the evaluation has read, and that place.
fn pick_writer<'e>(chain: &mut Chain<'_, '_>, evaluation: &'e Evaluation) -> Option<(Example, &'e Place)> {
    let Context { feedbacks, goals, generator, rng, .. } = &mut *chain.cx;
    let (examples, frontier) = (&feedbacks.examples, &goals.frontier);
    // Most functions read the owner and the addresses of dependencies, and few checks depend on those.
    let mut reads = Vec::from_iter(&evaluation.reads);
    if rng.random_ratio(7, 8) {
        reads.retain(|place| {
            let account = Address::from_word(place.value_in(&evaluation.state.snapshot).into());
            let is_wiring =
                place.keys.is_empty() && (account == evaluation.call.sender || generator.calls.at(account).is_some());
            !is_wiring
                || examples.writers(place.variable).iter().any(|writer| frontier.checked_functions.contains(writer))
        });
    }
    // The function is drawn first, so that it does not matter how many of the variables it writes.
    let functions = BTreeSet::from_iter(reads.iter().flat_map(|place| examples.writers(place.variable)));
    let weight = |function: &&CallId| {
        examples.reliability(**function)
            * if frontier.checked_functions.contains(function) { CHECKED_WEIGHT } else { 1 }
    };
    let function = **Vec::from_iter(functions).choose_weighted(rng, weight).ok()?;
    let written = reads.into_iter().filter(|place| examples.writers(place.variable).contains(&function));
    let place = written.choose(rng)?;
    Some((examples.write_of(function, place.variable, rng)?, place))
}

fn call_writer(chain: &mut Chain<'_, '_>, evaluation: &Evaluation) -> bool {
    let Some((writer, place)) = pick_writer(chain, evaluation) else { return false };
    let distance = place.value_in(&chain.state.snapshot).max(U256::ONE);
    if chain.change_by(&writer, Demand { place, reader: &evaluation.call, distance }, 1) {
        return true;
    }
    // The writer may need another setup, or a long history.
    let crosses_over = !writer.after.is_impossible && chain.cx.rng.random();
    if crosses_over {
        chain.state = writer.after;
    }
    crosses_over
}

/// Repeats the call, and some variants of it. Mostly the chain then goes on from the state before them.
fn evaluate(chain: &mut Chain<'_, '_>, evaluation: &Evaluation) {
    let before = chain.state.clone();
    let mut call = chain.renaming.apply(&evaluation.call, &chain.cx.generator, &chain.cx.feedbacks.guards);
    if !chain.keeps_delays {
        call.env = EnvStep::default();
    }
    for _ in 0..EVALUATIONS {
        chain.state = before.clone();
        let has_succeeded = chain.call(call.clone(), &Path::default(), &[]).is_ok();
        if has_succeeded && chain.cx.session.harness.kind() == HarnessKind::Contract {
            abuse_last_step(chain, &before, evaluation);
        }
        if chain.cx.rng.random() || !chain.vary_account(&mut call) {
            chain.vary(&mut call);
        }
    }
    if chain.cx.rng.random_ratio(2, 3) {
        chain.state = before;
    }
}

/// Re-enters the call that has just evaluated the check, or repeats it. No distance leads to either: a claim that can be made
/// twice looks like any other until the sum passes its limit.
fn abuse_last_step(chain: &mut Chain<'_, '_>, before: &Arc<State>, evaluation: &Evaluation) {
    let after = chain.state.clone();
    let Some((_, step)) = after.own_step() else { return };
    let call = &step.call;
    if Arc::ptr_eq(before, &after) || !call.is_plain() {
        return;
    }
    if let Some(user) = chain.called_user() {
        chain.state = before.clone();
        for _ in 0..REENTRIES {
            if let Some((writer, place)) = pick_writer(chain, evaluation) {
                chain.reenter(user, &writer, Demand { place, reader: call, distance: U256::ONE });
            }
        }
        chain.state = after.clone();
    }
    if chain.cx.rng.random_ratio(1, REPEAT_INTERVAL) {
        chain.repeat_last_step(MAX_REPEATS);
        chain.state = after;
    }
}
