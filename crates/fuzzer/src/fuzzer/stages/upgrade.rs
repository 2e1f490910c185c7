//! Moves the upgrade of a proxy to a later point of a known sequence. Old code has no coverage to guide the search, so a history is
//! a sequence that the search found on the new code, sent to the old. The stage compares results across the upgrade, and the
//! other stages go on from the upgraded state.

use super::{goal_kind::GoalKind, scheduler::Claim, stage::Stage};
use crate::{
    fuzzer::{
        budget::TransactionBudget,
        context::Context,
        created::know_created,
        deployments,
        pick::{self, state_to_extend},
        progress::Gain,
        store::FirstRoot,
    },
    session::Triage,
};
use alloy_primitives::U256;
use bellwether_evm::evm::Executor;
use bellwether_oracle::{
    experiment::map_accounts,
    oracle::{LostState, Timelines, Violation, open_reinitializer, refused_migration},
};
use bellwether_search::{corpus::State, search::KeepState};
use bellwether_world::{
    harness::Harness,
    input::{CallId, FunctionKind, InstanceId, Sequence, Setup, SetupStep, Transaction, Value},
    world::{is_actor, proxied::UPGRADE_FUNCTIONS, users},
};
use rand::{
    RngExt,
    seq::{IndexedRandom, SliceRandom},
};
use std::sync::Arc;

/// The most calls on the old version. Heuristic.
const MAX_HISTORY: usize = 16;
/// One in this many histories ends with a call of a function that only the old version has. Heuristic.
const REMOVED_INTERVAL: u32 = 4;
/// The variations of a migration's arguments that are tried after each upgrade. Heuristic.
const MIGRATIONS: usize = 4;
/// The known calls that are tried after each upgrade. Heuristic.
const FOLLOWING_CALLS: usize = 8;

#[derive(Default)]
pub(super) struct Upgrade {
    has_started: bool,
}

impl Stage for Upgrade {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        let harness = &cx.session.harness;
        if self.has_started {
            Claim::For(GoalKind::Upgrade).when(harness.upgraded_from().is_some())
        } else {
            Claim::Next.when(harness.proxied().is_some())
        }
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        if std::mem::replace(&mut self.has_started, true) {
            upgrade_later(cx, executor, budget);
        } else if cx.store.index == 0 {
            start(cx, executor, budget);
        }
    }
}

/// Tries the planned setup: each getter, an attacker's call of each initializer, and a migration that the plan could not make.
fn start(cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
    let (harness, root) = (cx.session.harness.clone(), cx.store.roots[0].clone());
    let getters =
        harness.interface().functions.iter().filter(|it| it.kind == FunctionKind::Function && !it.can_change_state());
    for getter in getters.filter(|getter| getter.inputs.is_empty()) {
        if budget.is_over() {
            return;
        }
        let call = Transaction::with_nothing(CallId::main(getter.id), harness.senders()[0], &harness.calls);
        cx.execute(executor, &root, call, KeepState::IfNewPath, budget);
    }
    compare(cx, executor, &harness.setup, &[], budget);

    let Some((rules, upgrade)) = harness.calls.proxy_rules().and_then(|it| Some((it, it.upgrade.as_ref()?))) else {
        return;
    };
    let after_setup = |call| Sequence { setup: harness.setup.clone(), transactions: vec![call] };
    for call in upgrade.migration.iter().chain(&upgrade.reopened).filter_map(|call| as_attacker(&harness, call)) {
        let violation = open_reinitializer(&harness, call.call);
        confirm(cx, &rules.front_running(call.clone()).unwrap_or_else(|| after_setup(call)), violation);
    }
    if let Some(call) = &upgrade.refused {
        confirm(cx, &after_setup(call.clone()), refused_migration(&harness, call.call));
    }
}

/// A call by an attacker, who puts itself in the place of each account and halves each number.
fn as_attacker(harness: &Harness, planned: &Transaction) -> Option<Transaction> {
    let (attacker, mut call) = (users().find(|user| !planned.names(*user, &harness.calls))?, planned.clone());
    map_accounts(&harness.calls, &mut call, &|account| if is_actor(account) { attacker } else { account });
    for argument in &mut call.arguments {
        match argument {
            Value::Uint(number, _) => *number = (*number >> 1_usize).max(U256::ONE),
            Value::Address(address) => *address = attacker,
            _ => {}
        }
    }
    Some(call)
}

fn upgrade_later(cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) -> Option<()> {
    let harness = cx.session.harness.clone();
    // The corpus keeps one call for each path, which may have an amount of zero. An example has an effect.
    let known = if cx.rng.random_bool(0.5) { state_to_extend(cx) } else { cx.store.pick_state(&mut cx.rng) }.sequence();
    let rules = harness.calls.proxy_rules()?;
    let is_upgrade = |call: &Transaction| {
        call.call.target == InstanceId::MAIN
            && UPGRADE_FUNCTIONS.contains(&&*harness.calls.function(call.call).signature)
    };
    let is_plain = |call: &&Transaction| call.is_plain() && !harness.is_forced(call) && !is_upgrade(call);
    let mut calls = Vec::from_iter(known.transactions.iter().filter(is_plain).cloned());
    calls.extend(pick::state_changing(cx).filter(|call| is_plain(&call)));
    let later = calls.split_off(cx.rng.random_range(calls.len().min(1)..=calls.len()));
    let mut history = rules.parts(known.setup.steps())?.history.to_vec();
    if history.len() + calls.len() > MAX_HISTORY {
        history.clear();
    }
    let on_old_version = calls.iter().filter_map(|call| harness.on_old_version(call)).chain(removed_call(cx));
    history.extend(on_old_version.take(MAX_HISTORY).map(SetupStep::Call));

    let setup = rules.setup_with(&history);
    spend(cx, budget, history.len() as u64);
    let snapshot = deployments::set_up(cx, executor, &setup).1?;
    compare(cx, executor, &setup, &later, budget);
    know_created(cx, &snapshot);
    let state = Arc::new(State::root_beside(&cx.store.roots[0], snapshot, setup.clone(), &cx.session.meter));
    cx.store.add_root(state.clone(), FirstRoot::Stays, &mut cx.rng);
    let following = Vec::from_iter((0..FOLLOWING_CALLS).filter_map(|_| pick::state_changing(cx)));
    make_calls(cx, executor, state, later.into_iter().chain(following), budget);
    for _ in 0..MIGRATIONS {
        vary_migration(cx, executor, setup.clone(), budget);
    }
    Some(())
}

