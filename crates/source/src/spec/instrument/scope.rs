//! The [`Scope`] of an expression: the names that are not the contract's own, with the code that stands for each.

use crate::spec::{expression::Expression, types::Type};

/// Why code generation stopped.
#[derive(Debug, Clone)]
pub(super) enum Stop {
    /// The type of a probe is not known yet.
    Waiting,
    Invalid(String),
}

pub(super) type Result<T> = std::result::Result<T, Stop>;

pub(super) fn invalid<T>(why: impl Into<String>) -> Result<T> {
    Err(Stop::Invalid(why.into()))
}

/// Collects the results. They are computed eagerly, so that one pass requests as many types as possible.
pub(super) fn all<T>(results: Vec<Result<T>>) -> Result<Vec<T>> {
    match results.iter().find_map(|result| result.as_ref().err().filter(|stop| matches!(stop, Stop::Invalid(_)))) {
        Some(stop) => Err(stop.clone()),
        None => results.into_iter().collect(),
    }
}

/// The code of an expression, with its type if that is known without a probe.
#[derive(Debug, Clone)]
pub(super) struct Value {
    pub(super) code: String,
    pub(super) ty: Option<Type>,
}

impl Value {
    pub(super) fn typed(code: String, ty: Type) -> Self {
        Self { code, ty: Some(ty) }
    }

    pub(super) fn untyped(code: String) -> Self {
        Self { code, ty: None }
    }
}

#[derive(Debug, Clone)]
pub(super) struct Variable<'a> {
    pub(super) name: String,
    pub(super) value: Result<Value>,
    /// Its type and data location, if it is a Solidity variable that generated functions take as a parameter.
    pub(super) declared: Option<String>,
    /// Its index among the values that a site supplies.
    pub(super) position: Option<usize>,
    pub(super) in_old: InOld<'a>,
}

/// The meaning of a variable inside `old()`.
#[derive(Debug, Clone, Copy)]
pub(super) enum InOld<'a> {
    Same,
    /// The variable gets its value later, so the state is rewound to evaluate `old()`.
    Later,
    /// This expression, evaluated in the old state.
    Inlined(&'a Expression),
    /// Like `Inlined`, and also evaluated at each use outside `old()`, since it may fit no Solidity type.
    Formula(&'a Expression),
}

impl Variable<'_> {
    /// A name for code that needs no parameter.
    pub(super) fn alias(name: &str, value: Result<Value>) -> Self {
        Self { name: name.to_owned(), value, declared: None, position: None, in_old: InOld::Same }
    }

    pub(super) fn code(&self) -> &str {
        self.value.as_ref().map_or("", |value| &value.code)
    }

    /// Its type and name, as in a declaration.
    pub(super) fn declaration(&self) -> String {
        format!("{} {}", self.declared.as_deref().unwrap_or_default(), self.code())
    }
}

#[derive(Debug, Clone, Default)]
pub(super) struct Scope<'a> {
    /// Later variables shadow earlier ones of the same name.
    pub(super) variables: Vec<Variable<'a>>,
    /// Inside `old()`, the number of variables declared outside it.
    pub(super) outside_old: Option<usize>,
    /// Whether that `old()` is evaluated after the annotated code, on a rewound state.
    pub(super) is_rewound: bool,
}

/// Identifies generated code: the address of its expression and, inside `old()`, whether the state is rewound.
pub(super) type Key = (usize, Option<bool>);

/// The scope inside of a `let` or a quantifier, and the code that opens its block.
#[derive(Clone)]
pub(super) struct Block<'a> {
    pub(super) scope: Scope<'a>,
    pub(super) head: Result<String>,
}

impl Block<'_> {
    pub(super) fn around(self, body: Result<String>) -> Result<String> {
        Ok(all(vec![self.head, body])?.join(" ") + " }")
    }
}

impl<'a> Scope<'a> {
    pub(super) fn with(&self, variables: impl IntoIterator<Item = Variable<'a>>) -> Self {
        Self { variables: self.variables.iter().cloned().chain(variables).collect(), ..*self }
    }

    /// The scope inside `old(inner)`.
    pub(super) fn in_old(&self, inner: &Expression) -> Self {
        let mut used = vec![inner];
        let is_rewound = self.variables.iter().rev().any(|variable| {
            let is_used = || used.iter().any(|it| it.mentions(&variable.name));
            match variable.in_old {
                InOld::Later => return is_used(),
                InOld::Inlined(value) | InOld::Formula(value) if is_used() => used.push(value),
                _ => {}
            }
            false
        });
        Self { variables: self.variables.clone(), outside_old: Some(self.variables.len()), is_rewound }
    }

    /// The scope in which the variable at this position was declared.
    pub(super) fn before(&self, at: usize) -> Self {
        Self { variables: self.variables[..at].to_vec(), outside_old: self.outside_old.map(|it| it.min(at)), ..*self }
    }

    pub(super) fn key(&self, expression: &Expression) -> Key {
        (std::ptr::from_ref(expression).addr(), self.outside_old.map(|_| self.is_rewound))
    }

    pub(super) fn position(&self, name: &str) -> Option<usize> {
        self.variables.iter().rposition(|variable| variable.name == name)
    }

    /// The Solidity variables that some code uses. No generated name contains another.
    pub(super) fn used_by(&self, code: &str) -> Vec<&Variable<'a>> {
        self.variables.iter().filter(|variable| variable.declared.is_some() && code.contains(variable.code())).collect()
    }
}
