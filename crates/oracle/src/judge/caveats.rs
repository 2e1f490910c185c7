//! Preconditions that a deployed system is unlikely to meet. Each lowers a finding to information and says why.

use crate::{
    attack::{
        Lab, Sighting, UNIT,
        account_storage::{has_part, is_keyed_by},
        calls::{call_of, sent_by},
        senders::bystanders,
    },
    code::Stage,
    compile::{ContractId, NodeKind},
    evm::{CallKind, signatures::SIGNERS},
    experiment::{Intervention, Override, Record, Run, Scenario, map_amounts},
    harness::{Action, Harness},
    input::{
        CallId, Deed, Field, Function, FunctionKind, InstanceId, Origin, Parameter, Reaction, Sequence, Transaction,
        Type, Value,
    },
    project::Level,
    witness::{Cause, Violation},
    world::{World, foundry::is_script, is_actor, is_deployer},
};
use alloy_primitives::{Address, U256};
use revm::bytecode::opcode;
use std::collections::BTreeSet;

/// Bits of the largest amount, price or time that a real dependency returns. Heuristic.
const MAX_ANSWER_BITS: usize = 128;
/// The most decimals that a real token or feed has. Heuristic.
const MAX_DECIMALS: u8 = 36;

/// Lowers a finding that disappears once the mocks return realistic values.
pub(crate) fn impossible_answers(lab: &mut Lab<'_>, calls: &[Transaction], violation: &Violation) {
    let table = &lab.harness.calls;
    let (mut corrections, mut names) = (Vec::new(), BTreeSet::new());
    for (at, call) in calls.iter().enumerate() {
        let (function, mut realistic) = (table.function(call.call), call.clone());
        let is_corrected = function.kind == FunctionKind::Answer
            && realistic.replace_words(table, |field, word| {
                let size = match field.leaf(function)? {
                    Type::Uint(_) if function.name == "decimals" => {
                        return (word > U256::from(MAX_DECIMALS)).then(|| U256::from(18));
                    }
                    Type::Uint(_) if function.name != "allowance" => word,
                    Type::Int(_) => word.min(word.wrapping_neg()),
                    _ => return None,
                };
                (size.bit_len() > MAX_ANSWER_BITS || word.is_zero() && is_division(violation)).then_some(UNIT)
            });
        if is_corrected {
            corrections.push(Intervention::Replace(at, vec![realistic]));
            names.insert(format!("`{}`", function.name));
        }
    }
    if !corrections.is_empty()
        && lab.scenario_of(calls.to_vec()).is_some_and(|it| lab.control(&it, &corrections, violation).is_held())
    {
        lab.lower(
            Level::Information,
            format!("it needs an unrealistic answer from a mock to {}", Vec::from_iter(names).join(" or ")),
        );
    }
}

/// Lowers a finding that disappears once every stub returns 1e18 for each number. A stub's zeros and fuzzed values say
/// nothing about the real contract. Returns whether it lowered the finding.
pub(crate) fn arbitrary_numbers(lab: &mut Lab<'_>, violation: &Violation) -> bool {
    let table = &lab.harness.calls;
    let is_number = |call: &CallId| {
        let function = table.function(*call);
        function.kind == FunctionKind::Answer
            && matches!(function.inputs[..], [Parameter { ty: Type::Uint(64..), .. }])
            && !matches!(&*function.name, "allowance" | "balanceOf" | "decimals")
    };
    let answers = table.calls().iter().copied().filter(is_number).map(|call| {
        let mut answer = Transaction::with_nothing(call, World::owner(), table);
        map_amounts(table, &mut answer, |_| UNIT);
        answer
    });
    let mut calls: Vec<Transaction> = answers.collect();
    let has_stand_in = !calls.is_empty();
    calls.extend(lab.sequence.transactions.iter().filter(|it| !is_number(&it.call)).cloned());
    let needs_them =
        has_stand_in && lab.scenario_of(calls).is_some_and(|it| lab.control(&it, &[], violation).is_held());
    if needs_them {
        lab.lower(
            Level::Information,
            "it needs arbitrary numbers from a stand-in, so add the real contract to `[world]`",
        );
    }
    needs_them
}

