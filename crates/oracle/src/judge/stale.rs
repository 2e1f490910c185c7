//! Callbacks that gain nothing, but read or leave state that the flattened calls never reach.

use super::judgement::{Judgement, first_violation, judged};
use crate::{
    attack::{
        Lab, Sighting, flatten,
        reentry::{callbacks, called},
    },
    experiment::{Divergence, Experiment, Intervention, Observable, Relation, Run, Scenario},
    witness::{Counterfactual, OutOfOrder, Violation},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{CallEvent, CallTree, Snapshot};
use bellwether_world::{
    input::{CallId, CallTable, Callback, CallbackAction, EnvStep, FunctionKind, Transaction, Type},
    world::{is_actor, users},
};
use std::collections::BTreeSet;

/// The stale state that a callback at the violation leaves or reads, and the transactions that show it.
pub fn stale_state(lab: &mut Lab<'_>, violation: &Violation) -> Judgement<(OutOfOrder, Vec<Transaction>)> {
    judged(lab, |lab| {
        Some(first_violation(attacks(lab, violation)?, |attack| {
            let Some(Sighting { run, .. }) = lab.sighting(&attack, violation) else { return Judgement::NotApplicable };
            let found = match run
                .last()
                .transaction
                .callback_call()
                .filter(|it| !lab.harness.calls.function(it.call).can_change_state())
            {
                Some(getter) => inconsistent_read(lab, getter, &run),
                None => inconsistent_write(lab, &attack, &run),
            };
            Judgement::of(found.map(|it| (it, attack.calls)))
        }))
    })
}

/// The sequence if it has a callback, or else the sequence with each callback and each getter.
fn attacks(lab: &mut Lab<'_>, violation: &Violation) -> Option<Vec<Scenario>> {
    let (table, scenario) = (&lab.harness.calls, lab.scenario()?);
    let (callee, last) = (called(lab, &scenario, violation)?, scenario.calls.last()?);
    let mut attacks = vec![scenario.clone()];
    if !last.calls_back() {
        attacks = callbacks(lab, &scenario, &callee, users().rfind(|user| *user != callee.account)?);
        attacks.extend(table.calls().iter().filter(|call| is_getter(table, **call)).map(|call| {
            let mut getter = Transaction { env: last.env, ..Transaction::with_nothing(*call, callee.account, table) };
            getter.put_in_place(Address::ZERO, callee.account, table);
            let callback = Callback { action: CallbackAction::Call(Box::new(getter)), ..callee };
            lab.vary(&scenario, &[Intervention::React(scenario.last(), Some(callback))])
        }));
    }
    Some(attacks)
}

/// Whether a function is a view that returns a number and takes at most an account.
fn is_getter(table: &CallTable, call: CallId) -> bool {
    let function = table.function(call);
    function.kind == FunctionKind::Function
        && !function.can_change_state()
        && !table.is_created(call.target)
        && matches!(&function.outputs[..], [only] if matches!(only.ty, Type::Uint(_) | Type::Int(_)))
        && function.inputs.iter().all(|input| input.ty.is_address())
        && function.inputs.len() <= 1
}

/// A storage value that no sequential order of the two calls produces. Both calls must also work without reentrancy.
fn inconsistent_write(lab: &mut Lab<'_>, attack: &Scenario, run: &Run) -> Option<OutOfOrder> {
    let interventions = &flatten::orders(lab.harness, attack, attack.last());
    let experiment =
        Experiment { scenario: attack, interventions, observables: &[Observable::Storage], relation: Relation::Equal };
    let callee = run.last().transaction.callback.as_ref()?.account;
    let mut all = flatten::against_all(lab, experiment, run, |divergence| {
        matches!(*divergence, Divergence::Slot { account, slot, words }
            if account != callee && !is_actor(account) && words[0] != run.last().before.slot(account, slot))
    })?;
    let ends: Vec<Snapshot> = all.iter().map(|it| it.counterfactual.end().clone()).collect();
    let mut first = all.drain(..).next()?;
    first.divergences.retain(|divergence| {
        matches!(*divergence, Divergence::Slot { account, slot, words } if ends.iter().all(|end| end.slot(account, slot) != words[0]))
    });
    let Divergence::Slot { account, slot, words: [left, in_turn] } = *first.divergences.first()? else { return None };
    let mut pairs = flatten::pairs(lab.harness, &run.last().transaction).into_iter();
    if flatten::expects_callback(lab, attack) || !pairs.any(|[_, inner]| flatten::succeeds(lab, attack, vec![inner])) {
        return None;
    }
    lab.prove(Counterfactual::new("without reentrancy", first));
    Some(OutOfOrder::Left { account, slot, left, in_turn, preimages: run.preimages.clone() })
}

/// Read-only reentrancy: during the latest run, a view mixes updated and stale state, so its result differs from the
/// results before and after the call. Locks and other slots that are written again do not count.
fn inconsistent_read(lab: &mut Lab<'_>, getter: &Transaction, run: &Run) -> Option<OutOfOrder> {
    let (before, after) = (&run.last().before, run.end());
    let (target, data) = (lab.harness.calls.instance(getter.call.target).address, getter.calldata(&lab.harness.calls));
    let asked = run
        .calls
        .iter()
        .position(|call| call.success && (call.caller, call.target) == (getter.sender, target) && call.input == data)?;
    let (meanwhile, seen) =
        (word(&run.calls[asked].output)?, Seen::by(&lab.runner.executor.observation().calls, asked));
    let differs = |slot: &&(Address, U256)| before.differs_at(after, [**slot]);
    let stale = seen.stale.iter().find(differs)?;
    let mut read = |state: &Snapshot, env| {
        let scenario = Scenario::new(state.clone().into(), vec![Transaction { env, ..getter.clone() }]);
        word(&lab.runner.run(&scenario).filter(Run::succeeded)?.last().outcome.output)
    };
    let (earlier, later) = (read(before, getter.env)?, read(after, EnvStep::default())?);
    let is_mixed = seen.new.iter().filter(differs).any(|slot| slot != stale)
        || read(&before.with_balance(target, after.balance(target)), getter.env) != Some(earlier);
    (is_mixed && meanwhile != earlier && meanwhile != later)
        .then_some(OutOfOrder::Told { getter: getter.call, told: [meanwhile, earlier, later] })
}

/// The slots that a view reads and that the same transaction writes.
#[derive(Debug, Default)]
struct Seen {
    /// Slots written only before the view is called.
    new: BTreeSet<(Address, U256)>,
    /// Slots written only after the view returns.
    stale: BTreeSet<(Address, U256)>,
}

impl Seen {
    fn by(calls: &CallTree, asked: usize) -> Self {
        let (nodes, events) = (calls.nodes(), calls.events());
        let (mut read, mut written) = (BTreeSet::new(), [BTreeSet::new(), BTreeSet::new()]);
        let mut is_over = false;
        // The active frames, each with the index of its next event.
        let mut open = vec![(0, 0)];
        while let Some((call, passed)) = open.last_mut() {
            let (call, event) = (*call, events.get(*call).and_then(|events| events.get(*passed)));
            *passed += 1;
            match event {
                None => {
                    open.pop();
                    is_over |= call == asked;
                }
                Some(CallEvent::Call(inner)) => open.push((*inner, 0)),
                Some(CallEvent::Storage(at)) => {
                    let access = nodes[call].storage[*at];
                    let slot = (nodes[call].target, access.slot);
                    match access.stored {
                        Some(_) => written[usize::from(is_over)].insert(slot),
                        None if open.iter().any(|(call, _)| *call == asked) => read.insert(slot),
                        None => false,
                    };
                }
                Some(CallEvent::Log(_)) => {}
            }
        }
        let [before, after] = written;
        let new = read.iter().filter(|slot| before.contains(*slot) && !after.contains(*slot)).copied().collect();
        let stale = read.iter().filter(|slot| after.contains(*slot) && !before.contains(*slot)).copied().collect();
        Self { new, stale }
    }
}

/// The number that a call returned.
fn word(output: &[u8]) -> Option<U256> {
    (output.len() == 32).then(|| U256::from_be_slice(output))
}
