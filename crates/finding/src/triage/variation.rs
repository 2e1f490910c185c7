//! What a finding needs of the planner's guesses and of the fuzzer's variations.

use super::{
    case::{Case, Suspicion},
    confirmed::Confirmed,
};
use alloy_primitives::{U256, keccak256};
use bellwether_evm::evm::CallNode;
use bellwether_oracle::{
    oracle::{OracleSet, UserCheck, is_harness, is_stated, traits},
    proof::{Assumption, Reason},
};
use bellwether_world::{
    input::{FunctionKind, Sequence, Value},
    world::World,
};

/// The bits of the largest amount of a real token. Heuristic.
const MAX_AMOUNT_BITS: usize = 128;

/// An account without code stands for a token, and so lets a user pay an amount that nobody can hold.
pub(super) fn missing_token(case: &Case, _: &mut OracleSet) -> Option<Suspicion> {
    if is_stated(case.confirmed.violation.oracle) || !has_huge_argument(&case.confirmed.sequence) {
        return None;
    }
    let is_made_up = case.transactions().iter().any(|step| {
        let mut codeless = step.nodes.iter().filter(|node| !step.after.has_code(node.target));
        step.succeeded && codeless.any(pulls_huge_amount)
    });
    is_made_up.then(|| Suspicion {
        assumption: Assumption::made_up("an amount that no real token has"),
        controls: Vec::new(),
    })
}

fn has_huge_argument(sequence: &Sequence) -> bool {
    sequence.transactions.iter().any(|call| has_huge_number(&call.arguments))
}

fn has_huge_number(arguments: &[Value]) -> bool {
    arguments.iter().filter_map(Value::as_uint).any(|(number, _)| number.bit_len() > MAX_AMOUNT_BITS)
}

fn pulls_huge_amount(node: &CallNode) -> bool {
    let selector = &keccak256("transferFrom(address,address,uint256)")[..4];
    let amount = node.input.strip_prefix(selector).and_then(|arguments| arguments.get(64..96));
    amount.is_some_and(|amount| U256::from_be_slice(amount).bit_len() > MAX_AMOUNT_BITS)
}

/// A call that always reverts is a fact about the world, unless the project's own code created the callee and gave it
/// none of the planner's values.
pub(super) fn inferred_callee(case: &Case, _: &mut OracleSet) -> Option<Suspicion> {
    let Confirmed { harness, violation, .. } = &case.confirmed;
    if !traits(violation.oracle).depends_on_callee || harness.has_fixed_setup() {
        return None;
    }
    let last = case.steps().last()?;
    let callee = last.nodes.iter().rfind(|node| !node.success)?.target;
    let creation = case.steps().iter().find(|step| step.after.has_code(callee));
    let is_inferred = creation.is_some_and(|step| {
        // The callee reads no storage, so only its immutables can matter.
        let code = step.after.code(callee);
        let is_constant = harness.build.contracts.iter().any(|contract| contract.runtime.code == code);
        step.nodes.first().is_some_and(|node| node.target == callee) || !is_constant && !step.call.arguments.is_empty()
    });
    is_inferred.then(|| Suspicion { assumption: Reason::InferredCallee.implied(), controls: Vec::new() })
}

/// The fuzzer has chosen arguments of the migration. Only the user's own checks say that those are wrong. The control has the planned ones.
pub(super) fn migration_arguments(case: &Case, _: &mut OracleSet) -> Option<Suspicion> {
    let Confirmed { harness, sequence, violation, .. } = &case.confirmed;
    let planned = harness.calls.proxy_rules()?.with_planned_migration(&sequence.setup)?;
    let (varied, _) = sequence.setup.steps().iter().zip(planned.steps()).find(|(own, planned)| own != planned)?;
    let assumption = match traits(violation.oracle).user_check {
        Some(_) => Reason::OtherSetup.implied(),
        None => {
            let function = &harness.calls.function(varied.call_id()).name;
            Reason::OtherDeployment
                .as_in(format!("it needs these arguments of `{function}`, so add your own call to `[world]`"))
        }
    };
    Some(Suspicion { assumption, controls: vec![case.after(planned)] })
}

/// A harness checks contracts at hard-coded addresses, which the planner filled in place of the harness's own tool.
pub(super) fn guessed_deployment(case: &Case, _: &mut OracleSet) -> Option<Suspicion> {
    let harness = &case.confirmed.harness;
    if harness.source().is_real() || !is_harness(harness) {
        return None;
    }
    let mut called = case.steps().last()?.nodes.iter().filter_map(|node| harness.calls.at(node.target));
    called.any(|id| World::is_at_fixed_address(id, &harness.calls)).then(|| Suspicion {
        assumption: Reason::OtherDeployment
            .as_in("it needs guessed contracts at hard-coded addresses, so deploy them in the harness"),
        controls: Vec::new(),
    })
}

/// The variations that a finding needs and that a real deployment may have too. Arithmetic fails for some numbers in any
/// contract, so extreme or made-up numbers lower its findings.
pub(super) fn plausible(confirmed: &Confirmed, mut shows: impl FnMut(&Sequence) -> bool) -> Vec<Assumption> {
    let Confirmed { harness, sequence, violation, .. } = confirmed;
    let (planned, mut needed) = (harness.planned_setup(&sequence.setup), Vec::new());
    if harness.has_fixed_setup() {
        return needed;
    }
    let is_arithmetic = traits(violation.oracle).is_arithmetic();
    if sequence.setup != *planned && !shows(&Sequence { setup: planned.clone(), ..sequence.clone() }) {
        let fails_at_once = sequence.transactions.is_empty()
            || traits(violation.oracle).user_check == Some(UserCheck::Annotation)
                && shows(&Sequence { setup: sequence.setup.clone(), transactions: Vec::new() });
        let mut varied = sequence.setup.steps().iter().filter(|step| !planned.steps().contains(step));
        needed.push(if is_arithmetic && varied.any(|step| has_huge_number(step.arguments())) {
            Reason::OtherDeployment.as_in("it needs a deployment with extreme numbers")
        } else if fails_at_once {
            Reason::FailingSetup.implied()
        } else {
            Reason::OtherSetup.implied()
        });
    }
    let mut silent = sequence.clone();
    silent.transactions.retain(|transaction| {
        harness.calls.function(transaction.call).kind != FunctionKind::Answer
            && !harness.calls.is_stand_in(transaction.sender)
    });
    if silent != *sequence && !shows(&silent) {
        needed.push(if is_arithmetic {
            Assumption::made_up("numbers that the fuzzer made up")
        } else {
            Reason::StandIn.implied()
        });
    }
    needed
}
