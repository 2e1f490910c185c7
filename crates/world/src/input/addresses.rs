//! Visits the addresses by which a sequence refers to instances, so that it can follow them to new addresses.

use super::{sequence::Sequence, transaction::Transaction, value::Value};
use alloy_primitives::Address;

impl Sequence {
    /// A copy in which `visit` has seen, and may have changed, each sender, target address and address argument.
    pub fn with_addresses(&self, mut visit: impl FnMut(&mut Address)) -> Self {
        let (mut steps, mut transactions) = (self.setup.as_calls(), self.transactions.clone());
        steps.iter_mut().chain(&mut transactions).for_each(|call| in_call(call, &mut visit));
        Self { setup: self.setup.with_words_of(&steps), transactions }
    }
}

fn in_call(call: &mut Transaction, visit: &mut dyn FnMut(&mut Address)) {
    call.at.iter_mut().chain([&mut call.sender]).for_each(&mut *visit);
    call.arguments.iter_mut().for_each(|value| in_value(value, visit));
    if let Some(callback) = call.callback_call_mut() {
        in_call(callback, visit);
    }
}

/// Includes ABI-encoded addresses in `bytes`, such as a proxy's call of its initializer.
pub(super) fn in_value(value: &mut Value, visit: &mut dyn FnMut(&mut Address)) {
    match value {
        Value::Address(address) => visit(address),
        Value::Array(items) | Value::FixedArray(items) | Value::Tuple(items) => {
            items.iter_mut().for_each(|item| in_value(item, visit));
        }
        Value::Bytes(bytes) => {
            for word in bytes.rchunks_exact_mut(32).filter(|word| word[..12] == [0; 12]) {
                let mut address = Address::from_slice(&word[12..]);
                visit(&mut address);
                word[12..].copy_from_slice(address.as_slice());
            }
        }
        _ => {}
    }
}
