//! Writes the Solidity code of an annotation's expressions.

use super::{
    scope::{Block, InOld, Result, Scope, Value, Variable, all, invalid},
    writer::{Writer, declare},
};
use crate::spec::{
    expression::{Expression, Quantifier},
    hook::Operation,
    types::Type,
};

/// The most bytes of code that are repeated at each use of a `let` name. Heuristic.
const MAX_INLINED: usize = 1_000;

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
        let key = scope.key(expression);
        if !self.values.contains_key(&key) {
            let value = self.translate(expression, scope);
            self.values.insert(key, value);
        }
        self.values[&key].clone()
    }

    fn translate(&mut self, expression: &'a Expression, scope: &Scope<'a>) -> Result<Value> {
        let boolean = |code| Value::typed(code, Type::read("bool"));
        if let Some(code) = self.hidden(expression, scope)? {
            return Ok(Value::untyped(code));
        }
        if let Some(value) = self.history(expression, scope)? {
            return Ok(value);
        }
        if let Some(code) = self.on_whole_numbers(expression, scope)? {
            return Ok(if expression.comparison().is_some() { boolean(code) } else { Value::untyped(code) });
        }
        match expression {
            Expression::Name(name) => return self.named(name, scope),
            Expression::Old(inner) if scope.outside_old.is_some() => return self.value(inner, scope),
            Expression::Old(inner) => {
                let old = self.old_scope(inner, scope)?;
                let (code, ty) = self.typed(inner, &old)?;
                return self.old(&code, ty, &old);
            }
            Expression::Let { body, .. } => {
                let block = self.block(expression, scope)?;
                let (code, ty) = self.typed(body, &block.scope)?;
                let returns = self.variable_of("", ty.clone(), InOld::Same)?.declaration();
                let body = block.around(Ok(format!("return {code};")))?;
                return Ok(Value::typed(self.function(scope, &returns, &body), ty));
            }
            Expression::Forall { quantifier: Quantifier::Sum, body, .. } => {
                let block = self.block(expression, scope)?;
                let (code, ty) = self.typed(body, &block.scope)?;
                return self.total(&ty, &block.around(Ok(format!("t$ += {code};")))?, scope);
            }
            Expression::Forall { quantifier, body, .. } => {
                let (block, if_empty) = (self.block(expression, scope)?, *quantifier == Quantifier::All);
                let not = if if_empty { "!" } else { "" };
                let code =
                    self.code(body, &block.scope).map(|code| format!("if ({not}({code})) return {};", !if_empty));
                return Ok(boolean(self.function(
                    scope,
                    "bool",
                    &format!("{} return {if_empty};", block.around(code)?),
                )));
            }
            Expression::Call(callee, _) => {
                if let Some(summed) = self.summed(expression, scope) {
                    let elements = self.elements(summed, scope)?;
                    let wraps = callee.name() != Some("sum") && self.runtime.is_at_least(8, 0);
                    let step = format!("{} {{ t$ += {}; }}", if wraps { "unchecked" } else { "" }, elements.code);
                    return self.total(&elements.ty, &elements.around(&step), scope);
                }
            }
            _ => {}
        }
        let parts = expression.parts().into_iter().enumerate().map(|(at, part)| match (expression, part.name()) {
            // A function may have the name of a hidden variable.
            (Expression::Call(..), Some(name)) if at == 0 => self.named(name, scope).map(|it| it.code),
            _ => self.code(part, scope),
        });
        let parts = all(parts.collect())?;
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
        let (variable, is_from_outside) = (&scope.variables[at], scope.outside_old.is_some_and(|outside| at < outside));
        match variable.in_old {
            InOld::Formula(value) => self.inlined(value, &scope.before(at)),
            InOld::Inlined(value) if is_from_outside => self.inlined(value, &scope.before(at)),
            InOld::Same if variable.declared.as_ref().is_some_and(|declared| declared.ends_with(" calldata")) => {
                variable.value.clone()
            }
            // Rewinding restores neither the stack nor memory.
            InOld::Same if scope.is_rewound && variable.position.is_some() => match variable.value.clone()? {
                Value { code, ty: Some(ty @ Type::Value(..)) } if self.has_locals => {
                    self.save(Operation::Old, &code, ty, scope)
                }
                Value { code, ty: Some(ty @ (Type::Reference(_, false) | Type::Array(_, _, false))) } => {
                    self.save(Operation::Old, &code, ty, scope)
                }
                value => Ok(value),
            },
            _ => variable.value.clone(),
        }
    }

    /// The value of a `let` at a use. Long code becomes a function, so that nested uses do not grow exponentially.
    fn inlined(&mut self, value: &'a Expression, scope: &Scope<'a>) -> Result<Value> {
        let Value { code, ty } = self.value(value, scope)?;
        if code.len() <= MAX_INLINED {
            return Ok(Value { code: format!("({code})"), ty });
        }
        let (code, ty) = self.typed(value, scope)?;
        let returns = self.variable_of("", ty.clone(), InOld::Same)?.declaration();
        Ok(Value::typed(self.function(scope, &returns, &format!("return {code};")), ty))
    }

    /// The scope inside `old(inner)`.
    pub(super) fn old_scope(&self, inner: &Expression, scope: &Scope<'a>) -> Result<Scope<'a>> {
        let variable = inner.name().and_then(|name| scope.position(name)).map(|at| &scope.variables[at]);
        match variable {
            _ if !self.allows_old => invalid("`old()` needs `#if_succeeds`, `#if_updated` or `#if_assigned`"),
            Some(Variable { in_old: InOld::Later, name, position, .. }) if position.is_some() || name == "$result" => {
                invalid(format!("`{name}` has no value before the call"))
            }
            _ => Ok(scope.in_old(inner)),
        }
    }

    /// A sum in 256 bits. `body` adds terms of type `ty` to `t$`.
    fn total(&mut self, ty: &Type, body: &str, scope: &Scope<'a>) -> Result<Value> {
        let Some((is_signed, _)) = ty.integer() else {
            return invalid(format!("`sum` needs integers, not `{}`", ty.name()));
        };
        let total = if is_signed { "int256" } else { "uint256" };
        Ok(Value::typed(self.function(scope, &format!("{total} t$"), body), Type::read(total)))
    }

    /// The block of a `let` or a quantifier.
    pub(super) fn block(&mut self, expression: &'a Expression, scope: &Scope<'a>) -> Result<Block<'a>> {
        let key = scope.key(expression);
        if !self.blocks.contains_key(&key) {
            let block = self.open(expression, scope);
            self.blocks.insert(key, block);
        }
        self.blocks[&key].clone()
    }

    fn open(&mut self, expression: &'a Expression, scope: &Scope<'a>) -> Result<Block<'a>> {
        match expression {
            Expression::Let { names, value, .. } if names.len() == 1 && self.is_arithmetic(value, scope) => {
                let alias = Variable::alias(&names[0], Ok(Value::untyped(String::new())));
                let head = self.whole(value, scope).map(|_| "{".to_owned());
                Ok(Block { head, scope: scope.with([Variable { in_old: InOld::Formula(value), ..alias }]) })
            }
            Expression::Let { names, value, .. } => {
                let (code, ty) = self.typed(value, scope)?;
                let variables = match (&names[..], ty) {
                    ([name], ty) => vec![self.variable_of(name, ty, InOld::Inlined(value))?],
                    (_, Type::Tuple(types)) if types.len() == names.len() => all(names
                        .iter()
                        .zip(types)
                        .map(|(name, ty)| self.variable_of(name, ty, InOld::Later))
                        .collect())?,
                    _ => return invalid(format!("`{value}` does not have {} values", names.len())),
                };
                Ok(Block { head: Ok(format!("{{ {}", declare(&variables, &code))), scope: scope.with(variables) })
            }
            Expression::Forall { ty, name, range, body, .. } => {
                let variable = self.variable(name, ty.clone(), None, InOld::Later);
                let head = self.range(&variable, range, body, scope);
                Ok(Block { head, scope: scope.with([variable]) })
            }
            _ => Ok(Block { head: Ok("{".to_owned()), scope: scope.clone() }),
        }
    }
}