/// Whether a division by zero happens in a pool that is still empty: it needs no earlier call that moves an asset, and
/// passes once a variable that has always been zero is set.
pub(crate) fn is_empty_pool(lab: &mut Lab<'_>, violation: &Violation) -> bool {
    let Some(scenario) = is_division(violation).then(|| lab.minimal(violation)).flatten() else { return false };
    let Some(run) = lab.runner.run(&scenario) else { return false };
    let reads = lab.runner.executor.observation().reads.iter().copied();
    let unset: BTreeSet<_> =
        reads.filter(|it| run.records.iter().all(|record| record.before.slot(it.address, it.slot).is_zero())).collect();
    run.records.iter().all(|record| !lab.moves_assets(record))
        && unset.into_iter().any(|read| {
            let set = Intervention::Override(0, Override::Store(read.address, read.slot, UNIT));
            lab.runner.run(&lab.vary(&run.last().scenario(), &[set])).is_some_and(|run| run.succeeded())
        })
}

/// Whether the last call passes the attacker's contract where the code expects a contract of some type.
pub(crate) fn names_own_contract(lab: &Lab<'_>) -> bool {
    let (table, Some(last)) = (&lab.harness.calls, lab.last_call()) else { return false };
    let (call, function) = (&last.calls[0], table.function(last.calls[0].call));
    let is_own = |(field, word): &(Field, U256)| {
        let account = Address::from_word((*word).into());
        let has_code = last.start.has_code(account) || call.reaction.as_ref().is_some_and(|it| it.account == account);
        matches!(field.leaf(function), Some(Type::Contract { .. })) && is_actor(account) && has_code
    };
    call.words(table).iter().any(is_own)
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

/// Whether an account is the implementation of a planned proxy.
pub(super) fn is_behind_proxy(lab: &Lab<'_>, account: Address) -> bool {
    let table = &lab.harness.calls;
    table.at(account).is_some_and(|id| table.deployed().any(|it| it.1.origin == Origin::Proxy(id)))
}

/// Whether a token stores no balances itself, and its last call asks a mock to change them.
pub(crate) fn leaves_balances_to_mock(lab: &mut Lab<'_>, run: &Run) -> bool {
    let (table, sender) = (&lab.harness.calls, run.last().transaction.sender);
    let token = table.main().address;
    let mut callees = run.calls.iter().filter(|it| it.kind == CallKind::Call && it.target != token);
    let query = call_of(table, (sender, token), "balanceOf(address)", vec![sender.into()]);
    callees.any(|it| table.at(it.target).is_some_and(|id| is_mock(lab, id)))
        && query.and_then(|it| lab.after(run, &it)).is_some_and(|asked| {
            let mut reads = lab.runner.executor.observation().reads.iter();
            !reads.any(|it| it.address == token && is_keyed_by(sender, it.slot, &asked.preimages))
        })
}

/// Whether the last call carries a signature, in a world whose setup or deployer gave a signer a role.
pub(crate) fn needs_privileged_signature(lab: &Lab<'_>) -> bool {
    let (table, Sequence { setup, transactions }) = (&lab.harness.calls, lab.sequence);
    let is_appointed = |signer: Address| {
        let appoints = |call: &Transaction| is_deployer(call.sender) && call.names(signer, table);
        let mut calls = setup.steps().iter().filter_map(|step| Action::of(step).transaction());
        setup.deployments().any(|it| it.sender == signer || has_part(&it.encoded_arguments(), &signer[..]))
            || calls.any(appoints)
            || transactions[..transactions.len() - 1].iter().any(appoints)
    };
    transactions.last().is_some_and(|it| it.is_signed(table)) && SIGNERS.iter().any(|it| is_appointed(it.address))
}

/// Whether the violation needs a setup with a number above any real amount.
pub(crate) fn needs_drawn_setup(lab: &mut Lab<'_>, violation: &Violation) -> bool {
    let setup = &lab.sequence.setup;
    let is_drawn =
        setup != lab.harness.planned_setup(setup) && setup.deployments().any(|it| it.arguments.iter().any(is_extreme));
    let planned = is_drawn.then(|| lab.starts().into_iter().next()).flatten();
    planned.is_some_and(|start| {
        lab.control(&Scenario::new(start, lab.sequence.transactions.clone()), &[], violation).is_held()
    })
}

fn is_extreme(value: &Value) -> bool {
    value.as_uint().is_some_and(|it| it.0.bit_len() > MAX_ANSWER_BITS)
        || value.as_fixed_seq().or(value.as_array()).is_some_and(|items| items.iter().any(is_extreme))
}

/// The attacker's first state-changing call, if that is an initializer: once another account has made the call, it has
/// no effect and the attacker no longer chooses the recipient or callee.
pub(crate) fn initializer(lab: &mut Lab<'_>, attack: &Scenario, violation: &Violation) -> Option<Transaction> {
    let (sender, rival) = (attack.calls.last()?.sender, bystanders(&attack.calls).next()?);
    // An attacker's contract keeps its script in its own storage.
    let is_void = |it: &Record| it.before.changes(&it.after).iter().all(|change| is_actor(change.0));
    let Sighting { run, failure } = lab.sighting(attack, violation)?;
    let first = run.records.iter().position(|it| it.transaction.sender == sender && !is_void(it))?;
    let (table, call) = (&lab.harness.calls, &attack.calls[first]);
    let chosen = failure.kind.decisive();
    let mut earlier = sent_by(table, call, rival);
    if let Some(code) = chosen.filter(|it| call.names(*it, table)) {
        earlier.put_in_place(code, rival, table);
        earlier.reaction = Some(Box::new(Reaction::new(rival, Deed::Answer)));
    }
    let late = lab.vary(attack, &[Intervention::Insert(first, vec![earlier])]);
    let run = lab.runner.run(&late)?;
    let [early, own] = [first, first + 1].map(|at| &run.records[at]);
    let takes_funds = lab.runner.ledger(early).entries().any(|(_, account, it)| account == rival && it.is_positive());
    let still_works = lab.sighting(&late, violation).is_some_and(|it| it.failure.kind.decisive() == chosen);
    (!takes_funds && is_void(own) && !still_works).then(|| call.clone())
}

/// Lowers an attack that begins with the initializer of a proxy, or of a contract that a factory initializes. It keeps
/// its level if the project's own factory or `setUp()` left the contract uninitialized.
pub(crate) fn open_until_initialized(lab: &mut Lab<'_>, initializer: &Transaction, is_proxy: bool) {
    let (harness, target) = (lab.harness, initializer.call.target);
    let function = harness.calls.function(initializer.call);
    let is_left_open = harness.suite().is_some() || harness.calls.is_created(target);
    // The test may initialize its contract in its next step, or use it as an implementation.
    let is_of_test = harness.calls.is_created(target) && harness.repeated_test(&lab.sequence.setup).is_some();
    if is_of_test
        || !is_left_open && function.selector.is_some() && (is_proxy || factories(harness, function).next().is_some())
    {
        let reason =
            format!("it works only until the first `{}`, so call that in the deploying transaction", function.name);
        lab.lower(Level::Information, reason);
    }
}

/// The contracts that create contracts and call this function, without having it themselves.
fn factories<'a>(harness: &'a Harness, function: &'a Function) -> impl Iterator<Item = ContractId> {
    let selector = U256::from(u32::from_be_bytes(function.selector.unwrap_or_default()));
    harness.build.contract_ids().filter(move |id| {
        let program = harness.programs.get(harness.programs.id(*id, Stage::Runtime));
        // The optimizer strips the trailing zero bits of a selector.
        program.constants().iter().any(|it| *it >> it.trailing_zeros() == selector >> selector.trailing_zeros())
            && harness.build.contract(*id).abi.function(&function.name).is_none()
            && [opcode::CREATE, opcode::CREATE2].iter().any(|it| program.has_opcode(*it))
    })
}

