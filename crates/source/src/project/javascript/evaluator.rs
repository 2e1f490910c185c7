//! The state of an evaluation: its scopes, its limits, and the branches whose conditions are unknown.
//!
//! Both sides of such a branch are evaluated. A write inside one makes an older variable or property unknown, and the value of
//! the likelier side is assumed.

use super::{
    heap::{Closure, Object, Variables, Yargs},
    sources::SourceMap,
    value::{Cause, ObjectId, Value, not_evaluated},
};
use crate::project::{boundary::Boundary, environment::Environment};
use oxc_allocator::Allocator;
use oxc_span::Span;
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

/// The maximum number of syntax nodes evaluated and properties copied. Calls and loops stop at half this limit, so that
/// the code after an infinite loop or recursion is still evaluated. Heuristic.
const MAX_STEPS: usize = 400_000;
/// The deepest recursion of the evaluator. Heuristic.
const MAX_DEPTH: usize = 200;

pub(super) struct Evaluator<'a> {
    pub(super) allocator: &'a Allocator,
    /// The folder of the configuration, which is the working directory.
    pub(super) root: &'a Path,
    pub(super) boundary: &'a Boundary,
    pub(super) environment: &'a Environment,
    pub(super) variables: Variables,
    pub(super) sources: SourceMap,
    /// The `module` object of each file that was loaded, or why there is none.
    pub(super) modules: BTreeMap<PathBuf, Value>,
    pub(super) objects: Vec<Object>,
    pub(super) closures: Vec<Closure<'a>>,
    pub(super) parsers: Vec<Yargs>,
    pub(super) problems: Vec<(Option<usize>, String)>,
    scopes: Vec<Scope<'a>>,
    /// The current scope, file and line.
    pub(super) scope: usize,
    pub(super) file: usize,
    pub(super) line: usize,
    pub(super) exceptions: Exceptions,
    branch: Option<Branch>,
    steps: usize,
    depth: usize,
    has_reported_limit: bool,
}

#[derive(Default)]
struct Scope<'a> {
    parent: Option<usize>,
    is_function: bool,
    variables: BTreeMap<&'a str, Value>,
}

/// The state of the innermost `try` block. Outside one, an exception is ignored: configurations throw for a missing key or URL,
/// which the fuzzer does not need.
#[derive(Default)]
pub(super) struct Exceptions {
    pub(super) are_caught: bool,
    /// Whether an exception is propagating. Nothing is evaluated or written meanwhile.
    pub(super) is_thrown: bool,
    /// Why an exception may have been thrown.
    pub(super) possible: Option<Cause>,
}

/// Code that may not run.
struct Branch {
    cause: Cause,
    is_assumed: bool,
    /// The first object and scope created inside the branch.
    first_object: ObjectId,
    first_scope: usize,
}

