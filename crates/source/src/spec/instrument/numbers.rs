//! Writes arithmetic on whole numbers (see `hook.rs`), which neither reverts nor wraps at the bounds of a type. Comparisons and
//! conversions use it. An index or an argument needs a Solidity type, and keeps Solidity's arithmetic.

use super::{
    scope::{InOld, Result, Scope, all},
    writer::Writer,
};
use crate::spec::{
    expression::{Expression, Quantifier},
    hook::{Calculation, SMALL_BITS},
    types::{Class, Type},
};

/// The name suffix of the *twin* of a `#define` or a `#let`, which gives its value as a whole number.
pub(super) const WHOLE: &str = "$whole";

impl<'a> Writer<'a> {
    /// Whether the value of an expression may leave the type of its operands.
    pub(super) fn is_arithmetic(&self, expression: &Expression, scope: &Scope<'_>) -> bool {
        match expression {
            _ if is_constant(expression) => false,
            Expression::Binary(">>", sides) => self.is_arithmetic(&sides[0], scope),
            Expression::Binary(operator, _) => calculation(operator).is_some(),
            Expression::Unary("-", _) | Expression::Forall { quantifier: Quantifier::Sum, .. } => true,
            Expression::Old(_) | Expression::Let { .. } | Expression::Conditional(_) => {
                expression.parts().iter().any(|part| self.is_arithmetic(part, scope))
            }
            Expression::Name(name) => formula(name, scope).is_some() || twin(expression, scope).is_some(),
            Expression::Call(callee, _) => {
                twin(callee, scope).is_some()
                    || callee.name() == Some("sum") && self.summed(expression, scope).is_some()
            }
            _ => false,
        }
    }

    /// The code of a comparison or an integer conversion, if its operands are integer arithmetic.
    pub(super) fn on_whole_numbers(&mut self, expression: &'a Expression, scope: &Scope<'a>) -> Result<Option<String>> {
        if let Some((operator, sides)) = expression.comparison()
            && sides.iter().any(|side| self.is_arithmetic(side, scope))
        {
            return Ok(self.calculated(Calculation::Compare, sides, scope)?.map(|it| format!("{it} {operator} 1")));
        }
        let Expression::Call(ty, arguments) = expression else { return Ok(None) };
        let word = match (ty.name().and_then(Class::of), &arguments[..]) {
            (Some(Class::Unsigned), [only]) if self.is_arithmetic(only, scope) => "uint256",
            (Some(Class::Signed), [only]) if self.is_arithmetic(only, scope) => "int256",
            _ => return Ok(None),
        };
        Ok(self.calculated(Calculation::Wrap, arguments, scope)?.map(|it| format!("{ty}({word}({it}))")))
    }

    /// The code of an expression as a whole number; `None` if it is not an integer.
    pub(super) fn whole(&mut self, expression: &'a Expression, scope: &Scope<'a>) -> Result<Option<String>> {
        let key = scope.key(expression);
        if !self.numbers.contains_key(&key) {
            let code = match expression {
                Expression::Literal(digits) if digits.parse::<u128>().is_ok() => Ok(Some(format!("int256({digits})"))),
                _ if self.is_arithmetic(expression, scope) => self.arithmetic(expression, scope),
                _ => self.typed(expression, scope).map(|(code, ty)| self.widened(&code, &ty)),
            };
            let code = code.map(|it| it.map(|code| self.shallow(code, "int256", scope)));
            self.numbers.insert(key, code);
        }
        self.numbers[&key].clone()
    }

