//! Evaluates the rules of a [`Standard`] on one executed call. A broken rule becomes a [`Law`], which a regression test can assert.

use super::{
    intervention::Intervention::Replace,
    law::Law,
    run::Record,
    runner::Runner,
    term::{Change, Effect, Event, Place, Query, Term},
};
use alloy_primitives::{Address, B256, U256};
use bellwether_source::spec::{Demand, Expression, FunctionRules, Rule, Standard};
use bellwether_world::{
    input::{Transaction, Value},
    world::{STRANGERS_CONTRACT, is_actor, users},
};

/// A call of a function of a standard, and a runner for its getters.
pub(crate) struct Conformance<'a, 'h> {
    runner: &'a mut Runner<'h>,
    standard: &'static Standard,
    function: &'static FunctionRules,
    record: &'a Record,
    /// The digest of the first signature that the call recovers.
    digest: Option<B256>,
    /// Within `with`, the digest of the original call.
    original_digest: Option<B256>,
    /// The variable of `forall`.
    index: Option<(String, usize)>,
    is_old: bool,
    /// Whether a demand on a successful call was evaluated and met.
    pub(crate) has_held: bool,
}

impl<'a, 'h> Conformance<'a, 'h> {
    pub(crate) fn new(
        runner: &'a mut Runner<'h>,
        (standard, function): (&'static Standard, &'static FunctionRules),
        record: &'a Record,
        digest: Option<B256>,
    ) -> Self {
        Self {
            runner,
            standard,
            function,
            record,
            digest,
            original_digest: None,
            index: None,
            is_old: false,
            has_held: false,
        }
    }

    /// The first rule that the call breaks, with its law and how it is broken. A rule whose getter fails is skipped.
    pub(crate) fn broken(&mut self) -> Option<(&'static Rule, Law, String)> {
        self.function.rules.iter().find_map(|rule| {
            let law = match (&rule.demand, self.record.succeeded()) {
                (Demand::IfSucceeds(condition), true) => self.counterexample(condition)?,
                (Demand::SucceedsIf(condition), false) => self.holds(condition)?.then_some(Law::succeeds())?,
                (Demand::Hook(hook), false) => Law::succeeds().given(Change::Hook(self.event(hook)?)),
                _ => return None,
            };
            let breach = law.breach(self.runner, self.record)?;
            let in_full = rule.in_full.as_ref().and_then(|condition| self.comparison(condition));
            let law = in_full.filter(|law| law.breach(self.runner, self.record).is_some()).unwrap_or(law);
            Some((rule, law, breach))
        })
    }

    fn in_old_state<T>(&mut self, read: impl FnOnce(&mut Self) -> T) -> T {
        let was_old = std::mem::replace(&mut self.is_old, true);
        let result = read(self);
        self.is_old = was_old;
        result
    }

    /// The call with the arguments assigned by `name == value && …`. Arrays are filled with the value, and unknown
    /// names are ignored.
    pub(crate) fn assigned(&mut self, assignments: &Expression) -> Option<Transaction> {
        let mut call = self.record.transaction.clone();
        for (_, assignment) in assignments.clauses() {
            let (_, [name, value]) = assignment.comparison()?;
            let Some(at) = self.position(name) else { continue };
            match (&mut call.arguments[at], self.number(value)?) {
                (Value::Uint(number, _), value) => *number = value,
                (Value::Address(account), value) => *account = Address::from_word(value.into()),
                (Value::Array(items), value) => items.fill(Value::Uint(value, 256)),
                (Value::Bytes(bytes), value) => *bytes = value.to_be_bytes_trimmed_vec(),
                _ => return None,
            }
        }
        Some(call)
    }

    /// The law for the first part of a condition that is false.
    fn counterexample(&mut self, condition: &Expression) -> Option<Law> {
        match condition {
            Expression::Binary("==>", sides) => self.holds(&sides[0])?.then(|| self.counterexample(&sides[1]))?,
            Expression::Binary("&&", sides) => sides.iter().find_map(|side| self.counterexample(side)),
            Expression::Conditional(parts) => {
                let chosen = self.chosen(parts)?;
                self.counterexample(chosen)
            }
            Expression::Forall { name, range, body, .. } => (0..self.list(&range[0])?.len()).find_map(|at| {
                self.index = Some((name.clone(), at));
                self.counterexample(body)
            }),
            Expression::Call(callee, getter) if callee.name() == Some("answers") => {
                let Term::Read(Place::Getter(query), 0) = self.term(&getter[0])? else { return None };
                let token = self.runner.harness.calls.instance(self.record.transaction.call.target);
                token.interface.by_signature(&query.signature)?;
                let law = Law::always(Effect::Answer(query));
                law.breach(self.runner, self.record).map(|_| law)
            }
            _ if self.holds(condition)? => {
                self.has_held = true;
                None
            }
            Expression::Call(callee, event) if callee.name() == Some("emits") => {
                self.event(&event[0]).map(|event| Law::always(Effect::Event(event)))
            }
            // If the condition is about the arguments alone, the call must not succeed.
            _ => self.comparison(condition).or(Some(Law::reverts())),
        }
    }

