//! Searches the slice of a check: the functions that write what it reads, with its keys, and the choices of the setup behind
//! them. Other functions are called only where a guard needs them, so the size of a contract does not dilute the search.

use super::{reach::claim_for_checks, scheduler::Claim, stage::Stage};
use crate::fuzzer::{
    budget::TransactionBudget,
    chain::{Chain, Demand},
    context::Context,
    goals::evaluations::Evaluation,
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::Executor;
use bellwether_world::{
    input::{CallId, EnvStep},
    world::repair::{Goal, Path},
};
use rand::{
    RngExt,
    seq::{IndexedRandom, IteratorRandom},
};
use std::collections::BTreeSet;

/// The most writers that one attempt adds. Heuristic.
const MAX_WRITERS: u32 = 3;
/// The calls that evaluate the check after each writer. Heuristic.
const EVALUATIONS: u32 = 3;
/// How much likelier a writer of the check's own variables is than one of those that only its function reads. Heuristic.
const CHECKED_WEIGHT: u32 = 4;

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

fn call_writer(chain: &mut Chain<'_, '_>, evaluation: &Evaluation) -> bool {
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
    let Ok(&&function) = Vec::from_iter(functions).choose_weighted(rng, weight) else { return false };
    let written = reads.into_iter().filter(|place| examples.writers(place.variable).contains(&function));
    let Some(place) = written.choose(rng) else { return false };
    let Some(writer) = examples.write_of(function, place.variable, rng) else { return false };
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
        let _ = chain.call(call.clone(), &Path::default(), &[]);
        if chain.cx.rng.random() || !chain.vary_account(&mut call) {
            chain.vary(&mut call);
        }
    }
    if chain.cx.rng.random_ratio(2, 3) {
        chain.state = before;
    }
}
