//! Runs the [`FundsSearch`] from the positions that users take in the fuzzer's sequences, and has the oracles judge its leads. Its
//! transactions count as trial runs.

use super::{goal_kind::GoalKind, scheduler::Claim, stage::Stage};
use crate::{
    fuzzer::{budget::TransactionBudget, context::Context, progress::Gain},
    session::Triage,
    work::{Meter, SECOND, TRANSACTION},
};
use bellwether_evm::evm::Executor;
use bellwether_fork::budget;
use bellwether_oracle::{
    attack::NOT_CHECKED,
    funds::{FundsSearch, Lead},
    oracle::{Violation, violation_of_lead},
    proof::Skip,
};
use bellwether_search::tuning::overrides::search_rng;
use bellwether_world::input::{CallId, InstanceId, Sequence, Setup};
use std::collections::BTreeMap;

/// The work in which it has to find an exit, to keep a share of its own. Heuristic, as are the following.
const TRIAL_WORK: u64 = SECOND / 20;
/// One step in this many takes a sequence of the fuzzer, if one is waiting.
const ADOPTION_INTERVAL: u64 = 4;
/// The steps after which a deposit without an exit is reported.
const STEPS_TO_FIND_EXIT: u64 = 64;

const REMEDY: &str = "state what must hold in an annotation";

#[derive(Default)]
pub(super) struct Funds {
    /// One for each instance of the contract.
    searches: BTreeMap<InstanceId, FundsSearch>,
    steps: u64,
    spent: u64,
    /// How often each violation was proposed after calls of these functions.
    proposals: BTreeMap<(Violation, Vec<CallId>), u32>,
}

impl Stage for Funds {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        let has_payments = !self.searches.is_empty() || !cx.feedbacks.leads.payments.is_empty();
        if !has_payments
            || cx.goals.puts_check_first
            || cx.store.roots.is_empty()
            || cx.session.role.is_support()
            || !cx.judge.oracles.follows_funds()
        {
            return Claim::None;
        }
        // Until a holder is seen to get a deposit back, there may be no funds to follow.
        let has_funds = self.spent < TRIAL_WORK || self.searches.values().any(FundsSearch::has_exit);
        Claim::For(if !has_funds {
            GoalKind::Coverage
        } else if cx.judge.experiments.is_during_edit() {
            GoalKind::FundsAfterEdit
        } else {
            GoalKind::Funds
        })
    }

    fn run(&mut self, cx: &mut Context, _: &mut Executor, _: &mut TransactionBudget<'_>) {
        let meter = Meter::start();
        let root = cx.store.roots[0].clone();
        let found =
            self.steps.is_multiple_of(ADOPTION_INTERVAL).then(|| cx.feedbacks.leads.payments.pop_front()).flatten();
        let instance = found.as_ref().map_or_else(|| self.next_instance(), |(_, call)| call.call.target);
        let found = found.map(|(state, call)| state.sequence_with(&call).transactions);
        self.steps += 1;
        let (leads, runs) = cx.judge.oracles.in_lab(&cx.session.harness, (&root.setup, instance), |lab| {
            let rng = || search_rng(cx.session.settings.seed ^ (cx.store.index as u64).rotate_right(8));
            let search =
                self.searches.entry(instance).or_insert_with(|| FundsSearch::new(lab, root.snapshot.clone(), rng()));
            search.step(lab, found.as_deref())
        });
        cx.session.shared.count_trial_runs(runs);
        // Its transactions have no feedback, and cost about half.
        budget::spend((1 + runs) * TRANSACTION / 2);
        match leads {
            Ok(leads) => leads.iter().for_each(|lead| self.propose(cx, &root.setup, lead)),
            Err(call) => {
                let function = &cx.session.harness.calls.function(call).name;
                let reason = format!(
                    "the funds were not followed after `{function}`, since taking them out needs too many calls"
                );
                cx.runner.records.record_unfinished(call, Skip::new(NOT_CHECKED, reason, REMEDY));
            }
        }
        self.record_deposits(cx);
        self.spent += meter.read(0);
    }
}

impl Funds {
    /// The main instance gets every other turn, and all instances share the rest.
    fn next_instance(&self) -> InstanceId {
        let turn = self.steps / ADOPTION_INTERVAL;
        let shared = self.searches.keys().nth((turn / 2) as usize % self.searches.len().max(1));
        shared.copied().filter(|_| turn % 2 == 1).unwrap_or(InstanceId::MAIN)
    }

    /// Has a lead judged, unless its violation is known. One with the same functions is judged less and less often.
    fn propose(&mut self, cx: &mut Context, setup: &Setup, lead: &Lead) {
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
        let sequence = Sequence { setup: setup.clone(), transactions: lead.calls.clone() };
        let is_new = cx
            .judge
            .oracles
            .without_search(|oracles| Triage::of(&session).confirm_unclaimed(oracles, &sequence, violation));
        tracing::debug!(kind = ?lead.kind, is_new, calls = %sequence.to_json(&session.harness.calls), "a lead of the funds");
        if is_new {
            session.refresh();
            cx.progress.add(Gain::Failure);
        }
    }

    /// Records for each function that takes deposits whether they were followed to an exit.
    fn record_deposits(&self, cx: &mut Context) {
        for (call, is_followed) in self.searches.values().flat_map(FundsSearch::deposits) {
            if is_followed {
                cx.runner.records.record_followed(call);
            } else if self.steps.is_multiple_of(STEPS_TO_FIND_EXIT) {
                let function = &cx.session.harness.calls.function(call).name;
                let reason = format!(
                    "the funds were not followed after `{function}`, since no call of the depositor paid them back, as with an exit through an operator or another chain"
                );
                cx.runner.records.record_unfollowed(call, Skip::new(NOT_CHECKED, reason, REMEDY));
            }
        }
    }
}
