//! Reruns a transaction that pays an EOA, calls it or checks its code, with an attacker's contract at that address. The
//! contract accepts the call with the expected return value, fails, or re-enters.

use super::repay::repay;
use crate::fuzzer::{
    budget::TransactionBudget, context::Context, effort::Effort, feedbacks::callback_candidate::CallbackCandidate,
    reentrant::run_reentrant,
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Executor, Observation, Status};
use bellwether_oracle::attack::callbacks::OpenCall;
use bellwether_search::{corpus::State, search::KeepState};
use bellwether_world::{
    input::{Callback, CallbackAction, Transaction},
    world::{is_deployer, users},
};
use std::sync::Arc;

/// The ways in which a callee can fail, the cheapest first.
const FAILING: [CallbackAction; 3] = [CallbackAction::Revert, CallbackAction::BurnGas, CallbackAction::Bomb];

/// This many first calls of each function try every failure mode, regardless of the result of a plain revert.
/// Heuristic.
const ALL_WAYS: u64 = 2;

/// The most callbacks tried for one call. Heuristic: a contract has about a dozen state-changing functions.
const MAX_CALLS: usize = 24;

/// The maximum number of the deployer's earlier calls that a user repeats. Heuristic.
const MAX_FOLLOWED: usize = 8;

/// The most return values tried for one call. Heuristic: a return value is validated for its type, and then compared.
const MAX_ANSWERS: usize = 4;
/// The most words that a callee returns. Heuristic.
const MAX_RETURNED_WORDS: usize = 12;

/// Reruns the transaction with a callee that accepts, with callees that fail, and with callees that re-enter.
pub(super) fn answer(
    cx: &mut Context,
    executor: &mut Executor,
    candidate: CallbackCandidate,
    budget: &mut TransactionBudget<'_>,
) {
    let CallbackCandidate { state, mut transaction, actor: asked, wants_code, times } = candidate;
    // The deployer is trusted, so a user takes its place.
    let actor = if is_deployer(asked) { users().next().unwrap_or(asked) } else { asked };
    let session = cx.session.clone();
    transaction.put_in_place(asked, actor, &session.harness.calls);
    let follows = actor != asked && times <= ALL_WAYS;
    let state = if follows { follow(cx, executor, state, [asked, actor], budget) } else { state };
    let open = OpenCall {
        harness: &session.harness,
        outer: &transaction,
        before: Some(&state.snapshot),
        actor,
        accomplice: users().rfind(|user| *user != actor).unwrap_or(actor),
        paid_in: transaction.value,
        held: &[],
        made: cx.judge.oracles.made(),
    };
    let calls: Vec<Transaction> =
        open.paying_calls_back().into_iter().chain(open.calls_back()).take(MAX_CALLS).collect();
    // A contract that makes a callback may expect to be paid in it.
    let contract = session.harness.calls.instance(transaction.call.target).address;
    let payments = OpenCall { accomplice: transaction.at.unwrap_or(contract), ..open }.calls_back().into_iter();
    let payments: Vec<Transaction> = payments.filter(|call| !calls.contains(call)).take(MAX_CALLS).collect();
    let (answer, mut goes_on) = match wants_code {
        true => accept(cx, executor, &state, &transaction, actor, budget),
        false => (None, false),
    };
    if wants_code && !goes_on && times <= ALL_WAYS {
        return_tuple(cx, executor, &state, &transaction, actor, budget);
    }
    for action in FAILING {
        if budget.is_spent() {
            return;
        }
        let callback = Some(Box::new(Callback::new(actor, action)));
        let failed = Transaction { callback, ..transaction.clone() };
        // If the contract survives the failure, it reaches a distinct state.
        let is_handled = cx.execute(executor, &state, failed, KeepState::IfNewPath, budget).succeeded;
        // If a revert fails the transaction, so does burning all gas, which costs milliseconds.
        if !is_handled && times > ALL_WAYS {
            break;
        }
    }
    let reacting = |action: CallbackAction| {
        let callback = Some(Box::new(Callback { account: actor, action, answer }));
        Transaction { callback, ..transaction.clone() }
    };
    let is_loan = wants_code && !goes_on;
    goes_on |= run_reentrant(cx, executor, &state, reacting(CallbackAction::Repeat), budget);
    let mut repaid = None;
    for (at, call) in calls.iter().chain(&payments).enumerate() {
        if goes_on && at >= calls.len() {
            break;
        }
        let attempt = reacting(CallbackAction::Call(Box::new(call.clone())));
        if run_reentrant(cx, executor, &state, attempt.clone(), budget) {
            goes_on = true;
            repaid = is_loan.then_some(attempt);
        }
    }
    if !goes_on && is_loan {
        repaid = repay(cx, executor, &state, &reacting(CallbackAction::Answer), budget);
    }
    // Uses the loan before repaying it.
    let Some(repaid) = repaid else { return };
    for call in calls {
        let both = Vec::from_iter(std::iter::once(call).chain(repaid.callback_calls().cloned()));
        run_reentrant(cx, executor, &state, repaid.with_callback_calls(both.into_iter()), budget);
    }
}

