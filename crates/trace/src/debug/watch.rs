//! Evaluates an expression of the annotation language in a paused frame. Nothing is compiled.

use super::{
    inspector::{Inspector, Variable},
    operand::{Operand, WatchError, Whole, as_number, as_value, as_word, calculate, low_word, unsigned},
};
use crate::{data::Data, value::Value};
use alloy_primitives::{Address, U256};
use bellwether_source::spec::{Expression, Quantifier, parse_expression};
use bellwether_syntax::{Syntax, Tree};
use bellwether_world::world::ACTORS;
use std::cell::Cell;

/// The most parts that one watch evaluates, with each round of a loop counted.
const MAX_STEPS: usize = 20_000;

type Result<T> = std::result::Result<T, WatchError>;

impl Inspector<'_> {
    /// The value of a watch. `old(…)` reads storage as it was when the innermost call of an account began.
    ///
    /// # Errors
    ///
    /// If the text is no expression, or a part of it has no value here.
    pub fn evaluate(&self, text: &str) -> Result<Variable> {
        let expression = parse_expression(text).map_err(WatchError::Syntax)?;
        let watch = Watch { frame: *self, bound: Vec::new(), steps: &Cell::new(0) };
        let (value, data) = match watch.operand(&expression)? {
            Operand::Data(data) => return Ok(self.variable(text.to_owned(), Some(data))),
            Operand::Value(value) => (value, None),
            Operand::Number(number) => (as_value(number).ok_or_else(|| WatchError::OutOfRange(text.to_owned()))?, None),
        };
        Ok(Variable { name: text.to_owned(), ty: String::new(), value, data })
    }
}

#[derive(Clone)]
struct Watch<'a> {
    frame: Inspector<'a>,
    /// The names of `let` and of quantifiers, the innermost last.
    bound: Vec<(String, Operand)>,
    steps: &'a Cell<usize>,
}

