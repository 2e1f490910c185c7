//! The data that values refer to: objects, closures and yargs parsers.

use super::value::{Cause, ObjectId, Value};
use oxc_ast::ast::{Expression, FormalParameters, FunctionBody};
use std::{collections::BTreeMap, rc::Rc};

/// The id of `process.env`.
pub(super) const PROCESS_ENV: ObjectId = 0;
/// The name of the argument of an `extendConfig` callback.
pub(super) const RESOLVED_CONFIG: &str = "hre.config";

/// What `process.env` gives for a variable that is no compiler setting.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::project) enum Variables {
    /// An unknown value.
    Hidden,
    /// The text `${NAME}`, which a fork expands when it needs it.
    Named,
    /// The same, also for a variable that is not set.
    AllNamed,
}

/// A variable as Foundry's configuration names it.
pub(super) fn placeholder(name: &str) -> String {
    format!("${{{name}}}")
}

/// An object. An array's keys are its indices.
#[derive(Default)]
pub(super) struct Object {
    pub(super) is_array: bool,
    /// Why the object may have additional, unknown properties.
    pub(super) open: Option<Cause>,
    properties: BTreeMap<Rc<str>, Property>,
    insertions: usize,
}

#[derive(Clone)]
pub(super) struct Property {
    pub(super) key: Rc<str>,
    pub(super) value: Value,
    /// The line that assigned the property.
    pub(super) line: usize,
    order: usize,
}

impl Object {
    /// The properties in the order of their insertion.
    pub(super) fn properties(&self) -> Vec<Property> {
        let mut properties: Vec<_> = self.properties.values().cloned().collect();
        properties.sort_by_key(|property| property.order);
        properties
    }

    pub(super) fn get(&self, key: &str) -> Option<&Value> {
        self.properties.get(key).map(|property| &property.value)
    }

    pub(super) fn len(&self) -> usize {
        self.properties.len()
    }

    pub(super) fn remove(&mut self, key: &str) {
        self.properties.remove(key);
    }

    pub(super) fn insert(&mut self, key: Rc<str>, value: Value, line: usize) {
        let order = self.properties.get(&key).map_or(self.insertions, |old| old.order);
        self.insertions += 1;
        self.properties.insert(key.clone(), Property { key, value, line, order });
    }

    /// Makes every property unknown, and assumes its present value.
    pub(super) fn invalidate(&mut self, cause: &Cause) {
        for property in self.properties.values_mut().filter(|property| !matches!(property.value, Value::Unknown(_))) {
            property.value = cause.assume(Some(property.value.clone()));
        }
        self.open.get_or_insert_with(|| cause.clone());
    }
}

/// A function with the scope and file of its definition.
#[derive(Clone, Copy)]
pub(super) struct Closure<'a> {
    pub(super) parameters: &'a FormalParameters<'a>,
    pub(super) body: Body<'a>,
    pub(super) is_arrow: bool,
    pub(super) scope: usize,
    pub(super) file: usize,
}

#[derive(Clone, Copy)]
pub(super) enum Body<'a> {
    Block(&'a FunctionBody<'a>),
    /// The body of `() => value`.
    Expression(&'a Expression<'a>),
}

/// The state of a yargs parser.
#[derive(Clone, Default)]
pub(super) struct Yargs {
    /// The name and the definition of each option.
    pub(super) options: Vec<(Rc<str>, Value)>,
    /// The prefix of the environment variables, if they are read.
    pub(super) prefix: Option<Rc<str>>,
}
