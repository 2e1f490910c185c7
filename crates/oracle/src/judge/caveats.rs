//! Facts about the preconditions of a sequence, which several judges share.

use crate::{
    attack::{Lab, Sighting, UNIT, account_storage::is_keyed_by, calls::sent_by, senders::bystanders},
    experiment::{Intervention, Override, Record, Run, Scenario},
    witness::{Cause, Violation},
};
use alloy_primitives::Address;
use bellwether_evm::evm::{CallKind, signatures::SIGNERS};
use bellwether_source::compile::NodeKind;
use bellwether_world::{
    harness::Action,
    input::{Callback, CallbackAction, InstanceId, Origin, Sequence, Transaction, packed::has_part},
    world::{is_actor, is_deployer},
};
use std::collections::BTreeSet;

/// Whether a division by zero happens in a pool that is still empty: it needs no earlier call that moves an asset, and
/// passes once a variable that has always been zero is set.
pub(crate) fn is_empty_pool(lab: &mut Lab<'_>, violation: &Violation) -> bool {
    let Some(scenario) = is_division(violation).then(|| lab.minimal(violation)).flatten() else { return false };
    let Some(run) = lab.runner.run(&scenario) else { return false };
    let reads = lab.runner.executor.observation().reads.iter().copied();
    let unset: BTreeSet<_> = reads
        .filter(|read| run.records.iter().all(|record| record.before.slot(read.address, read.slot).is_zero()))
        .collect();
    run.records.iter().all(|record| !lab.moves_assets(record))
        && unset.into_iter().any(|read| {
            let set = Intervention::Override(0, Override::Store(read.address, read.slot, UNIT));
            lab.runner.run(&lab.vary(&run.last().scenario(), &[set])).is_some_and(|run| run.succeeded())
        })
}

/// Whether an instance is a stub, or a mock of the project.
pub(super) fn is_mock(lab: &Lab<'_>, id: InstanceId) -> bool {
    let build = &lab.harness.build;
    lab.harness.calls.instance(id).origin == Origin::StandIn
        || lab.harness.contract_of(id).is_some_and(|id| {
            let (file, name) = build.qualified_name(id);
            build.source(build.contract(id).source).is_test || lab.products.support(file, name).is_some()
        })
}

/// Whether a token stores no balances itself, and its last call asks a mock to change them.
pub(crate) fn leaves_balances_to_mock(lab: &mut Lab<'_>, run: &Run) -> bool {
    let (table, sender) = (&lab.harness.calls, run.last().transaction.sender);
    let token = lab.subject.address;
    let mut callees = run.calls.iter().filter(|call| call.kind == CallKind::Call && call.target != token);
    let query = lab.call_of((sender, token), "balanceOf(address)", vec![sender.into()]);
    callees.any(|callee| table.at(callee.target).is_some_and(|id| is_mock(lab, id)))
        && query.and_then(|query| lab.after(run, &query)).is_some_and(|asked| {
            let mut reads = lab.runner.executor.observation().reads.iter();
            !reads.any(|read| read.address == token && is_keyed_by(sender, read.slot, &asked.preimages))
        })
}

/// Whether the last call carries a signature, in a world whose setup or deployer gave a signer a role.
pub(crate) fn needs_privileged_signature(lab: &Lab<'_>) -> bool {
    let (table, Sequence { setup, transactions }) = (&lab.harness.calls, lab.sequence);
    let is_appointed = |signer: Address| {
        let appoints = |call: &Transaction| is_deployer(call.sender) && call.names(signer, table);
        let mut calls = setup.steps().iter().filter_map(|step| Action::of(step).transaction());
        setup
            .deployments()
            .any(|deployment| deployment.sender == signer || has_part(&deployment.encoded_arguments(), &signer[..]))
            || calls.any(appoints)
            || transactions[..transactions.len() - 1].iter().any(appoints)
    };
    transactions.last().is_some_and(|transaction| transaction.is_signed(table))
        && SIGNERS.iter().any(|it| is_appointed(it.address))
}

/// The attacker's first state-changing call, if that is an initializer: once another account has made the call, it has
/// no effect and the attacker no longer chooses the recipient or callee.
pub(crate) fn initializer(lab: &mut Lab<'_>, attack: &Scenario, violation: &Violation) -> Option<Transaction> {
    let sender = attack.calls.last()?.sender;
    // An attacker's contract keeps its script in its own storage.
    let is_void = |it: &Record| it.before.changes(&it.after).iter().all(|change| is_actor(change.0));
    let Sighting { run, failure } = lab.sighting(attack, violation)?;
    let first = run.records.iter().position(|record| record.transaction.sender == sender && !is_void(record))?;
    let (table, call) = (&lab.harness.calls, &attack.calls[first]);
    let chosen = failure.kind.decisive();
    // If the attacker chooses the rival too, the rival's call changes nothing.
    let rival = bystanders(&attack.calls).min_by_key(|it| Some(*it) == chosen)?;
    let mut earlier = sent_by(table, call, rival);
    if let Some(code) = chosen.filter(|it| call.names(*it, table)) {
        earlier.put_in_place(code, rival, table);
        earlier.callback = Some(Box::new(Callback::new(rival, CallbackAction::Answer)));
    }
    let late = lab.vary(attack, &[Intervention::Insert(first, vec![earlier])]);
    let run = lab.runner.run(&late)?;
    let [early, own] = [first, first + 1].map(|at| &run.records[at]);
    let takes_funds = lab.runner.ledger(early).entries().any(|(_, account, it)| account == rival && it.is_positive());
    let still_works = lab.sighting(&late, violation).is_some_and(|it| it.failure.kind.decisive() == chosen);
    (!takes_funds && is_void(own) && !still_works).then(|| call.clone())
}

pub(super) fn is_division(violation: &Violation) -> bool {
    matches!(violation.cause, Cause::Panic(0x12) | Cause::Invalid(Some(NodeKind::Division)))
}

/// Whether a call reaches a stub or an account without code, either of which may be a token that the ledger cannot read.
pub(super) fn has_unseen_payment(lab: &mut Lab<'_>, record: &Record) -> bool {
    let table = &lab.harness.calls;
    let is_made_up = |it: Address| !record.after.has_code(it) || table.is_stand_in(it);
    lab.runner.run(&record.scenario()).is_none_or(|run| {
        run.calls.iter().any(|call| call.kind == CallKind::Call && !call.input.is_empty() && is_made_up(call.target))
    })
}