impl Watch<'_> {
    fn operand(&self, expression: &Expression) -> Result<Operand> {
        if self.steps.replace(self.steps.get() + 1) > MAX_STEPS {
            return Err(WatchError::TooLong);
        }
        let unsupported = || WatchError::Unsupported(expression.to_string());
        match expression {
            Expression::Name(name) => self.name(name),
            Expression::Literal(text) => Operand::of_literal(text).ok_or_else(unsupported),
            Expression::Member(base, name) => self.member(expression, base, name),
            Expression::Index(parts) => self.index(expression, &parts[0], &parts[1]),
            Expression::Call(callee, arguments) => self.call(expression, callee, arguments),
            Expression::Tuple(parts) if parts.len() == 1 => self.operand(&parts[0]),
            Expression::Unary("!", operand) => Ok(truth(!self.truth(operand)?)),
            Expression::Unary("-", operand) => Ok(Operand::Number(self.number(operand)?.saturating_neg())),
            Expression::Unary("~", operand) => Ok(Operand::Number(unsigned(!low_word(self.number(operand)?)))),
            Expression::Binary(operator, sides) => self.binary(expression, operator, &sides[0], &sides[1]),
            Expression::Conditional(parts) => self.operand(&parts[if self.truth(&parts[0])? { 1 } else { 2 }]),
            Expression::Old(inner) => {
                let state = self.frame.call.before.as_ref().ok_or_else(unsupported)?;
                Self { frame: Inspector { state, ..self.frame }, ..self.clone() }.value(inner).map(Operand::Value)
            }
            Expression::Let { names, value, body } if names.len() == 1 => {
                self.with(&names[0], self.operand(value)?).operand(body)
            }
            Expression::Forall { quantifier, name, range, body, .. } => self.quantify(*quantifier, name, range, body),
            Expression::Slice { .. } | Expression::Tuple(_) | Expression::Unary(..) | Expression::Let { .. } => {
                Err(unsupported())
            }
        }
    }

    fn with(&self, name: &str, operand: Operand) -> Self {
        let mut inner = self.clone();
        inner.bound.push((name.to_owned(), operand));
        inner
    }

    fn value(&self, expression: &Expression) -> Result<Value> {
        let value = match self.operand(expression)? {
            Operand::Value(value) => value,
            Operand::Data(data) => self.read(&data),
            Operand::Number(number) => {
                as_value(number).ok_or_else(|| WatchError::OutOfRange(expression.to_string()))?
            }
        };
        if value == Value::Unknown { Err(WatchError::UnknownValue(expression.to_string())) } else { Ok(value) }
    }

    fn read(&self, data: &Data) -> Value {
        self.frame.with_machine(|machine| data.read(machine))
    }

    fn number(&self, expression: &Expression) -> Result<Whole> {
        let value = match self.operand(expression)? {
            Operand::Number(number) => return Ok(number),
            Operand::Value(value) => value,
            Operand::Data(data) => self.read(&data),
        };
        as_number(&value).ok_or_else(|| wrong_type(expression, &value, "a number"))
    }

    fn truth(&self, expression: &Expression) -> Result<bool> {
        match self.value(expression)? {
            Value::Bool(truth) => Ok(truth),
            other => Err(wrong_type(expression, &other, "a boolean")),
        }
    }

    fn address(&self, expression: &Expression) -> Result<Address> {
        Ok(Address::from_word(low_word(self.number(expression)?).into()))
    }

    fn name(&self, name: &str) -> Result<Operand> {
        if let Some((_, operand)) = self.bound.iter().rfind(|(bound, _)| bound == name) {
            return Ok(operand.clone());
        }
        let is_it = |variable: &Variable| variable.name == name;
        let local = self.frame.locals().into_iter().rfind(is_it);
        let global = || self.frame.globals().into_iter().find(is_it);
        if let Some(variable) = local.or_else(global).or_else(|| self.frame.state_variables().into_iter().rfind(is_it))
        {
            return Ok(variable.data.map_or(Operand::Value(variable.value), Operand::Data));
        }
        if let Some(constant) = self.constant(name) {
            return constant;
        }
        let instances = self.frame.harness.calls.instances().iter().map(|instance| instance.address);
        let mut accounts = ACTORS.iter().map(|actor| actor.address).chain(instances);
        let account = accounts.find(|address| (self.frame.names)(*address).as_deref() == Some(name));
        account
            .map(|address| Operand::Value(Value::Address(address)))
            .ok_or_else(|| WatchError::UnknownName(name.to_owned()))
    }

    /// The definition that `Name` or `Library.name` stands for in the running function.
    fn declaration(&self, path: &str) -> Option<Tree<'_>> {
        let semantics = self.frame.build().semantics();
        let function = semantics.at(self.frame.function?.frame.definition()?.range);
        semantics.lookup(function, path).first().copied()
    }

    /// A constant, or a member of an enum.
    fn constant(&self, path: &str) -> Option<Result<Operand>> {
        let declaration = self.declaration(path)?;
        if let Syntax::Enum { members } = declaration.parent().syntax() {
            let number = members.iter().position(|member| member == declaration)?;
            return Some(Ok(Operand::Value(Value::Member(declaration.name().to_owned(), number))));
        }
        let initializer = declaration.as_variable().filter(|variable| variable.is_constant())?.value();
        let expression = parse_expression(self.frame.build().semantics().text(initializer)).ok()?;
        Some(self.operand(&expression))
    }

    fn member(&self, whole: &Expression, base: &Expression, name: &str) -> Result<Operand> {
        let path = whole.to_string();
        if let Some(global) = self.frame.globals().into_iter().find(|global| global.name == path) {
            return Ok(Operand::Value(global.value));
        }
        if let Some(limit) = limit_of_type(base, name) {
            return Ok(Operand::Number(limit));
        }
        let member = match self.operand(base) {
            Err(error) => return self.constant(&path).unwrap_or(Err(error)),
            Ok(Operand::Data(data)) if data.has_parts() => self.frame.with_machine(|machine| {
                let member = data.members(machine).into_iter().find(|(member, _)| member == name);
                let length = || data.length(machine).filter(|_| name == "length").map(unsigned).map(Operand::Number);
                member.and_then(|(_, member)| member).map(Operand::Data).or_else(length)
            }),
            Ok(_) => match (self.value(base)?, name) {
                (Value::Struct(members), _) => {
                    members.into_iter().find(|(member, _)| member == name).map(|(_, value)| Operand::Value(value))
                }
                (Value::Array { length, .. } | Value::Bytes { length, .. }, "length") => {
                    Some(Operand::Number(unsigned(length)))
                }
                (Value::Address(account), "balance") => {
                    Some(Operand::Number(unsigned(self.frame.state.balance(account))))
                }
                _ => None,
            },
        };
        member.ok_or(WatchError::UnknownName(path))
    }

    fn index(&self, whole: &Expression, base: &Expression, index: &Expression) -> Result<Operand> {
        let out_of_range = || WatchError::OutOfRange(whole.to_string());
        let position = || match as_value(self.number(index)?) {
            Some(Value::Unsigned(position)) => Ok(position),
            _ => Err(out_of_range()),
        };
        match self.operand(base)? {
            Operand::Data(mapping) if mapping.mapping().is_some() => {
                let key = match self.value(index)? {
                    Value::Bytes { start, .. } => start,
                    other => {
                        as_word(&other).ok_or_else(|| wrong_type(index, &other, "a key"))?.to_be_bytes::<32>().to_vec()
                    }
                };
                mapping.entry(&key).map(Operand::Data).ok_or_else(out_of_range)
            }
            Operand::Data(array) if array.has_parts() => {
                let position = position()?;
                self.frame
                    .with_machine(|machine| array.item(machine, position))
                    .map(Operand::Data)
                    .ok_or_else(out_of_range)
            }
            _ => {
                let position: usize = position()?.saturating_to();
                let item = match self.value(base)? {
                    Value::Array { items, .. } => items.into_iter().nth(position),
                    Value::Bytes { start: bytes, .. } | Value::FixedBytes(bytes) => {
                        bytes.get(position).map(|byte| Value::FixedBytes(vec![*byte]))
                    }
                    other => return Err(wrong_type(base, &other, "an array or a mapping")),
                };
                item.map(Operand::Value).ok_or_else(out_of_range)
            }
        }
    }

    fn call(&self, whole: &Expression, callee: &Expression, arguments: &[Expression]) -> Result<Operand> {
        if let Some(summed) = whole.summed() {
            let each = Expression::Index(Box::new([summed.clone(), Expression::Name("$key".to_owned())]));
            return self.quantify(Quantifier::Sum, "$key", std::slice::from_ref(summed), &each);
        }
        let (account, name) = match (callee, arguments) {
            (Expression::Name(ty), [argument]) if callee.is_conversion() => return self.convert(whole, ty, argument),
            (Expression::Name(ty), [argument]) if self.is_contract(ty) => {
                return self.convert(whole, "address", argument);
            }
            (Expression::Name(name), _) => (self.frame.account(), name),
            (Expression::Member(base, name), _) => (self.address(base)?, name),
            _ => return Err(WatchError::Unsupported(whole.to_string())),
        };
        let function = self.frame.view_function(account, name, arguments.len());
        let function =
            function.ok_or_else(|| WatchError::WrongType(name.clone(), "an external or public `view` function"))?;
        let arguments = arguments.iter().map(|argument| self.value(argument)).collect::<Result<Vec<_>>>()?;
        if arguments.iter().any(|argument| as_word(argument).is_none()) {
            return Err(WatchError::Unsupported(whole.to_string()));
        }
        let result = self.frame.call_view(account, function, &arguments);
        result.map(Operand::Value).ok_or_else(|| WatchError::Reverts(whole.to_string()))
    }

    fn is_contract(&self, name: &str) -> bool {
        self.declaration(name).is_some_and(|declaration| matches!(declaration.syntax(), Syntax::Contract(_)))
    }

    fn convert(&self, whole: &Expression, ty: &str, argument: &Expression) -> Result<Operand> {
        if matches!(ty, "address" | "payable") {
            return Ok(Operand::Value(Value::Address(self.address(argument)?)));
        }
        let (is_signed, bits) = integer_type(ty).ok_or_else(|| WatchError::Unsupported(whole.to_string()))?;
        let number = self.number(argument)?;
        let unused = 512 - bits;
        let shifted = number.into_raw() << unused;
        Ok(Operand::Number(Whole::from_raw(if is_signed { shifted.arithmetic_shr(unused) } else { shifted >> unused })))
    }

    fn binary(&self, whole: &Expression, operator: &str, left: &Expression, right: &Expression) -> Result<Operand> {
        let are_equal = || match (self.number(left), self.number(right)) {
            (Ok(left), Ok(right)) => Ok(left == right),
            _ => Ok::<_, WatchError>(self.value(left)? == self.value(right)?),
        };
        Ok(match operator {
            "&&" => truth(self.truth(left)? && self.truth(right)?),
            "||" => truth(self.truth(left)? || self.truth(right)?),
            "==>" => truth(!self.truth(left)? || self.truth(right)?),
            "==" => truth(are_equal()?),
            "!=" => truth(!are_equal()?),
            "<" => truth(self.number(left)? < self.number(right)?),
            "<=" => truth(self.number(left)? <= self.number(right)?),
            ">" => truth(self.number(left)? > self.number(right)?),
            ">=" => truth(self.number(left)? >= self.number(right)?),
            _ => {
                let result = calculate(operator, self.number(left)?, self.number(right)?);
                Operand::Number(result.ok_or_else(|| WatchError::OutOfRange(whole.to_string()))?)
            }
        })
    }

    fn quantify(&self, quantifier: Quantifier, name: &str, range: &[Expression], body: &Expression) -> Result<Operand> {
        let mut sum = Whole::ZERO;
        for member in self.members_of(range)? {
            let inner = self.with(name, member);
            match quantifier {
                Quantifier::All if !inner.truth(body)? => return Ok(truth(false)),
                Quantifier::Any if inner.truth(body)? => return Ok(truth(true)),
                Quantifier::Sum => sum = sum.saturating_add(inner.number(body)?),
                Quantifier::All | Quantifier::Any => {}
            }
        }
        Ok(if quantifier == Quantifier::Sum { Operand::Number(sum) } else { truth(quantifier == Quantifier::All) })
    }

    /// The numbers of `start...end`, the indices of an array, or the keys of a mapping.
    fn members_of(&self, range: &[Expression]) -> Result<Vec<Operand>> {
        let (start, end) = match range {
            [start, end] => (self.number(start)?, self.number(end)?),
            [collection] => match self.operand(collection)? {
                Operand::Data(mapping) if mapping.mapping().is_some() => {
                    return Ok(self.frame.keys(&mapping).into_iter().map(|(key, _)| Operand::Value(key)).collect());
                }
                _ => (Whole::ZERO, self.number(&Expression::Member(collection.clone().into(), "length".to_owned()))?),
            },
            _ => return Ok(Vec::new()),
        };
        if end.saturating_sub(start) > unsigned(U256::from(MAX_STEPS)) {
            return Err(WatchError::TooLong);
        }
        let numbers = std::iter::successors(Some(start), |number| number.checked_add(Whole::ONE));
        Ok(numbers.take_while(|number| *number < end).map(Operand::Number).collect())
    }
}

