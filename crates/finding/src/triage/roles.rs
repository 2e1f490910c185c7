//! Accounts in the roles of contracts. An account does whatever the fuzzer likes, and the real contract does not.

use super::{
    case::{Case, Executed, OUTSIDER, Suspicion, callee},
    confirmed::Confirmed,
    deployers::{creators, has_selector},
};
use alloy_primitives::{Address, U256};
use bellwether_oracle::{
    oracle::{OracleSet, is_stated, traits},
    proof::{Assumption, Reason},
};
use bellwether_source::{names::is_called_initializer, project::Products};
use bellwether_world::{
    harness::{Action, Harness, WorldSource},
    input::{
        CallId, Function, FunctionId, InstanceId, Sequence, Transaction, Type, Value,
        packed::{has_part, holds},
    },
    world::{World, is_deployer, is_initializer, replace_codeless},
};

const ACTS_AS_DEPENDENCY: &str = "the fuzzer to act as a trusted dependency";

/// The account that takes over a role in a control.
const OTHER_HOLDER: Address = Address::repeat_byte(0x5f);

/// The setup or a privileged call passes an account for a contract, and the account then acts. The controls pass an
/// instance.
pub(super) fn trusted_contract(case: &Case, _: &mut OracleSet) -> Option<Suspicion> {
    let Confirmed { harness, sequence, violation, .. } = &case.confirmed;
    if traits(violation.oracle).needs_only_failing_callee {
        return None;
    }
    let (table, planned, senders) = (&harness.calls, harness.planned_setup(&sequence.setup), harness.senders());
    let (mut calls, planned_calls) =
        ([sequence.setup.as_calls(), sequence.transactions.clone()].concat(), planned.as_calls());
    let (start, mut suspects, mut has_contract) = (sequence.setup.steps().len(), Vec::new(), false);
    let first = if harness.has_fixed_setup() { start } else { 0 };
    for (at, call) in calls.iter().enumerate().skip(first) {
        for (field, word) in call.words(table) {
            let Some(Type::Contract { name, .. }) = field.leaf(table.function(call.call)) else { continue };
            let account = Address::from_word(word.into());
            let is_planned = |it: &Transaction| {
                it.call == call.call
                    && it.word(&field).is_some_and(|it| senders.contains(&Address::from_word(it.into())))
            };
            if !senders.contains(&account) || table.at(account).is_some() || planned_calls.iter().any(is_planned) {
                continue;
            }
            let (step, later) = case.steps().get(at..)?.split_first()?;
            let is_appointed = at >= start && is_by_appointee(case, at);
            let is_trusted = if at < start {
                step.succeeded
            } else {
                is_appointed || is_deployer(call.sender) && step.is_restricted(harness)
            };
            let acts_at_once = is_appointed && is_called(step, account);
            if is_trusted && (acts_at_once || later.iter().any(|it| acts_as_contract(harness, it, account))) {
                has_contract |= table.has_real_instance_of(name);
                suspects.push(at);
            }
        }
    }
    // A user's check must hold for any behaviour of an unknown contract, as it must for a stand-in.
    if suspects.is_empty() || !has_contract && is_stated(violation.oracle) {
        return None;
    }
    suspects.iter().for_each(|at| replace_codeless(&mut calls[*at], table));
    let replaced = Sequence { transactions: calls.split_off(start), setup: sequence.setup.with_words_of(&calls) };
    let mut dropped = case.without(&Vec::from_iter(suspects.iter().filter_map(|at| at.checked_sub(start))));
    if suspects[0] < start {
        dropped.setup = planned.clone();
    }
    let assumption =
        if has_contract { Reason::ImpossibleCall.implied() } else { Assumption::made_up(ACTS_AS_DEPENDENCY) };
    Some(Suspicion { assumption, controls: vec![replaced, dropped] })
}

/// Whether a function is called on an account, or the account passes a check of its address.
fn acts_as_contract(harness: &Harness, step: &Executed, account: Address) -> bool {
    is_called(step, account) || step.call.sender == account && passes_sender_check(harness, step)
}

fn is_called(step: &Executed, account: Address) -> bool {
    step.nodes.iter().any(|node| node.depth > 0 && node.target == account && node.selector().is_some())
}

