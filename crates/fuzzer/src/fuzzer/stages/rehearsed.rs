//! Seeds a fuzzer with the sequences that succeeded when its world was planned.

use crate::fuzzer::{budget::TransactionBudget, context::Context};
use bellwether_evm::evm::Executor;
use bellwether_search::{corpus::State, search::KeepState};
use bellwether_world::input::CallRules;
use std::sync::Arc;

#[derive(Default)]
pub(super) struct Rehearsed {
    /// The number of seeds run so far.
    done: usize,
    /// The state after the previous seed, kept while more seeds remain.
    last: Option<Arc<State>>,
}

impl Rehearsed {
    pub(super) fn has_next(&self, cx: &Context) -> bool {
        self.done < cx.session.harness.world.seeds.len()
    }

    pub(super) fn run_next(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let harness = cx.session.harness.clone();
        let seed = &harness.world.seeds[self.done];
        self.done += 1;
        // The rehearsal does not know the senders and functions that a configuration allows.
        if *harness.calls.rules() != CallRules::default() {
            return;
        }
        if *cx.store.roots[0].setup != harness.setup {
            return;
        }
        // Seeds often share a prefix, so resume from the previous seed's states.
        let last = self.last.take().unwrap_or_else(|| cx.store.roots[0].clone());
        let common = last.last_calls(last.depth).into_iter().zip(seed).take_while(|(ran, next)| ran == next).count();
        let mut state = last.ancestor(common);
        for transaction in &seed[common..] {
            if budget.is_spent() {
                break;
            }
            state = cx.execute(executor, &state, transaction.clone(), KeepState::Yes, budget).next.unwrap_or(state);
        }
        self.last = (self.done < harness.world.seeds.len()).then_some(state);
    }
}
