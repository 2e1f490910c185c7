//! Writes the Solidity code of an annotation's expressions.

use super::{
    scope::{InOld, Result, Scope, Value, Variable, all, invalid},
    writer::{Writer, declare},
};
use crate::spec::{
    expression::Expression,
    hook::Operation,
    types::{Class, Type},
};

/// The scope inside of a `let` or a `forall`, and the code that opens its block.
pub(super) struct Block<'a> {
    pub(super) scope: Scope<'a>,
    head: Result<String>,
}

impl Block<'_> {
    pub(super) fn around(self, body: Result<String>) -> Result<String> {
        Ok(all(vec![self.head, body])?.join(" ") + " }")
    }
}

impl<'a> Writer<'a> {
    pub(super) fn code(&mut self, expression: &'a Expression, scope: &Scope<'a>) -> Result<String> {
        self.value(expression, scope).map(|value| value.code)
    }

    pub(super) fn typed(&mut self, expression: &'a Expression, scope: &Scope<'a>) -> Result<(String, Type)> {
        let Value { code, ty } = self.value(expression, scope)?;
        let ty = ty.map_or_else(|| self.probe((expression, 0), &code, scope), Ok)?;
        Ok((code, ty))
    }

    fn value(&mut self, expression: &'a Expression, scope: &Scope<'a>) -> Result<Value> {
        let key = (std::ptr::from_ref(expression).addr(), scope.outside_old.is_some());
        if !self.values.contains_key(&key) {
            let value = self.translate(expression, scope);
            self.values.insert(key, value);
        }
        self.values[&key].clone()
    }

    fn translate(&mut self, expression: &'a Expression, scope: &Scope<'a>) -> Result<Value> {
        let boolean = |code| Value::typed(code, Type::read("bool"));
        let is_built_in = |callee: &Expression| callee.name().is_some_and(|name| scope.position(name).is_none());
        match expression {
            Expression::Name(name) => return self.named(name, scope),
            Expression::Old(inner) if scope.outside_old.is_some() => return self.value(inner, scope),
            Expression::Old(_) if !self.allows_old => {
                return invalid("`old()` needs `#if_succeeds`, `#if_updated` or `#if_assigned`");
            }
            Expression::Old(inner) => {
                let old = scope.in_old(scope.variables.len());
                let (code, ty) = self.typed(inner, &old)?;
                return self.save(Operation::Old, &code, ty, &old);
            }
            Expression::Let { body, .. } => {
                let block = self.block(expression, scope)?;
                let (code, ty) = self.typed(body, &block.scope)?;
                let returns = self.variable_of("", ty.clone(), InOld::Same)?.declaration();
                let body = block.around(Ok(format!("return {code};")))?;
                return Ok(Value::typed(self.function(scope, &returns, &body), ty));
            }
            Expression::Forall { body, .. } => {
                let block = self.block(expression, scope)?;
                let code = self.code(body, &block.scope).map(|code| format!("if (!({code})) return false;"));
                return Ok(boolean(self.function(scope, "bool", &(block.around(code)? + " return true;"))));
            }
            Expression::Call(callee, _)
                if is_built_in(callee) && !(self.has_own_sum && callee.name() == Some("sum")) =>
            {
                if let Some(summed) = expression.summed() {
                    return self.sum(summed, callee.name() == Some("sum"), scope);
                }
            }
            _ => {}
        }
        let parts = all(expression.parts().into_iter().map(|part| self.code(part, scope)).collect())?;
        Ok(match (expression, &parts[..]) {
            (Expression::Binary("==>", _), [antecedent, consequent]) => {
                boolean(format!("(!({antecedent}) || ({consequent}))"))
            }
            (Expression::Call(..), [callee, left, right]) if callee == "eq_encoded" => {
                boolean(format!("(keccak256(abi.encode({left})) == keccak256(abi.encode({right})))"))
            }
            _ => Value::untyped(expression.compose(&parts)),
        })
    }

    fn named(&mut self, name: &str, scope: &Scope<'a>) -> Result<Value> {
        let Some(at) = scope.position(name) else {
            return match name {
                "$result" => invalid("`$result` needs `#if_succeeds` on a function that returns a value"),
                _ => Ok(Value::untyped(name.to_owned())),
            };
        };
        match scope.variables[at].in_old {
            _ if scope.outside_old.is_none_or(|outside| at >= outside) => scope.variables[at].value.clone(),
            InOld::Same => scope.variables[at].value.clone(),
            InOld::Unknown => invalid(format!("`{name}` has no value yet when `old()` is evaluated")),
            InOld::Inlined(value) => {
                self.value(value, &scope.in_old(at)).map(|it| Value { code: format!("({})", it.code), ..it })
            }
        }
    }

