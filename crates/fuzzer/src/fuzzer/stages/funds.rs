//! Runs the [`FundsSearch`] in a contract that has paid somebody, and has the oracles judge its leads. Like the oracles' experiments,
//! it has a share of the work and spends no transactions of the budget.

use super::{shares::Claim, stage::Stage};
use crate::{
    fuzzer::{budget::TransactionBudget, context::Context},
    work::{Meter, SECOND},
};
use bellwether_evm::evm::Executor;
use bellwether_oracle::{
    attack::NOT_CHECKED,
    funds::{FundsSearch, Lead},
    oracle::{Violation, violation_of_lead},
    proof::Skip,
};
use bellwether_search::tuning::overrides::search_rng;
use bellwether_world::input::{CallId, InstanceId, Sequence};
use std::collections::BTreeMap;

/// It gets one part in this many of all work at first, and in the end. Heuristic.
const FIRST_SHARE: u64 = 3;
const LAST_SHARE: u64 = 16;
/// The work after which its share has shrunk by one part, with an exit and without one.
const PATIENCE: u64 = SECOND;
const PATIENCE_WITHOUT_EXIT: u64 = SECOND / 50;

#[derive(Default)]
pub(super) struct Funds {
    search: Option<FundsSearch>,
    spent: u64,
    /// The work of the fuzzer at which its next step is due.
    due: u64,
    /// How often each violation was proposed after calls of these functions.
    proposals: BTreeMap<(Violation, Vec<CallId>), u32>,
}

impl Stage for Funds {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        let is_due = cx.experiments.all_work() >= self.due && !cx.puts_check_first && !cx.roots.is_empty();
        let applies = || {
            cx.oracles.funds_oracle().is_some()
                && cx.oracles.roles.has_payout(InstanceId::MAIN)
                && !cx.session.is_support()
        };
        Claim::Next.when(is_due && applies())
    }

    fn run(&mut self, cx: &mut Context, _: &mut Executor, _: &mut TransactionBudget<'_>) {
        let Some(oracle) = cx.oracles.funds_oracle() else { return };
        let meter = Meter::start();
        let root = cx.roots[0].clone();
        // An interrupted step must not be repeated at once.
        self.due = self.due.max(cx.experiments.all_work()) + SECOND / 100;
        let rng = || search_rng(cx.session.seed ^ (cx.index as u64).rotate_right(8));
        let search = self.search.get_or_insert_with(|| FundsSearch::new(root.snapshot.clone(), rng()));
        let (lead, runs) = cx.oracles.in_lab(&cx.session.harness, &root.setup, |lab| search.step(lab));
        let patience = if search.has_exit() { PATIENCE } else { PATIENCE_WITHOUT_EXIT };
        match lead {
            Ok(Some(lead)) => {
                self.propose(cx, Sequence { setup: (*root.setup).clone(), transactions: lead.calls.clone() }, &lead);
            }
            Ok(None) => {}
            Err(call) => {
                let function = &cx.session.harness.calls.function(call).name;
                let reason =
                    format!("the funds were not followed after `{function}`, since the cash-out ran out of budget");
                cx.records.record_unjudged(
                    call,
                    oracle,
                    Skip::new(NOT_CHECKED, reason, "state what must hold in an annotation"),
                );
            }
        }
        // Its transactions have no feedback, and cost about half.
        let work = meter.read(1 + runs / 2);
        self.spent += work;
        let share = (FIRST_SHARE + self.spent / patience).min(LAST_SHARE);
        self.due = cx.experiments.all_work() + meter.read(0) + work * (share - 1);
    }
}

impl Funds {
    /// Has a lead judged, unless its violation is known. One with the same functions is judged less and less often.
    fn propose(&mut self, cx: &mut Context, sequence: Sequence, lead: &Lead) {
        let session = cx.session.clone();
        let Some(violation) = violation_of_lead(&session.harness, lead) else { return };
        if session.findings.get(&violation).is_some_and(|known| !known.is_provisional()) {
            return;
        }
        let mut functions = Vec::from_iter(lead.calls.iter().map(|call| call.call));
        functions.sort();
        functions.dedup();
        let count = self.proposals.entry((violation, functions)).or_default();
        *count += 1;
        if !count.is_power_of_two() {
            return;
        }
        cx.oracles.may_search = false;
        let is_new = session.confirm_unclaimed(&mut cx.oracles, &sequence, violation);
        cx.oracles.may_search = true;
        tracing::debug!(kind = ?lead.kind, is_new, calls = %sequence.to_json(&session.harness.calls), "a lead of the funds");
        if is_new {
            session.refresh();
        }
    }
}
