//! Translates the expressions of an annotation into those of a test.

use super::{Clauses, HIDDEN, MID_CALL, NESTED, Position, Result, state::start_of, writes::may_precede_call};
use crate::{
    abi::bare,
    check::{
        condition::{is_clock, without_subtraction},
        values::{Expr, number, result_class, type_name},
    },
    inheriting::getters,
};
use alloy_json_abi::Function;
use alloy_primitives::{Address, U256};
use bellwether_evm::code::StorageType;
use bellwether_oracle::experiment::{Place, Query, Term};
use bellwether_source::spec::{Class, Expression, Kind};
use std::collections::BTreeSet;

/// The maximum nesting depth of inlined `#define` functions.
const MAX_DEPTH: usize = 8;

impl Clauses<'_, '_> {
    pub(super) fn term(&mut self, expression: &Expression) -> Result<Expr> {
        let term = |code: String, class| Ok(Expr { code, class });
        let root = root(expression);
        let variable = self.root_variable(expression);
        for (name, value) in &self.bound {
            match expression {
                Expression::Name(it) if it == name => return Ok(value.clone()),
                Expression::Old(inner) if !self.is_old && inner.mentions(name) => return Err(NESTED),
                _ if matches!(expression, Expression::Forall { .. }) || expression.summed().is_some() => {
                    return Err(NESTED);
                }
                _ => {}
            }
        }
        match expression {
            Expression::Literal(text) => {
                term(text.clone(), if matches!(&**text, "true" | "false") { Class::Bool } else { Class::Unsigned })
            }
            // An inner function's `old()` may follow a write of the same call.
            Expression::Old(_)
                if self.is_inside() && !may_precede_call(self.broken, &expression.to_string(), self.replay) =>
            {
                Err(MID_CALL)
            }
            Expression::Old(inner) if self.is_old => self.term(inner),
            Expression::Old(inner) => {
                let bound = std::mem::take(&mut self.bound);
                self.is_old = true;
                self.term(inner).inspect(|_| (self.is_old, self.bound) = (false, bound))
            }
            Expression::Forall { quantifier, name, range, body, .. } => self.quantified(*quantifier, name, range, body),
            Expression::Name(name) if name == "this" => term(self.account(), Class::Address),
            Expression::Name(name) if name == "$result" || self.is_result(name) => {
                let called = self.position.function().filter(|it| it.outputs.len() == 1).ok_or(HIDDEN)?;
                Expr::of_type("result".to_owned(), &called.outputs[0].ty).ok_or(HIDDEN)
            }
            Expression::Member(base, member) if member == "balance" && self.stored(expression).is_err() => {
                let account = self.term(base)?.code;
                Ok(self.variable("balance", format!("{account}.balance"), Class::Unsigned))
            }
            Expression::Member(base, _) if base.to_string().starts_with("type(") => {
                term(expression.to_string(), Class::Unsigned)
            }
            Expression::Name(_) | Expression::Member(..) | Expression::Index(_) if variable.is_some() => {
                self.read(expression)
            }
            Expression::Name(_) | Expression::Member(..) | Expression::Index(_) if root.is_some() => {
                self.given(expression)
            }
            Expression::Call(callee, arguments) if matches!(callee.name(), Some("$paid" | "$received")) => {
                self.payments(expression, callee.name() == Some("$paid"), arguments)
            }
            Expression::Call(callee, arguments) => {
                match expression.summed().filter(|it| self.root_variable(it).is_some()) {
                    Some(summed) => self.sum(summed),
                    None => self.call(callee, arguments),
                }
            }
            Expression::Unary(..) | Expression::Binary(..) | Expression::Conditional(_) => self.operation(expression),
            _ => Err(HIDDEN),
        }
    }

    /// A value outside of the contract's storage: a parameter, a constant, a local variable, or a field of the block.
    fn given(&mut self, expression: &Expression) -> Result<Expr> {
        let text = expression.to_string();
        if is_clock(&text) && self.writer.may_read_clock {
            return Ok(Expr { code: text, class: Class::Unsigned });
        }
        let Some((operand, word)) = self.broken.operands.iter().find(|(it, _)| it.text == text) else {
            // A public immutable or constant has a getter.
            return if expression.name().is_some() { self.call(expression, &[]) } else { Err(HIDDEN) };
        };
        // The code has computed such a number, and a fix may compute another.
        if self.is_inside() && matches!(operand.class, Class::Unsigned | Class::Signed) {
            return Err(MID_CALL);
        }
        let types = self.writer.types.borrow();
        let known = types
            .known
            .iter()
            .rfind(|known| known.value.as_word() == Some((*word).into()) && known.stands_for(&known.value, &text));
        let known = known.filter(|known| {
            known.text.chars().all(|it| it.is_alphanumeric() || it == '_') && !known.text.starts_with(char::is_numeric)
        });
        let named = known.and_then(|known| Expr::of_type(known.text.clone(), &known.value.sol_type_name()?));
        Ok(named
            .filter(|named| named.class == operand.class)
            .unwrap_or_else(|| self.writer.literal(operand.class, *word)))
    }