    /// The block of a `let` or a `forall`.
    pub(super) fn block(&mut self, expression: &'a Expression, scope: &Scope<'a>) -> Result<Block<'a>> {
        match expression {
            Expression::Let { names, value, .. } => {
                let (code, ty) = self.typed(value, scope)?;
                let variables = match (&names[..], ty) {
                    ([name], ty) => vec![self.variable_of(name, ty, InOld::Inlined(value))?],
                    (_, Type::Tuple(types)) if types.len() == names.len() => all(names
                        .iter()
                        .zip(types)
                        .map(|(name, ty)| self.variable_of(name, ty, InOld::Unknown))
                        .collect())?,
                    _ => return invalid(format!("`{value}` does not have {} values", names.len())),
                };
                Ok(Block { head: Ok(format!("{{ {}", declare(&variables, &code))), scope: scope.with(variables) })
            }
            Expression::Forall { ty, name, range, .. } => {
                let variable = self.variable(name, ty.clone(), None, InOld::Unknown);
                let head = match &range[..] {
                    [container] => self.typed(container, scope).and_then(|it| self.each(&variable, it, scope)),
                    ends => all(ends.iter().map(|end| self.code(end, scope)).collect())
                        .map(|it| counting(&variable, &it[0], &it[1])),
                };
                Ok(Block { head, scope: scope.with([variable]) })
            }
            _ => Ok(Block { head: Ok("{".to_owned()), scope: scope.clone() }),
        }
    }

    /// Opens a loop over the indices of an array or the keys of a mapping.
    fn each(&mut self, variable: &Variable<'a>, (code, ty): (String, Type), scope: &Scope<'a>) -> Result<String> {
        let key = match &ty {
            Type::Mapping(parts) => &parts[0],
            Type::Array(..) => return Ok(counting(variable, "0", &format!("({code}).length"))),
            Type::Reference(name, _) if name == "bytes" => {
                return Ok(counting(variable, "0", &format!("({code}).length")));
            }
            _ => return invalid(format!("`forall` needs an array, a mapping or `start...end`, not `{}`", ty.name())),
        };
        #[allow(clippy::redundant_clone, reason = "`key` borrows from `ty`")]
        let (runtime, mapping) = (self.runtime, self.variable_of("", ty.clone(), InOld::Same)?);
        let slot = format!("{}{}slot", mapping.code(), if runtime.is_at_least(7, 0) { "." } else { "_" });
        let slot =
            self.function(scope, "uint256 s$", &format!("{} assembly {{ s$ := {slot} }}", declare(&[mapping], &code)));
        let index = self.variable("", "uint256".to_owned(), None, InOld::Same);
        let (at, inside) = (index.code().to_owned(), scope.with([index]));
        let ask = |operation| runtime.hook(self.hook(operation, 0), [&slot, &at]);
        let body = match key {
            Type::Value(..) => format!("uint256 w$ = {}; assembly {{ k$ := w$ }}", ask(Operation::Key)),
            _ => {
                let bytes = runtime
                    .bytes_hook(self.hook(Operation::Copy, 0), &format!("new bytes({})", ask(Operation::KeyBytes)));
                format!("k$ = {}({bytes});", key.name())
            }
        };
        let key = self.function(&inside, &format!("{}{} k$", key.name(), key.location(&runtime.solc)), &body);
        let count = runtime.hook(self.hook(Operation::Keys, 0), [&slot, "0"]);
        Ok(format!("for (uint256 {at} = {count}; {at} > 0;) {{ {at}--; {} = {key};", variable.declaration()))
    }

    /// Sums the numbers in arrays and mappings. A member access on an array or mapping applies to each element.
    fn sum(&mut self, argument: &'a Expression, is_checked: bool, scope: &Scope<'a>) -> Result<Value> {
        let (mut root, mut members) = (argument, Vec::new());
        while let Expression::Member(base, name) = root {
            members.push(name);
            root = base;
        }
        let ((mut code, mut ty), mut inside, mut loops) = (self.typed(root, scope)?, scope.clone(), Vec::new());
        loop {
            let (key, element) = match &ty {
                Type::Mapping(parts) => (parts[0].clone(), parts[1].clone()),
                Type::Array(element, ..) => (Type::read("uint256"), Type::clone(element)),
                _ => {
                    let Some(member) = members.pop() else { break };
                    code = format!("{code}.{member}");
                    ty = self.probe((root, 1 + members.len()), &code, &inside)?;
                    continue;
                }
            };
            let key = self.variable_of("", key, InOld::Same)?;
            loops.push(self.each(&key, (code.clone(), ty), &inside)?);
            (code, ty, inside) = (format!("{code}[{}]", key.code()), element, inside.with([key]));
        }
        let total = match ty.class() {
            Some(Class::Unsigned) if !loops.is_empty() => "uint256",
            Some(Class::Signed) if !loops.is_empty() => "int256",
            _ => return invalid(format!("`{argument}` is not an array or a mapping of integers")),
        };
        let unchecked = if !is_checked && self.runtime.is_at_least(8, 0) { "unchecked" } else { "" };
        let body = format!("{} {unchecked} {{ t$ += {code}; }} {}", loops.join(" "), "}".repeat(loops.len()));
        Ok(Value::typed(self.function(scope, &format!("{total} t$"), &body), Type::read(total)))
    }
}

/// Opens a loop from `start` to before `end`.
fn counting(variable: &Variable<'_>, start: &str, end: &str) -> String {
    format!("for ({} = {start}; {1} < ({end}); {1}++) {{", variable.declaration(), variable.code())
}
