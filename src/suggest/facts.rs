//! The [`Fact`]s of a function: what its statements require and write, in terms of its parameters and the state. Modifiers and
//! internal calls are followed, and local variables are replaced by their values. A fact is a guess until it has been fuzzed.

use crate::{
    compile::{Build, SourceRange, Span},
    spec::{Expression, parse_expression},
    syntax::{NodeKind, tokens::tokens},
};
use solang_parser::pt::{self, CodeLocation, Statement};
use std::collections::BTreeMap;

/// The prefix that wraps a definition in a contract, so that it parses alone.
const WRAPPER: &str = "contract C {";
/// The longest statement, in tokens, and the most nested braces that are parsed. They bound the depth of the parser's tree.
const MAX_TOKENS: usize = 300;
const MAX_BRACES: usize = 16;
/// The most calls that are followed from one function. Heuristic.
const MAX_CALLS: usize = 32;
/// The longest text that replaces a local variable. Heuristic, for readability.
const MAX_VALUE: usize = 80;
pub(super) const RESULT: &str = "$result";

#[derive(Debug)]
pub(super) struct Fact {
    pub(super) statement: SourceRange,
    /// The known conditions under which the statement runs.
    pub(super) path: Vec<Expression>,
    pub(super) claim: Claim,
}

#[derive(Debug, PartialEq)]
pub(super) enum Claim {
    Requires(Expression),
    /// The target, the operator (`=`, `+` or `-`), and the value if it is known.
    Writes(Expression, &'static str, Option<Expression>),
    /// A statement that only makes a call.
    Calls,
}

/// A function or modifier.
#[derive(Debug)]
pub(super) struct Member {
    pub(super) range: SourceRange,
    text: String,
    definition: pt::FunctionDefinition,
}

impl Member {
    /// The members of a contract that can be parsed.
    pub(super) fn all_of(build: &Build, (source, contract): SourceRange) -> impl Iterator<Item = Self> {
        let file = build.source(source);
        let nodes = file.ast.nodes.iter().filter(|it| matches!(it.kind, NodeKind::Function | NodeKind::Modifier));
        nodes
            .filter(move |node| contract.contains(node.span))
            .filter_map(move |node| Self::parse((source, node.span), node.span.text(&file.text)))
    }

    fn parse(range: SourceRange, text: &str) -> Option<Self> {
        let words = tokens(text);
        let is_small = words.split(|it| it.text == ";").all(|it| it.len() <= MAX_TOKENS);
        (is_small && words.iter().all(|it| it.depth <= MAX_BRACES)).then_some(())?;
        let text = format!("{WRAPPER}{text}}}");
        let pt::SourceUnitPart::ContractDefinition(mut wrapper) = solang_parser::parse(&text, 0).ok()?.0.0.pop()?
        else {
            return None;
        };
        let pt::ContractPart::FunctionDefinition(definition) = wrapper.parts.pop()? else { return None };
        definition.body.is_some().then_some(Self { range, text, definition: *definition })
    }

    pub(super) fn name(&self) -> &str {
        self.definition.name.as_ref().map_or("", |it| &it.name)
    }

    pub(super) fn changes_state(&self) -> bool {
        use pt::{FunctionAttribute::Mutability, Mutability::Payable};
        !self.definition.attributes.iter().any(|it| matches!(it, Mutability(kind) if !matches!(kind, Payable(_))))
    }

    fn expression(&self, of: &pt::Expression) -> Option<Expression> {
        let pt::Loc::File(_, start, end) = whole(of) else { return None };
        parse_expression(self.text.get(start..end)?).ok()
    }

