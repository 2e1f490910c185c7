//! A [`Gathering`] repeats a call with new accounts, for as long as that raises a count. The other functions are tried at each size.

use super::{drive::advance, limits::is_steady};
use crate::fuzzer::{budget::TransactionBudget, context::Context};
use alloy_primitives::{Address, U256, map::HashSet};
use bellwether_evm::evm::{
    CheckResult, Executor, SlotAccess, Snapshot, crowd,
    selectors::{APPROVE, TRANSFER},
};
use bellwether_search::{corpus::State, search::KeepState};
use bellwether_world::input::{CallId, CallTable, EnvStep, InstanceId, Transaction, Value};
use std::sync::Arc;

pub(super) struct Gathering {
    state: Arc<State>,
    /// The calls with which one account joins: those of the setup that fund it, and then its own.
    round: Vec<Transaction>,
    /// In a world whose setup cannot be repeated for another account: the transfers with which the model passes its tokens on.
    gifts: Vec<Transaction>,
    /// The account that made them first.
    model: Address,
    /// The number of accounts that have joined.
    size: usize,
    probes: Vec<Transaction>,
    /// The slots that have risen steadily so far, each with its last two values.
    counts: Vec<(SlotAccess, [U256; 2])>,
    /// The hashes of the sets of edges that were taken.
    edges: HashSet<u64>,
}

impl Gathering {
    /// `None` unless the call succeeds, and raises a number by one that a second call by its sender does not raise.
    pub(super) fn start(
        cx: &mut Context,
        executor: &mut Executor,
        (state, call): (&Arc<State>, &Transaction),
        probes: Vec<Transaction>,
        budget: &mut TransactionBudget<'_>,
    ) -> Option<Self> {
        let once = advance(cx, executor, state, call, budget)?;
        let call = Transaction { env: EnvStep::default(), ..call.clone() };
        let twice = advance(cx, executor, &once, &call, budget).unwrap_or_else(|| once.clone());
        let mut counts = Vec::new();
        for (address, slot, before, after) in state.snapshot.changes(&once.snapshot) {
            // A count may share its slot.
            let step = after.wrapping_sub(before);
            let is_count = step.is_power_of_two() && step.trailing_zeros().is_multiple_of(8);
            if is_count && twice.snapshot.slot(address, slot) == after {
                counts.push((SlotAccess { address, slot }, [before, after]));
            }
        }
        let (calls, model) = (&cx.generator.calls, call.sender);
        let is_funding = |step: &Transaction| {
            step.call.target != InstanceId::MAIN
                && calls.instance(step.call.target).interface.is_token()
                && (step.sender == model || step.names(model, calls))
        };
        let funding = state.setup.steps().iter().filter_map(|step| step.transaction()).filter(|it| is_funding(it));
        let mut round = Vec::from_iter(funding.cloned());
        let mut gifts = Vec::new();
        if round.is_empty() {
            (gifts, round) = payments(calls, &call, &state.snapshot, &once.snapshot).into_iter().unzip();
        }
        round.push(call);
        let gathering = Self { state: once, round, gifts, model, size: 0, probes, counts, edges: HashSet::default() };
        Some(gathering).filter(|it| !it.counts.is_empty())
    }

    /// Lets one more account join, and makes the probes. `None` once the crowd is complete or no count rises.
    pub(super) fn grow(
        &mut self,
        cx: &mut Context,
        executor: &mut Executor,
        budget: &mut TransactionBudget<'_>,
    ) -> Option<()> {
        let member = crowd::members().nth(self.size)?;
        let calls = cx.generator.calls.clone();
        let for_member = |call: &Transaction| {
            let mut call = call.clone();
            call.put_in_place(self.model, member, &calls);
            call
        };
        let round = Vec::from_iter(self.round.iter().map(for_member));
        let probes = Vec::from_iter(self.probes.iter().map(for_member));
        let (join, funding) = round.split_last()?;
        let gifts = self.gifts.iter().map(|gift| Transaction { sender: self.model, ..for_member(gift) });
        for call in &Vec::from_iter(gifts.chain(funding.iter().cloned())) {
            self.state = advance(cx, executor, &self.state, call, budget)?;
        }
        self.state = self.call(cx, executor, join, budget)?;
        self.size += 1;
        let snapshot = &self.state.snapshot;
        self.counts.retain_mut(|(at, values)| {
            let three = [values[0], values[1], snapshot.slot(at.address, at.slot)];
            *values = [three[1], three[2]];
            is_steady(three)
        });
        self.counts.first()?;
        for probe in &probes {
            self.call(cx, executor, probe, budget);
        }
        Some(())
    }

    /// The state after a call, which is judged if it takes new branches or breaks an annotation.
    fn call(
        &mut self,
        cx: &mut Context,
        executor: &mut Executor,
        call: &Transaction,
        budget: &mut TransactionBudget<'_>,
    ) -> Option<Arc<State>> {
        let next = advance(cx, executor, &self.state, call, budget);
        let is_broken = executor.checks().iter().any(|check| matches!(check.result, CheckResult::Broken { .. }));
        if !budget.is_over() && (self.edges.insert(executor.observation().edges) || is_broken) {
            cx.execute(executor, &self.state, call.clone(), KeepState::IfNewPath, budget);
        }
        next
    }
}

/// For each token that a call has moved: a transfer of that amount to its sender, and its sender's approval of the callee.
fn payments(
    calls: &CallTable,
    call: &Transaction,
    before: &Snapshot,
    after: &Snapshot,
) -> Vec<(Transaction, Transaction)> {
    let callee = calls.instance(call.call.target).address;
    let changes = before.changes(after);
    let mut payments = Vec::new();
    for (target, token) in calls.deployed().filter(|(_, token)| token.address != callee) {
        let decreases = changes.iter().filter(|(address, ..)| *address == token.address);
        let amount = decreases.map(|(_, _, old, new)| old.saturating_sub(*new)).max().unwrap_or_default();
        let call_of = |selector: [u8; 4], account: Address| {
            let function = token.interface.by_selector(selector)?.id;
            let plain = Transaction::with_nothing(CallId { target, function }, call.sender, calls);
            Some(Transaction { arguments: vec![Value::Address(account), Value::Uint(amount, 256)], ..plain })
        };
        if !amount.is_zero() {
            payments.extend(call_of(TRANSFER, call.sender).zip(call_of(APPROVE, callee)));
        }
    }
    payments
}
