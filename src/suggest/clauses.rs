//! The candidate [`Clause`]s of a function's postcondition: agreement with quote views, requirements, storage writes
//! and payments.

use super::{
    facts::{Claim, Fact, Member, RESULT, facts, negated},
    terms::{Sort, Terms, is_number, is_private},
    trial::{Place, Tried},
};
use crate::{
    code::{Layout, StorageType as Type},
    compile::{Build, ContractId, SourceRange},
    spec::Expression,
    syntax::Definition,
};
use alloy_json_abi::{Function, StateMutability};

/// The most clauses that are tried for one function. Heuristic: each is compiled three times.
const MAX_TRIED: usize = 32;
/// The longest clause. Heuristic, for readability.
const MAX_LENGTH: usize = 140;

#[derive(Debug, Clone)]
pub(super) struct Clause {
    pub(super) function: Place,
    /// The grouping key. Among a function's clauses with the same subject, the first that holds replaces the others.
    pub(super) subject: String,
    /// The statement that the clause describes; `None` for a quote.
    pub(super) statement: Option<SourceRange>,
    antecedents: Vec<Expression>,
    condition: Expression,
    /// The clause is trivial unless this amount exceeds 1.
    amount: Option<Expression>,
}

impl Clause {
    pub(super) fn expression(&self) -> Expression {
        let antecedent = self.antecedents.iter().cloned().reduce(|all, next| binary(all, "&&", next));
        antecedent.into_iter().fold(self.condition.clone(), |condition, it| binary(it, "==>", condition))
    }

    /// A probe that counts the calls that break the clause. Unlike the clause itself, the probe causes no finding that
    /// needs shrinking.
    pub(super) fn refutation(&self) -> Tried {
        self.probe(negated(&self.condition))
    }

    /// A probe that counts the calls in which the clause holds non-trivially.
    pub(super) fn support(&self) -> Tried {
        let is_real = self.amount.iter().map(|it| binary(it.clone(), ">", text("1")));
        self.probe(is_real.fold(self.condition.clone(), |all, next| binary(all, "&&", next)))
    }

    fn probe(&self, last: Expression) -> Tried {
        let all = self.antecedents.iter().cloned().rfold(last, |all, it| binary(it, "&&", all));
        Tried::probe(&self.function, &format!("({all})"))
    }
}

fn binary(left: Expression, operator: &'static str, right: Expression) -> Expression {
    Expression::Binary(operator, [left, right].into())
}

/// Text that needs no parentheses.
fn text(text: &str) -> Expression {
    Expression::Literal(text.to_owned())
}

fn old(expression: &Expression) -> Expression {
    Expression::Old(expression.clone().into())
}

/// The clauses of the state-changing functions in the project's own code, and the facts behind them.
pub(super) fn clauses(build: &Build, id: ContractId, terms: &Terms) -> (Vec<Clause>, Vec<Fact>) {
    let contract = build.contract(id);
    let members = Vec::from_iter(terms.bases.iter().rev().flat_map(|range| Member::all_of(build, *range)));
    let (mut clauses, mut all_facts) = (Vec::new(), Vec::new());
    for abi in contract.abi.functions().filter(|it| changes_state(it)) {
        let is_it = |it: &&Member| {
            let node = build.source(it.range.0).ast.function_at(it.range.1);
            node.is_some_and(|node| node.selector == Some(abi.selector().0))
        };
        let Some(member) = members.iter().find(is_it).filter(|it| !build.source(it.range.0).foreign) else { continue };
        let Some(place) = Place::of(build, member.range) else { continue };
        let facts = facts(&members, member);
        let mut writer = Writer { build, layout: &terms.layout, members: &members, abi, place, all: Vec::new() };
        writer.quotes(terms);
        facts.iter().for_each(|fact| writer.fact(fact, &facts, terms));
        clauses.extend(writer.all.into_iter().take(MAX_TRIED));
        all_facts.extend(facts);
    }
    (clauses, all_facts)
}

fn changes_state(function: &Function) -> bool {
    matches!(function.state_mutability, StateMutability::NonPayable | StateMutability::Payable)
}

struct Writer<'a> {
    build: &'a Build,
    layout: &'a Layout,
    members: &'a [Member],
    abi: &'a Function,
    place: Place,
    all: Vec<Clause>,
}

