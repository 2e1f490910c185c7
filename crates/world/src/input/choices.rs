//! A [`Choice`] is a word of a call that the search may set. Unlike the words of the arguments, choices include those
//! inside `bytes`: the members of a payload, and the arguments of nested calldata.

use super::{
    calls::CallTable,
    payloads::{self, Format},
    transaction::{Field, Transaction},
    types::Type,
    value::Value,
    words::{self, Position, ValuePart},
};
use alloy_primitives::U256;
use bellwether_evm::evm::signatures::has_placeholder;

/// The most choices in bytes of an unknown format. Heuristic.
const MAX_UNTYPED: usize = 10;

#[derive(Clone, Debug)]
pub struct Choice<'a> {
    pub field: Field,
    pub word: U256,
    /// `None` for a length, a chunk of a string, and a field that is no argument.
    pub ty: Option<&'a Type>,
}

impl Transaction {
    /// The fields of all words of its arguments.
    pub fn argument_fields(&self, calls: &CallTable) -> Vec<Field> {
        let fields = self.words(calls).into_iter().map(|(field, _)| field);
        fields.filter(|field| matches!(field, Field::Argument { .. })).collect()
    }

    pub fn choices<'a>(&self, calls: &'a CallTable) -> Vec<Choice<'a>> {
        let function = calls.function(self.call);
        let mut choices = Vec::new();
        let mut in_bytes = Vec::new();
        for (field, word) in self.words(calls) {
            if let Field::Argument { index, position } = &field
                && let Some(Value::Bytes(bytes)) = words::value_at(&self.arguments[usize::from(*index)], &position.path)
            {
                if position.part != ValuePart::Length {
                    continue;
                }
                for (offset, ty) in words_in(bytes, calls.formats(self.call, usize::from(*index))) {
                    let path = [&position.path[..], &[offset as u32]].concat();
                    let field = Field::Argument { index: *index, position: Position { path, part: ValuePart::Word } };
                    let word = U256::from_be_slice(&bytes[offset..offset + 32]);
                    in_bytes.push(Choice { field, word, ty: Some(ty) });
                }
            }
            choices.push(Choice { ty: field.leaf(function), field, word });
        }
        choices.append(&mut in_bytes);
        choices
    }

    /// The type of one of its choices.
    pub fn type_of<'a>(&self, field: &Field, calls: &'a CallTable) -> Option<&'a Type> {
        if !matches!(field, Field::Argument { .. }) {
            return None;
        }
        let declared = field.leaf(calls.function(self.call));
        declared.or_else(|| self.choices(calls).into_iter().find(|choice| choice.field == *field)?.ty)
    }

    /// Shows `edit` each string and `bytes` of the arguments. For a payload, those are the ones inside it.
    pub fn edit_texts(&mut self, calls: &CallTable, edit: &mut dyn FnMut(&mut Value)) {
        for (index, argument) in self.arguments.iter_mut().enumerate() {
            payloads::edit_texts(calls.formats(self.call, index), argument, edit);
        }
    }
}

/// The offset and type of each word that a callee may read from some bytes.
fn words_in<'a>(bytes: &[u8], formats: &'a [Format]) -> Vec<(usize, &'a Type)> {
    if let Some((format, _)) = Format::matching(formats, bytes) {
        let mut layout = PayloadLayout { bytes, nested: &format.nested, words: Vec::new() };
        layout.add(format.members.iter().map(|member| &member.ty).collect(), 0);
        return layout.words;
    }
    let selector_length = bytes.len() % 32;
    if bytes.len() < 32 || !matches!(selector_length, 0 | 4) || has_placeholder(bytes) {
        return Vec::new();
    }
    let selector = (selector_length == 4).then_some(0);
    let offsets = selector.into_iter().chain((selector_length..bytes.len()).step_by(32));
    offsets.take(MAX_UNTYPED).map(|offset| (offset, &Type::FixedBytes(32))).collect()
}

/// Collects the members of a payload. It is an exact encoding, so its offsets and lengths are in range.
struct PayloadLayout<'a, 'b> {
    bytes: &'b [u8],
    nested: &'a [Format],
    words: Vec<(usize, &'a Type)>,
}

impl<'a> PayloadLayout<'a, '_> {
    /// Adds a tuple whose heads begin at `start`.
    fn add(&mut self, types: Vec<&'a Type>, start: usize) {
        let mut head = start;
        for ty in types {
            let at = if ty.is_dynamic() { start + self.number(head) } else { head };
            match ty {
                Type::Tuple { fields, .. } => self.add(fields.iter().map(|field| &field.ty).collect(), at),
                Type::FixedArray(item, length) => self.add(vec![item; *length], at),
                Type::Array(item) => self.add(vec![item; self.number(at)], at + 32),
                Type::Bytes => {
                    let inner = words_in(&self.bytes[at + 32..][..self.number(at)], self.nested);
                    self.words.extend(inner.into_iter().map(|(offset, ty)| (at + 32 + offset, ty)));
                }
                Type::String => {}
                _ => self.words.push((at, ty)),
            }
            head += 32 * ty.head_words();
        }
    }

    fn number(&self, at: usize) -> usize {
        U256::from_be_slice(&self.bytes[at..at + 32]).saturating_to()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::input::generate::Generator;
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;
    use std::sync::Arc;

    #[test]
    fn setting_any_member_of_a_payload_keeps_its_format_and_the_other_members() {
        let mut calls =
            CallTable::sample(&["function a(bytes)", "function b(uint8,(address,string,uint64[])[],bool[2])"]);
        let [post, decoded] = calls.calls()[..] else { panic!("two functions") };
        let format = Format { members: calls.function(decoded).inputs.clone(), nested: Vec::new() };
        calls.payloads.insert((post, 0), vec![format]);
        let generator = Generator::new(Arc::new(calls.clone()), Vec::new(), Vec::new());
        let mut members = 0;
        for seed in 0..32 {
            let call = generator.transaction(&mut ChaCha8Rng::seed_from_u64(seed), post);
            let choices = call.choices(&calls);
            for (index, choice) in
                choices.iter().enumerate().filter(|(_, choice)| matches!(choice.ty, Some(Type::Uint(_) | Type::Bool)))
            {
                let mut changed = call.clone();
                assert!(generator.set_word(&mut changed, &choice.field, choice.word ^ U256::ONE));
                let mut expected = Vec::from_iter(choices.iter().map(|choice| choice.word));
                expected[index] ^= U256::ONE;
                assert_eq!(Vec::from_iter(changed.choices(&calls).iter().map(|choice| choice.word)), expected);
                members += 1;
            }
        }
        assert!(members > 64, "{members}");
    }
}