/// Whether a deployment of the project leaves an initializer open. A test does so in order to test the initializer, so
/// it does not count if a factory in production code calls one of its overloads.
pub(super) fn is_left_open(harness: &Harness, initializer: CallId) -> bool {
    let (build, name) = (&harness.build, &harness.calls.function(initializer).name);
    let overloads = harness.calls.instance(initializer.target).interface.functions.iter().filter(|it| it.name == *name);
    let mut sources = overloads.flat_map(|it| factories(harness, it)).map(|id| build.source(build.contract(id).source));
    let suite = harness.suite().and_then(|it| build.find_contract(&build.source(it.source).name, &it.name));
    suite.is_some_and(|suite| is_script(build, suite) || sources.all(|it| it.is_test || it.foreign))
}

pub(super) fn is_division(violation: &Violation) -> bool {
    matches!(violation.cause, Cause::Panic(0x12) | Cause::Invalid(Some(NodeKind::Division)))
}

/// Whether a call reaches a stub or an account without code, either of which may be a token that the ledger cannot read.
pub(super) fn has_unseen_payment(lab: &mut Lab<'_>, record: &Record) -> bool {
    let table = &lab.harness.calls;
    let is_made_up = |it: Address| {
        !record.after.has_code(it) || table.at(it).is_some_and(|it| table.instance(it).origin == Origin::StandIn)
    };
    lab.runner.run(&record.scenario()).is_none_or(|run| {
        run.calls.iter().any(|it| it.kind == CallKind::Call && !it.input.is_empty() && is_made_up(it.target))
    })
}
