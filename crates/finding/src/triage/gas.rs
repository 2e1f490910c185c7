//! Finds the calls that run out of gas only because their sender asks for too much work.

use super::{
    case::{Case, Suspicion},
    confirmed::Confirmed,
};
use alloy_primitives::U256;
use bellwether_oracle::{
    oracle::{OracleSet, UserCheck, traits},
    proof::Reason,
};
use bellwether_world::input::{Type, Value};

/// The last call breaks an annotation by running out of gas. In the control, its numbers and lengths are at most one.
pub(super) fn expensive_arguments(case: &Case, _: &mut OracleSet) -> Option<Suspicion> {
    let Confirmed { harness, sequence, violation, .. } = &case.confirmed;
    if traits(violation.oracle).user_check != Some(UserCheck::Annotation) {
        return None;
    }
    let mut control = sequence.clone();
    let last = control.transactions.last_mut()?;
    let function = harness.calls.function(last.call);
    last.arguments.iter_mut().for_each(shorten);
    last.replace_words(&harness.calls, |field, word| {
        matches!(field.leaf(function), Some(Type::Uint(_) | Type::Int(_))).then(|| word.min(U256::ONE))
    });
    let is_suspect = control != *sequence && case.steps().last()?.is_out_of_gas;
    is_suspect.then(|| Suspicion { assumption: Reason::ImpossibleCall.implied(), controls: vec![control] })
}

fn shorten(value: &mut Value) {
    if let Value::Array(items) = value {
        items.truncate(1);
    }
    if let Value::Array(items) | Value::FixedArray(items) | Value::Tuple(items) = value {
        items.iter_mut().for_each(shorten);
    }
}