    /// The variable that the function returns, if any.
    fn result(&self) -> Option<&str> {
        let [only] = &self.definition.returns[..] else { return None };
        let last = match &self.definition.body {
            Some(Statement::Block { statements, .. }) => statements.last(),
            _ => None,
        };
        match last {
            Some(Statement::Return(_, Some(pt::Expression::Variable(variable)))) => Some(variable.name.as_str())
                .filter(|name| self.definition.params.iter().all(|it| parameter_name(it) != Some(name))),
            _ => parameter_name(only),
        }
    }
}

/// The range of an expression including its parentheses, which the parser's range omits.
fn whole(expression: &pt::Expression) -> pt::Loc {
    if let pt::Expression::Parenthesis(place, _) = expression { *place } else { expression.loc() }
}

fn parameter_name((_, parameter): &(pt::Loc, Option<pt::Parameter>)) -> Option<&str> {
    Some(&parameter.as_ref()?.name.as_ref()?.name)
}

/// The facts of a function. `members` are those of its contract and the bases, the most derived first.
pub(super) fn facts(members: &[Member], function: &Member) -> Vec<Fact> {
    let mut walk = Walk { members, facts: Vec::new(), path: Vec::new(), calls: 0 };
    let values = function.result().map(|name| (name, Some(Expression::Name(RESULT.to_owned()))));
    walk.member(&mut Frame { member: function, values: values.into_iter().collect() });
    walk.facts
}

#[derive(Clone)]
struct Frame<'a> {
    member: &'a Member,
    /// The local variables, with their values where those are known.
    values: BTreeMap<&'a str, Option<Expression>>,
}

impl<'a> Frame<'a> {
    fn value(&self, of: &pt::Expression) -> Option<Expression> {
        let written = self.member.expression(of)?;
        let is_unknown = |it: &Expression| it.name().is_some_and(|name| self.values.get(name) == Some(&None));
        (!written.any(&is_unknown)).then(|| written.substituted(&|name| self.values.get(name)?.clone()))
    }

    /// Sets a local variable's value. The return variable stays bound to `$result`.
    fn bind(&mut self, name: &'a str, value: Option<Expression>) {
        let known = self.values.entry(name).or_default();
        if known.as_ref().and_then(Expression::name) != Some(RESULT) {
            *known = value.filter(|it| it.to_string().len() <= MAX_VALUE);
        }
    }
}

struct Walk<'a> {
    members: &'a [Member],
    facts: Vec<Fact>,
    path: Vec<Expression>,
    calls: usize,
}

impl<'a> Walk<'a> {
    fn member(&mut self, frame: &mut Frame<'a>) {
        let (definition, depth) = (&frame.member.definition, self.path.len());
        definition.returns.iter().filter_map(parameter_name).for_each(|name| frame.bind(name, None));
        for attribute in &definition.attributes {
            if let pt::FunctionAttribute::BaseOrModifier(_, modifier) = attribute {
                self.call(frame, &modifier.name.to_string(), modifier.args.as_deref().unwrap_or_default());
            }
        }
        definition.body.iter().for_each(|body| self.statement(frame, body));
        self.path.truncate(depth);
    }

    fn call(&mut self, caller: &Frame<'a>, name: &str, arguments: &[pt::Expression]) {
        let is_it = |it: &&Member| {
            it.name() == name && it.definition.params.len() == arguments.len() && it.range != caller.member.range
        };
        let Some(member) = self.members.iter().find(is_it).filter(|_| self.calls < MAX_CALLS) else { return };
        self.calls += 1;
        let passed = member.definition.params.iter().zip(arguments);
        let values = passed.filter_map(|(parameter, it)| Some((parameter_name(parameter)?, caller.value(it))));
        self.member(&mut Frame { member, values: values.collect() });
    }

    fn record(&mut self, frame: &Frame<'a>, at: pt::Loc, claim: Option<Claim>) {
        let (pt::Loc::File(_, start, end), Some(claim)) = (at, claim) else { return };
        let (source, span) = frame.member.range;
        let [start, end] = [start, end].map(|it| span.start + (it - WRAPPER.len()) as u32);
        self.facts.push(Fact { statement: (source, Span::new(start, end)), path: self.path.clone(), claim });
    }