    fn comparison(&mut self, condition: &Expression) -> Option<Law> {
        let (operator, [left, right]) = condition.comparison()?;
        let (left, right) = (self.term(left)?, self.term(right)?);
        match operator {
            _ if [&left, &right].iter().all(|it| matches!(it, Term::Number(_) | Term::Account(_))) => None,
            "==" => Some(Law::equal(left, right)),
            "<=" => Some(Law::at_most(left, right)),
            ">=" => Some(Law::at_most(right, left)),
            "<" => Some(Law::at_most(left.plus(1), right)),
            ">" => Some(Law::at_most(right.plus(1), left)),
            _ => None,
        }
    }

    fn holds(&mut self, condition: &Expression) -> Option<bool> {
        Some(!self.number(condition)?.is_zero())
    }

    fn number(&mut self, expression: &Expression) -> Option<U256> {
        self.term(expression)?.value(self.runner, self.record)
    }

    fn account(&mut self, expression: &Expression) -> Option<Address> {
        Some(Address::from_word(self.number(expression)?.into()))
    }

    fn chosen<'e>(&mut self, [condition, then, otherwise]: &'e [Expression; 3]) -> Option<&'e Expression> {
        Some(if self.holds(condition)? { then } else { otherwise })
    }

    fn position(&self, parameter: &Expression) -> Option<usize> {
        let at = self.function.parameters.iter().position(|it| Some(it.as_str()) == parameter.name())?;
        let Some(mut types) = self.function.wildcard() else { return Some(at) };
        let is_address = types.nth(at)? == "address";
        let fits = |it: &Value| if is_address { matches!(it, Value::Address(_)) } else { it.as_uint().is_some() };
        self.record.transaction.arguments.iter().position(fits)
    }

    fn list(&self, parameter: &Expression) -> Option<Vec<U256>> {
        let items = self.record.transaction.arguments[self.position(parameter)?].as_array()?;
        items.iter().map(|item| Some(item.as_uint()?.0)).collect()
    }

    /// Getters and their sums stay symbolic, and all else is computed.
    fn term(&mut self, expression: &Expression) -> Option<Term> {
        match expression {
            Expression::Literal(text) => text.parse().ok().map(Term::Number),
            Expression::Name(name) => {
                match self.position(expression).map(|at| &self.record.transaction.arguments[at]) {
                    Some(Value::Address(account)) => Some(Term::Account(*account)),
                    Some(value) => Some(Term::Number(value.as_word()?.into())),
                    None => self.variable(name),
                }
            }
            Expression::Member(base, member) => match (base.name()?, member.as_str()) {
                ("msg", "sender") => Some(Term::Account(self.record.transaction.sender)),
                ("block", "timestamp") => Some(Term::Number(U256::from(self.record.after.moment().timestamp))),
                (_, "length") => Some(Term::Number(U256::from(self.list(base)?.len()))),
                _ => None,
            },
            Expression::Index(parts) => {
                let at = usize::try_from(self.number(&parts[1])?).ok()?;
                self.list(&parts[0])?.get(at).copied().map(Term::Number)
            }
            Expression::Old(inner) => self.in_old_state(|it| it.term(inner)),
            Expression::Conditional(parts) => {
                let chosen = self.chosen(parts)?;
                self.term(chosen)
            }
            Expression::Tuple(parts) => self.term(parts.first()?),
            Expression::Unary("!", operand) => Some(truth(!self.holds(operand)?)),
            Expression::Binary(operator, sides) => self.binary(operator, sides),
            Expression::Call(callee, arguments) => self.call(callee, arguments),
            Expression::Slice { .. } | Expression::Unary(..) | Expression::Let { .. } | Expression::Forall { .. } => {
                None
            }
        }
    }

    /// The instance that is called.
    fn token(&self) -> Address {
        let call = &self.record.transaction;
        call.at.unwrap_or(self.runner.harness.calls.instance(call.call.target).address)
    }

    fn variable(&self, name: &str) -> Option<Term> {
        let succeeds = self.record.succeeded();
        Some(match name {
            "this" => Term::Account(self.token()),
            "$non_receiver" => Term::Account(STRANGERS_CONTRACT),
            "$result" => Term::Returned,
            "$succeeds" => truth(succeeds),
            "$returns_false" => truth(succeeds && self.record.outcome.output[..] == [0; 32]),
            "$same_digest" => truth(succeeds && self.digest.is_some() && self.digest == self.original_digest),
            _ => Term::Number(U256::from(self.index.as_ref().filter(|(bound, _)| bound == name)?.1)),
        })
    }

    fn binary(&mut self, operator: &str, [left, right]: &[Expression; 2]) -> Option<Term> {
        Some(match operator {
            "+" => Term::Sum(vec![self.term(left)?, self.term(right)?]),
            "-" => Term::Number(self.number(left)?.checked_sub(self.number(right)?)?),
            "**" => Term::Number(self.number(left)?.checked_pow(self.number(right)?)?),
            "&&" => truth(self.holds(left)? && self.holds(right)?),
            "||" => truth(self.holds(left)? || self.holds(right)?),
            _ => {
                let order = self.number(left)?.cmp(&self.number(right)?);
                truth(match operator {
                    "==" => order.is_eq(),
                    "!=" => order.is_ne(),
                    "<" => order.is_lt(),
                    "<=" => order.is_le(),
                    ">" => order.is_gt(),
                    ">=" => order.is_ge(),
                    _ => return None,
                })
            }
        })
    }

    fn call(&mut self, callee: &Expression, arguments: &[Expression]) -> Option<Term> {
        let total = |numbers: Vec<U256>| numbers.into_iter().try_fold(U256::ZERO, U256::checked_add).map(Term::Number);
        match (callee.name(), arguments) {
            (Some("is_actor"), [account]) => Some(truth(is_actor(self.account(account)?))),
            (Some("is_user"), [account]) => self.account(account).map(|it| truth(users().any(|user| user == it))),
            (Some("has_code"), [account]) => {
                let state = if self.is_old { &self.record.before } else { &self.record.after };
                Some(truth(state.has_code(self.account(account)?)))
            }
            (Some("exists"), [getter]) => Some(truth(self.holds(getter) == Some(true))),
            (Some("sum"), [list]) => total(self.list(list)?),
            (Some("sum_where"), [list, keys, key]) => {
                let (key, pairs) = (self.number(key)?, self.list(list)?.into_iter().zip(self.list(keys)?));
                total(pairs.filter(|(_, it)| *it == key).map(|(number, _)| number).collect())
            }
            (Some("logged"), [event]) => Some(truth(self.event(event)?.is_in(&self.record.outcome.logs))),
            (Some("argument"), [event, at]) => {
                let (event, at) = (self.event(event)?, self.number(at)?.saturating_to());
                event.argument(self.record, self.token(), at).map(Term::Number)
            }
            (Some("emits"), [event]) => {
                let event = self.event(event)?;
                let mut declared = self.runner.harness.compiled().abi.events();
                Some(truth(
                    event.is_in(&self.record.outcome.logs) || !declared.any(|it| it.signature() == event.signature),
                ))
            }
            (Some("with"), [assignments, condition]) => self.with(assignments, condition).map(truth),
            _ => self.getter(callee, arguments),
        }
    }

    /// A getter of the token, or with `account.name(…)` of another contract.
    fn getter(&mut self, callee: &Expression, arguments: &[Expression]) -> Option<Term> {
        let (contract, name) = match callee {
            Expression::Member(account, name) => (self.account(account)?, name.as_str()),
            _ => (self.token(), callee.name()?),
        };
        let signature = self.standard.getter(name)?;
        let mut terms = Vec::new();
        for (argument, ty) in arguments.iter().zip(signature.split(['(', ',', ')']).skip(1)) {
            terms.push(match self.term(argument)? {
                Term::Number(word) if ty == "address" && !word.is_zero() => {
                    Term::Account(Address::from_word(word.into()))
                }
                term => term,
            });
        }
        let query = Query::new(contract, signature, terms);
        Some(if self.is_old { Term::before(query) } else { Term::after(query) })
    }

    fn event(&mut self, event: &Expression) -> Option<Event> {
        let Expression::Call(name, arguments) = event else { return None };
        let signature = self.standard.event(name.name()?)?;
        let types = signature.split(['(', ',']).skip(1);
        let word = |(it, ty): (_, &str)| match ty.trim_end_matches(')') {
            "address" => self.account(it).map(Term::Account),
            "uint256[]" => self.list(it).map(Term::List),
            "bytes" => match self.position(it).map(|at| &self.record.transaction.arguments[at]) {
                Some(Value::Bytes(bytes)) => Some(Term::Bytes(bytes.clone())),
                _ => Some(Term::Bytes(Vec::new())),
            },
            _ => self.number(it).map(Term::Number),
        };
        Some(Event { signature, arguments: arguments.iter().zip(types).map(word).collect::<Option<_>>()? })
    }

    /// Whether a condition holds of the same call with other arguments.
    fn with(&mut self, assignments: &Expression, condition: &Expression) -> Option<bool> {
        let changed = Replace(0, vec![self.assigned(assignments)?]);
        let run = self.runner.run(&self.record.scenario().with(&self.runner.harness.calls, &[changed]))?;
        let digest = self.runner.last_digest();
        let other = Conformance::new(self.runner, (self.standard, self.function), run.last(), digest);
        Conformance { original_digest: self.digest, ..other }.holds(condition)
    }
}

fn truth(holds: bool) -> Term {
    Term::Number(U256::from(holds))
}
