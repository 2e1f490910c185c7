//! [`FastInputs`] runs a fuzz test on random inputs, as fast calls. An input runs again in full only if it reaches new code or may
//! fail.

use super::{
    call::{count_uneventful, reaches_new_code, run_call},
    suspects::may_fail,
};
use crate::fuzzer::{budget::TransactionBudget, context::Context, runner::InFlight};
use bellwether_evm::evm::{Executor, Features};
use bellwether_world::input::{CallId, Transaction};

/// The most inputs of one batch. Heuristic.
const BATCH: u32 = 8;

#[derive(Default)]
pub(in crate::fuzzer::stages) struct FastInputs {
    features: Option<Box<Features>>,
}

/// How a batch of inputs went.
#[derive(Default)]
pub(in crate::fuzzer::stages) struct Batch {
    pub(in crate::fuzzer::stages) accepted: u32,
    pub(in crate::fuzzer::stages) rejected: u32,
    /// The input that ended the batch, and has to run in full.
    pub(in crate::fuzzer::stages) eventful: Option<Transaction>,
}

impl FastInputs {
    /// `None` on a fork, and if the budget has no room for a batch.
    pub(in crate::fuzzer::stages) fn run(
        &mut self,
        cx: &mut Context,
        executor: &mut Executor,
        test: CallId,
        budget: &mut TransactionBudget<'_>,
    ) -> Option<Batch> {
        let calls = cx.session.harness.calls.clone();
        if budget.left() <= u64::from(BATCH) {
            return None;
        }
        let kind = calls.property(test);
        cx.runner.in_flight = InFlight::Nothing;
        let mut run = executor.run_fast(&cx.store.roots[0].snapshot, &mut self.features)?;
        let mut batch = Batch::default();
        while batch.accepted + batch.rejected < BATCH && !budget.is_spent() {
            let mut input = cx.generator.transaction(&mut cx.rng, test);
            calls.draw_fixtures(&mut cx.rng, &mut input);
            calls.restrict(&mut input);
            let (outcome, _) = run_call(cx, &mut run, &input, false, budget);
            if reaches_new_code(&cx.session, &run) || may_fail(&cx.session.harness, kind, run.executor(), &outcome) {
                batch.eventful = Some(input);
                break;
            }
            count_uneventful(cx, test, &outcome);
            if outcome.is_given_up() {
                batch.rejected += 1;
            } else {
                batch.accepted += 1;
            }
        }
        Some(batch)
    }
}
