//! Checks a token's standard in the states that its own functions make together, such as a loan, a queue and a reserve in a vault.
//! The sampled calls of the search cover each such function alone.

use super::{goal_kind::GoalKind, scheduler::Claim, stage::Stage};
use crate::fuzzer::{budget::TransactionBudget, chain::Chain, context::Context, effort::Effort, reuse::scale_amount};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::Executor;
use bellwether_oracle::oracle::is_named_by_standard;
use bellwether_search::{corpus::State, search::KeepState};
use bellwether_world::{
    harness::HarnessKind,
    input::{CallId, Transaction, Value},
    world::repair::Path,
};
use rand::{
    RngExt,
    seq::{IndexedRandom, SliceRandom},
};
use std::sync::Arc;

/// The transactions in which the functions get their examples. Heuristic, as are the following.
const START: u64 = 4_000;
/// The most own functions in one sequence.
const MAX_OWN_CALLS: usize = 4;
/// The functions of the standard that are judged after them.
const JUDGED_CALLS: usize = 3;

pub(super) struct Extensions {
    /// The state-changing functions that a standard names, and the others.
    standard: Vec<CallId>,
    own: Vec<CallId>,
}

impl Extensions {
    pub(super) fn of(cx: &Context) -> Self {
        let calls = &cx.session.harness.calls;
        let applies = cx.session.harness.kind() == HarnessKind::Contract && cx.judge.oracles.checks_conformance();
        let functions = if applies { calls.of_main(calls.state_changing()) } else { &[] };
        let (standard, own) = functions.iter().partition(|call| is_named_by_standard(calls, **call));
        Self { standard, own }
    }

    /// Makes a known call of each of some own functions. Returns how many of them changed something.
    fn call_own_functions(&mut self, chain: &mut Chain<'_, '_>, holder: Address) -> usize {
        self.own.shuffle(&mut chain.cx.rng);
        let examples =
            self.own.iter().filter_map(|function| chain.cx.feedbacks.examples.of(*function, &mut chain.cx.rng));
        let mut changes = 0;
        for example in Vec::from_iter(examples.take(MAX_OWN_CALLS)) {
            let mut call = chain.call_of(&example.step);
            if chain.cx.rng.random() {
                scale_amount(&chain.cx.generator, &mut chain.cx.rng, &mut call);
            }
            // The repair finds the sender of a function with a role.
            call.sender = holder;
            let has_succeeded = chain.call(call, &example.step.path, &[]).is_ok();
            changes += usize::from(
                has_succeeded && chain.state.last_step.as_ref().is_some_and(|step| !step.writes.is_empty()),
            );
        }
        changes
    }
}

impl Stage for Extensions {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        let is_due = cx.progress.clock >= START && !self.standard.is_empty() && self.own.len() > 1;
        Claim::For(GoalKind::Coverage).when(is_due && !cx.goals.puts_check_first && !cx.session.role.is_support())
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let Some(example) = cx.feedbacks.examples.any(|function| self.standard.contains(&function), &mut cx.rng) else {
            return;
        };
        let holder = example.step.call.sender;
        let mut chain = Chain::new(cx, executor, budget, example.before);
        let is_held = chain.call(for_holder(example.step.call.clone(), holder), &Path::default(), &[]).is_ok();
        if !is_held || chain.state.is_impossible || self.call_own_functions(&mut chain, holder) < 2 {
            return;
        }
        let state = chain.state;
        for function in Vec::from_iter(self.standard.sample(&mut cx.rng, JUDGED_CALLS)) {
            judge(cx, executor, &state, (*function, holder), budget);
        }
    }
}

/// The call as the holder makes it for its own account.
fn for_holder(mut call: Transaction, holder: Address) -> Transaction {
    for argument in &mut call.arguments {
        if let Value::Address(address) = argument {
            *address = holder;
        }
    }
    Transaction { sender: holder, ..call }
}

/// Has one successful call of a function judged. The standard's rules then try the amounts that matter to them.
fn judge(
    cx: &mut Context,
    executor: &mut Executor,
    state: &Arc<State>,
    (function, holder): (CallId, Address),
    budget: &mut TransactionBudget<'_>,
) {
    let Some(example) = cx.feedbacks.examples.of(function, &mut cx.rng) else { return };
    let known = for_holder(Transaction { callback: None, gas_limit: None, ..example.step.call.clone() }, holder);
    let smaller = [U256::ONE, U256::ZERO].map(|amount| {
        let mut call = known.clone();
        for argument in &mut call.arguments {
            if let Value::Uint(word, _) = argument {
                *word = amount;
            }
        }
        call
    });
    for call in std::iter::once(known).chain(smaller) {
        if budget.is_spent()
            || cx.execute_with(Effort::Conformance, executor, state, call, KeepState::IfNewPath, budget).succeeded
        {
            break;
        }
    }
}
