//! Judges reentrancy that gains no funds but breaks consistency. Either the callback leaves storage that no sequential
//! order of the same calls produces, or it reads a view in the middle of an update (read-only reentrancy).

use super::judgement::{Judgement, first_violation, judged};
use crate::{
    attack::{
        Lab, Sighting, flatten,
        reentry::{callbacks, called},
    },
    experiment::{Divergence, Experiment, Intervention, Observable, Relation, Run, Scenario},
    proof::{Counterfactual, OutOfOrder, Violation},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{CallEvent, CallTree, Snapshot};
use bellwether_world::{
    input::{CallId, CallTable, Callback, CallbackAction, EnvStep, FunctionKind, Transaction, Type},
    world::{is_actor, users},
};
use std::{collections::BTreeSet, rc::Rc};

/// The stale state that a callback at the violation leaves or reads, and the transactions that show it.
pub fn stale_state(lab: &mut Lab<'_>, violation: &Violation) -> Judgement<(OutOfOrder, Vec<Transaction>)> {
    judged(lab, |lab| {
        let attacks = attacks(lab, violation)?;
        Some(first_violation(attacks, |attack| judge_attack(lab, attack, violation)))
    })
}

fn judge_attack(
    lab: &mut Lab<'_>,
    attack: Scenario,
    violation: &Violation,
) -> Judgement<(OutOfOrder, Vec<Transaction>)> {
    let table = &lab.harness.calls;
    let Some(Sighting { run, .. }) = lab.sighting(&attack, violation) else { return Judgement::NotApplicable };
    let inconsistency = match run.last().transaction.callback_call() {
        Some(getter) if !table.function(getter.call).can_change_state() => inconsistent_read(lab, getter, &run),
        _ => inconsistent_write(lab, &attack, &run),
    };
    Judgement::of(inconsistency.map(|inconsistency| (inconsistency, attack.calls)))
}

/// The sequence if it has a callback, or else the sequence with each callback and each getter.
fn attacks(lab: &mut Lab<'_>, violation: &Violation) -> Option<Vec<Scenario>> {
    let table = &lab.harness.calls;
    let scenario = lab.scenario()?;
    let callee = called(lab, &scenario, violation)?;
    let last = scenario.calls.last()?;
    if last.calls_back() {
        return Some(vec![scenario]);
    }

    let accomplice = users().rfind(|user| *user != callee.account)?;
    let mut attacks = callbacks(lab, &scenario, &callee, accomplice);
    for &call in table.calls() {
        if !is_getter(table, call) {
            continue;
        }
        // A getter that takes an account is asked about the callee.
        let mut getter = Transaction { env: last.env, ..Transaction::with_nothing(call, callee.account, table) };
        getter.put_in_place(Address::ZERO, callee.account, table);
        let callback = Callback { action: CallbackAction::Call(Box::new(getter)), ..callee };
        attacks.push(lab.vary(&scenario, &[Intervention::React(scenario.last(), Some(callback))]));
    }
    Some(attacks)
}

/// Whether a function is a view that returns a number and takes at most an account.
fn is_getter(table: &CallTable, call: CallId) -> bool {
    let function = table.function(call);
    let is_view = function.kind == FunctionKind::Function && !function.can_change_state();
    let returns_number = matches!(&function.outputs[..], [only] if matches!(only.ty, Type::Uint(_) | Type::Int(_)));
    let takes_at_most_account = function.inputs.len() <= 1 && function.inputs.iter().all(|input| input.ty.is_address());
    is_view && !table.is_created(call.target) && returns_number && takes_at_most_account
}

/// A storage value that no sequential order of the two calls produces. Both calls must also work without reentrancy.
fn inconsistent_write(lab: &mut Lab<'_>, attack: &Scenario, run: &Run) -> Option<OutOfOrder> {
    let last = run.last();
    let orders = flatten::orders(lab.harness, attack, attack.last());
    let experiment = Experiment {
        scenario: attack,
        interventions: &orders,
        observables: &[Observable::Storage],
        relation: Relation::Equal,
    };
    let callee = last.transaction.callback.as_ref()?.account;
    let comparisons =
        flatten::against_all(lab, experiment, run, |divergence| is_contract_write(divergence, callee, &last.before))?;

    let sequential_ends: Vec<Snapshot> =
        comparisons.iter().map(|compared| compared.counterfactual.end().clone()).collect();
    let mut proof = comparisons.into_iter().next()?;
    proof.divergences.retain(|divergence| differs_from_all(divergence, &sequential_ends));
    let Divergence::Slot { account, slot, words: [left, in_turn] } = *proof.divergences.first()? else { return None };

    if flatten::expects_callback(lab, attack) || !callback_works_alone(lab, attack, &last.transaction) {
        return None;
    }
    lab.record(Counterfactual::new("without reentrancy", proof));
    Some(OutOfOrder::Left { account, slot, left, in_turn, preimages: run.preimages.clone() })
}

/// Whether a divergence is in a slot that the reentrant run has changed, outside of the attacker's own contracts.
fn is_contract_write(divergence: &Divergence, callee: Address, before: &Snapshot) -> bool {
    let Divergence::Slot { account, slot, words: [reentrant, _] } = *divergence else { return false };
    account != callee && !is_actor(account) && reentrant != before.slot(account, slot)
}

/// Whether the reentrant run leaves a word in the diverging slot that none of these states has there.
fn differs_from_all(divergence: &Divergence, states: &[Snapshot]) -> bool {
    let Divergence::Slot { account, slot, words: [reentrant, _] } = *divergence else { return false };
    states.iter().all(|state| state.slot(account, slot) != reentrant)
}

/// Whether the callback's call succeeds as a transaction of its own, in place of the outer call.
fn callback_works_alone(lab: &mut Lab<'_>, attack: &Scenario, outer: &Transaction) -> bool {
    let pairs = flatten::pairs(lab.harness, outer);
    pairs.into_iter().any(|[_, inner]| flatten::succeeds(lab, attack, vec![inner]))
}

/// Read-only reentrancy: during the latest run, a view mixes updated and stale state, so its result differs from the
/// results before and after the call. Locks and other slots that are written again do not count.
fn inconsistent_read(lab: &mut Lab<'_>, getter: &Transaction, run: &Run) -> Option<OutOfOrder> {
    let table = &lab.harness.calls;
    let before = &run.last().before;
    let after = run.end();
    let target = table.instance(getter.call.target).address;
    let calldata = getter.calldata(table);
    let view_frame = run.calls.iter().position(|call| {
        call.success && call.caller == getter.sender && call.target == target && call.input == calldata
    })?;
    let result_during = returned_number(&run.calls[view_frame].output)?;

    // This has to precede the next run, which replaces the observation.
    let reads = ViewReads::of(&lab.runner.executor.observation().calls, view_frame);
    let stale_slot = reads.stale.iter().find(|slot| before.differs_at(after, [**slot]))?;
    let result_before = call_getter(lab, getter, before, getter.env)?;
    let result_after = call_getter(lab, getter, after, EnvStep::default())?;

    let reads_updated_slot = reads.updated.iter().any(|slot| slot != stale_slot && before.differs_at(after, [*slot]));
    if !reads_updated_slot {
        // The updated state may also be the contract's ether balance.
        let with_new_balance = before.with_balance(target, after.balance(target));
        if call_getter(lab, getter, &with_new_balance, getter.env) == Some(result_before) {
            return None;
        }
    }
    if result_during == result_before || result_during == result_after {
        return None;
    }
    Some(OutOfOrder::Told { getter: getter.call, told: [result_during, result_before, result_after] })
}

/// The number that a getter returns on a state, after the time in `env` has passed.
fn call_getter(lab: &mut Lab<'_>, getter: &Transaction, state: &Snapshot, env: EnvStep) -> Option<U256> {
    let scenario = Scenario::new(Rc::new(state.clone()), vec![Transaction { env, ..getter.clone() }]);
    let run = lab.runner.run(&scenario).filter(Run::succeeded)?;
    returned_number(&run.last().outcome.output)
}

fn returned_number(output: &[u8]) -> Option<U256> {
    (output.len() == 32).then(|| U256::from_be_slice(output))
}

/// The slots that a view reads and that the same transaction writes.
#[derive(Debug, Default)]
struct ViewReads {
    /// Slots written only before the view is called.
    updated: BTreeSet<(Address, U256)>,
    /// Slots written only after the view returns.
    stale: BTreeSet<(Address, U256)>,
}

/// A call on the stack of a walk through a call tree.
struct ActiveFrame {
    node: usize,
    next_event: usize,
}

impl ViewReads {
    /// Walks the storage accesses of a transaction in the order of execution. `view_frame` is a node of the tree.
    fn of(calls: &CallTree, view_frame: usize) -> Self {
        let nodes = calls.nodes();
        let events = calls.events();
        let mut read_by_view = BTreeSet::new();
        let mut written_before = BTreeSet::new();
        let mut written_after = BTreeSet::new();
        let mut has_view_returned = false;

        let mut stack = vec![ActiveFrame { node: 0, next_event: 0 }];
        while let Some(frame) = stack.last_mut() {
            let ActiveFrame { node, next_event } = *frame;
            frame.next_event += 1;
            let Some(event) = events.get(node).and_then(|events| events.get(next_event)) else {
                stack.pop();
                has_view_returned |= node == view_frame;
                continue;
            };
            match *event {
                CallEvent::Call(inner) => stack.push(ActiveFrame { node: inner, next_event: 0 }),
                CallEvent::Storage(index) => {
                    let access = nodes[node].storage[index];
                    let slot = (nodes[node].target, access.slot);
                    if access.stored.is_some() {
                        let written = if has_view_returned { &mut written_after } else { &mut written_before };
                        written.insert(slot);
                    } else if stack.iter().any(|frame| frame.node == view_frame) {
                        read_by_view.insert(slot);
                    }
                }
                CallEvent::Log(_) => {}
            }
        }

        let mut reads = Self::default();
        for slot in read_by_view {
            let is_written_before = written_before.contains(&slot);
            let is_written_after = written_after.contains(&slot);
            if is_written_before && !is_written_after {
                reads.updated.insert(slot);
            } else if is_written_after && !is_written_before {
                reads.stale.insert(slot);
            }
        }
        reads
    }
}
