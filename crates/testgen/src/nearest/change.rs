//! A [`Change`] gives one part of a call another value.

use super::line::Line;
use alloy_primitives::{Address, U256};
use bellwether_oracle::experiment::map_accounts;
use bellwether_world::{
    harness::Harness,
    input::{Transaction, Value},
};

#[derive(Debug, Clone, PartialEq)]
pub(super) enum Change {
    Sender(Address),
    Value(U256),
    At(Address),
    Argument(usize, Value),
}

impl Change {
    pub(super) fn apply(&self, call: &mut Transaction) {
        match self {
            Self::Sender(sender) => call.sender = *sender,
            Self::Value(value) => call.value = *value,
            Self::At(at) => call.at = Some(*at),
            Self::Argument(at, value) => call.arguments[*at] = value.clone(),
        }
    }

    /// An added line with this change of `call` made wherever it has the same value.
    pub(super) fn everywhere(&self, world: &Harness, call: &Transaction, line: &Line) -> Line {
        let Line::Added(other) = line else { return line.clone() };
        let mut other = other.clone();
        let (old, new) = match self {
            Self::Sender(sender) => (Value::Address(call.sender), Value::Address(*sender)),
            Self::Value(value) => (Value::Uint(call.value, 256), Value::Uint(*value, 256)),
            Self::At(_) => return line.clone(),
            Self::Argument(at, value) => (call.arguments[*at].clone(), value.clone()),
        };
        if let (Value::Address(old), Value::Address(new)) = (&old, &new) {
            map_accounts(&world.calls, &mut other, &|account| if account == *old { *new } else { account });
        } else if let Some((old, new)) = old.as_word().zip(new.as_word()).filter(|(old, _)| !old.is_zero()) {
            other.replace_words(&world.calls, |_, word| (word == U256::from_be_bytes(old.0)).then(|| new.into()));
        }
        Line::Added(other)
    }
}

pub(super) fn is_of_same_type(one: &Value, other: &Value) -> bool {
    match (one, other) {
        (Value::Array(ours), Value::Array(theirs)) => {
            ours.first().zip(theirs.first()).is_some_and(|(a, b)| is_of_same_type(a, b))
        }
        _ => one.as_type().is_some() && one.as_type() == other.as_type(),
    }
}

pub(super) fn distinct(changes: impl Iterator<Item = Change>) -> Vec<Change> {
    let mut kept = Vec::new();
    for change in changes {
        if !kept.contains(&change) {
            kept.push(change);
        }
    }
    kept
}