fn truth(value: bool) -> Operand {
    Operand::Value(Value::Bool(value))
}

fn wrong_type(expression: &Expression, value: &Value, expected: &'static str) -> WatchError {
    match value {
        Value::Unknown => WatchError::UnknownValue(expression.to_string()),
        _ => WatchError::WrongType(expression.to_string(), expected),
    }
}

/// Whether `uint8` or `int` is signed, and its bits.
fn integer_type(name: &str) -> Option<(bool, usize)> {
    let size = name.trim_start_matches('u').strip_prefix("int")?;
    let bits = if size.is_empty() { 256 } else { size.parse().ok()? };
    (8..=256).contains(&bits).then_some((!name.starts_with('u'), bits))
}

/// `type(uint128).max`, or `.min`.
fn limit_of_type(base: &Expression, limit: &str) -> Option<Whole> {
    let Expression::Call(callee, arguments) = base else { return None };
    let (is_signed, bits) = integer_type(arguments.first().filter(|_| callee.name() == Some("type"))?.name()?)?;
    let max = unsigned(U256::MAX >> (256 - bits + usize::from(is_signed)));
    match limit {
        "max" => Some(max),
        "min" if is_signed => Some(-max - Whole::ONE),
        "min" => Some(Whole::ZERO),
        _ => None,
    }
}
