//! Finds the made-up values that a violation needs, by rerunning its calls with realistic ones.

use super::{
    attacker::{self, StrangerPower},
    caveats::is_division,
    checks::has_made_up_operand,
    operands::needs_attackers_answers,
};
use crate::{
    attack::{Lab, UNIT},
    experiment::{Intervention, Scenario, map_amounts},
    witness::{Assumption, Grounds, Violation},
};
use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{CallId, Field, FunctionKind, Parameter, Transaction, Type, Value},
    world::{World, is_actor},
};
use std::collections::BTreeSet;

/// Bits of the largest amount, price or time that a real dependency returns. Heuristic.
const MAX_ANSWER_BITS: usize = 128;
/// The most decimals that a real token or feed has. Heuristic.
const MAX_DECIMALS: u8 = 36;

/// The assumption about values that a violation needs. Arithmetic fails for some numbers in any contract, so grounds
/// that rest on it need more realistic values than others do.
pub(crate) fn needed(
    lab: &mut Lab<'_>,
    calls: &[Transaction],
    violation: &Violation,
    grounds: &Grounds,
) -> Option<Assumption> {
    let of_arithmetic = match grounds {
        Grounds::LedThere { .. } if needs_appointed_contract(lab, violation) => Some(Assumption::UnknownContract),
        Grounds::LedThere { .. } if names_own_contract(lab) => Some(Assumption::CallersContract),
        Grounds::LedThere { .. } if needs_drawn_setup(lab, violation) => Some(Assumption::ExtremeSetup),
        Grounds::LedThere { .. } => (needs_arbitrary_numbers(lab, violation) || has_made_up_operand(lab) == Some(true))
            .then_some(Assumption::ArbitraryNumbers),
        Grounds::Wraps(_) => needs_attackers_answers(lab, violation)
            .or_else(|| needs_arbitrary_numbers(lab, violation).then_some(Assumption::ArbitraryNumbers)),
        _ => None,
    };
    of_arithmetic.or_else(|| unrealistic_answers(lab, calls, violation))
}

/// Whether a violation is in a dependency, and needs no call of the project's own code. The project has no line to fix then.
pub(crate) fn needs_only_dependencies(
    lab: &mut Lab<'_>,
    attack: Option<&[Transaction]>,
    violation: &Violation,
) -> bool {
    let (harness, build) = (lab.harness, &lab.harness.build);
    let is_dependency = |source| build.source(source).foreign && !build.source(source).is_test;
    if !is_dependency(violation.place.source) || is_dependency(harness.compiled().source) {
        return false;
    }
    let calls = attack.map(<[_]>::to_vec).or_else(|| Some(lab.minimal(violation)?.calls)).unwrap_or_default();
    let calls_dependency = |call: &Transaction| {
        harness.contract_of(call.call.target).is_none_or(|contract| is_dependency(build.contract(contract).source))
    };
    !calls.is_empty() && calls.iter().all(|call| calls_dependency(call) && call.callback_calls().all(calls_dependency))
}

/// Whether the violation needs a malicious contract that only a privileged account can install.
fn needs_appointed_contract(lab: &mut Lab<'_>, violation: &Violation) -> bool {
    lab.has_callback_or_gas_limit()
        && attacker::unprivileged(lab, violation).power == StrangerPower::None
        && lab.gap(false).is_none()
}

/// The answers of mocks without which the violation disappears, if no real dependency gives them.
fn unrealistic_answers(lab: &mut Lab<'_>, calls: &[Transaction], violation: &Violation) -> Option<Assumption> {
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
    let scenario = lab.scenario_of(calls.to_vec()).filter(|_| !corrections.is_empty())?;
    let are_needed = lab.control(&scenario, &corrections, violation).is_held();
    are_needed.then(|| Assumption::UnrealisticAnswer(Vec::from_iter(names).join(" or ")))
}

/// Whether the violation disappears once every stub returns 1e18 for each number. A stub's zeros and fuzzed values say
/// nothing about the real contract.
fn needs_arbitrary_numbers(lab: &mut Lab<'_>, violation: &Violation) -> bool {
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
    calls.extend(lab.sequence.transactions.iter().filter(|transaction| !is_number(&transaction.call)).cloned());
    has_stand_in && lab.scenario_of(calls).is_some_and(|it| lab.control(&it, &[], violation).is_held())
}

/// Whether the last call passes the attacker's contract where the code expects a contract of some type.
fn names_own_contract(lab: &Lab<'_>) -> bool {
    let (table, Some(last)) = (&lab.harness.calls, lab.last_call()) else { return false };
    let (call, function) = (&last.calls[0], table.function(last.calls[0].call));
    let is_own = |(field, word): &(Field, U256)| {
        let account = Address::from_word((*word).into());
        let has_code =
            last.start.has_code(account) || call.callback.as_ref().is_some_and(|callback| callback.account == account);
        matches!(field.leaf(function), Some(Type::Contract { .. })) && is_actor(account) && has_code
    };
    call.words(table).iter().any(is_own)
}

/// Whether the violation needs a setup with a number above any real amount.
fn needs_drawn_setup(lab: &mut Lab<'_>, violation: &Violation) -> bool {
    let setup = &lab.sequence.setup;
    let is_drawn = setup != lab.harness.planned_setup(setup)
        && setup.deployments().any(|deployment| deployment.arguments.iter().any(is_extreme));
    let planned = is_drawn.then(|| lab.starts().into_iter().next()).flatten();
    planned.is_some_and(|start| {
        lab.control(&Scenario::new(start, lab.sequence.transactions.clone()), &[], violation).is_held()
    })
}

fn is_extreme(value: &Value) -> bool {
    value.as_uint().is_some_and(|it| it.0.bit_len() > MAX_ANSWER_BITS)
        || value.as_fixed_seq().or(value.as_array()).is_some_and(|items| items.iter().any(is_extreme))
}
