//! Callbacks that gain nothing, but read or leave state that the flattened calls never reach.

use super::{flatten, reentry};
use crate::{
    evm::{CallEvent, CallTree, Preimage, Snapshot},
    experiment::{Divergence, Experiment, Intervention, Observable, Relation, Run, Scenario},
    input::{CallId, CallTable, Deed, EnvStep, FunctionKind, Reaction, Transaction, Type},
    oracle::{proof::Proof, trial::Trial, violation::Violation},
    world::{is_actor, users},
};
use alloy_primitives::{Address, U256};
use std::collections::BTreeSet;

/// Functions that only read, and are asked while a call is open, at most; chosen by hand.
const MAX_GETTERS: usize = 32;

/// What a call back comes to, and no order of the same calls.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OutOfOrder {
    /// A word of storage.
    Left {
        /// Whose storage it is.
        account: Address,
        /// The slot.
        slot: U256,
        /// What is there in the end.
        left: U256,
        /// What is there if the call back is made afterwards.
        in_turn: U256,
        /// The hashes that the calls compute.
        preimages: Vec<Preimage>,
    },
    /// What a function returns that only reads.
    Told {
        /// The function.
        getter: CallId,
        /// What it returns meanwhile, before and after the call that is open.
        told: [U256; 3],
    },
}

/// The stale state that a callback at the violation leaves or reads, and the transactions in which it does.
pub(in crate::oracle) fn stale_state(
    trial: &mut Trial<'_>,
    violation: &Violation,
) -> Option<(OutOfOrder, Vec<Transaction>)> {
    let (table, scenario) = (&trial.harness.calls, trial.scenario()?);
    let (callee, last) = (reentry::called(trial, &scenario, violation)?, scenario.calls.last()?);
    let mut attacks = vec![scenario.clone()];
    if !last.calls_back() {
        attacks = reentry::callbacks(trial, &scenario, &callee, users().rfind(|user| *user != callee.account)?);
        attacks.extend(table.calls().iter().filter(|call| is_getter(table, **call)).take(MAX_GETTERS).map(|call| {
            let mut getter = Transaction { env: last.env, ..Transaction::with_nothing(*call, callee.account, table) };
            getter.put_in_place(Address::ZERO, callee.account, table);
            let reaction = Reaction { deed: Deed::Call(Box::new(getter)), ..callee };
            trial.vary(&scenario, &[Intervention::React(scenario.last(), Some(reaction))])
        }));
    }
    attacks.into_iter().find_map(|attack| {
        let run = trial.witness(&attack, violation)?.run;
        let found = match run.last().transaction.call_back().filter(|it| !table.function(it.call).can_change_state()) {
            Some(getter) => inconsistent_read(trial, getter, &run)?,
            None => inconsistent_write(trial, &attack, &run)?,
        };
        Some((found, attack.calls))
    })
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

/// A word that no flattened order leaves, where both calls also work without reentrancy.
fn inconsistent_write(trial: &mut Trial<'_>, attack: &Scenario, run: &Run) -> Option<OutOfOrder> {
    let interventions = &flatten::orders(trial.harness, attack, attack.last());
    let experiment =
        Experiment { scenario: attack, interventions, observables: &[Observable::Storage], relation: Relation::Equal };
    let callee = run.last().transaction.reaction.as_ref()?.account;
    let mut all = reentry::against_all(trial, experiment, run, |divergence| {
        matches!(*divergence, Divergence::Slot { account, slot, words }
            if account != callee && !is_actor(account) && words[0] != run.last().before.slot(account, slot))
    })?;
    let ends: Vec<Snapshot> = all.iter().map(|it| it.counterfactual.end().clone()).collect();
    let mut first = all.drain(..).next()?;
    first.divergences.retain(|divergence| {
        matches!(*divergence, Divergence::Slot { account, slot, words } if ends.iter().all(|it| it.slot(account, slot) != words[0]))
    });
    let Divergence::Slot { account, slot, words: [left, in_turn] } = *first.divergences.first()? else { return None };
    let mut pairs = flatten::pairs(trial.harness, &run.last().transaction).into_iter();
    if flatten::expects_callback(trial, attack)
        || !pairs.any(|[_, inner]| flatten::succeeds(trial, attack, vec![inner]))
    {
        return None;
    }
    trial.prove(Proof::new("without reentrancy", first));
    Some(OutOfOrder::Left { account, slot, left, in_turn, preimages: run.preimages.clone() })
}

/// Read-only reentrancy: during the run just made, a view mixes updated and stale state, and returns what it returns
/// neither before nor after. Locks and words that are written again do not count.
fn inconsistent_read(trial: &mut Trial<'_>, getter: &Transaction, run: &Run) -> Option<OutOfOrder> {
    let (before, after) = (&run.last().before, run.end());
    let (target, data) =
        (trial.harness.calls.instance(getter.call.target).address, getter.calldata(&trial.harness.calls));
    let asked = run
        .calls
        .iter()
        .position(|it| it.success && (it.caller, it.target) == (getter.sender, target) && it.input == data)?;
    let (meanwhile, seen) =
        (word(&run.calls[asked].output)?, Seen::by(&trial.runner.executor.observation().calls, asked));
    let differs = |slot: &&(Address, U256)| before.differs_at(after, [**slot]);
    let stale = seen.stale.iter().find(differs)?;
    let mut read = |state: &Snapshot, env| {
        let scenario = Scenario::new(state.clone().into(), vec![Transaction { env, ..getter.clone() }]);
        word(&trial.runner.run(&scenario).filter(Run::succeeded)?.last().outcome.output)
    };
    let (earlier, later) = (read(before, getter.env)?, read(after, EnvStep::default())?);
    let is_mixed = seen.new.iter().filter(differs).any(|slot| slot != stale)
        || read(&before.with_balance(target, after.balance(target)), getter.env) != Some(earlier);
    (is_mixed && meanwhile != earlier && meanwhile != later)
        .then_some(OutOfOrder::Told { getter: getter.call, told: [meanwhile, earlier, later] })
}

/// What a call reads that was written in the same transaction.
#[derive(Debug, Default)]
struct Seen {
    /// Slots that were written before.
    new: BTreeSet<(Address, U256)>,
    /// Slots that are written afterwards.
    stale: BTreeSet<(Address, U256)>,
}

impl Seen {
    fn by(calls: &CallTree, asked: usize) -> Self {
        let (nodes, events) = (calls.nodes(), calls.events());
        let (mut read, mut written) = (BTreeSet::new(), [BTreeSet::new(), BTreeSet::new()]);
        let mut is_over = false;
        // The calls that are open, each with the number of its events that have passed.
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
