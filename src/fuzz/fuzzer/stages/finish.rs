//! Ends a session that has no function to call.

use super::stage::Stage;
use crate::{
    evm::Executor,
    fuzz::fuzzer::{budget::TransactionBudget, context::Context},
};

pub(super) struct Finish;

impl Stage for Finish {
    fn is_due(&mut self, cx: &mut Context) -> bool {
        cx.session.harness.calls.calls().is_empty()
    }

    fn run(&mut self, cx: &mut Context, _: &mut Executor, _: &mut TransactionBudget<'_>) {
        if cx.session.harness.calls.rules().properties.is_empty() {
            cx.session.give_up("it has no function that can be called; only its constructor was run".to_owned());
        } else {
            // Its properties have run, and no call can change their results.
            cx.session.finish();
        }
    }
}