    /// `$paid` or `$received`: the total before the last call, and what that call takes from the account or gives to it.
    fn payments(&mut self, total: &Expression, is_paid: bool, arguments: &[Expression]) -> Result<Expr> {
        let text = if self.is_old { format!("old({total})") } else { total.to_string() };
        let (_, word) = self.broken.operands.iter().find(|(it, _)| it.text == text).ok_or(HIDDEN)?;
        let names = arguments
            .iter()
            .enumerate()
            .map(|(at, it)| if at == 0 { Ok(self.term(it)?.code) } else { self.receiver(it) });
        let names = names.collect::<Result<Vec<_>>>()?;
        let addresses =
            names.iter().map(|name| self.writer.address_named(name)).collect::<Option<Vec<_>>>().ok_or(HIDDEN)?;
        let (place, code) = match (&addresses[..], &names[..]) {
            ([account], [name]) => (Place::Ether(*account), format!("{name}.balance")),
            ([account, token], [name, callee]) => {
                let query =
                    Query::new(*token, "balanceOf(address)".to_owned(), vec![Term::Number(account.into_word().into())]);
                let owner = [Expr { code: name.clone(), class: Class::Address }];
                let code = self.writer.read((Some(*token), callee), &query.signature, &owner, Class::Unsigned).code;
                (Place::Getter(query), code)
            }
            _ => return Err(HIDDEN),
        };
        let [before, after] =
            [place.clone().before(), place.after()].map(|term| self.replayed.value(&term).unwrap_or_default());
        let moved = if is_paid { before.saturating_sub(after) } else { after.saturating_sub(before) };
        if self.is_old || moved.is_zero() {
            return Ok(self.writer.literal(Class::Unsigned, *word));
        }
        self.is_old = true;
        let earlier = self.variable("balance", code.clone(), Class::Unsigned).code;
        self.is_old = false;
        let change = if is_paid { format!("{earlier} - {code}") } else { format!("{code} - {earlier}") };
        let start = Some(word.saturating_sub(moved))
            .filter(|start| !start.is_zero())
            .map(|start| format!("{} + ", number(start)));
        Ok(self.declare(
            if is_paid { "paid" } else { "received" },
            &format!("{}{change}", start.unwrap_or_default()),
            Class::Unsigned,
        ))
    }

    fn is_inside(&self) -> bool {
        matches!(self.position, Position::Inside)
    }

    /// The operands of an operation, and their code, in which integers are signed if one of them is.
    pub(super) fn operands(&mut self, expression: &Expression) -> Result<(Vec<Expr>, Vec<String>)> {
        let parts = expression.parts().into_iter().map(|part| self.term(part)).collect::<Result<Vec<_>>>()?;
        let is_signed = is_signed(expression, &parts);
        let codes =
            Vec::from_iter(parts.iter().map(|Expr { code, class }| match is_signed && *class == Class::Unsigned {
                true if code.parse::<U256>().is_err() => format!("int256({code})"),
                _ => code.clone(),
            }));
        Ok((parts, codes))
    }

    fn operation(&mut self, expression: &Expression) -> Result<Expr> {
        let expression = &without_subtraction(expression);
        let (parts, codes) = self.operands(expression)?;
        let is_signed = is_signed(expression, &parts);
        if let Expression::Binary("+", _) = expression
            && let [Ok(left), Ok(right)] = [0, 1].map(|at| bare(&codes[at]).parse::<u64>())
        {
            return Ok(self.writer.literal(Class::Unsigned, U256::from(left) + U256::from(right)));
        }
        let class = match expression {
            _ if expression.comparison().is_some() => Class::Bool,
            Expression::Conditional(_) if !is_signed => parts[1].class,
            _ if is_signed => Class::Signed,
            _ => parts.iter().map(|part| part.class).find(|it| *it != Class::Unsigned).unwrap_or(Class::Unsigned),
        };
        let code = match expression {
            Expression::Binary("==>", _) => format!("(!({}) || ({}))", codes[0], codes[1]),
            Expression::Binary("<=", _) if !is_signed && codes[1] == "0" => format!("{} == 0", codes[0]),
            _ if expression.comparison().is_some() && !is_signed => {
                expression.compose(&Vec::from_iter(codes.iter().map(|code| bare(code))))
            }
            _ => expression.compose(&codes),
        };
        Ok(Expr { code, class })
    }

