//! Evaluates an expression of the annotation language in a paused frame, with Solidity's types and scopes. Nothing is compiled.

use super::{
    inspector::{Inspector, Variable},
    number::{Number, NumberError, Whole, integer_type, unsigned},
    operand::{Operand, WatchError, as_bytes, as_word, type_of},
};
use crate::{data::Data, value::Value};
use alloy_primitives::{Address, U256, keccak256};
use bellwether_source::spec::{Expression, Quantifier, parse_expression};
use bellwether_syntax::{Syntax, Tree};
use bellwether_world::world::ACTORS;
use std::{cell::Cell, cmp::Ordering};

/// The most parts that one watch evaluates, with each round of a loop counted.
const MAX_STEPS: usize = 20_000;

type Result<T> = std::result::Result<T, WatchError>;

impl Inspector<'_> {
    /// The value of a watch. `old(…)` reads storage as it was when the innermost call of an account began.
    ///
    /// # Errors
    ///
    /// If the text is no expression, a part of it has no value here, or Solidity would revert or reject it.
    pub fn evaluate(&self, text: &str) -> Result<Variable> {
        let expression = parse_expression(text).map_err(WatchError::Syntax)?;
        let watch = Watch { frame: *self, constant: None, bound: Vec::new(), steps: &Cell::new(0) };
        let value = match watch.operand(&expression)? {
            Operand::Data(data) => return Ok(self.variable(text.to_owned(), Some(data))),
            Operand::Value(value) => value,
            other => watch.finish(other, &expression)?,
        };
        Ok(Variable { name: text.to_owned(), ty: String::new(), value, data: None })
    }
}

#[derive(Clone)]
struct Watch<'a> {
    frame: Inspector<'a>,
    /// The constant whose value is being evaluated. Names are then looked up from there.
    constant: Option<Tree<'a>>,
    /// The names of `let` and of quantifiers, the innermost last.
    bound: Vec<(String, Operand)>,
    steps: &'a Cell<usize>,
}

