//! Follows up the [`Leads`](crate::fuzzer::feedbacks::leads::Leads) of the last step as an attacker would: with a callback, with
//! another account's deposit, or with little gas.

use super::{answer::answer, low_gas::limit_gas, pay_in::pay_in, scheduler::Claim, stage::Stage};
use crate::fuzzer::{budget::TransactionBudget, context::Context};
use bellwether_evm::evm::Executor;

pub(super) struct Attack;

impl Stage for Attack {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        Claim::Next.when(cx.feedbacks.leads.is_waiting())
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        if let Some(call) = cx.feedbacks.leads.callback_candidates.take() {
            answer(cx, executor, call, budget);
        } else if let Some(call) = cx.feedbacks.leads.unpaid.take() {
            pay_in(cx, executor, call, budget);
        } else if let Some((state, call)) = cx.feedbacks.leads.gas_readers.pop() {
            limit_gas(cx, executor, &state, &call, budget);
        }
    }
}