/// Draws one of the guessed arguments of the migration anew, and makes some calls after it.
fn vary_migration(
    cx: &mut Context,
    executor: &mut Executor,
    mut setup: Setup,
    budget: &mut TransactionBudget<'_>,
) -> Option<()> {
    let harness = cx.session.harness.clone();
    let function = *harness.calls.proxy_rules()?.upgrade.as_ref()?.guessed.choose(&mut cx.rng)?;
    let position = setup.steps().iter().rposition(|step| step.call_id() == function).filter(|_| !budget.is_over())?;
    let mut drawn = cx.generator.transaction(&mut cx.rng, function).arguments;
    let argument = cx.rng.random_range(0..drawn.len());
    setup.call_mut(position)?.arguments[argument] = drawn.swap_remove(argument);

    spend(cx, budget, 1);
    let snapshot = deployments::set_up(cx, executor, &setup).1?;
    let state = Arc::new(State::root_beside(&cx.store.roots[0], snapshot, setup, &cx.session.meter));
    let calls = Vec::from_iter((0..FOLLOWING_CALLS).filter_map(|_| cx.generator.any_transaction(&mut cx.rng)));
    make_calls(cx, executor, state, calls.into_iter(), budget);
    Some(())
}

fn make_calls(
    cx: &mut Context,
    executor: &mut Executor,
    mut state: Arc<State>,
    calls: impl Iterator<Item = Transaction>,
    budget: &mut TransactionBudget<'_>,
) {
    for call in calls {
        if budget.is_over() {
            break;
        }
        state = cx.execute(executor, &state, call, KeepState::Yes, budget).next.unwrap_or(state);
    }
}

/// Now and then, a call of a function that the new version no longer has.
fn removed_call(cx: &mut Context) -> Option<Transaction> {
    let harness = cx.session.harness.clone();
    let upgrade = harness.calls.proxy_rules()?.upgrade.as_ref().filter(|_| cx.rng.random_ratio(1, REMOVED_INTERVAL))?;
    let old = &harness.calls.instance(upgrade.old).interface;
    let is_removed = |id: &_| {
        *id != upgrade.call.call.function && harness.interface().by_signature(&old.function(*id).signature).is_none()
    };
    let function = *Vec::from_iter(old.state_changing().iter().copied().filter(is_removed)).choose(&mut cx.rng)?;
    let call = cx.generator.transaction(&mut cx.rng, CallId { target: upgrade.old, function });
    Some(Transaction { at: Some(harness.calls.main().address), gas_limit: None, callback: None, ..call })
}

/// Looks for results that the upgrade in a setup has changed: of a getter after it, of one of `calls`, or of a getter after those.
/// Each lost variable is shown by its worst result.
fn compare(
    cx: &mut Context,
    executor: &mut Executor,
    setup: &Setup,
    calls: &[Transaction],
    budget: &mut TransactionBudget<'_>,
) {
    let harness = cx.session.harness.clone();
    let Some(mut timelines) = Timelines::after(&harness, executor, setup) else { return };
    let getters = timelines.getters(calls);
    let (mut made, mut losses) = (Vec::new(), Vec::new());
    for position in 0..=calls.len() {
        let asked = if position == 0 || position == calls.len() { &getters[..] } else { &[] };
        for call in asked.iter().chain(calls.get(position)) {
            let loss = LostState::of(&harness, &mut timelines, call);
            losses.extend(loss.map(|loss| (loss, [&made[..], std::slice::from_ref(call)].concat())));
        }
        if let Some(call) = calls.get(position).filter(|call| timelines.advance(call)) {
            made.push(call.clone());
        }
    }
    spend(cx, budget, timelines.runs);

    losses.shuffle(&mut cx.rng);
    losses.sort_by_key(|(loss, _)| (loss.violation, !loss.blocks_users));
    losses.dedup_by_key(|(loss, _)| loss.violation);
    for (loss, transactions) in losses {
        let known = cx.session.findings.get(&loss.violation);
        if known.is_none_or(|known| known.is_provisional() || loss.blocks_users && !known.blocks_users()) {
            confirm(cx, &Sequence { setup: setup.clone(), transactions }, loss.violation);
        }
    }
}

fn confirm(cx: &mut Context, sequence: &Sequence, violation: Violation) {
    let session = cx.session.clone();
    if Triage::of(&session).confirm_unclaimed(&mut cx.judge.oracles, sequence, violation) {
        session.refresh();
        cx.progress.add(Gain::Failure);
    }
}

/// Counts transactions that did not go through the fuzzer's own loop.
fn spend(cx: &Context, budget: &mut TransactionBudget<'_>, transactions: u64) {
    for _ in 0..transactions.min(budget.left()) {
        budget.spend();
        cx.session.count();
    }
}