    fn call(&mut self, callee: &Expression, arguments: &[Expression]) -> Result<Expr> {
        let (harness, own) = (self.replay.harness, callee.name().unwrap_or_default());
        let mut definitions = harness.programs.annotations().all.values().filter_map(|it| match &it.written.kind {
            Kind::Define { name, parameters, body, .. } if name == own => Some((parameters, body)),
            _ => None,
        });
        if let (Some((parameters, body)), None, ..MAX_DEPTH) = (definitions.next(), definitions.next(), self.depth) {
            let passed = |name: &str| arguments.get(parameters.iter().position(|(_, it)| it == name)?).cloned();
            self.depth += 1;
            let Expr { code, class } = self.term(&body.substituted(&passed)).inspect(|_| self.depth -= 1)?;
            return Ok(Expr { code: if code.contains(' ') { format!("({code})") } else { code }, class });
        }
        let values = arguments.iter().map(|argument| self.term(argument)).collect::<Result<Vec<_>>>()?;
        match (Class::of(own), &values[..]) {
            (Some(Class::Address), [only]) if only.class == Class::Address => return Ok(only.clone()),
            (Some(Class::Unsigned), [only])
                if own == "uint256" && only.class == Class::Unsigned && is_typed_value(&arguments[0]) =>
            {
                return Ok(only.clone());
            }
            (Some(class), [only]) => {
                let narrow = format!("{own}({})", only.code);
                let is_narrow = matches!(class, Class::Unsigned | Class::Signed)
                    && own.ends_with(char::is_numeric)
                    && !own.ends_with("256");
                return Ok(Expr {
                    code: if is_narrow { format!("{}({narrow})", type_name(class)) } else { narrow },
                    class,
                });
            }
            (None, [only]) if own == "payable" || harness.build.find_contract("", own).is_some() => {
                return Ok(only.clone());
            }
            _ => {}
        }
        let (account, name, contracts) = match callee {
            Expression::Member(receiver, name) => {
                (self.receiver(receiver)?, name.as_str(), &harness.build.contracts[..])
            }
            _ => (self.account(), own, std::slice::from_ref(harness.build.contract(self.broken.contract))),
        };
        let functions = contracts
            .iter()
            .flat_map(|contract| contract.abi.function(name))
            .flatten()
            .filter(|it| it.inputs.len() == values.len());
        let mut signatures = BTreeSet::from_iter(functions.clone().map(Function::signature)).into_iter();
        let (Some(signature), None) = (signatures.next(), signatures.next()) else { return Err(HIDDEN) };
        let class = functions.filter_map(result_class).next().ok_or(HIDDEN)?;
        let code = self.writer.read((self.writer.address_named(&account), &account), &signature, &values, class).code;
        let noun = name.strip_prefix("get").filter(|noun| noun.starts_with(char::is_uppercase)).unwrap_or(name);
        Ok(self.variable(noun, code, class))
    }

    /// The contract that an annotation calls. If a state variable holds one that the test has a name for, that name.
    fn receiver(&mut self, receiver: &Expression) -> Result<String> {
        let stored = self.state_variable(receiver).filter(|variable| matches!(variable.ty, StorageType::Contract));
        let named = stored.and_then(|variable| {
            let (slot, byte) = start_of(variable);
            let [before, after] = [&self.replay.before, &self.replay.after]
                .map(|state| Address::from_word((state.slot(self.broken.account, slot) >> (8 * byte)).into()));
            self.writer.name(after).filter(|_| before == after && !after.is_zero())
        });
        let named = named.or_else(|| self.immutable(receiver));
        named.map_or_else(|| Ok(self.term(receiver)?.code), Ok)
    }

    /// The test's name for the contract that a public immutable holds.
    fn immutable(&self, variable: &Expression) -> Option<String> {
        let signature = format!("{}()", variable.name().filter(|_| self.state_variable(variable).is_none())?);
        let mut found =
            getters(self.replay.harness, &self.replay.before, std::iter::once(self.broken.account)).into_iter();
        self.writer
            .name(found.find(|(_, getter)| getter.owner == self.broken.account && getter.signature == signature)?.0)
    }

    pub(super) fn has_result(&self, expression: &Expression) -> bool {
        expression.any(&|part| part.name().is_some_and(|name| name == "$result" || self.is_result(name)))
    }

    fn is_result(&self, name: &str) -> bool {
        self.position.function().is_some_and(|called| called.outputs.iter().any(|output| output.name == name))
    }
}

/// Whether an expression has a type of its own, and needs no parentheses.
fn is_typed_value(expression: &Expression) -> bool {
    matches!(expression, Expression::Name(_) | Expression::Member(..) | Expression::Index(_) | Expression::Call(..))
}

/// The name at the start of a chain of members and indices.
fn root(expression: &Expression) -> Option<&str> {
    match expression {
        Expression::Member(..) | Expression::Index(_) => root(expression.parts()[0]),
        _ => expression.name(),
    }
}

/// Whether an operation calculates with signed integers.
fn is_signed(expression: &Expression, operands: &[Expr]) -> bool {
    match expression {
        Expression::Unary("-", _) => true,
        Expression::Binary("**" | "<<" | ">>", _) => false,
        _ => operands.iter().any(|operand| operand.class == Class::Signed),
    }
}
