//! Finds the made-up values that a violation needs, such as a stub's return values or an extreme constructor argument.
//! The calls run again with realistic values. If the violation then disappears, the finding states an [`Assumption`].

use super::{
    attacker::{self, StrangerPower},
    caveats::is_division,
    checks::has_made_up_operand,
    operands::{needs_attackers_answers, needs_invented_token},
};
use crate::{
    attack::{Lab, UNIT},
    experiment::{Intervention, Scenario, map_amounts},
    proof::{Assumption, Grounds, Proof, Violation},
};
use alloy_primitives::{Address, U256};
use bellwether_source::compile::SourceId;
use bellwether_world::{
    harness::Harness,
    input::{Field, Function, FunctionKind, Instance, Origin, Parameter, Transaction, Type, Value, packed::has_part},
    world::{World, is_actor, is_deployer},
};
use std::collections::BTreeSet;

/// Bits of the largest amount, price or time that a real dependency returns. Heuristic.
const MAX_ANSWER_BITS: usize = 128;
/// The most decimals that a real token or feed has. Heuristic.
const MAX_DECIMALS: u8 = 36;

/// The assumption about its world that the proof of an error or a warning needs. `is_check` says that the violation does not
/// depend on who makes the call.
pub(crate) fn needed(lab: &mut Lab<'_>, violation: &Violation, proof: &Proof, is_check: bool) -> Option<Assumption> {
    if !proof.level().is_serious() || proof.blame.is_some() || lab.runner.is_exhausted() {
        return None;
    }
    let calls = proof.attack.as_ref().unwrap_or(&lab.sequence.transactions);
    if !is_check && is_permitted_by_stand_in(lab, calls) {
        return Some(Assumption::PermittedByStandIn);
    }
    if needs_only_dependencies(lab, proof.attack.as_deref(), violation) {
        return Some(Assumption::OnlyDependencies);
    }
    if is_check && needs_invented_token(lab, violation) {
        return Some(Assumption::LyingToken);
    }
    // Arithmetic fails for some numbers in any contract, so it needs more realistic values than other grounds do.
    let of_arithmetic = match proof.grounds {
        Grounds::LedThere { .. } => needed_by_failed_check(lab, violation),
        Grounds::Wraps(_) => needed_by_overflow(lab, violation),
        _ => None,
    };
    of_arithmetic.or_else(|| unrealistic_answers(lab, calls, violation))
}

/// Whether an unprivileged account's last call asks a stand-in about that account, and gets a yes or a role.
fn is_permitted_by_stand_in(lab: &mut Lab<'_>, calls: &[Transaction]) -> bool {
    let Some(last) = calls.last().filter(|last| !is_deployer(last.sender)) else { return false };
    let table = &lab.harness.calls;
    let Some(run) = lab.scenario_of(calls.to_vec()).and_then(|scenario| lab.runner.run(&scenario)) else {
        return false;
    };
    let is_authority = |instance: &Instance| instance.origin == Origin::StandIn && !instance.interface.is_token();
    let is_yes = |word: &[u8]| (1..=8).contains(&U256::from_be_slice(word).bit_len());
    run.calls.iter().any(|call| {
        table.at(call.target).is_some_and(|id| is_authority(table.instance(id)))
            && has_part(&call.input, &last.sender[..])
            && call.output.get(..32).is_some_and(is_yes)
    })
}

fn needed_by_failed_check(lab: &mut Lab<'_>, violation: &Violation) -> Option<Assumption> {
    if needs_appointed_contract(lab, violation) {
        return Some(Assumption::UnknownContract);
    }
    if passes_attacker_contract(lab) {
        return Some(Assumption::CallersContract);
    }
    if needs_extreme_setup(lab, violation) {
        return Some(Assumption::ExtremeSetup);
    }
    if needs_arbitrary_numbers(lab, violation) || has_made_up_operand(lab) == Some(true) {
        return Some(Assumption::ArbitraryNumbers);
    }
    None
}

fn needed_by_overflow(lab: &mut Lab<'_>, violation: &Violation) -> Option<Assumption> {
    if let Some(assumption) = needs_attackers_answers(lab, violation) {
        return Some(assumption);
    }
    if needs_extreme_setup(lab, violation) {
        return Some(Assumption::ExtremeSetup);
    }
    (needs_arbitrary_numbers(lab, violation) || needs_made_up_record(lab, violation))
        .then_some(Assumption::ArbitraryNumbers)
}

/// Whether a violation is in a dependency, and needs no call of the project's own code. The project has no line to fix then.
fn needs_only_dependencies(lab: &mut Lab<'_>, attack: Option<&[Transaction]>, violation: &Violation) -> bool {
    let harness = lab.harness;
    if !is_dependency(harness, violation.place.source) || is_dependency(harness, harness.compiled().source) {
        return false;
    }
    let calls = match attack {
        Some(attack) => attack.to_vec(),
        None => lab.minimal(violation).map(|scenario| scenario.calls).unwrap_or_default(),
    };
    for call in &calls {
        if calls_project(harness, call) || call.callback_calls().any(|inner| calls_project(harness, inner)) {
            return false;
        }
    }
    !calls.is_empty()
}

fn is_dependency(harness: &Harness, source: SourceId) -> bool {
    let source = harness.build.source(source);
    source.is_dependency()
}

/// Whether a call goes to a contract of the project's own sources.
fn calls_project(harness: &Harness, call: &Transaction) -> bool {
    let Some(contract) = harness.contract_of(call.call.target) else { return false };
    !is_dependency(harness, harness.build.contract(contract).source)
}

/// Whether the violation needs a malicious contract that only a privileged account can install.
fn needs_appointed_contract(lab: &mut Lab<'_>, violation: &Violation) -> bool {
    lab.has_callback_or_gas_limit()
        && attacker::unprivileged(lab, violation).power == StrangerPower::None
        && lab.gap(false).is_none()
}