    fn arithmetic(&mut self, expression: &'a Expression, scope: &Scope<'a>) -> Result<Option<String>> {
        match expression {
            Expression::Binary(operator, sides) => {
                calculation(operator).map_or(Ok(None), |it| self.calculated(it, &**sides, scope))
            }
            Expression::Unary(_, operand) => {
                Ok(self.whole(operand, scope)?.map(|it| self.calculate(Calculation::Subtract, &format!("0, {it}"))))
            }
            Expression::Conditional(parts) => {
                let condition = self.code(&parts[0], scope).map(Some);
                let codes = all(vec![condition, self.whole(&parts[1], scope), self.whole(&parts[2], scope)])?;
                Ok(Option::from_iter(codes).map(|it: Vec<_>| format!("(({}) ? {} : {})", it[0], it[1], it[2])))
            }
            Expression::Old(inner) if scope.outside_old.is_some() => self.whole(inner, scope),
            Expression::Old(inner) => {
                let old = self.old_scope(inner, scope)?;
                self.whole(inner, &old)?.map(|code| Ok(self.old(&code, Type::read("int256"), &old)?.code)).transpose()
            }
            Expression::Name(name) => {
                let Some((value, at)) = formula(name, scope) else {
                    return twin(expression, scope).map(|at| Ok(scope.variables[at].value.clone()?.code)).transpose();
                };
                let code = self.whole(value, &scope.before(at))?;
                Ok(code.map(|code| self.function(scope, "int256", &format!("return {code};"))))
            }
            Expression::Let { body, .. } | Expression::Forall { body, .. } => {
                let block = self.block(expression, scope)?;
                let Some(term) = self.whole(body, &block.scope)? else { return Ok(None) };
                let body = block.around(Ok(self.accumulate(&term)))?;
                Ok(Some(self.function(scope, "int256 t$", &body)))
            }
            Expression::Call(callee, arguments) => {
                if let Some(at) = twin(callee, scope) {
                    let arguments =
                        all(arguments.iter().map(|argument| self.code(argument, scope)).collect())?.join(", ");
                    return Ok(Some(format!("{}({arguments})", scope.variables[at].value.clone()?.code)));
                }
                let elements = self.elements(&arguments[0], scope)?;
                let body = self.widened(&elements.code, &elements.ty).map(|it| elements.around(&self.accumulate(&it)));
                Ok(body.map(|body| self.function(scope, "int256 t$", &body)))
            }
            _ => Ok(None),
        }
    }

    fn calculated(
        &mut self,
        calculation: Calculation,
        operands: &'a [Expression],
        scope: &Scope<'a>,
    ) -> Result<Option<String>> {
        let codes = all(operands.iter().map(|operand| self.whole(operand, scope)).collect())?;
        Ok(Option::from_iter(codes).map(|codes: Vec<_>| self.calculate(calculation, &codes.join(", "))))
    }

    fn calculate(&self, calculation: Calculation, arguments: &str) -> String {
        format!("{}({arguments})", self.runtime.calculator(calculation))
    }

    fn accumulate(&self, term: &str) -> String {
        format!("t$ = {};", self.calculate(Calculation::Add, &format!("t$, {term}")))
    }

    fn widened(&self, code: &str, ty: &Type) -> Option<String> {
        let (is_signed, bits) = ty.integer()?;
        Some(match (is_signed, usize::from(bits) <= SMALL_BITS) {
            (true, true) => format!("int256({code})"),
            (false, true) => format!("int256(uint256({code}))"),
            (true, false) => self.calculate(Calculation::FromSigned, code),
            (false, false) => self.calculate(Calculation::FromUnsigned, code),
        })
    }
}

fn calculation(operator: &str) -> Option<Calculation> {
    Some(match operator {
        "+" => Calculation::Add,
        "-" => Calculation::Subtract,
        "*" => Calculation::Multiply,
        "/" => Calculation::Divide,
        "%" => Calculation::Remainder,
        "**" => Calculation::Power,
        ">>" => Calculation::ShiftRight,
        _ => return None,
    })
}

/// Whether solc computes the expression itself. It has no type for a power such as `2**256`.
fn is_constant(expression: &Expression) -> bool {
    !expression.any(&|it| match it {
        Expression::Binary("**", sides) => matches!(&sides[1], Expression::Literal(it) if it.parse::<u8>().is_err()),
        other => !matches!(other, Expression::Literal(_) | Expression::Unary(..) | Expression::Binary(..)),
    })
}

/// The arithmetic that a `let` has given this name, and the name's position in the scope.
fn formula<'a>(name: &str, scope: &Scope<'a>) -> Option<(&'a Expression, usize)> {
    let at = scope.position(name)?;
    if let InOld::Formula(value) = scope.variables[at].in_old { Some((value, at)) } else { None }
}

/// The position of the twin of a called `#define` or of a `#let`, which directly follows it.
fn twin(name: &Expression, scope: &Scope<'_>) -> Option<usize> {
    let at = scope.position(name.name()?)? + 1;
    (scope.variables.get(at)?.name.strip_suffix(WHOLE) == name.name()).then_some(at)
}
