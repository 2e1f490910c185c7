//! Finds the made-up values that a violation needs, such as a stub's return values.
//! The calls run again with realistic values. If the violation then disappears, the finding states an [`Assumption`].

use super::{caveats::is_division, invented_token};
use crate::{
    attack::{Lab, UNIT},
    experiment::Intervention,
    proof::{Assumption, Proof, Reason, Violation},
};
use alloy_primitives::U256;
use bellwether_source::compile::SourceId;
use bellwether_world::{
    harness::Harness,
    input::{Field, Function, FunctionKind, Instance, Origin, Transaction, Type, packed::has_part},
    world::is_deployer,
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
        return Some(Assumption::made_up("a stand-in to answer that the caller is allowed"));
    }
    if needs_only_dependencies(lab, proof.attack.as_deref(), violation) {
        return Some(Reason::OnlyDependencies.stated());
    }
    if is_check && invented_token::is_needed(lab, violation) {
        return Some(Reason::MadeUpAnswer.as_in("it needs a token of the attacker that misreports its balances"));
    }
    unrealistic_answers(lab, calls, violation)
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
    let functions = Vec::from_iter(function_names).join(" or ");
    Some(Reason::MadeUpAnswer.as_in(format!("it needs an unrealistic answer from a mock to {functions}")))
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
