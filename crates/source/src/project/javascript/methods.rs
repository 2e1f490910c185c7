//! The methods of arrays and strings that configurations use.

use super::{
    evaluator::Evaluator,
    value::{ObjectId, Value, not_evaluated},
};

/// Methods that change their array and are not evaluated.
const MUTATORS: [&str; 8] = ["pop", "shift", "unshift", "splice", "sort", "reverse", "fill", "copyWithin"];

impl Evaluator<'_> {
    pub(super) fn array_method(&mut self, array: ObjectId, name: &str, arguments: &[Value]) -> Value {
        let receiver = Value::Object(array);
        if name == "push" {
            arguments.iter().for_each(|item| self.push(array, item.clone()));
            return self.get(&receiver, "length");
        }
        let (items, open) = self.items(&receiver);
        let result = self.on_items(&items, name, arguments);
        let Some(cause) = open.or_else(|| result.is_none().then(|| self.cause(&not_evaluated(name)))) else {
            return result.unwrap_or(Value::Undefined);
        };
        if MUTATORS.contains(&name) {
            self.invalidate(array, &cause);
        }
        // A callback may also get items that are not known.
        for callback in arguments.iter().filter(|argument| matches!(argument, Value::Function(_))) {
            self.maybe(&cause, false, |this| this.call(callback, &vec![cause.part_of(array); 2]));
        }
        if result.is_some() { cause.assume(result) } else { cause.part_of(array) }
    }

    fn on_items(&mut self, items: &[Value], name: &str, arguments: &[Value]) -> Option<Value> {
        let each = |this: &mut Self, callback: &Value| -> Vec<Value> {
            let indexed = items.iter().enumerate().map(|(index, item)| [item.clone(), Value::Number(index as f64)]);
            indexed.map(|arguments| this.call(callback, &arguments)).collect()
        };
        Some(match (name, arguments) {
            ("forEach", [callback]) => {
                each(self, callback);
                Value::Undefined
            }
            ("map", [callback]) => {
                let results = each(self, callback);
                Value::Object(self.new_array(results))
            }
            ("flatMap", [callback]) => {
                let results = each(self, callback);
                self.flatten(Vec::new(), &results)
            }
            ("concat", _) => self.flatten(items.to_vec(), arguments),
            ("filter" | "find" | "some" | "every", [callback]) => {
                let tests = each(self, callback);
                self.derive(&tests, |this, tests| {
                    let mut kept =
                        items.iter().zip(tests).filter(|(_, test)| test.is_truthy()).map(|(it, _)| it.clone());
                    Some(match name {
                        "filter" => Value::Object(this.new_array(kept)),
                        "find" => kept.next().unwrap_or(Value::Undefined),
                        "some" => Value::Boolean(kept.next().is_some()),
                        _ => Value::Boolean(kept.count() == items.len()),
                    })
                })
            }
            ("reduce", [callback, first]) => items.iter().enumerate().fold(first.clone(), |sum, (index, item)| {
                self.call(callback, &[sum, item.clone(), Value::Number(index as f64)])
            }),
            ("includes" | "indexOf", [_]) => self.derive(&[arguments, items].concat(), |_, all| {
                let index = all[1..].iter().position(|item| *item == all[0]);
                let number = Value::Number(index.map_or(-1.0, |index| index as f64));
                Some(if name == "includes" { Value::Boolean(index.is_some()) } else { number })
            }),
            ("slice", []) => Value::Object(self.new_array(items.iter().cloned())),
            ("slice", &[Value::Number(start)]) if start >= 0.0 => {
                Value::Object(self.new_array(items.iter().skip(start as usize).cloned()))
            }
            ("join", [separator]) => {
                let parts: Vec<Value> = items.iter().flat_map(|item| [separator, item]).skip(1).cloned().collect();
                self.concatenate(&parts)
            }
            _ => return None,
        })
    }

    /// Concatenates `start` and `parts`, flattening each part that is an array.
    fn flatten(&mut self, start: Vec<Value>, parts: &[Value]) -> Value {
        let array = self.new_array(start);
        for part in parts {
            match part.assumed() {
                Some(Value::Object(object)) if self.objects[object].is_array => self.extend(array, part),
                _ => self.push(array, part.clone()),
            }
        }
        Value::Object(array)
    }

    pub(super) fn concatenate(&mut self, parts: &[Value]) -> Value {
        self.derive(parts, |_, parts| {
            Some(Value::text(&parts.iter().map(Value::to_text).collect::<Option<Vec<_>>>()?.concat()))
        })
    }

    pub(super) fn primitive_method(&mut self, receiver: &Value, name: &str, arguments: &[Value]) -> Value {
        let text = receiver.to_text().filter(|_| !receiver.is_nullish());
        self.derive(&[std::slice::from_ref(receiver), arguments].concat(), |this, all| {
            let text = text?;
            Some(match (name, &all[1..]) {
                ("toString", []) => Value::Text(text),
                ("trim", []) => Value::text(text.trim()),
                ("toLowerCase", []) => Value::text(&text.to_lowercase()),
                ("toUpperCase", []) => Value::text(&text.to_uppercase()),
                ("includes", [Value::Text(part)]) => Value::Boolean(text.contains(&**part)),
                ("startsWith", [Value::Text(part)]) => Value::Boolean(text.starts_with(&**part)),
                ("endsWith", [Value::Text(part)]) => Value::Boolean(text.ends_with(&**part)),
                ("replace", [Value::Text(from), Value::Text(to)]) if !to.contains('$') => {
                    Value::text(&text.replacen(&**from, to, 1))
                }
                ("split", [Value::Text(separator)]) if !separator.is_empty() => {
                    let parts: Vec<Value> = text.split(&**separator).map(Value::text).collect();
                    this.spend(parts.len()).then(|| Value::Object(this.new_array(parts)))?
                }
                _ => return None,
            })
        })
    }
}
