//! A [`Writer`] collects the functions that one annotation becomes. Its other methods write their bodies, from `clauses.rs` down.

use super::{
    edits::{Code, Location, Probe},
    runtime::Runtime,
    scope::{Block, InOld, Key, Result, Scope, Stop, Value, Variable, invalid},
    targets::{Host, SourceFile},
};
use crate::spec::{
    annotation::AnnotationId,
    expression::Expression,
    hook::{Hook, Operation},
    types::{Class, Type},
};
use serde::{Deserialize, Serialize};
use std::collections::HashMap;

/// The most stack slots for the variables in scope and the temporaries of one operand. Of the 16 that the EVM can reach, the
/// rest is left to the enclosing expression. Heuristic.
const MAX_SLOTS: usize = 11;

/// A part of an annotation whose value is recorded when a clause fails.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Operand {
    pub text: String,
    pub class: Class,
    pub role: Role,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Role {
    /// An operand of the clause's comparison.
    Side,
    /// A variable or a call in the clause.
    Part,
    /// A variable in an antecedent or inside of `old()`, for regression tests.
    Context,
}

/// A function that a site runs in a fork.
#[derive(Debug, Clone)]
pub(super) struct Fork {
    pub(super) hook: Hook,
    pub(super) function: String,
    /// The type of each parameter, and its index among the values that the site supplies.
    pub(super) parameters: Vec<(String, usize)>,
}

/// A function that reads a variable, for the contract that declares it.
pub(super) struct Getter {
    pub(super) host: usize,
    pub(super) variable: Option<i64>,
    pub(super) name: String,
    pub(super) text: String,
}

pub(super) struct Writer<'a> {
    id: AnnotationId,
    pub(super) files: &'a [SourceFile<'a>],
    pub(super) hosts: &'a [Host<'a>],
    pub(super) host: usize,
    pub(super) runtime: &'a Runtime,
    types: &'a HashMap<Probe, Type>,
    /// Whether the contract has a `sum` of its own.
    pub(super) has_own_sum: bool,
    pub(super) allows_old: bool,
    pub(super) code: Code,
    /// Whether the annotated code can assign to the variables that its site supplies.
    pub(super) has_locals: bool,
    pub(super) getters: Vec<Getter>,
    /// The deletions that must be reported to the EVM: a host, and an index into its deletions.
    pub(super) deletions: Vec<(usize, usize)>,
    /// The forks that save values before the annotated code runs.
    pub(super) saves: Vec<Fork>,
    pub(super) operands: Vec<Operand>,
    pub(super) clauses: u16,
    /// The code that was already generated.
    pub(super) values: HashMap<Key, Result<Value>>,
    pub(super) numbers: HashMap<Key, Result<Option<String>>>,
    pub(super) blocks: HashMap<Key, Result<Block<'a>>>,
    names: usize,
}

