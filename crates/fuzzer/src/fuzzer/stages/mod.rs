//! The [`Stages`] of the fuzzing loop, in one table. Each step goes to a stage that is due, or else to one drawn by weight.
//! In a test contract, tests that have not run yet go before the table.

mod answer;
mod attack;
mod backlog;
mod call_from_state;
mod confirm_states;
mod constructor;
mod counters;
mod deploy;
mod first_runs;
mod indirect;
mod invert;
mod low_gas;
mod migrate;
mod mutate_last;
mod pay_in;
mod reach;
mod recorded;
mod rehearsed;
mod repay;
mod replay;
mod search;
mod seed;
mod short_attacks;
mod sign;
mod slice;
mod splice;
mod stage;
mod unblock;
mod uninitialized;
mod unit_tests;
mod upgrade;
mod walk;
mod withdraw;

use super::{budget::TransactionBudget, context::Context};
use crate::{
    session::{Session, priority::Priority},
    work::{Meter, SECOND},
};
use bellwether_evm::evm::Executor;
use bellwether_world::harness::HarnessKind;
use rand::RngExt;
use stage::Stage;
use std::collections::BTreeMap;

const DEPLOY: &str = "deploy";
pub(super) const FROM_RECORDING: &str = "from-recording";
pub(super) const UNIT_TESTS: &str = "unit-tests";

/// The drawn stages get at least one in this many transactions, at the cost of those that can wait. The shares of the
/// stages that fall due can add up to all. Heuristic.
const DRAWN_SHARE: u64 = 6;
/// The transactions after which the drawn stages get their share. Heuristic.
const MAX_WAIT: u64 = 256;
/// The units of a lead for one transaction. Every share divides it.
const LEAD_UNITS: u64 = 60;
/// The steps for a new check get this many times the work of all others. Heuristic.
const NEW_CHECK_SHARE: i64 = 6;
/// The most work that they get in a row. Heuristic.
const MAX_CREDIT: i64 = SECOND as i64 / 2;

/// The stages of one fuzzer.
pub(super) struct Stages {
    /// Each with the name that switches it off.
    table: Vec<(&'static str, Box<dyn Stage>)>,
    /// The transactions of which the drawn stages have not had their share.
    waited: u64,
    /// For each stage that can wait, its transactions divided by its share, beyond those of the stage that is furthest behind.
    leads: BTreeMap<&'static str, u64>,
    /// The work that is left for a new check until the other steps have their turn.
    new_check_credit: i64,
    /// The work of the stages that replay, without their experiments.
    pub(super) replay_work: u64,
}

impl Stages {
    pub(super) fn new(cx: &Context) -> Self {
        let calls = &cx.session.harness.calls;
        let table: Vec<(_, Box<dyn Stage>)> = vec![
            ("migrate", Box::new(migrate::Migrate::default())),
            (FROM_RECORDING, Box::new(recorded::FromRecording::default())),
            ("replay", Box::new(replay::Replay::default())),
            (DEPLOY, Box::new(deploy::Deploy::default())),
            ("confirm-states", Box::new(confirm_states::ConfirmStates::default())),
            (UNIT_TESTS, Box::new(unit_tests::UnitTests::of(&cx.session))),
            ("first-runs", Box::new(first_runs::FirstRuns::of(calls))),
            ("seed", Box::new(seed::Seed::default())),
            ("uninitialized", Box::new(uninitialized::Uninitialized::default())),
            ("upgrade", Box::new(upgrade::Upgrade::default())),
            ("sign", Box::new(sign::Sign::of(cx))),
            ("short-attacks", Box::new(short_attacks::ShortAttacks)),
            ("attack", Box::new(attack::Attack)),
            ("backlog", Box::new(backlog::Backlog)),
            ("counters", Box::new(counters::Counters::of(cx))),
            ("unblock", Box::new(unblock::Unblock::of(cx))),
            ("search", Box::new(search::JustMissed::new(cx.session.tuning.clone()))),
            ("reach", Box::new(reach::Reach::default())),
            ("splice", Box::new(splice::Splice)),
            ("mutate-last", Box::new(mutate_last::MutateLast)),
            ("walk", Box::new(walk::Walk::of(calls))),
        ];
        let mut stages =
            Self { table, waited: 0, leads: BTreeMap::new(), new_check_credit: MAX_CREDIT, replay_work: 0 };
        stages.table.retain(|(name, _)| cx.uses(name));
        stages.join(&cx.session);
        stages
    }

    /// Switches off the stages of this name.
    pub(super) fn remove(&mut self, name: &str) {
        self.table.retain(|(own, _)| *own != name);
    }

    /// Whether the stage of this name holds tests that have not run yet.
    pub(super) fn has_unrun(&self, name: &str) -> bool {
        self.table.iter().any(|(own, stage)| *own == name && stage.has_unrun_tests())
    }

