//! Tries once to prove uncovered code unreachable, after most reachable code has run. A new build interrupts it.

use super::stage::Stage;
use crate::{
    evm::Executor,
    fuzz::{
        fuzzer::{budget::TransactionBudget, context::Context},
        schedule::Configuration,
    },
};

pub(super) struct Proofs;

impl Stage for Proofs {
    fn is_due(&mut self, cx: &mut Context) -> bool {
        let session = &cx.session;
        session.techniques.lookahead != Configuration::A
            && session.shared.unreachable().is_none()
            && session.are_proofs_due()
    }

    fn run(&mut self, cx: &mut Context, _: &mut Executor, budget: &mut TransactionBudget<'_>) {
        cx.session.prove_unreachable(&|| budget.is_stopped());
    }
}
