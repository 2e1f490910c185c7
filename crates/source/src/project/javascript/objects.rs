//! Objects and arrays: reading, writing and copying their properties, also where some are unknown.

use super::{
    evaluator::Evaluator,
    heap::{Object, PROCESS_ENV, Property, RESOLVED_CONFIG, Variables, placeholder},
    value::{Cause, ObjectId, Value},
};
use std::{collections::BTreeSet, rc::Rc};

impl Evaluator<'_> {
    pub(super) fn new_object(&mut self) -> ObjectId {
        self.objects.push(Object::default());
        self.objects.len() - 1
    }

    pub(super) fn new_array(&mut self, items: impl IntoIterator<Item = Value>) -> ObjectId {
        let array = self.new_object();
        self.objects[array].is_array = true;
        items.into_iter().for_each(|item| self.push(array, item));
        array
    }

    /// An object's properties; none once the limit of steps is reached.
    pub(super) fn properties(&mut self, object: ObjectId) -> Vec<Property> {
        if self.spend(self.objects[object].len()) { self.objects[object].properties() } else { Vec::new() }
    }

    /// The known or assumed items of an array, and why it may have others.
    pub(super) fn items(&mut self, array: &Value) -> (Vec<Value>, Option<Cause>) {
        let cause = self.cause_of(array);
        match array.assumed() {
            Some(Value::Object(id)) if self.objects[id].is_array => {
                let items = self.properties(id).into_iter().map(|property| property.value).collect();
                (items, cause.or_else(|| self.objects[id].open.clone()))
            }
            _ => (Vec::new(), cause.or_else(|| self.cause_of(&self.unsupported()))),
        }
    }

    /// `target[key]`
    pub(super) fn member(&mut self, target: &Value, key: &Value) -> Value {
        let Some(name) = key.to_text() else {
            let value = self.derive(std::slice::from_ref(key), |this, key| Some(this.get(target, &key[0].to_text()?)));
            return match (target.assumed(), self.cause_of(&value)) {
                (Some(Value::Object(object)), Some(cause)) if value.assumed().is_none() => cause.part_of(object),
                _ => value,
            };
        };
        self.get(target, &name)
    }

    /// `target.name`
    pub(super) fn get(&mut self, target: &Value, name: &str) -> Value {
        match target {
            Value::Object(id) => {
                let object = &self.objects[*id];
                let length = (object.is_array && name == "length").then_some(Value::Number(object.len() as f64));
                match (object.get(name), &object.open) {
                    (Some(Value::Unknown(unknown)), _) if *id == PROCESS_ENV => {
                        self.cause(&unknown.cause.reason).assume(unknown.assumed.clone())
                    }
                    (Some(value), _) => value.clone(),
                    (None, _) if *id == PROCESS_ENV && self.variables == Variables::AllNamed => {
                        Value::text(&placeholder(name))
                    }
                    (None, Some(cause)) => cause.assume(length.or(Some(Value::Undefined))),
                    (None, None) => length.unwrap_or(Value::Undefined),
                }
            }
            Value::Unknown(unknown) => match &unknown.assumed {
                Some(assumed) => unknown.cause.assume(Some(self.get(assumed, name))),
                None => target.clone(),
            },
            Value::External(path) => self.external_member(path, name),
            Value::Yargs(parser) if name == "argv" => self.parse_arguments(*parser),
            Value::Text(text) if name == "length" => Value::Number(text.encode_utf16().count() as f64),
            Value::Undefined | Value::Null | Value::Boolean(_) | Value::Number(_) | Value::BigInt(_) => {
                Value::Undefined
            }
            Value::Text(_) | Value::Function(_) | Value::Yargs(_) => self.unsupported(),
        }
    }

    /// `target[key] = value`, or without a value `delete target[key]`.
    pub(super) fn set(&mut self, target: &Value, key: &Value, value: Option<Value>) {
        match (target, key.to_text()) {
            _ if self.exceptions.is_thrown => {}
            (&Value::Object(id), Some(key)) => {
                let object = &self.objects[id];
                let is_item = key.parse().is_ok_and(|index: usize| index <= object.len());
                match value {
                    _ if object.is_array && !is_item => self.invalidate(id, &self.cause("this write is not evaluated")),
                    None if !object.is_array && !self.is_write_uncertain(id) => {
                        self.objects[id].remove(&key);
                    }
                    value => self.write(id, key, value.unwrap_or(Value::Undefined), self.line),
                }
            }
            (&Value::Object(id), None) => {
                let cause = self.cause_of(key).unwrap_or_else(|| self.cause("this key is not evaluated"));
                self.invalidate(id, &cause);
            }
            (Value::Unknown(unknown), _) => {
                if let Some(assumed) = &unknown.assumed {
                    self.maybe(&unknown.cause, true, |this| this.set(assumed, key, value));
                } else {
                    self.escape(target, &unknown.cause);
                }
            }
            (Value::External(path), Some(key)) if path.starts_with(RESOLVED_CONFIG) => {
                self.check_extension(&format!("{path}.{key}"), true);
            }
            _ => {}
        }
    }

    pub(super) fn write(&mut self, object: ObjectId, key: Rc<str>, mut value: Value, line: usize) {
        if self.is_write_uncertain(object) {
            value = self.either(self.objects[object].get(&key).cloned().unwrap_or(Value::Undefined), value);
        }
        self.objects[object].insert(key, value, line);
    }

    pub(super) fn push(&mut self, array: ObjectId, item: Value) {
        self.write(array, self.objects[array].len().to_string().into(), item, self.line);
    }

    /// `[...source]` into an array.
    pub(super) fn extend(&mut self, array: ObjectId, source: &Value) {
        let (items, cause) = self.items(source);
        items.into_iter().for_each(|item| self.push(array, item));
        self.objects[array].open = self.objects[array].open.take().or(cause);
    }

    /// `{ ...source }` into an object.
    pub(super) fn spread(&mut self, object: ObjectId, source: &Value) {
        let from = if let Some(Value::Object(id)) = source.assumed() { Some(id) } else { None };
        let unknown = self.cause_of(source);
        if let Some(cause) = unknown.clone().or_else(|| self.objects[from?].open.clone()) {
            self.invalidate(object, &cause);
        }
        for Property { key, value, line, .. } in from.map(|id| self.properties(id)).unwrap_or_default() {
            let value = if let Some(cause) = &unknown { cause.assume(Some(value)) } else { value };
            self.write(object, key, value, line);
        }
    }

    /// Makes an object's own properties unknown.
    pub(super) fn invalidate(&mut self, object: ObjectId, cause: &Cause) {
        if self.spend(self.objects[object].len()) {
            self.objects[object].invalidate(cause);
        }
    }

    /// Invalidates every object reachable from a value that is passed to unevaluated code.
    pub(super) fn escape(&mut self, value: &Value, cause: &Cause) {
        let (mut seen, mut queue) = (BTreeSet::from([PROCESS_ENV]), vec![value.clone()]);
        while let Some(value) = queue.pop() {
            let object = if let Some(Value::Object(id)) = value.assumed() { Some(id) } else { value.part_of() };
            if let Some(object) = object.filter(|object| seen.insert(*object)) {
                queue.extend(self.properties(object).into_iter().map(|property| property.value));
                self.invalidate(object, cause);
            }
        }
    }
}