    fn statement(&mut self, frame: &mut Frame<'a>, statement: &'a Statement) {
        match statement {
            Statement::Block { statements, .. } => statements.iter().for_each(|it| self.statement(frame, it)),
            Statement::If(_, condition, then, otherwise) => {
                let holds = frame.value(condition);
                let fails = holds.as_ref().map(negated);
                if reverts(then) {
                    self.record(frame, whole(condition), fails.map(Claim::Requires));
                    return otherwise.iter().for_each(|it| self.statement(frame, it));
                }
                let before = frame.clone();
                for (condition, branch) in [(holds, Some(then)), (fails.clone(), otherwise.as_ref())] {
                    let (mut inner, depth) = (before.clone(), self.path.len());
                    self.path.extend(condition);
                    branch.into_iter().for_each(|it| self.statement(&mut inner, it));
                    self.path.truncate(depth);
                    let changed = before.values.keys().filter(|name| inner.values[*name] != before.values[*name]);
                    changed.for_each(|name| frame.bind(name, None));
                }
                self.path.extend(fails.filter(|_| matches!(last(then), Statement::Return(..))));
            }
            Statement::VariableDefinition(_, variable, value) => {
                value.iter().for_each(|it| self.follow(frame, it));
                let value = value.as_ref().and_then(|it| frame.value(it));
                variable.name.iter().for_each(|it| frame.bind(&it.name, value.clone()));
            }
            Statement::Return(_, Some(value)) => self.follow(frame, value),
            Statement::Expression(_, expression) => self.expression(frame, expression),
            _ => {}
        }
    }

    /// Follows an expression if it calls an internal function.
    fn follow(&mut self, frame: &Frame<'a>, expression: &pt::Expression) {
        let pt::Expression::FunctionCall(_, callee, arguments) = expression else { return };
        match &**callee {
            pt::Expression::Variable(function) => self.call(frame, &function.name, arguments),
            pt::Expression::MemberAccess(_, base, function) if base.to_string() == "super" => {
                self.call(frame, &function.name, arguments)
            }
            _ => {}
        }
    }

    fn expression(&mut self, frame: &mut Frame<'a>, expression: &'a pt::Expression) {
        use pt::Expression::*;
        let (at, one) = (expression.loc(), || Some(Expression::Literal("1".to_owned())));
        let (target, operator, value) = match expression {
            Assign(_, target, value) | AssignAdd(_, target, value) | AssignSubtract(_, target, value) => {
                self.follow(frame, value);
                let operator = match expression {
                    AssignAdd(..) => "+",
                    AssignSubtract(..) => "-",
                    _ => "=",
                };
                (target, operator, frame.value(value))
            }
            PreIncrement(_, target) | PostIncrement(_, target) => (target, "+", one()),
            PreDecrement(_, target) | PostDecrement(_, target) => (target, "-", one()),
            Delete(_, target) => (target, "=", Some(Expression::Literal("0".to_owned()))),
            FunctionCall(_, callee, arguments) => {
                let claim = match &**callee {
                    Variable(it) if it.name == "require" => {
                        arguments.first().and_then(|it| frame.value(it)).map(Claim::Requires)
                    }
                    MemberAccess(_, list, it) if matches!(it.name.as_str(), "push" | "pop") => {
                        let length = frame.value(list).map(|it| Expression::Member(it.into(), "length".to_owned()));
                        length.map(|length| Claim::Writes(length, if it.name == "push" { "+" } else { "-" }, one()))
                    }
                    _ => Some(Claim::Calls),
                };
                self.record(frame, at, claim);
                return self.follow(frame, expression);
            }
            _ => return,
        };
        match &**target {
            Variable(local) if frame.values.contains_key(local.name.as_str()) => {
                frame.bind(&local.name, value.filter(|_| operator == "="))
            }
            List(_, parts) => {
                let names = parts.iter().filter_map(|part| match (parameter_name(part), &part.1.as_ref()?.ty) {
                    (None, Variable(variable)) => Some(variable.name.as_str()),
                    (name, _) => name,
                });
                names.for_each(|name| frame.bind(name, None));
                self.record(frame, at, Some(Claim::Calls));
            }
            _ => self.record(frame, at, frame.value(target).map(|target| Claim::Writes(target, operator, value))),
        }
    }
}

