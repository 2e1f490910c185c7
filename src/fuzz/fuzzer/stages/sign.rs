//! Calls each function that takes a signature in the planned world with a signer as its owner. Among random setups, that one is
//! rarely picked and soon replaced.

use super::stage::Stage;
use crate::{
    corpus::State,
    evm::Executor,
    fuzz::fuzzer::{budget::TransactionBudget, context::Context},
    input::{CallId, takes_signature},
    search::KeepState,
    world::World,
};
use std::sync::Arc;

/// The calls of each function. Heuristic.
const CALLS: usize = 48;

pub(super) struct Sign {
    left: Vec<CallId>,
    root: Option<Arc<State>>,
}

impl Sign {
    pub(super) fn of(cx: &Context) -> Self {
        let (harness, table) = (&cx.session.harness, &cx.session.harness.calls);
        let functions =
            table.of_main(table.state_changing()).iter().filter(|_| table.signs && !harness.has_fixed_setup());
        let signed = Vec::from_iter(functions.copied().filter(|it| takes_signature(&table.function(*it).inputs)));
        Self { left: signed.repeat(CALLS), root: None }
    }
}

impl Stage for Sign {
    fn is_due(&mut self, _: &mut Context) -> bool {
        !self.left.is_empty()
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let Some(call) = self.left.pop() else { return };
        self.root = self.root.take().or_else(|| {
            let setup = cx.roots[0].setup.with_signers(World::owner(), &World::senders())?;
            Some(Arc::new(State::root(cx.set_up(executor, &setup).1?, setup, &cx.session.meter)))
        });
        let Some(root) = &self.root else { return self.left.clear() };
        let transaction = cx.generator.transaction(&mut cx.rng, call);
        cx.execute(executor, root, transaction, KeepState::IfNewPath, budget);
    }
}
