//! Follows up the [`Leads`](crate::fuzzer::leads::Leads) of the last step as an attacker would: with a callback, with
//! another account's deposit, with little gas, or with a withdrawal.

use super::{answer::answer, low_gas::limit_gas, pay_in::pay_in, shares::Claim, stage::Stage, withdraw::withdraw};
use crate::fuzzer::{budget::TransactionBudget, context::Context};
use bellwether_evm::evm::Executor;
use rand::RngExt;

pub(super) struct Attack;

impl Stage for Attack {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        let is_due = cx.leads.is_waiting()
            || !cx.leads.withdrawals.is_empty() && cx.rng.random_range(0..cx.tuning.withdraw_interval) == 0;
        Claim::Next.when(is_due)
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        if let Some(call) = cx.leads.callback_candidates.take() {
            answer(cx, executor, call, budget);
        } else if let Some(call) = cx.leads.unpaid.take() {
            pay_in(cx, executor, call, budget);
        } else if let Some((state, call)) = cx.leads.gas_readers.pop() {
            limit_gas(cx, executor, &state, &call, budget);
        } else {
            let state = cx.leads.withdrawals.take().unwrap_or_else(|| cx.pick_state());
            withdraw(cx, executor, &state, budget);
        }
    }
}