/// The state after a user has repeated the deployer's last calls, which may be what leads to the callback.
fn follow(
    cx: &mut Context,
    executor: &mut Executor,
    start: Arc<State>,
    [deployer, user]: [Address; 2],
    budget: &mut TransactionBudget<'_>,
) -> Arc<State> {
    let mut state = start.clone();
    for call in start.last_calls(MAX_FOLLOWED).into_iter().filter(|call| call.sender == deployer && call.is_plain()) {
        if budget.is_spent() || cx.session.harness.is_test_call(call.call) {
            break;
        }
        let mut call = call.clone();
        call.put_in_place(deployer, user, &cx.session.harness.calls);
        state = cx.execute(executor, &state, call, KeepState::Yes, budget).next.unwrap_or(state);
    }
    state
}

/// Runs the transaction with a callee that accepts. While it reverts, retries with the value that the callee's return
/// value was compared with. Returns the last return value, and whether the transaction succeeded.
fn accept(
    cx: &mut Context,
    executor: &mut Executor,
    state: &Arc<State>,
    transaction: &Transaction,
    actor: Address,
    budget: &mut TransactionBudget<'_>,
) -> (Option<U256>, bool) {
    let mut answer = None;
    for _ in 0..MAX_ANSWERS {
        if budget.is_spent() {
            break;
        }
        let callback = Some(Box::new(Callback { account: actor, action: CallbackAction::Answer, answer }));
        let accepted = Transaction { callback, ..transaction.clone() };
        budget.spend();
        if cx
            .run_and_judge(Effort::Usual, executor, state, &accepted)
            .is_some_and(|outcome| outcome.status == Status::Success)
        {
            // Keep the state even on a known path, since it now includes the attacker's contract. Failed attempts are
            // not worth mutating, so they skip `execute`.
            if !budget.is_spent() {
                cx.execute(executor, state, accepted, KeepState::Yes, budget);
            }
            return (answer, true);
        }
        let Some(wanted) = wanted(executor.observation(), answer) else { break };
        answer = Some(wanted);
    }
    (answer, false)
}

/// A decoder reverts if the callee returns too few words. Adds the shortest tuple that gets further to the corpus, where the
/// search solves its words like arguments.
fn return_tuple(
    cx: &mut Context,
    executor: &mut Executor,
    state: &Arc<State>,
    transaction: &Transaction,
    actor: Address,
    budget: &mut TransactionBudget<'_>,
) -> Option<()> {
    let returning = |count: usize| {
        let action = CallbackAction::Return(vec![U256::ONE; count]);
        Transaction { callback: Some(Box::new(Callback::new(actor, action))), ..transaction.clone() }
    };
    let mut branches_with = |count: usize| {
        if budget.is_spent() {
            return None;
        }
        cx.runner.peek_in_detail(&cx.session, executor, &state.snapshot, &returning(count), budget)?;
        Some(executor.observation().length)
    };
    let furthest = branches_with(MAX_RETURNED_WORDS)?;
    let count = (1..=MAX_RETURNED_WORDS).find(|count| branches_with(*count) >= Some(furthest))?;
    if count > 1 && !budget.is_spent() {
        cx.execute(executor, state, returning(count), KeepState::Yes, budget);
    }
    Some(())
}

/// The value that the return value was last compared with, if they differ. The default return value is a selector.
fn wanted(observation: &Observation, answer: Option<U256>) -> Option<U256> {
    let is_selector = |word: U256| !word.is_zero() && (word << 32_usize).is_zero();
    let is_answer = |word: U256| answer.map_or_else(|| is_selector(word), |answer| word == answer);
    let compared = observation.branches.iter().rev().find_map(|branch| match (branch.left, branch.right) {
        (left, right) if is_answer(left) => Some((left, right)),
        (left, right) if is_answer(right) => Some((right, left)),
        _ => None,
    });
    compared.filter(|(answered, other)| answered != other).map(|(_, other)| other)
}
