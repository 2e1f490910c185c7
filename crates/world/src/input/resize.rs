//! Changes the length of an array argument in the way that a caller would.

use super::{
    generate::Generator,
    transaction::Transaction,
    types::Type,
    value::{Value, max_elements},
};
use alloy_primitives::Address;
use rand::Rng;

impl Generator {
    /// Resizes the array at `index`, and the other arrays of the same length, which may be parallel to it.
    pub fn resize_arrays<R: Rng + ?Sized>(&self, rng: &mut R, call: &mut Transaction, index: usize, length: usize) {
        let old_length = call.arguments[index].as_array().map(<[Value]>::len);
        for (argument, input) in call.arguments.iter_mut().zip(&self.calls.function(call.call).inputs) {
            let (Value::Array(items), Type::Array(ty)) = (argument, &input.ty) else { continue };
            if Some(items.len()) != old_length {
                continue;
            }
            items.truncate(length);
            while items.len() < length.min(max_elements(ty)) {
                let item = match items.last() {
                    _ if **ty == Type::Address => self.unlisted_account(items),
                    Some(last) => last.clone(),
                    None => ty.generate(rng, &self.source()),
                };
                items.push(item);
            }
        }
    }

    /// An account that is not in a list yet, and that can send if possible.
    fn unlisted_account(&self, list: &[Value]) -> Value {
        let sender = self.senders.iter().copied().map(Value::Address).find(|sender| !list.contains(sender));
        sender.unwrap_or_else(|| Value::Address(Address::left_padding_from(&[0x10, 0, list.len() as u8])))
    }
}