/// Whether a step needs a role that the deployer has in the planned world, and has given to the step's sender.
fn is_by_appointee(case: &Case, index: usize) -> bool {
    let Confirmed { harness, sequence, .. } = &case.confirmed;
    let step = &case.steps()[index];
    let sender = step.call.sender;
    let appoints = |earlier: &Executed| {
        earlier.succeeded && earlier.call.names(sender, &harness.calls) && may_appoint(&case.confirmed, &earlier.call)
    };
    if is_deployer(sender)
        || !case.steps()[..index].iter().any(appoints)
        || !step.is_restricted(harness)
        || !passes_sender_check(harness, step)
    {
        return false;
    }
    let Some(set_up) = Executed::planned(harness, &sequence.setup).pop() else { return false };
    let call = Transaction { sender: World::owner(), ..step.call.clone() };
    is_admitted(harness, &Executed { call, before: set_up.after.clone(), ..set_up })
}

/// An initializer counts as a part of the deployment whoever sends it, unless the oracle looks for such a takeover.
fn may_appoint(confirmed: &Confirmed, call: &Transaction) -> bool {
    let Confirmed { harness, violation, .. } = confirmed;
    let traits = traits(violation.oracle);
    is_deployer(call.sender)
        || !traits.is_attack()
            && is_initializer(&harness.build, harness.contract_of(call.call.target), harness.calls.function(call.call))
}

/// The account that deployed a contract in place of its factory uses the factory's role. Its first call stands for the
/// factory's own.
pub(super) fn factory(case: &Case, oracles: &mut OracleSet) -> Option<Suspicion> {
    let Confirmed { harness, sequence, .. } = &case.confirmed;
    if harness.is_scripted() || harness.source() == WorldSource::Stated {
        return None;
    }
    let is_suspect = |index: &usize| uses_factory_role(case, &oracles.products, *index) == Some(true);
    case.suspect(&Vec::from_iter((0..sequence.transactions.len()).filter(is_suspect)), Reason::ImpossibleCall.implied())
}

fn uses_factory_role(case: &Case, products: &Products, index: usize) -> Option<bool> {
    let Confirmed { harness, sequence, .. } = &case.confirmed;
    let call = sequence.transactions.get(index).filter(|transaction| is_deployer(transaction.sender))?;
    let factories = creators(harness, products, harness.contract_of(call.call.target)?);
    factories.first()?;
    let (address, function) = (callee(harness, call), harness.calls.function(call.call));
    let deployment = case.setup().iter().find(|it| it.after.has_code(address))?;
    deployment.nodes.iter().find(|node| node.target == address).filter(|node| node.caller == call.sender)?;

    let is_immutable = has_part(&deployment.after.code(address), call.sender.as_slice());
    let is_stored = deployment.after.words(address).any(|word| holds(word, call.sender));
    let is_called = |it: &Function| factories.iter().any(|factory| has_selector(factory, it));
    let hands_over = harness.calls.instance(call.call.target).interface.functions.iter().any(|it| {
        let takes_account = it.can_change_state() && it.signature.ends_with("(address)");
        takes_account && it.id != function.id && !is_called_initializer(&it.name) && is_called(it)
    });
    // An address among the constructor's arguments may be a user's.
    let is_of_creator =
        deployment.call.call.function == FunctionId::CONSTRUCTOR && !deployment.call.names(call.sender, &harness.calls);
    let is_factorys = match is_called(function) {
        true => {
            let (setup, earlier) = (case.setup().iter(), case.transactions().get(..index)?);
            let mut in_setup = setup.flat_map(|it| &it.nodes).filter(|it| it.success && it.target == address);
            let is_late = in_setup.any(|it| it.selector() == function.selector)
                || earlier.iter().any(|it| it.succeeded && it.reaches(address));
            is_late && (is_immutable || is_stored && !hands_over)
        }
        false => is_immutable && is_of_creator,
    };
    Some(
        is_factorys && passes_sender_check(harness, case.transactions().get(index)?) && !has_several_roles(case, index),
    )
}