impl<'a> Watch<'a> {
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
            Expression::Unary(operator, operand) => checked(self.number(operand)?.unary(operator), expression),
            Expression::Binary(operator, sides) => self.binary(expression, operator, &sides[0], &sides[1]),
            Expression::Conditional(parts) => self.conditional(expression, parts),
            Expression::Old(inner) => {
                let state = self.frame.call.before.as_ref().ok_or_else(unsupported)?;
                Self { frame: Inspector { state, transient: None, ..self.frame }, ..self.clone() }.loaded(inner)
            }
            Expression::Let { names, value, body } if names.len() == 1 => {
                self.with(&names[0], self.operand(value)?).operand(body)
            }
            Expression::Forall { quantifier, name, range, body, .. } => self.quantify(*quantifier, name, range, body),
            Expression::Slice { .. } | Expression::Tuple(_) | Expression::Let { .. } => Err(unsupported()),
        }
    }

    fn with(&self, name: &str, operand: Operand) -> Self {
        let mut inner = self.clone();
        inner.bound.push((name.to_owned(), operand));
        inner
    }

    /// An operand whose data has been read.
    fn loaded(&self, expression: &Expression) -> Result<Operand> {
        match self.load(self.operand(expression)?) {
            Operand::Value(Value::Unknown) => Err(WatchError::UnknownValue(expression.to_string())),
            operand => Ok(operand),
        }
    }

    fn load(&self, operand: Operand) -> Operand {
        let Operand::Data(data) = operand else { return operand };
        Operand::of(self.frame.with_machine(|machine| data.read(machine)), &Data::name_of_type(data.ty()))
    }

    fn finish(&self, operand: Operand, expression: &Expression) -> Result<Value> {
        match self.load(operand) {
            Operand::Value(value) => Ok(value),
            other => {
                other.number().and_then(Number::value).ok_or_else(|| wrong_type(expression, "an integer of 256 bits"))
            }
        }
    }

    fn value(&self, expression: &Expression) -> Result<Value> {
        self.finish(self.loaded(expression)?, expression)
    }

    /// The value after an implicit conversion.
    fn value_as(&self, expression: &Expression, ty: &str) -> Result<Value> {
        let converted = self.loaded(expression)?.to(ty).map_err(|error| WatchError::of_number(error, expression))?;
        self.finish(converted, expression)
    }

    fn number(&self, expression: &Expression) -> Result<Number> {
        self.loaded(expression)?.number().ok_or_else(|| wrong_type(expression, "a number"))
    }

    fn word(&self, expression: &Expression) -> Result<U256> {
        as_word(&self.value_as(expression, "uint256")?).ok_or_else(|| wrong_type(expression, "a number"))
    }

    fn truth(&self, expression: &Expression) -> Result<bool> {
        match self.value(expression)? {
            Value::Bool(truth) => Ok(truth),
            _ => Err(wrong_type(expression, "a boolean")),
        }
    }

    fn address(&self, expression: &Expression) -> Result<Address> {
        match self.value(expression)? {
            Value::Address(address) => Ok(address),
            _ => Err(wrong_type(expression, "an address")),
        }
    }

    fn name(&self, name: &str) -> Result<Operand> {
        let unknown = || WatchError::UnknownName(name.to_owned());
        if self.constant.is_some() {
            return self.constant(name).ok_or_else(unknown)?;
        }
        if let Some((_, operand)) = self.bound.iter().rfind(|(bound, _)| bound == name) {
            return Ok(operand.clone());
        }
        let is_it = |variable: &Variable| variable.name == name;
        let local = self.frame.locals().into_iter().rfind(is_it);
        if let Some(variable) = local.or_else(|| self.frame.globals().into_iter().find(is_it)) {
            return Ok(of_variable(variable));
        }
        if let Some(constant) = self.constant(name) {
            return constant;
        }
        // Several bases may have a private variable of this name, and several structs a member.
        let mut stored = self.frame.declared_state();
        stored.retain(|(_, variable)| is_it(variable));
        let meant = self.declaration(name).and_then(Tree::range);
        if let Some(index) = stored.iter().position(|(declaration, _)| stored.len() == 1 || *declaration == meant) {
            return Ok(of_variable(stored.swap_remove(index).1));
        }
        let instances = self.frame.harness.calls.instances().iter().map(|instance| instance.address);
        let mut accounts = ACTORS.iter().map(|actor| actor.address).chain(instances);
        let account =
            accounts.find(|address| stored.is_empty() && (self.frame.names)(*address).as_deref() == Some(name));
        account.map(|address| Operand::Value(Value::Address(address))).ok_or_else(unknown)
    }

    /// The definition that `Name` or `Library.name` stands for.
    fn declaration(&self, path: &str) -> Option<Tree<'a>> {
        let semantics = self.frame.build().semantics();
        let function = || Some(semantics.at(self.frame.function?.frame.definition()?.range));
        semantics.lookup(self.constant.or_else(function)?, path).first().copied()
    }

    /// A constant, or a member of an enum.
    fn constant(&self, path: &str) -> Option<Result<Operand>> {
        let declaration = self.declaration(path)?;
        if let Syntax::Enum { members } = declaration.parent().syntax() {
            let number = members.iter().position(|member| member == declaration)?;
            return Some(Ok(Operand::Value(Value::Member(declaration.name().to_owned(), number))));
        }
        let initializer = declaration.as_variable().filter(|variable| variable.is_constant())?.value();
        let expression = parse_expression(self.frame.build().semantics().text(initializer));
        let in_scope = Self { constant: Some(declaration), ..self.clone() };
        let value =
            expression.map_err(|_| WatchError::Unsupported(path.to_owned())).and_then(|it| in_scope.loaded(&it));
        Some(value.and_then(|value| value.to(declaration.ty()).map_err(|_| WatchError::Unsupported(path.to_owned()))))
    }

    fn member(&self, whole: &Expression, base: &Expression, name: &str) -> Result<Operand> {
        let path = whole.to_string();
        if let Some(global) = self.frame.globals().into_iter().find(|global| global.name == path) {
            return Ok(Operand::of(global.value, "uint256"));
        }
        if let Some(limit) = limit_of_type(base, name) {
            return Ok(Operand::Number(limit));
        }
        let word = |word| Operand::Number(Number::word(word));
        let member = match self.operand(base) {
            Err(error) => return self.constant(&path).unwrap_or(Err(error)),
            Ok(Operand::Data(data)) if data.has_parts() => self.frame.with_machine(|machine| {
                let member = data.members(machine).into_iter().find(|(member, _)| member == name);
                let length = || data.length(machine).filter(|_| name == "length").map(word);
                member.and_then(|(_, member)| member).map(Operand::Data).or_else(length)
            }),
            Ok(operand) => match (self.finish(operand, base)?, name) {
                (Value::Unknown, _) => return Err(WatchError::UnknownValue(base.to_string())),
                (Value::Struct(members), _) => {
                    members.into_iter().find(|(member, _)| member == name).map(|(_, value)| Operand::of(value, ""))
                }
                (Value::Array { length, .. } | Value::Bytes { length, .. }, "length") => Some(word(length)),
                (Value::Address(account), "balance") => Some(word(self.frame.state.balance(account))),
                _ => None,
            },
        };
        member.ok_or(WatchError::UnknownName(path))
    }

    fn index(&self, whole: &Expression, base: &Expression, index: &Expression) -> Result<Operand> {
        let out_of_range = || WatchError::OutOfRange(whole.to_string());
        let item = match self.operand(base)? {
            Operand::Data(data) if data.has_parts() => match data.mapping() {
                Some((_, key_type)) => {
                    let key = self.value_as(index, &Data::name_of_type(key_type))?;
                    let word = || as_word(&key).map(|word| word.to_be_bytes::<32>().to_vec());
                    let key =
                        as_bytes(&key).map(<[u8]>::to_vec).or_else(word).ok_or_else(|| wrong_type(index, "a key"))?;
                    data.entry(&key).map(Operand::Data)
                }
                None => {
                    let position = self.word(index)?;
                    self.frame.with_machine(|machine| data.item(machine, position)).map(Operand::Data)
                }
            },
            operand => {
                let position: usize = self.word(index)?.saturating_to();
                match self.finish(operand, base)? {
                    Value::Array { items, .. } => items.into_iter().nth(position).map(|item| Operand::of(item, "")),
                    Value::Bytes { start: bytes, .. } | Value::FixedBytes(bytes) => {
                        bytes.get(position).map(|byte| Operand::Value(Value::FixedBytes(vec![*byte])))
                    }
                    Value::Unknown => return Err(WatchError::UnknownValue(base.to_string())),
                    _ => return Err(wrong_type(base, "an array or a mapping")),
                }
            }
        };
        item.ok_or_else(out_of_range)
    }

    fn call(&self, whole: &Expression, callee: &Expression, arguments: &[Expression]) -> Result<Operand> {
        let unsupported = || WatchError::Unsupported(whole.to_string());
        let cast = |argument, ty| self.loaded(argument)?.cast(ty).map_err(|error| WatchError::of_number(error, whole));
        if let Some(summed) = whole.summed() {
            let each = Expression::Index(Box::new([summed.clone(), Expression::Name("$key".to_owned())]));
            return self.quantify(Quantifier::Sum, "$key", std::slice::from_ref(summed), &each);
        }
        let (account, name) = match (callee, arguments) {
            (Expression::Name(ty), [argument]) if callee.is_conversion() => return cast(argument, ty),
            (Expression::Name(ty), [argument]) if self.is_contract(ty) => return cast(argument, "address"),
            (Expression::Name(name), [argument]) if name == "keccak256" => {
                let hash = keccak256(as_bytes(&self.value(argument)?).ok_or_else(unsupported)?);
                return Ok(Operand::Value(Value::FixedBytes(hash.to_vec())));
            }
            (Expression::Name(name), _) => (self.frame.account(), name),
            (Expression::Member(base, name), _) => (self.address(base)?, name),
            _ => return Err(unsupported()),
        };
        let function = self.frame.view_function(account, name, arguments.len());
        let function =
            function.ok_or_else(|| WatchError::WrongType(name.clone(), "one external or public `view` function"))?;
        let mut words = Vec::new();
        for (argument, parameter) in arguments.iter().zip(&function.inputs) {
            let is_enum = parameter.internal_type.as_ref().is_some_and(|ty| ty.is_enum());
            let value = self.value_as(argument, if is_enum { "enum" } else { &parameter.ty })?;
            words.push(as_word(&value).ok_or_else(unsupported)?);
        }
        let result =
            self.frame.call_view(account, function, &words).ok_or_else(|| WatchError::Reverts(whole.to_string()))?;
        Ok(Operand::of(result, function.outputs.first().map_or("", |output| &output.ty)))
    }

    fn is_contract(&self, name: &str) -> bool {
        self.declaration(name).is_some_and(|declaration| matches!(declaration.syntax(), Syntax::Contract(_)))
    }

    /// A number gets the type that both branches have in common.
    fn conditional(&self, whole: &Expression, [condition, first, second]: &[Expression; 3]) -> Result<Operand> {
        let (taken, other) = if self.truth(condition)? { (first, second) } else { (second, first) };
        let operand = self.operand(taken)?;
        let Some(number) = self.load(operand.clone()).number() else { return Ok(operand) };
        checked(self.number(other).map_or_else(|_| number.untyped(), |other| number.beside(other)), whole)
    }

    fn binary(&self, whole: &Expression, operator: &str, left: &Expression, right: &Expression) -> Result<Operand> {
        let order =
            || compare(&self.loaded(left)?, &self.loaded(right)?).ok_or_else(|| WatchError::Types(whole.to_string()));
        Ok(truth(match operator {
            "&&" => self.truth(left)? && self.truth(right)?,
            "||" => self.truth(left)? || self.truth(right)?,
            "==>" => !self.truth(left)? || self.truth(right)?,
            "==" => order()?.is_eq(),
            "!=" => order()?.is_ne(),
            "<" => order()?.is_lt(),
            "<=" => order()?.is_le(),
            ">" => order()?.is_gt(),
            ">=" => order()?.is_ge(),
            _ => return checked(self.number(left)?.binary(operator, self.number(right)?), whole),
        }))
    }

    fn quantify(&self, quantifier: Quantifier, name: &str, range: &[Expression], body: &Expression) -> Result<Operand> {
        let mut sum = Number::literal(Whole::ZERO);
        for member in self.members_of(range)? {
            let inner = self.with(name, member);
            match quantifier {
                Quantifier::All if !inner.truth(body)? => return Ok(truth(false)),
                Quantifier::Any if inner.truth(body)? => return Ok(truth(true)),
                Quantifier::Sum => {
                    let next = inner.number(body)?.untyped().and_then(|term| sum.binary("+", term));
                    sum = next.map_err(|error| WatchError::of_number(error, body))?;
                }
                Quantifier::All | Quantifier::Any => {}
            }
        }
        Ok(if quantifier == Quantifier::Sum { Operand::Number(sum) } else { truth(quantifier == Quantifier::All) })
    }

    /// The numbers of `start...end`, the indices of an array, or the keys of a mapping.
    fn members_of(&self, range: &[Expression]) -> Result<Vec<Operand>> {
        let (start, end) = match range {
            [start, end] => (self.word(start)?, self.word(end)?),
            [collection] => match self.operand(collection)? {
                Operand::Data(data) if data.mapping().is_some() => {
                    let ty = data.mapping().map(|(_, key_type)| Data::name_of_type(key_type)).unwrap_or_default();
                    return Ok(self.frame.keys(&data).into_iter().map(|(key, _)| Operand::of(key, &ty)).collect());
                }
                _ => (U256::ZERO, self.word(&Expression::Member(collection.clone().into(), "length".to_owned()))?),
            },
            _ => return Ok(Vec::new()),
        };
        let count = usize::try_from(end.saturating_sub(start)).ok().filter(|count| *count <= MAX_STEPS);
        let numbers = (0..count.ok_or(WatchError::TooLong)?).map(|offset| start + U256::from(offset));
        Ok(numbers.map(|number| Operand::Number(Number::word(number))).collect())
    }
}

