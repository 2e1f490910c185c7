//! A payload is a `bytes` argument that the callee passes to `abi.decode`. It is generated and mutated as values of the
//! decoded types. Sequences hold only the bytes.

use super::{
    encode::{decode, encode},
    ids::CallId,
    leaves::texts_mut,
    mutate::mutate,
    types::Parameter,
    value::{MAX_BYTES, Value, ValueSource, arguments},
};
use rand::{Rng, RngExt, seq::IndexedRandom};
use std::collections::BTreeMap;

/// The most payloads that are nested in each other. A decoder may call itself. Heuristic.
pub(crate) const MAX_NESTING: usize = 3;

/// The formats of each argument that is or holds a payload, by its function and index.
pub(crate) type Payloads = BTreeMap<(CallId, usize), Vec<Format>>;

/// The types of one `abi.decode`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Format {
    pub(crate) members: Vec<Parameter>,
    /// The formats of the members that are decoded in turn.
    pub(crate) nested: Vec<Format>,
}

impl Format {
    /// The first format of which the bytes are an exact encoding, and their values.
    pub(super) fn matching<'a>(formats: &'a [Self], bytes: &[u8]) -> Option<(&'a Self, Vec<Value>)> {
        formats.iter().find_map(|format| {
            let values = decode(&format.members, bytes);
            (encoded(&values) == bytes).then_some((format, values))
        })
    }
}

/// Replaces each `bytes` in a value that has none of the formats by a random payload.
pub(super) fn fill<R: Rng + ?Sized>(formats: &[Format], value: &mut Value, rng: &mut R, source: &ValueSource<'_>) {
    for text in texts_mut(value) {
        let Value::Bytes(bytes) = text else { continue };
        if Format::matching(formats, bytes).is_some() {
            continue;
        }
        let Some(format) = formats.choose(rng) else { return };
        let mut members = arguments(&format.members, rng, source);
        for member in &mut members {
            fill(&format.nested, member, rng, source);
        }
        store(&members, bytes);
    }
}

/// Mutates one member of the first payload in a value. Returns whether there is one, and it changed.
pub(super) fn mutate_member<R: Rng + ?Sized>(
    formats: &[Format],
    value: &mut Value,
    rng: &mut R,
    source: &ValueSource<'_>,
) -> bool {
    for text in texts_mut(value) {
        let Value::Bytes(bytes) = text else { continue };
        let Some((format, mut members)) = Format::matching(formats, bytes) else { continue };
        let index = rng.random_range(0..members.len());
        if !mutate_member(&format.nested, &mut members[index], rng, source) {
            mutate(&mut members[index], &format.members[index].ty, rng, source);
        }
        return store(&members, bytes);
    }
    false
}

/// Shows `edit` each string and `bytes` in a value, also inside payloads, which are then encoded again.
pub(super) fn edit_texts(formats: &[Format], value: &mut Value, edit: &mut dyn FnMut(&mut Value)) {
    for text in texts_mut(value) {
        if let Value::Bytes(bytes) = text
            && let Some((format, mut members)) = Format::matching(formats, bytes)
        {
            for member in &mut members {
                edit_texts(&format.nested, member, edit);
            }
            store(&members, bytes);
        } else {
            edit(text);
        }
    }
}

/// Encodes the members into `bytes`, unless that is too long. Returns whether the bytes changed.
fn store(members: &[Value], bytes: &mut Vec<u8>) -> bool {
    let payload = encoded(members);
    if payload.len() > MAX_BYTES || payload == *bytes {
        return false;
    }
    *bytes = payload;
    true
}

fn encoded(values: &[Value]) -> Vec<u8> {
    let mut bytes = Vec::new();
    encode(values, &mut bytes);
    bytes
}