impl<'a> Writer<'a> {
    pub(super) fn new(
        id: AnnotationId,
        files: &'a [SourceFile<'a>],
        (hosts, host): (&'a [Host<'a>], usize),
        types: &'a HashMap<Probe, Type>,
    ) -> Self {
        Self {
            id,
            host,
            files,
            hosts,
            runtime: &hosts[host].runtime,
            has_locals: false,
            getters: Vec::new(),
            deletions: Vec::new(),
            types,
            has_own_sum: false,
            allows_old: false,
            code: Code::new("", Location::Annotation(id)),
            saves: Vec::new(),
            operands: Vec::new(),
            clauses: 0,
            values: HashMap::new(),
            numbers: HashMap::new(),
            blocks: HashMap::new(),
            names: 0,
        }
    }

    pub(super) fn hook(&self, operation: Operation, number: u16) -> Hook {
        Hook { operation, id: self.id, number }
    }

    /// A statement that calls a hook.
    pub(super) fn signal(&self, operation: Operation, number: u16, argument: &str) -> String {
        self.runtime.hook(self.hook(operation, number), [argument, "0"]) + ";"
    }

    /// A new name for a local variable.
    pub(super) fn local(&mut self) -> String {
        self.names += 1;
        format!("v${}$", self.names)
    }

    /// A new name for a function.
    pub(super) fn member(&mut self) -> String {
        self.names += 1;
        format!("{}${:x}${}", self.runtime.prefix, self.id.0, self.names)
    }

    /// A new Solidity variable of the `declared` type.
    pub(super) fn variable(
        &mut self,
        name: &str,
        declared: String,
        ty: Option<Type>,
        in_old: InOld<'a>,
    ) -> Variable<'a> {
        let value = Ok(Value { code: self.local(), ty });
        Variable { name: name.to_owned(), value, declared: Some(declared), position: None, in_old }
    }

    pub(super) fn variable_of(&mut self, name: &str, ty: Type, in_old: InOld<'a>) -> Result<Variable<'a>> {
        if matches!(ty, Type::Tuple(_) | Type::Other(_)) {
            return invalid(format!("expected one value, not `{}`", ty.name()));
        }
        Ok(self.variable(name, ty.name() + ty.location(&self.runtime.solc), Some(ty), in_old))
    }

    /// Writes a function that takes the variables which its body uses. Returns a call of it.
    pub(super) fn function(&mut self, scope: &Scope<'_>, returns: &str, body: &str) -> String {
        let name = self.member();
        self.define(&name, scope, returns, body);
        call(&name, scope, body)
    }

    /// Moves an operand into a function of its own if it might otherwise push its variables out of reach.
    pub(super) fn shallow(&mut self, code: String, ty: &str, scope: &Scope<'_>) -> String {
        // An open call or index holds a slot, and another for each finished argument.
        let (mut open, mut temporaries) = (Vec::new(), 0);
        for letter in code.chars() {
            match letter {
                '(' | '[' => open.push(1),
                ',' => open.last_mut().into_iter().for_each(|slots| *slots += 1),
                ')' | ']' => open.truncate(open.len().saturating_sub(1)),
                _ => continue,
            }
            temporaries = temporaries.max(open.iter().sum::<usize>());
        }
        let variables = scope.variables.iter().filter(|variable| variable.declared.is_some()).count();
        if temporaries <= 2 || variables + temporaries <= MAX_SLOTS || scope.used_by(&code).is_empty() {
            return code;
        }
        self.function(scope, ty, &format!("return {code};"))
    }

    fn define(&mut self, name: &str, scope: &Scope<'_>, returns: &str, body: &str) {
        let parameters = Vec::from_iter(scope.used_by(body).into_iter().map(Variable::declaration)).join(", ");
        let internal = self.runtime.visibility("internal");
        self.code.text += &format!("function {name}({parameters}) {internal} view returns ({returns}) {{ {body} }}\n");
    }

    /// Writes a function for sites to run in a fork.
    pub(super) fn fork(&mut self, hook: Hook, scope: &Scope<'_>, body: &str) -> Fork {
        let parameter = |it: &Variable<'_>| it.declared.clone().zip(it.position);
        let parameters = scope.used_by(body).into_iter().filter_map(parameter).collect();
        let body = format!("{body} {}", self.signal(Operation::End, 0, "0"));
        let function = self.member();
        self.define(&function, scope, "bool", &body);
        Fork { hook, function, parameters }
    }

    /// The type of the generated code for an expression, or for its elements `steps` levels down.
    pub(super) fn probe(
        &mut self,
        (expression, steps): (&Expression, usize),
        code: &str,
        scope: &Scope<'_>,
    ) -> Result<Type> {
        let probe = Probe { host: self.host, expression: std::ptr::from_ref(expression).addr(), steps };
        if let Some(ty) = self.types.get(&probe) {
            return Ok(ty.clone());
        }
        if self.code.probes.iter().all(|(asked, _)| *asked != probe) {
            self.function(scope, "bool", &format!("({code});"));
            let end = self.code.text.len() - "); }\n".len();
            self.code.probes.push((probe, end - code.len()..end));
        }
        Err(Stop::Waiting)
    }

    /// Has the state marked before the annotated code runs, as any save does.
    pub(super) fn mark(&mut self) {
        if self.saves.is_empty() {
            let fork = self.fork(self.hook(Operation::Mark, 0), &Scope::default(), "");
            self.saves.push(fork);
        }
    }

    /// The value that `code` had before the annotated code ran. `scope` is the one inside `old()`.
    pub(super) fn old(&mut self, code: &str, ty: Type, scope: &Scope<'_>) -> Result<Value> {
        if !scope.is_rewound || matches!(ty, Type::Mapping(_)) {
            return self.save(Operation::Old, code, ty, scope);
        }
        self.mark();
        let (ty, rewind) = (ty.copied(), self.runtime.hook(self.hook(Operation::Rewind, 0), ["0", "0"]));
        let copies = self.components(&ty)?;
        let names = Vec::from_iter(copies.iter().map(Variable::code)).join(", ");
        let returns = Vec::from_iter(copies.iter().map(Variable::declaration)).join(", ");
        let name = self.member();
        let call = call(&name, scope, code);
        // The hook returns 0. The recursion keeps the optimizer from inlining this, and reusing a load from the other state.
        self.define(
            &name,
            scope,
            &returns,
            &format!("{rewind}; ({names}) = {code}; if ({rewind} != 0) return {call};"),
        );
        Ok(Value::typed(call, ty))
    }

    /// A new variable for each component of a tuple, or one for any other type.
    fn components(&mut self, ty: &Type) -> Result<Vec<Variable<'a>>> {
        let types = if let Type::Tuple(all) = ty { &all[..] } else { std::slice::from_ref(ty) };
        types.iter().map(|ty| self.variable_of("", ty.clone(), InOld::Same)).collect()
    }

    /// Saves the value of `code` before the annotated code runs. Returns the code that loads it.
    pub(super) fn save(&mut self, operation: Operation, code: &str, ty: Type, scope: &Scope<'_>) -> Result<Value> {
        let (ty, number) = (ty.copied(), self.saves.len() as u16);
        let (hook, runtime) = (|operation| self.hook(operation, number), self.runtime);
        let [fork, save, save_bytes, load, load_bytes, copy] =
            [operation, Operation::Save, Operation::SaveBytes, Operation::Load, Operation::LoadBytes, Operation::Copy]
                .map(hook);
        let (store, returns, load) = match &ty {
            Type::Value(name, _) => (
                format!("{name} x$ = {code}; uint256 w$; assembly {{ w$ := x$ }} {};", runtime.hook(save, ["w$", "0"])),
                format!("{name} x$"),
                format!("uint256 w$ = {}; assembly {{ x$ := w$ }}", runtime.hook(load, ["0", "0"])),
            ),
            Type::Mapping(_) | Type::Other(_) => {
                return invalid(format!("a `{}` cannot be copied; name one of its values", ty.name()));
            }
            _ => {
                let copies = self.components(&ty)?;
                let names = Vec::from_iter(copies.iter().map(Variable::code)).join(", ");
                let bytes = runtime.bytes_hook(copy, &format!("new bytes({})", runtime.hook(load_bytes, ["0", "0"])));
                (
                    format!(
                        "{} {};",
                        declare(&copies, code),
                        runtime.bytes_hook(save_bytes, &format!("abi.encode({names})"))
                    ),
                    Vec::from_iter(copies.iter().map(Variable::declaration)).join(", "),
                    format!("return abi.decode({bytes}, ({}));", ty.name()),
                )
            }
        };
        let fork = self.fork(fork, scope, &store);
        self.saves.push(fork);
        Ok(Value::typed(self.function(&Scope::default(), &returns, &load), ty))
    }
}

/// A call of the generated function with this body.
fn call(name: &str, scope: &Scope<'_>, body: &str) -> String {
    format!("{name}({})", Vec::from_iter(scope.used_by(body).into_iter().map(Variable::code)).join(", "))
}

/// A statement that declares variables with the values of some code.
pub(super) fn declare(variables: &[Variable<'_>], code: &str) -> String {
    match variables {
        [only] => format!("{} = {code};", only.declaration()),
        all => format!("({}) = {code};", Vec::from_iter(all.iter().map(Variable::declaration)).join(", ")),
    }
}
