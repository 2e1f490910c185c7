//! Replays the calls of one of the project's tests, and fuzzes onward from where they lead.

use super::stage::Stage;
use crate::{
    corpus::State,
    evm::{Executor, Instruments},
    fuzz::{
        fuzzer::{budget::TransactionBudget, context::Context},
        session::{Session, recording::RecordedCall, seeds::Seeds},
    },
    search::KeepState,
    world::World,
};
use std::sync::Arc;

/// Calls that are tried right after a test. Heuristic.
const CALLS_BEYOND: usize = 8;
/// The senders of a fuzzer, beyond which those of unit tests are not added. Heuristic.
const MAX_SENDERS: usize = 16;

#[derive(Default)]
pub(super) struct FromTests(Seeds);

impl Stage for FromTests {
    fn is_due(&mut self, _: &mut Context) -> bool {
        self.0.is_due()
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let (harness, root) = (cx.session.harness.clone(), cx.roots[0].clone());
        budget.spend();
        cx.session.count();
        executor.set_instruments(&Instruments { calls: true, ..Instruments::default() });
        let seed = self.0.next(&harness, executor, &mut cx.rng);
        harness.world.prepare(executor);
        executor.set_instruments(cx.oracles.instruments());
        let Some(mut seed) = seed.filter(|seed| !seed.calls.is_empty()) else { return };
        replace_unfunded_senders(cx, &root, &mut seed.calls);

        let (mut state, mut is_faithful) = (root.clone(), true);
        for RecordedCall { transaction, succeeded } in seed.calls {
            if budget.is_spent() || !cx.generator.allows(&transaction) {
                return;
            }
            let senders = &mut cx.generator.senders;
            if seed.is_unit_test && senders.len() < MAX_SENDERS && !senders.contains(&transaction.sender) {
                senders.push(transaction.sender);
                cx.generator.accounts.push(transaction.sender);
            }
            cx.credit.exclude(&transaction);
            let executed = cx.execute(executor, &state, transaction, KeepState::Yes, budget);
            is_faithful &= executed.succeeded || !succeeded;
            state = executed.next.unwrap_or(state);
        }
        // Its calls depend on cheatcodes such as `deal`, or on contracts that it creates: only the test leads there.
        if let Some(test) = seed.test.filter(|_| !is_faithful && !budget.is_spent())
            && let Some(after) = cx.execute(executor, &root, test, KeepState::Yes, budget).next
        {
            state = after;
        }
        if seed.is_unit_test && state.depth > 0 {
            cx.keep_state(&state);
        }
        for _ in 0..CALLS_BEYOND {
            let Some(mut transaction) = cx.state_changing().filter(|_| !budget.is_spent()) else { return };
            cx.reuse_arguments(&state, &mut transaction);
            cx.execute(executor, &state, transaction, KeepState::IfNewPath, budget);
        }
    }

    fn join(&mut self, session: &Session) {
        self.0.set_suites(&session.suites);
    }
}

/// Lets a funded actor play each account that sends ether which only `vm.deal` gave it.
fn replace_unfunded_senders(cx: &Context, root: &Arc<State>, calls: &mut [RecordedCall]) {
    let mut actors = World::senders();
    actors.retain(|actor| *actor != World::owner() && calls.iter().all(|call| call.transaction.sender != *actor));
    for at in 0..calls.len() {
        let (sender, value) = (calls[at].transaction.sender, calls[at].transaction.value);
        if let Some(actor) = actors.pop_if(|_| root.snapshot.balance(sender) < value) {
            for call in &mut *calls {
                call.transaction.put_in_place(sender, actor, &cx.session.harness.calls);
            }
        }
    }
}