/// Whether the constructor names a call's sender for several roles, of which any one allows the call. Only one of them is the
/// factory's.
fn has_several_roles(case: &Case, index: usize) -> bool {
    let Confirmed { harness, sequence, .. } = &case.confirmed;
    let call = &sequence.transactions[index];
    let steps = sequence.setup.as_calls();
    let constructor = CallId { function: FunctionId::CONSTRUCTOR, ..call.call };
    let Some(step) = steps.iter().position(|step| step.call == constructor) else { return false };
    let arguments = &steps[step].arguments;
    let roles = Vec::from_iter((0..arguments.len()).filter(|at| arguments[*at].as_address() == Some(call.sender)));
    let is_admitted_with_only = |kept: Option<usize>| {
        let mut changed = steps.clone();
        for role in roles.iter().filter(|role| Some(**role) != kept) {
            changed[step].arguments[*role] = Value::Address(OTHER_HOLDER);
        }
        let executed = Executed::all(harness, &case.after(sequence.setup.with_words_of(&changed)));
        executed.get(steps.len() + index).is_some_and(|ran| is_admitted(harness, ran))
    };
    roles.len() > 1
        && !is_admitted_with_only(None)
        && roles.iter().filter(|role| is_admitted_with_only(Some(**role))).count() > 1
}

/// Whether a call takes another path than an unprivileged account's would. It may still revert for another reason.
fn is_admitted(harness: &Harness, step: &Executed) -> bool {
    let state = step.before.with_balance(OUTSIDER, step.call.value);
    let [own, outsiders] = [step.call.sender, OUTSIDER].map(|sender| {
        let call = Transaction { sender, ..step.call.clone() };
        let mut executor = harness.executor();
        harness.world.act(&mut executor, &harness.calls, Action::Call(&call), &state);
        executor.observation().edges
    });
    own != outsiders
}

/// Whether a call finds its sender equal to an address that it does not pass itself.
fn passes_sender_check(harness: &Harness, step: &Executed) -> bool {
    if step.call.call.function == FunctionId::CONSTRUCTOR {
        return false;
    }
    let (mut executor, sender) = (harness.executor(), step.call.sender);
    executor.set_detailed(true);
    let mut compares_sender = |call: &Transaction| {
        harness.world.act(&mut executor, &harness.calls, Action::Call(call), &step.before);
        let word = U256::from_be_slice(sender.as_slice());
        executor.observation().branches.iter().any(|branch| [branch.left, branch.right] == [word; 2])
    };
    if !compares_sender(&step.call) {
        return false;
    }
    if !step.call.names(sender, &harness.calls) || step.is_restricted(harness) {
        return true;
    }
    let unnumbered = step.call.without_number(sender, &harness.calls);
    unnumbered.is_some_and(|call| !call.names(sender, &harness.calls) && compares_sender(&call))
}

/// A stand-in sends a call, which no attacker can do.
pub(super) fn stand_in_sender(case: &Case, _: &mut OracleSet) -> Option<Suspicion> {
    let Confirmed { harness, sequence, violation, .. } = &case.confirmed;
    let is_suspect =
        |at: &usize| !is_stated(violation.oracle) && harness.calls.is_stand_in(sequence.transactions[*at].sender);
    case.suspect(
        &Vec::from_iter((0..sequence.transactions.len()).filter(is_suspect)),
        Assumption::made_up(ACTS_AS_DEPENDENCY),
    )
}

/// A contract sends a call, which a test has made for it with a prank.
pub(super) fn contract_sender(case: &Case, oracles: &mut OracleSet) -> Option<Suspicion> {
    let Confirmed { harness, sequence, violation, .. } = &case.confirmed;
    let calls = &sequence.transactions;
    let suspects = Vec::from_iter((0..calls.len()).filter(|at| harness.is_sent_by_contract(&calls[*at])));
    let is_product = |id: &InstanceId| {
        harness.contract_of(*id).is_some_and(|contract| {
            let (file, name) = harness.build.qualified_name(contract);
            let is_own = !harness.build.source(harness.build.contract(contract).source).foreign;
            is_own && oracles.products.support(file, name).is_none()
        })
    };
    let senders = Vec::from_iter(suspects.iter().filter_map(|at| harness.calls.at(calls[*at].sender)));
    let prank = |id: &InstanceId| {
        format!("it needs `{}` to send a call, as your tests make it do with a prank", harness.calls.instance(*id).name)
    };
    let assumption = match senders.iter().find(|id| is_product(id)) {
        _ if !is_stated(violation.oracle) => Reason::ImpossibleCall.implied(),
        Some(product) => Reason::MadeUpAnswer.as_in(prank(product) + ", and its code may never make that call"),
        None => Reason::UnusualDependency.as_in(prank(senders.first()?)),
    };
    case.suspect(&suspects, assumption)
}