/// The return values of stubs without which the violation disappears, if no real dependency returns them.
fn unrealistic_answers(lab: &mut Lab<'_>, calls: &[Transaction], violation: &Violation) -> Option<Assumption> {
    let table = &lab.harness.calls;
    let mut corrections = Vec::new();
    let mut function_names = BTreeSet::new();
    for (index, call) in calls.iter().enumerate() {
        let function = table.function(call.call);
        if function.kind != FunctionKind::Answer {
            continue;
        }
        let mut realistic = call.clone();
        if realistic.replace_words(table, |field, word| realistic_word(function, field, word, violation)) {
            corrections.push(Intervention::Replace(index, vec![realistic]));
            function_names.insert(format!("`{}`", function.name));
        }
    }
    if corrections.is_empty() {
        return None;
    }

    let scenario = lab.scenario_of(calls.to_vec())?;
    if !lab.control(&scenario, &corrections, violation).is_held() {
        return None;
    }
    Some(Assumption::UnrealisticAnswer(Vec::from_iter(function_names).join(" or ")))
}

/// A realistic replacement for a word that a stub's function returns; `None` if the word is realistic already.
fn realistic_word(function: &Function, field: &Field, word: U256, violation: &Violation) -> Option<U256> {
    let magnitude = match field.leaf(function)? {
        Type::Uint(_) if function.name == "decimals" => {
            return (word > U256::from(MAX_DECIMALS)).then(|| U256::from(18));
        }
        // Unlimited allowances are common.
        Type::Uint(_) if function.name != "allowance" => word,
        Type::Int(_) => word.min(word.wrapping_neg()),
        _ => return None,
    };
    let is_too_large = magnitude.bit_len() > MAX_ANSWER_BITS;
    let may_be_zero_divisor = word.is_zero() && is_division(violation);
    (is_too_large || may_be_zero_divisor).then_some(UNIT)
}

/// Whether the violation disappears once every stub returns 1e18 for each number. A stub's zeros and fuzzed values say
/// nothing about the real contract.
fn needs_arbitrary_numbers(lab: &mut Lab<'_>, violation: &Violation) -> bool {
    holds_with_answers(lab, violation, sets_stub_number, UNIT)
}

/// Whether the violation disappears once every stub's struct is empty. Such a record is the state of another protocol, which
/// only earlier calls of the contract may fill.
fn needs_made_up_record(lab: &mut Lab<'_>, violation: &Violation) -> bool {
    let sets_record = |function: &Function| {
        function.kind == FunctionKind::Answer
            && matches!(function.inputs[..], [Parameter { ty: Type::Tuple { .. }, .. }])
    };
    holds_with_answers(lab, violation, sets_record, U256::ZERO)
}

/// Whether the sequence has no violation if the chosen answers of stubs have one number throughout.
fn holds_with_answers(
    lab: &mut Lab<'_>,
    violation: &Violation,
    is_chosen: fn(&Function) -> bool,
    number: U256,
) -> bool {
    let table = &lab.harness.calls;
    let mut calls = Vec::new();
    for &call in table.calls() {
        if is_chosen(table.function(call)) {
            let mut answer = Transaction::with_nothing(call, World::owner(), table);
            map_amounts(table, &mut answer, |_| number);
            calls.push(answer);
        }
    }
    if calls.is_empty() {
        return false;
    }

    for transaction in &lab.sequence.transactions {
        if !is_chosen(table.function(transaction.call)) {
            calls.push(transaction.clone());
        }
    }
    let Some(scenario) = lab.scenario_of(calls) else { return false };
    lab.control(&scenario, &[], violation).is_held()
}

/// Whether a function sets a number that a stub returns, such as a price. The getters of ERC-20 do not count.
fn sets_stub_number(function: &Function) -> bool {
    function.kind == FunctionKind::Answer
        && matches!(function.inputs[..], [Parameter { ty: Type::Uint(64..), .. }])
        && !matches!(function.name.as_str(), "allowance" | "balanceOf" | "decimals")
}

/// Whether the last call passes the attacker's contract where the code expects a contract of some type.
fn passes_attacker_contract(lab: &Lab<'_>) -> bool {
    let table = &lab.harness.calls;
    let Some(last) = lab.last_call() else { return false };
    let call = &last.calls[0];
    let function = table.function(call.call);
    for (field, word) in call.words(table) {
        if !matches!(field.leaf(function), Some(Type::Contract { .. })) {
            continue;
        }
        let account = Address::from_word(word.into());
        let has_callback = call.callback.as_ref().is_some_and(|callback| callback.account == account);
        if is_actor(account) && (last.start.has_code(account) || has_callback) {
            return true;
        }
    }
    false
}

/// Whether the violation needs a fuzzed setup with a number above any real amount.
fn needs_extreme_setup(lab: &mut Lab<'_>, violation: &Violation) -> bool {
    let setup = &lab.sequence.setup;
    if setup == lab.harness.planned_setup(setup) {
        return false;
    }
    if !setup.deployments().any(|deployment| deployment.arguments.iter().any(is_extreme)) {
        return false;
    }
    let Some(planned_start) = lab.starts().into_iter().next() else { return false };
    let scenario = Scenario::new(planned_start, lab.sequence.transactions.clone());
    lab.control(&scenario, &[], violation).is_held()
}

/// Whether a value is or contains a number above any real amount.
fn is_extreme(value: &Value) -> bool {
    if let Some((number, _)) = value.as_uint() {
        return number.bit_len() > MAX_ANSWER_BITS;
    }
    let items = value.as_fixed_seq().or(value.as_array());
    items.is_some_and(|items| items.iter().any(is_extreme))
}
