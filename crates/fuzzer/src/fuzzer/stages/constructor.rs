//! Solves for the arguments with which the main constructor takes its uncovered branches.

use crate::fuzzer::{
    budget::TransactionBudget,
    context::Context,
    deployments::{keep_root, try_setup},
    setup_variants::has_choice,
};
use bellwether_evm::evm::{Edge, Executor};
use bellwether_search::corpus::{Objective, State};
use bellwether_world::{
    harness::Action,
    input::Setup,
    world::repair::{Goal, Trace},
};
use std::sync::Arc;

/// The most deployments with solved arguments. Heuristic.
const MAX_DEPLOYMENTS: usize = 16;
/// The nodes that the solver may evaluate for one branch. Heuristic.
const WORK: usize = 16_000;

pub(super) fn solve_constructor(
    cx: &mut Context,
    executor: &mut Executor,
    budget: &TransactionBudget<'_>,
) -> Option<()> {
    let session = cx.session.clone();
    let harness = &session.harness;
    if !has_choice(harness) || !session.settings.techniques.prediction {
        return None;
    }
    let first = cx.store.roots.first()?.setup.clone();
    let main = first.main_index()?;
    let mut before = harness.world.genesis.clone();
    for step in &first.steps()[..main] {
        before = harness.world.act(executor, &harness.calls, Action::of(step), &before).1;
    }
    let (mut untraced, mut left) = (vec![Setup::clone(&first)], MAX_DEPLOYMENTS);
    while let Some(setup) = untraced.pop().filter(|_| !budget.is_stopped()) {
        let (mut trace, calls) = (Trace::default(), setup.as_calls());
        trace.run(harness.scope(), executor, &before, Action::of(&setup.steps()[main]), Some((main, &calls[main])));
        let mut missed = Vec::from_iter(
            executor
                .observation()
                .branches
                .iter()
                .filter(|branch| branch.in_source)
                .map(|branch| Edge::of(branch).other()),
        );
        missed.sort_by_key(|edge| edge.number());
        missed.dedup();
        for edge in missed {
            let (mut solved, is_open) = (calls.clone(), || Objective::Edge(edge).is_open(&session.coverage));
            if !is_open() || !trace.solve(Goal::Edge(edge), &mut solved, &cx.generator, &mut cx.rng, WORK) {
                continue;
            }
            left = left.checked_sub(1)?;
            let solved = setup.with_words_of(&solved);
            match try_setup(cx, executor, &solved).1 {
                Some(snapshot) if !is_open() => {
                    keep_root(cx, Arc::new(State::root(snapshot, solved.clone(), &session.meter)));
                    untraced.push(solved);
                }
                Some(_) => {}
                // The oracles judge only the last step of a setup.
                None => drop(try_setup(cx, executor, &Setup::new(solved.steps()[..=main].to_vec())?)),
            }
        }
    }
    Some(())
}