impl<'a> Evaluator<'a> {
    pub(super) fn new(
        allocator: &'a Allocator,
        root: &'a Path,
        boundary: &'a Boundary,
        (environment, variables): (&'a Environment, Variables),
    ) -> Self {
        let mut evaluator = Self {
            allocator,
            root,
            boundary,
            environment,
            variables,
            sources: SourceMap::default(),
            modules: BTreeMap::new(),
            // `process.env`
            objects: vec![Object::default()],
            closures: Vec::new(),
            parsers: Vec::new(),
            problems: Vec::new(),
            scopes: vec![Scope::default()],
            scope: 0,
            file: 0,
            line: 1,
            exceptions: Exceptions::default(),
            branch: None,
            steps: 0,
            depth: 0,
            has_reported_limit: false,
        };
        evaluator.add_variables(String::new());
        evaluator
    }

    /// Evaluates a syntax node. `None` if a limit is reached or an exception is propagating.
    pub(super) fn at<T>(&mut self, span: Span, work: impl FnOnce(&mut Self) -> T) -> Option<T> {
        let outer = std::mem::replace(&mut self.line, self.sources.line(self.file, span.start as usize));
        self.depth += 1;
        let proceeds = !self.exceptions.is_thrown && self.spend(1) && self.within(self.depth <= MAX_DEPTH);
        let result = proceeds.then(|| work(self));
        self.depth -= 1;
        self.line = outer;
        result
    }

    /// Counts steps, and returns whether they are within the limit.
    pub(super) fn spend(&mut self, steps: usize) -> bool {
        self.steps += steps;
        self.within(self.steps <= MAX_STEPS)
    }

    /// Whether another call or iteration may start.
    pub(super) fn may_repeat(&mut self) -> bool {
        self.spend(1) && self.within(self.steps <= MAX_STEPS / 2 && self.depth <= MAX_DEPTH / 2)
    }

    fn within(&mut self, is_within: bool) -> bool {
        if !is_within && !std::mem::replace(&mut self.has_reported_limit, true) {
            let message =
                "this code repeats or nests too much to be read, so settings may be missed; write them as literals";
            self.problems.push((Some(self.line), message.to_owned()));
        }
        is_within
    }

    /// A cause on the current line.
    pub(super) fn cause(&self, reason: &str) -> Cause {
        Cause { line: self.line, reason: reason.into() }
    }

    /// The value of an expression that is not evaluated.
    pub(super) fn unsupported(&self) -> Value {
        self.cause("this expression is not evaluated").assume(None)
    }

    /// Why a value is unknown, if it is.
    pub(super) fn cause_of(&self, value: &Value) -> Option<Cause> {
        match value {
            Value::Unknown(unknown) => Some(unknown.cause.clone()),
            Value::External(name) => Some(self.cause(&not_evaluated(name))),
            _ => None,
        }
    }

    /// Applies an operation to the known or assumed values of its operands. The result is unknown if an operand is.
    pub(super) fn derive(
        &mut self,
        operands: &[Value],
        operation: impl FnOnce(&mut Self, &[Value]) -> Option<Value>,
    ) -> Value {
        let known: Option<Vec<Value>> = operands.iter().map(Value::assumed).collect();
        let is_affordable = self.spend(operands.iter().map(Value::size).sum());
        let known = known.filter(|_| is_affordable);
        let result = known.and_then(|known| operation(self, &known));
        match operands.iter().find_map(|operand| self.cause_of(operand)) {
            Some(cause) => cause.assume(result),
            None => result.unwrap_or_else(|| self.unsupported()),
        }
    }

    /// Evaluates code that may not run. If `is_assumed`, the values that it writes are the assumed ones.
    pub(super) fn maybe<T>(&mut self, cause: &Cause, is_assumed: bool, work: impl FnOnce(&mut Self) -> T) -> T {
        let is_assumed = is_assumed && self.branch.as_ref().is_none_or(|outer| outer.is_assumed);
        let (first_object, first_scope) = (self.objects.len(), self.scopes.len());
        let outer = self.branch.replace(Branch { cause: cause.clone(), is_assumed, first_object, first_scope });
        let result = work(self);
        self.branch = outer;
        result
    }

    /// Evaluates code whose effects hold whichever branch reaches it first, such as a module.
    pub(super) fn certainly<T>(&mut self, work: impl FnOnce(&mut Self) -> T) -> T {
        let outer = (self.branch.take(), std::mem::take(&mut self.exceptions));
        let result = work(self);
        (self.branch, self.exceptions) = outer;
        result
    }

    /// Whether a write to an object may not happen.
    pub(super) fn is_write_uncertain(&self, object: ObjectId) -> bool {
        self.branch.as_ref().is_some_and(|branch| object < branch.first_object)
    }

    /// The value after a write that may not happen.
    pub(super) fn either(&self, old: Value, new: Value) -> Value {
        match &self.branch {
            Some(branch) if old != new => branch.cause.assume(Some(if branch.is_assumed { new } else { old })),
            _ => new,
        }
    }

    pub(super) fn throw(&mut self) {
        match &self.branch {
            Some(branch) => self.exceptions.possible = Some(branch.cause.clone()),
            None => self.exceptions.is_thrown = self.exceptions.are_caught,
        }
    }

    /// Evaluates code in a new scope.
    pub(super) fn scoped<T>(&mut self, parent: usize, is_function: bool, work: impl FnOnce(&mut Self) -> T) -> T {
        let outer = std::mem::replace(&mut self.scope, self.scopes.len());
        self.scopes.push(Scope { parent: Some(parent), is_function, variables: BTreeMap::new() });
        let result = work(self);
        self.scope = outer;
        result
    }

    pub(super) fn declare(&mut self, name: &'a str, value: Value) {
        self.scopes[self.scope].variables.insert(name, value);
    }

    /// Declares a `var`, which belongs to the enclosing function.
    pub(super) fn declare_var(&mut self, name: &'a str) {
        let scope = self.find_scope(|scope| scope.is_function).unwrap_or(0);
        self.scopes[scope].variables.entry(name).or_insert(Value::Undefined);
    }

    pub(super) fn variable(&self, name: &str) -> Value {
        match self.find_scope(|scope| scope.variables.contains_key(name)) {
            Some(scope) => self.scopes[scope].variables[name].clone(),
            None if name == "undefined" => Value::Undefined,
            None => Value::External(name.into()),
        }
    }

    pub(super) fn assign(&mut self, name: &'a str, mut value: Value) {
        if self.exceptions.is_thrown {
            return;
        }
        let scope = self.find_scope(|scope| scope.variables.contains_key(name)).unwrap_or(0);
        if self.branch.as_ref().is_some_and(|branch| scope < branch.first_scope) {
            value = self.either(self.variable(name), value);
        }
        self.scopes[scope].variables.insert(name, value);
    }

    fn find_scope(&self, fits: impl Fn(&Scope<'a>) -> bool) -> Option<usize> {
        std::iter::successors(Some(self.scope), |scope| self.scopes[*scope].parent)
            .find(|successor| fits(&self.scopes[*successor]))
    }
}
