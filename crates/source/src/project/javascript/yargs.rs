//! Models a yargs parser without command-line options: an option has its default, or the value of its environment variable.

use super::{
    evaluator::Evaluator,
    heap::{PROCESS_ENV, Property, Yargs},
    value::{Value, not_evaluated},
};
use heck::ToShoutySnakeCase;
use std::rc::Rc;

/// Methods that do not change the values of options.
const COSMETIC: [&str; 8] = ["help", "version", "usage", "describe", "strict", "exitProcess", "wrap", "scriptName"];

impl Evaluator<'_> {
    pub(super) fn new_yargs(&mut self) -> usize {
        self.parsers.push(Yargs::default());
        self.parsers.len() - 1
    }

    pub(super) fn yargs_method(&mut self, parser: usize, name: &str, arguments: &[Value]) -> Value {
        match (name, arguments) {
            ("parse" | "parseSync" | "parseAsync", _) => return self.parse_arguments(parser),
            ("option" | "options", [Value::Text(name), definition]) => {
                self.parsers[parser].options.push((name.clone(), definition.clone()));
            }
            ("option" | "options", &[Value::Object(options)]) if self.objects[options].open.is_none() => {
                let options = self.properties(options).into_iter().map(|Property { key, value, .. }| (key, value));
                self.parsers[parser].options.extend(options);
            }
            ("env", []) => self.parsers[parser].prefix = Some("".into()),
            ("env", [Value::Text(prefix)]) => self.parsers[parser].prefix = Some(prefix.clone()),
            _ if COSMETIC.contains(&name) => {}
            _ => return self.cause(&not_evaluated(&format!("yargs.{name}"))).assume(None),
        }
        Value::Yargs(parser)
    }

    /// The parser's `argv`.
    pub(super) fn parse_arguments(&mut self, parser: usize) -> Value {
        if !self.spend(self.parsers[parser].options.len()) {
            return self.unsupported();
        }
        let (Yargs { options, prefix }, argv) = (self.parsers[parser].clone(), self.new_object());
        for (name, definition) in options {
            let names: Vec<Rc<str>> = match self.get(&definition, "alias") {
                Value::Text(alias) => vec![name, alias],
                _ => vec![name],
            };
            let mut value = self.get(&definition, "default");
            for (prefix, name) in prefix.iter().flat_map(|prefix| names.iter().map(move |name| (prefix, name))) {
                let text = self.get(&Value::Object(PROCESS_ENV), &format!("{prefix}_{name}").to_shouty_snake_case());
                value = match (self.cause_of(&text), self.get(&definition, "type").to_text().as_deref()) {
                    (Some(cause), _) => cause.assume(Some(value)),
                    _ if text == Value::Undefined => value,
                    (None, Some("boolean")) => Value::Boolean(text == Value::text("true")),
                    (None, Some("number")) => self.call_external("Number", &[text]),
                    _ => text,
                };
            }
            names.into_iter().for_each(|name| self.write(argv, name, value.clone(), self.line));
        }
        Value::Object(argv)
    }
}