fn of_variable(variable: Variable) -> Operand {
    variable.data.map_or_else(|| Operand::of(variable.value, &variable.ty), Operand::Data)
}

fn checked(result: std::result::Result<Number, NumberError>, expression: &Expression) -> Result<Operand> {
    result.map(Operand::Number).map_err(|error| WatchError::of_number(error, expression))
}

fn truth(value: bool) -> Operand {
    Operand::Value(Value::Bool(value))
}

fn wrong_type(expression: &Expression, expected: &'static str) -> WatchError {
    WatchError::WrongType(expression.to_string(), expected)
}

/// `type(uint128).max`, or `.min`.
fn limit_of_type(base: &Expression, limit: &str) -> Option<Number> {
    let Expression::Call(callee, arguments) = base else { return None };
    let ty = integer_type(arguments.first().filter(|_| callee.name() == Some("type"))?.name()?)?;
    let max = unsigned(U256::MAX >> (256 - usize::from(ty.bits) + usize::from(ty.signed)));
    match limit {
        "max" => Some(Number::Typed(max, ty)),
        "min" => Some(Number::Typed(if ty.signed { !max } else { Whole::ZERO }, ty)),
        _ => None,
    }
}

/// `None` if neither side converts to the type of the other.
fn compare(left: &Operand, right: &Operand) -> Option<Ordering> {
    if let Some((left, right)) = left.number().zip(right.number()) {
        return left.compare(right);
    }
    let with_type_of = |value: &Operand, other: &Operand| {
        let Operand::Value(value) = value else { return None };
        let Ok(Operand::Value(other)) = other.clone().to(&type_of(value)) else { return None };
        let words = as_word(value).zip(as_word(&other)).map(|(value, other)| value.cmp(&other));
        words.or_else(|| Some(as_bytes(value)?.cmp(as_bytes(&other)?)))
    };
    with_type_of(left, right).or_else(|| with_type_of(right, left).map(Ordering::reverse))
}
