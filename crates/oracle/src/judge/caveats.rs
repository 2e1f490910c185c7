//! Finds the preconditions that make a violation less serious, such as a mock or an open initializer.
//! Several judges and oracles share these tests. They decide what follows for the finding.

use crate::{
    attack::{Lab, Sighting, account_storage::is_keyed_by, calls::sent_by, senders::bystanders},
    experiment::{Intervention, Record, Run, Scenario},
    proof::{Cause, Violation},
};
use alloy_primitives::Address;
use bellwether_evm::evm::{CallKind, signatures::SIGNERS};
use bellwether_source::compile::NodeKind;
use bellwether_world::{
    harness::Action,
    input::{Callback, CallbackAction, InstanceId, Origin, Transaction, packed::has_part},
    world::{is_actor, is_deployer},
};

/// Whether an instance is a stub, or a mock of the project.
pub(super) fn is_mock(lab: &Lab<'_>, id: InstanceId) -> bool {
    if lab.harness.calls.instance(id).origin == Origin::StandIn {
        return true;
    }
    let Some(contract) = lab.harness.contract_of(id) else { return false };
    let build = &lab.harness.build;
    let (file, name) = build.qualified_name(contract);
    let source = build.source(build.contract(contract).source);
    source.is_test || lab.products.support(file, name).is_some()
}

/// Whether a token stores no balances itself, and its last call asks a mock to change them.
pub(crate) fn leaves_balances_to_mock(lab: &mut Lab<'_>, run: &Run) -> bool {
    let table = &lab.harness.calls;
    let sender = run.last().transaction.sender;
    let token = lab.subject.address;

    let external_calls = run.calls.iter().filter(|call| call.kind == CallKind::Call && call.target != token);
    let mut callees = external_calls.filter_map(|call| table.at(call.target));
    if !callees.any(|callee| is_mock(lab, callee)) {
        return false;
    }

    let Some(query) = lab.call_of((sender, token), "balanceOf(address)", vec![sender.into()]) else { return false };
    let Some(query_run) = lab.after(run, &query) else { return false };
    let reads = &lab.runner.executor.observation().reads;
    let reads_own_storage =
        reads.iter().any(|read| read.address == token && is_keyed_by(sender, read.slot, &query_run.preimages));
    !reads_own_storage
}

/// Whether the last call carries a signature, in a world whose setup or deployer gave a signer a role.
pub(crate) fn needs_privileged_signature(lab: &Lab<'_>) -> bool {
    let Some((last, earlier)) = lab.sequence.transactions.split_last() else { return false };
    last.is_signed(&lab.harness.calls) && SIGNERS.iter().any(|signer| is_appointed(lab, signer.address, earlier))
}

/// Whether a signer deploys a contract, is a constructor's argument, or is passed by a deployer in the setup or in one
/// of the `earlier` calls.
fn is_appointed(lab: &Lab<'_>, signer: Address, earlier: &[Transaction]) -> bool {
    let setup = &lab.sequence.setup;
    for deployment in setup.deployments() {
        if deployment.sender == signer || has_part(&deployment.encoded_arguments(), &signer[..]) {
            return true;
        }
    }
    let setup_calls = setup.steps().iter().filter_map(|step| Action::of(step).transaction());
    let mut calls = setup_calls.chain(earlier);
    calls.any(|call| is_deployer(call.sender) && call.names(signer, &lab.harness.calls))
}

/// The attacker's first state-changing call, if that is an initializer: once another account has made the call, it has
/// no effect and the attacker no longer chooses the recipient or callee.
pub(crate) fn initializer(lab: &mut Lab<'_>, attack: &Scenario, violation: &Violation) -> Option<Transaction> {
    let table = &lab.harness.calls;
    let attacker = attack.calls.last()?.sender;
    let Sighting { run, failure } = lab.sighting(attack, violation)?;
    let first = run.records.iter().position(|record| record.transaction.sender == attacker && changes_state(record))?;
    let call = &attack.calls[first];
    let chosen_account = failure.kind.decisive();

    // Prefer another rival than the account that the attacker chose, since that one's call would change nothing.
    let rival = bystanders(&attack.calls).min_by_key(|account| Some(*account) == chosen_account)?;
    let mut rival_call = sent_by(table, call, rival);
    if let Some(chosen) = chosen_account
        && call.names(chosen, table)
    {
        rival_call.put_in_place(chosen, rival, table);
        rival_call.callback = Some(Box::new(Callback::new(rival, CallbackAction::Answer)));
    }

    let front_run = lab.vary(attack, &[Intervention::Insert(first, vec![rival_call])]);
    let run = lab.runner.run(&front_run)?;
    let rival_ledger = lab.runner.ledger(&run.records[first]);
    let rival_takes_funds = rival_ledger.entries().any(|(_, account, change)| account == rival && change.is_positive());
    let sighting = lab.sighting(&front_run, violation);
    let attack_still_works = sighting.is_some_and(|sighting| sighting.failure.kind.decisive() == chosen_account);
    let attacker_record = &run.records[first + 1];
    if rival_takes_funds || changes_state(attacker_record) || attack_still_works {
        return None;
    }
    Some(call.clone())
}

/// Whether a call changes storage. An attacker's contract does not count, since it stores only its script.
fn changes_state(record: &Record) -> bool {
    let changes = record.before.changes(&record.after);
    changes.into_iter().any(|(account, ..)| !is_actor(account))
}

/// Whether a violation is a division by zero.
pub(super) fn is_division(violation: &Violation) -> bool {
    matches!(violation.cause, Cause::Panic(0x12) | Cause::Invalid(Some(NodeKind::Division)))
}

/// Whether a call reaches a stub or an account without code, either of which may be a token that the ledger cannot read.
pub(super) fn has_unseen_payment(lab: &mut Lab<'_>, record: &Record) -> bool {
    let table = &lab.harness.calls;
    // Without a run, such a payment cannot be ruled out.
    let Some(run) = lab.runner.run(&record.scenario()) else { return true };
    let mut function_calls = run.calls.iter().filter(|call| call.kind == CallKind::Call && !call.input.is_empty());
    function_calls.any(|call| !record.after.has_code(call.target) || table.is_stand_in(call.target))
}