    /// Chooses a stage, and runs it.
    pub(super) fn step(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let for_tests = self.for_tests(cx);
        let for_new_check = if for_tests.is_none() { self.for_new_check(cx) } else { None };
        let due = for_tests.or(for_new_check).or_else(|| self.due(cx));
        let meter = Meter::start();
        let left = budget.left();
        let experiments = cx.experiments.spent_with_short_attacks();
        match due.or_else(|| self.draw(cx)) {
            Some(at) => {
                let (name, stage) = &mut self.table[at];
                tracing::trace!(stage = name);
                stage.run(cx, executor, budget);
            }
            // Only a walk needs no corpus, so it runs even if it is switched off.
            None => walk::Walk::default().run(cx, executor, budget),
        }

        let spent = left - budget.left();
        if due.is_some_and(|at| self.table[at].1.is_replay()) {
            self.replay_work +=
                meter.read(spent).saturating_sub(cx.experiments.spent_with_short_attacks() - experiments);
        }
        let work = meter.read(spent.max(1)) as i64;
        if for_new_check.is_some() {
            self.new_check_credit -= work;
        } else {
            self.new_check_credit = (self.new_check_credit + NEW_CHECK_SHARE * work).min(MAX_CREDIT);
            self.charge(due, spent);
        }
    }

    fn for_new_check(&mut self, cx: &mut Context) -> Option<usize> {
        if !cx.puts_check_first || self.new_check_credit <= 0 {
            return None;
        }
        self.table.iter_mut().position(|(_, stage)| stage.serves_new_check(cx))
    }

    /// Charges the transactions of a step to the stage that was due, or else to the drawn stages.
    fn charge(&mut self, due: Option<usize>, spent: u64) {
        if let Some((name, stage)) = due.map(|at| &self.table[at])
            && let Some(share) = stage.share()
        {
            let least = *self.leads.entry(name).or_default();
            for (other, lead) in &mut self.leads {
                *lead = if other == name { LEAD_UNITS * spent.max(1) / share } else { lead.saturating_sub(least) };
            }
        }
        self.waited = match due {
            Some(_) => (self.waited + spent).min(2 * MAX_WAIT),
            None => self.waited.saturating_sub((DRAWN_SHARE - 1) * spent),
        };
    }

    /// The first stage that is due and cannot wait, or else the due one that is furthest behind its share.
    fn due(&mut self, cx: &mut Context) -> Option<usize> {
        let mut waiting = Vec::new();
        for (at, (name, stage)) in self.table.iter_mut().enumerate() {
            if !stage.is_due(cx) {
                continue;
            }
            if stage.share().is_none() {
                return Some(at);
            }
            waiting.push((self.leads.get(name).copied().unwrap_or_default(), at));
        }
        if self.waited >= MAX_WAIT {
            return None;
        }
        waiting.into_iter().min().map(|(_, at)| at)
    }

    /// The priority of the most urgent stage. Code of an earlier build has none.
    pub(super) fn priority(&self, cx: &Context) -> Priority {
        let priorities = self.table.iter().map(|(_, stage)| stage.priority(cx));
        priorities.min().filter(|_| !cx.session.is_outdated && !cx.session.replays_only).unwrap_or(Priority::Search)
    }

    /// The index of the stage with the most urgent of the tests that have not run, or of the deployment that they need.
    fn for_tests(&mut self, cx: &mut Context) -> Option<usize> {
        let has_tests =
            cx.session.harness.kind() == HarnessKind::Test && (cx.has_untried_tests || self.has_unrun(UNIT_TESTS));
        let priority = has_tests.then(|| self.priority(cx)).filter(|priority| *priority <= Priority::OtherTests)?;
        self.table
            .iter_mut()
            .position(|(name, stage)| *name == DEPLOY && stage.is_due(cx) || stage.priority(cx) == priority)
    }

    /// The index of a stage, drawn by weight. `None` if all weights are zero.
    fn draw(&self, cx: &mut Context) -> Option<usize> {
        let total: u32 = self.table.iter().map(|(_, stage)| stage.weight(cx)).sum();
        let (drawn, mut sum) = (cx.rng.random_range(0..total.max(1)), 0);
        self.table.iter().position(|(_, stage)| {
            sum += stage.weight(cx);
            drawn < sum
        })
    }

    /// Passes a step's transaction count to all stages.
    pub(super) fn count(&mut self, transactions: u64) {
        self.table.iter_mut().for_each(|(_, stage)| stage.count(transactions));
    }

    /// Passes the current session to all stages.
    pub(super) fn join(&mut self, session: &Session) {
        self.table.iter_mut().for_each(|(_, stage)| stage.join(session));
    }
}
