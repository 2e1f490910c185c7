//! Turns the wanted parts of an evaluated value into a document, and lists those that are unknown.

use super::{
    heap::Object,
    value::{Cause, Value, not_evaluated},
};
use crate::project::document::{self, DocumentNode};
use std::collections::BTreeSet;

/// Describes a value of the document that is unknown and has no assumed value.
pub(in crate::project) const COMPUTED: &str = "a computed value";
/// Limits on a document's depth and size, which cut off cyclic objects. Heuristic.
const MAX_DEPTH: usize = 16;
const MAX_VALUES: usize = 20_000;

/// A key whose value is wholly or partly unknown without running the configuration.
#[derive(Debug)]
pub(in crate::project) struct UnknownKey {
    /// Its dotted path; empty for the whole export.
    pub(in crate::project) key: String,
    /// The line of the cause.
    pub(in crate::project) line: usize,
    pub(in crate::project) reason: String,
    /// A description of the assumed value.
    pub(in crate::project) assumed: Option<String>,
}

pub(super) fn document(
    objects: &[Object],
    value: &Value,
    is_wanted: &dyn Fn(&[&str]) -> bool,
) -> (DocumentNode, Vec<UnknownKey>) {
    let mut export = Export { objects, is_wanted, unknown: Vec::new(), causes: BTreeSet::new(), values: 0 };
    (export.node(value, 1, &[]), export.unknown)
}

struct Export<'a> {
    objects: &'a [Object],
    is_wanted: &'a dyn Fn(&[&str]) -> bool,
    unknown: Vec<UnknownKey>,
    causes: BTreeSet<Cause>,
    values: usize,
}

impl Export<'_> {
    fn node(&mut self, value: &Value, line: usize, path: &[&str]) -> DocumentNode {
        let known = value.assumed();
        let cause = match (value, &known) {
            (Value::Unknown(unknown), _) => Some(unknown.cause.clone()),
            (Value::External(name), _) => Some(Cause { line, reason: not_evaluated(name).into() }),
            (_, Some(Value::Object(object))) => self.objects[*object].open.clone(),
            _ => None,
        };
        let is_too_large = path.len() > MAX_DEPTH || self.values > MAX_VALUES;
        let cause =
            if is_too_large { Some(Cause { line: 1, reason: "it is cyclic or too large".into() }) } else { cause };
        let known = known.filter(|_| !is_too_large);
        // A cause is listed for its outermost key.
        if let Some(Cause { line, reason }) = cause.filter(|cause| self.causes.insert(cause.clone())) {
            let assumed = known.as_ref().filter(|known| !known.is_nullish()).map(|known| match known {
                Value::Object(_) => "the part that can be read".to_owned(),
                known => DocumentNode { line: None, value: primitive(known) }.describe(),
            });
            self.unknown.push(UnknownKey { key: path.join("."), line, reason: reason.to_string(), assumed });
        }
        let value = match known {
            Some(Value::Object(object)) => self.object(&self.objects[object], path),
            Some(known) => primitive(&known),
            None => document::Value::Other(COMPUTED),
        };
        DocumentNode { line: Some(line), value }
    }

    fn object(&mut self, object: &Object, path: &[&str]) -> document::Value {
        let (properties, mut entries) = (object.properties(), Vec::new());
        self.values += properties.len();
        for property in properties {
            let inner = [path, &[&*property.key]].concat();
            if (self.is_wanted)(&inner) {
                let node = self.node(&property.value, property.line, &inner);
                // A section that is `undefined` stays, so that its reader can warn about it.
                if node.value != document::Value::Nothing || path.is_empty() {
                    entries.push((property.key.to_string(), node));
                }
            }
        }
        if object.is_array {
            document::Value::List(entries.into_iter().map(|(_, item)| item).collect())
        } else {
            document::Value::Table(entries)
        }
    }
}

fn primitive(value: &Value) -> document::Value {
    match value {
        Value::Undefined | Value::Null => document::Value::Nothing,
        Value::Boolean(boolean) => document::Value::Boolean(*boolean),
        Value::Text(text) => document::Value::Text(text.to_string()),
        Value::Number(number) if number.is_nan() => document::Value::Other("NaN"),
        Value::Number(number) if number.fract() != 0.0 => document::Value::Other("a decimal number"),
        // Documents read larger numbers from text.
        Value::Number(_) | Value::BigInt(_) => {
            let digits = value.to_text().unwrap_or_default();
            digits.parse().map_or_else(|_| document::Value::Text(digits.to_string()), document::Value::Integer)
        }
        _ => document::Value::Other("a function"),
    }
}
