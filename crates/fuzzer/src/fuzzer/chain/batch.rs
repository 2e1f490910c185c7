//! Grows a batch, such as `transfer(recipients, amounts)`, by one item. Its arrays have to keep equal lengths, so they
//! cannot grow one at a time.

use super::model::Chain;
use alloy_primitives::U256;
use bellwether_world::input::{Field, Transaction, Type, Value};
use rand::{RngExt, seq::IteratorRandom};

/// The most items that a batch grows to. Heuristic.
const MAX_ITEMS: usize = 8;

impl Chain<'_, '_> {
    /// Repeats the last item of all arrays of one length, with the next ids. Returns the fields of those ids, or `None`
    /// if the call has no array to grow.
    pub(crate) fn grow_batch(&mut self, call: &mut Transaction) -> Option<Vec<Field>> {
        let (generator, guards, rng) = (&self.cx.generator, &self.cx.feedbacks.guards, &mut self.cx.rng);
        let lengths = call.arguments.iter().filter_map(Value::as_array).map(<[Value]>::len);
        let length = lengths.filter(|length| (1..MAX_ITEMS).contains(length)).choose(rng)?;
        let old_fields = Vec::from_iter(call.words(&generator.calls).into_iter().map(|(field, _)| field));
        for argument in &mut call.arguments {
            if let Value::Array(items) = argument
                && items.len() == length
            {
                items.extend(items.last().cloned());
            }
        }
        let (function, mut ids) = (generator.calls.function(call.call), Vec::new());
        for (field, word) in call.words(&generator.calls).into_iter().filter(|(field, _)| !old_fields.contains(field)) {
            let is_key = old_fields.iter().any(|old| in_one_argument(old, &field) && guards.may_be_key(call.call, old));
            let next = match field.leaf(function) {
                Some(Type::Address) => generator.senders.iter().choose(rng)?.into_word().into(),
                Some(Type::Uint(_)) if is_key || rng.random() => word.wrapping_add(U256::ONE),
                _ => continue,
            };
            if generator.set_word(call, &field, next) && is_key {
                ids.push(field);
            }
        }
        Some(ids)
    }
}

fn in_one_argument(first: &Field, second: &Field) -> bool {
    matches!((first, second), (Field::Argument { index, .. }, Field::Argument { index: other, .. }) if index == other)
}