fn last(statement: &Statement) -> &Statement {
    match statement {
        Statement::Block { statements, .. } => statements.last().map_or(statement, last),
        _ => statement,
    }
}

fn reverts(statement: &Statement) -> bool {
    matches!(last(statement), Statement::Revert(..) | Statement::RevertNamedArgs(..))
}

/// The opposite of a condition, without `!` where a comparison can say it.
pub(super) fn negated(condition: &Expression) -> Expression {
    const OPPOSITES: [[&str; 2]; 4] = [["==", "!="], ["<", ">="], [">", "<="], ["&&", "||"]];
    let opposite =
        |operator| OPPOSITES.iter().find_map(|pair| Some(pair[1 - pair.iter().position(|it| *it == operator)?]));
    match condition {
        Expression::Unary("!", operand) => Expression::clone(operand),
        Expression::Binary(operator, sides) => match opposite(*operator) {
            Some(other @ ("&&" | "||")) => Expression::Binary(other, sides.each_ref().map(negated).into()),
            Some(other) => Expression::Binary(other, sides.clone()),
            None => Expression::Unary("!", condition.clone().into()),
        },
        _ => Expression::Unary("!", condition.clone().into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::compile::SourceId;

    /// The facts of the first definition.
    fn read(definitions: &[&str]) -> Vec<String> {
        let parse = |(at, text): (u32, &&str)| Member::parse((SourceId(at), Span::new(0, 0)), text).unwrap();
        let members = Vec::from_iter((0..).zip(definitions).map(parse));
        let text = |fact: Fact| {
            let path = String::from_iter(fact.path.iter().map(|it| format!("{it}: ")));
            match fact.claim {
                Claim::Requires(condition) => Some(format!("{path}{condition}")),
                Claim::Writes(target, operator, value) => {
                    Some(format!("{path}{target} {operator} {}", value.map_or("?".to_owned(), |it| it.to_string())))
                }
                Claim::Calls => None,
            }
        };
        facts(&members, &members[0]).into_iter().filter_map(text).collect()
    }

    #[test]
    fn modifiers_calls_and_locals_are_resolved_to_the_parameters() {
        let found = read(&[
            "function take(uint n) external only(boss) returns (uint paid) { paid = quote(n); burn(msg.sender, paid); }",
            "modifier only(address who) { if (msg.sender != who || stopped) revert No(); _; }",
            "function burn(address from, uint n) private { P storage p = all[from]; require((p.held) >= n); p.held -= n; log.push(n); }",
        ]);
        let expected = [
            "msg.sender == boss && !stopped",
            "all[msg.sender].held >= $result",
            "all[msg.sender].held - $result",
            "log.length + 1",
        ];
        assert_eq!(found, expected);
    }

    #[test]
    fn branches_add_conditions_and_make_assigned_locals_unknown() {
        let found = read(&["function f(uint n) external {
            uint fee = 1; (uint a, ) = g();
            if (n == 0) return;
            if (n > 9) { fee = 2; big++; } else delete small;
            total += fee; last = a;
        }"]);
        assert_eq!(
            found,
            ["n != 0: n > 9: big + 1", "n != 0: n <= 9: small = 0", "n != 0: total + ?", "n != 0: last = ?"]
        );
    }

    #[test]
    fn recursion_ends() {
        let found = read(&[
            "function f() external { g(); }",
            "function g() private { n++; h(); }",
            "function h() private { g(); }",
        ]);
        assert_eq!(found.len(), MAX_CALLS / 2);
    }
}
