//! Gives ether to a sender that a test's setup has left without enough, and repeats the call that it could not pay for.

use super::{scheduler::Claim, stage::Stage};
use crate::fuzzer::{budget::TransactionBudget, context::Context, repetition::Repetition};
use bellwether_evm::evm::Executor;
use bellwether_search::search::KeepState;
use bellwether_world::{input::SetupStep, world::INITIAL_BALANCE};

pub(super) struct Deal;

impl Stage for Deal {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        Claim::Next.when(cx.feedbacks.leads.unfunded.is_waiting())
    }

    /// The `vm.deal` becomes a step of the setup, so a regression test has it too.
    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let Some((state, call)) = cx.feedbacks.leads.unfunded.take() else { return };
        let Some(deal) = cx.session.harness.deal(call.sender, INITIAL_BALANCE) else { return };
        budget.spend();
        let Some(funded) = Repetition::new(state).cheat(cx, executor, None, SetupStep::Call(deal)) else { return };
        if !budget.is_spent() {
            cx.store.keep_state(&cx.session, &funded, &mut cx.rng);
            cx.execute(executor, &funded, call, KeepState::IfNewPath, budget);
        }
    }
}
