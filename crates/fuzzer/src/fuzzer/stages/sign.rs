//! Calls each function that takes a signature, in the planned world with a known signer as the owner. Random setups
//! rarely produce that world and soon replace it. A call that passes `ecrecover` and then reverts often requests more
//! funds than the contract has, so it is retried with each integer argument zeroed in turn. The oracle then attacks the
//! call with real amounts.

use super::{scheduler::Claim, stage::Stage};
use crate::fuzzer::{budget::TransactionBudget, context::Context, deployments, effort::Effort};
use alloy_primitives::U256;
use bellwether_evm::evm::Executor;
use bellwether_oracle::attack::{calls::with_word, effects::is_user};
use bellwether_search::{corpus::State, search::KeepState};
use bellwether_world::{
    input::{CallId, Type, takes_signature},
    world::World,
};
use std::{collections::BTreeMap, sync::Arc};

/// The number of calls per function. Heuristic.
const CALLS: usize = 48;
/// The maximum number of integer arguments that are zeroed in turn. Heuristic.
const MAX_NUMBERS: usize = 4;
/// The number of successful calls per function that bypass oracle sampling. Heuristic.
const JUDGED: u32 = 3;

pub(super) struct Sign {
    left: Vec<CallId>,
    root: Option<Arc<State>>,
    successes: BTreeMap<CallId, u32>,
}

impl Sign {
    pub(super) fn of(cx: &Context) -> Self {
        let (harness, table) = (&cx.session.harness, &cx.session.harness.calls);
        let functions =
            table.of_main(table.state_changing()).iter().filter(|_| table.signs && !harness.has_fixed_setup());
        let signed =
            Vec::from_iter(functions.copied().filter(|function| takes_signature(&table.function(*function).inputs)));
        Self { left: signed.repeat(CALLS), root: None, successes: BTreeMap::new() }
    }
}

impl Stage for Sign {
    fn claim(&mut self, _: &mut Context) -> Claim {
        Claim::Next.when(!self.left.is_empty())
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let Some(call) = self.left.pop() else { return };
        self.root = self.root.take().or_else(|| {
            // The first root may have random arguments without the owner's address, so it is only a fallback for the
            // plan.
            let bases = [&cx.session.harness.setup, &*cx.store.roots[0].setup];
            let mut setups =
                bases.map(|base| base.with_signers(World::owner(), &World::senders())).into_iter().flatten();
            setups.find_map(|setup| {
                Some(Arc::new(State::root(deployments::set_up(cx, executor, &setup).1?, setup, &cx.session.meter)))
            })
        });
        let Some(root) = &self.root else { return self.left.clear() };
        let transaction = cx.generator.transaction(&mut cx.rng, call);
        let (table, successes) = (cx.session.harness.calls.clone(), self.successes.entry(call).or_default());
        let is_wanted = is_user(transaction.sender) && *successes < JUDGED;
        let numbers = transaction
            .words(&table)
            .into_iter()
            .filter(|(field, _)| matches!(field.leaf(table.function(call)), Some(Type::Uint(9..))));
        let emptied =
            numbers.take(MAX_NUMBERS).filter_map(|(field, _)| with_word(&table, &transaction, &field, U256::ZERO));
        let effort = if is_wanted { Effort::AllOracles } else { Effort::Usual };
        for (tried, attempt) in std::iter::once(transaction.clone()).chain(emptied).enumerate() {
            let succeeded = cx.execute_with(effort, executor, root, attempt, KeepState::IfNewPath, budget).succeeded;
            *successes += u32::from(succeeded && is_wanted);
            if succeeded || !is_wanted || budget.is_spent() || tried == 0 && !executor.recovered() {
                break;
            }
        }
    }
}
