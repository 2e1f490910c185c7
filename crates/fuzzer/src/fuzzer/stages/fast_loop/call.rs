//! One fast call, and its bookkeeping.

use crate::{
    fuzzer::{budget::TransactionBudget, context::Context},
    session::Session,
    work::Meter,
};
use bellwether_evm::evm::{FastDetail, FastRun, Outcome, Status, spread};
use bellwether_world::{
    harness::{Action, HarnessKind},
    input::{CallId, Transaction},
};

/// Runs a call and charges it. Returns its outcome and its work.
pub(super) fn run_call(
    cx: &mut Context,
    run: &mut FastRun<'_>,
    transaction: &Transaction,
    is_measured: bool,
    budget: &mut TransactionBudget<'_>,
) -> (Outcome, u64) {
    let cost = &mut cx.runner.cost;
    let function = transaction.call;
    let detail = if is_measured { FastDetail::Operands } else { FastDetail::Edges(spread(function.number())) };
    let call = cx.session.harness.call(Action::Call(transaction), run.moment());
    let meter = Meter::start();
    budget.spend();
    cx.session.count();
    let outcome = run.call(&call, cost.cap(function), detail);

    let work = meter.read(1);
    cost.count(function, &outcome, run.executor().observation());
    cost.fast += cost.last;
    (outcome, work)
}

/// Whether the last call, which was not measured, took an edge that the session has not covered.
pub(super) fn reaches_new_code(session: &Session, run: &FastRun<'_>) -> bool {
    run.new_edges().iter().any(|edge| !session.coverage.has_edge(edge.program, edge.pc, edge.taken))
}

/// Counts a call that does not run again in full.
pub(super) fn count_uneventful(cx: &mut Context, function: CallId, outcome: &Outcome) {
    cx.progress.stale += 1;
    // Only a full run can tell whether a call of a contract still ran its code, which it does not after a self-destruct.
    if cx.session.harness.kind() != HarnessKind::Contract {
        cx.runner.records.count(function, outcome);
    }
    if outcome.status == Status::Success {
        cx.session.shared.count_success();
    }
}