impl Writer<'_> {
    fn add(
        &mut self,
        subject: String,
        fact: Option<&Fact>,
        guards: &[Expression],
        condition: Expression,
    ) -> Option<&mut Clause> {
        let path = fact.into_iter().flat_map(|it| &it.path).filter_map(|it| self.before(it));
        let mut antecedents = Vec::from_iter(path.chain(guards.iter().cloned()));
        antecedents.dedup();
        let (function, statement) = (self.place.clone(), fact.map(|it| it.statement));
        let clause = Clause { function, subject, statement, antecedents, condition, amount: None };
        let whole = clause.expression();
        (whole.to_string().len() <= MAX_LENGTH && self.all.iter().all(|it| it.expression() != whole)).then_some(())?;
        self.all.push(clause);
        self.all.last_mut()
    }

    fn quotes(&mut self, terms: &Terms) {
        let place = self.place.clone();
        for quote in terms.quotes.iter().filter(|it| it.action == place) {
            let added = self.add(RESULT.to_owned(), None, &[], binary(text(RESULT), "==", old(&text(&quote.call))));
            added.into_iter().for_each(|it| it.amount = Some(text(RESULT)));
        }
    }

    fn fact(&mut self, fact: &Fact, all: &[Fact], terms: &Terms) {
        match &fact.claim {
            Claim::Requires(condition) => {
                for condition in Vec::from_iter(condition.clauses().iter().filter_map(|(_, it)| self.before(it))) {
                    self.add(condition.to_string(), Some(fact), &[], condition);
                }
            }
            Claim::Writes(target, operator, value) => {
                let value = value.as_ref().and_then(|it| self.before(it));
                // Two writes to one mapping may alias, so restrict the clause to distinct keys.
                let apart = Vec::from_iter(all.iter().filter_map(|other| match &other.claim {
                    Claim::Writes(other, ..) => self.before(&distinction(target, other)?),
                    _ => None,
                }));
                for condition in self.effects(target, operator, value) {
                    self.add(target.to_string(), Some(fact), &apart, condition);
                }
            }
            Claim::Calls => self.payments(fact, terms),
        }
    }

    /// Candidate postconditions for a write's target, strongest first.
    fn effects(&self, target: &Expression, operator: &'static str, value: Option<Expression>) -> Vec<Expression> {
        let is_unsigned = match self.before(target).and(self.type_of(target)) {
            Some(Type::Value(name, _)) => name.starts_with("uint"),
            Some(Type::Contract | Type::Enum(_)) => false,
            _ => return Vec::new(),
        };
        let equals = |value| binary(target.clone(), "==", value);
        let moves = |operator, amount| equals(binary(old(target), operator, amount));
        match (operator, value) {
            ("=", Some(value)) if value == text("0") && !is_unsigned => Vec::new(),
            ("=", Some(value)) => vec![equals(value)],
            (_, Some(value)) => vec![moves(operator, value)],
            _ if !is_unsigned => Vec::new(),
            ("=", None) => self.amounts().flat_map(|it| [moves("+", it.clone()), moves("-", it)]).collect(),
            (_, None) => {
                let direction = binary(target.clone(), if operator == "+" { ">=" } else { "<=" }, old(target));
                self.amounts().map(|it| moves(operator, it)).chain([direction]).collect()
            }
        }
    }

    /// A call that names a token may move an amount of it, and any call may pay ether.
    fn payments(&mut self, fact: &Fact, terms: &Terms) {
        let (source, span) = fact.statement;
        let words = Vec::from_iter(Definition::at(&self.build.source(source).text, span).words());
        for asset in terms.of_sorts(&[Sort::Asset]) {
            let operators: &[_] = match asset.text.trim_start_matches("this.").split(['.', '(']).next() {
                _ if asset.is_ether() => &["-"],
                Some(token) if words.contains(&token) => &["+", "-"],
                _ => &[],
            };
            for (amount, operator) in
                Vec::from_iter(self.amounts().flat_map(|it| operators.iter().map(move |op| (it.clone(), op))))
            {
                let held = text(&asset.text);
                let condition = binary(held.clone(), "==", binary(old(&held), operator, amount.clone()));
                self.add(asset.text.clone(), Some(fact), &[], condition)
                    .into_iter()
                    .for_each(|it| it.amount = Some(amount.clone()));
            }
        }
    }

    fn amounts(&self) -> impl Iterator<Item = Expression> {
        let parameters = self.abi.inputs.iter().filter(|it| is_number(it) && !it.name.is_empty());
        let result = matches!(&self.abi.outputs[..], [only] if is_number(only)).then_some(RESULT);
        let value = (self.abi.state_mutability == StateMutability::Payable).then_some("msg.value");
        parameters.map(|it| it.name.as_str()).chain(result).chain(value).map(text)
    }

    fn type_of(&self, target: &Expression) -> Option<Type> {
        match target {
            Expression::Name(name) => Some(self.layout.fields.iter().find(|it| it.name == *name)?.ty.clone()),
            Expression::Index(parts) => match self.type_of(&parts[0])? {
                Type::Mapping(_, item) | Type::Array(item, _) => Some(*item),
                _ => None,
            },
            Expression::Member(base, name) => match self.type_of(base)? {
                Type::Struct(of) => Some(self.layout.structs.get(&of)?.iter().find(|it| it.name == *name)?.ty.clone()),
                Type::Array(..) => Some(Type::Value("uint256".to_owned(), 32)),
                _ => None,
            },
            _ => None,
        }
    }

    /// The value of an expression before the call. `None` if an annotation of the function cannot evaluate it.
    fn before(&self, expression: &Expression) -> Option<Expression> {
        if expression.any(&|it| self.is_forbidden(it)) {
            return None;
        }
        self.with_old(expression)
    }

    /// Wraps the parts that read state in `old(…)`. `None` if one of them depends on the result.
    fn with_old(&self, expression: &Expression) -> Option<Expression> {
        let reads_state = |it: &Expression| match it {
            Expression::Name(name) => self.layout.fields.iter().any(|field| field.name == *name),
            Expression::Member(_, name) => name == "balance",
            Expression::Call(callee, _) => !callee.is_conversion(),
            _ => false,
        };
        Some(match expression {
            _ if !expression.any(&reads_state) => expression.clone(),
            Expression::Binary(operator, sides) => {
                binary(self.with_old(&sides[0])?, operator, self.with_old(&sides[1])?)
            }
            Expression::Unary(operator, operand) => Expression::Unary(operator, self.with_old(operand)?.into()),
            _ if expression.any(&|it| it.name() == Some(RESULT)) => return None,
            _ => old(expression),
        })
    }

    /// Whether an expression is another contract's private variable, or may call a state-changing function.
    fn is_forbidden(&self, expression: &Expression) -> bool {
        let is_hidden = |(source, span): SourceRange| {
            let file = self.build.source(source);
            let is_own = file.ast.contract_at(span).is_some_and(|it| it.name == self.place.contract);
            !is_own && is_private(self.build, (source, span))
        };
        match expression {
            Expression::Name(name) => {
                self.layout.fields.iter().any(|it| it.name == *name && it.declaration.is_some_and(is_hidden))
            }
            Expression::Call(callee, _) => match &**callee {
                Expression::Member(_, name) => {
                    let declared = self.build.contracts.iter().filter_map(|it| it.abi.function(name));
                    matches!(name.as_str(), "call" | "delegatecall" | "send") || declared.flatten().any(changes_state)
                }
                _ => self
                    .members
                    .iter()
                    .any(|it| Some(it.name()) == callee.name() && (it.changes_state() || is_hidden(it.range))),
            },
            _ => false,
        }
    }
}

/// The condition under which two targets that differ in one key do not alias.
fn distinction(one: &Expression, other: &Expression) -> Option<Expression> {
    match (one, other) {
        (Expression::Index(one), Expression::Index(other)) if one[1] == other[1] => distinction(&one[0], &other[0]),
        (Expression::Index(one), Expression::Index(other)) if one[0] == other[0] => {
            Some(binary(one[1].clone(), "!=", other[1].clone()))
        }
        (Expression::Member(one, name), Expression::Member(other, same)) if name == same => distinction(one, other),
        _ => None,
    }
}
