//! Translates an annotation's failing clause into test assertions. The test reads state through getters or raw storage.
//! Values that a fix cannot change are taken from the finding as constants.

mod folds;
mod state;
mod sums;
mod terms;
mod writes;

use super::{
    condition::{is_constant, without_subtraction},
    values::{Expr, type_name},
};
use crate::{
    abi::bare,
    last_step::Replay,
    model::{Check, Claim, ExpectedEnd, Statement, code_of, simple, uses},
    outcome::{has_to_succeed, precedes_call},
    replay::Replayed,
    write::Writer,
};
use alloy_json_abi::Function;
use bellwether_evm::{
    code::{Layout, StorageField},
    evm::CallTarget,
};
use bellwether_finding::{Finding, failed_clause};
use bellwether_oracle::proof::BrokenAnnotation;
use bellwether_source::{
    compile::Span,
    spec::{Annotation, Class, Expression, Kind},
};
use std::collections::BTreeMap;

/// The longest read that stays inside the assertion, in bytes.
const MAX_INLINE: usize = 56;

/// The error says why a test cannot check an annotation, as a clause that follows "because ".
type Result<T> = std::result::Result<T, &'static str>;

const HIDDEN: &str = "the annotation uses an internal function or a value that a test cannot read";
const WIDE: &str = "a number in the annotation needs more than 256 bits";
const KEYS: &str = "a test cannot list the keys of the mapping";
const NESTED: &str = "the annotation has a quantifier or `old()` for each element of a range";
const MID_CALL: &str = "the annotation is checked in the middle of a call";

/// The checks around the last call of a finding.
pub(super) fn check(
    writer: &Writer<'_>,
    (finding, broken): (&Finding, &BrokenAnnotation),
    replayed: &Replayed<'_>,
) -> Result<Check> {
    let replay = &*replayed.last;
    let harness = replay.harness;
    let (annotation, (guards, clause)) = broken.written(harness).zip(failed_clause(broken, harness)).ok_or(HIDDEN)?;
    let Some(transaction) = &replay.transaction else {
        return Err("the annotation is already false after the deployment");
    };
    if harness.calls.property(transaction.call).is_some() {
        return Err("it is false inside of a test, and forge does not check annotations");
    }
    if matches!(annotation.kind, Kind::IfSucceeds(_)) && has_to_succeed(finding) == Some(false) {
        return Ok(Check { ending: ExpectedEnd::Reverts(None), ..Check::default() });
    }
    let position = Position::of(finding, broken, annotation, replay)?;
    if matches!(annotation.kind, Kind::Outcome(..)) {
        let ending = if broken.has_reverted { ExpectedEnd::Succeeds(None) } else { ExpectedEnd::Reverts(None) };
        return Ok(Check { ending, ..Check::default() });
    }
    let layout = harness.programs.layout(&harness.build, broken.contract).ok_or(HIDDEN)?;
    let mut clauses = Clauses {
        replayed,
        replay,
        broken,
        layout: &layout,
        position,
        writer,
        lines: Default::default(),
        variables: BTreeMap::new(),
        is_old: false,
        depth: 0,
        bound: Vec::new(),
    };
    if broken.is_wide {
        return Err(WIDE);
    }
    let is_updated =
        matches!(annotation.kind, Kind::IfUpdated(_)).then(|| clauses.is_updated(annotation)).transpose()?;
    // The guards of a rule about one call say when it applies, and the test's calls have made them true. But a fix may keep an
    // invariant by making its guard false, or refuse a call by returning another result.
    let is_about_call = matches!(annotation.kind, Kind::IfSucceeds(_) | Kind::Assert(_));
    let guards = Vec::from_iter(
        guards.iter().filter(|guard| !precedes_call(guard) && (!is_about_call || clauses.has_result(guard))),
    );
    let conditions = is_updated.iter().chain(guards).map(|guard| Ok((guard, clauses.term(guard)?.code)));
    let mut conditions = conditions.collect::<Result<Vec<_>>>()?;
    // A condition on the call's own arguments is true, as it was in the finding.
    conditions.retain(|(_, code)| !is_constant(code));
    let needs_brackets = |guard: &Expression| {
        conditions.len() > 1 && matches!(guard, Expression::Binary("||", _) | Expression::Conditional(_))
    };
    let condition =
        conditions.iter().map(|(guard, code)| if needs_brackets(guard) { format!("({code})") } else { code.clone() });
    let (condition, first) = (Vec::from_iter(condition).join(" && "), clauses.lines[1].len());
    let claim = clauses.claim(&clause)?;
    clauses.lines[1].push(Statement::Assert(claim));
    if !condition.is_empty() {
        let body = clauses.lines[1].split_off(first);
        clauses.lines[1].push(Statement::Block(format!("if ({condition})"), body));
    }

    let uses_result = uses(&code_of(&clauses.lines[1]), "result");
    let result = match position.function() {
        Some(function) if uses_result => function.outputs.first(),
        _ => None,
    };
    Ok(clauses.finish(ExpectedEnd::Succeeds(result.map(|it| it.ty.clone()))))
}

/// Where the last call checks the annotation.
#[derive(Clone, Copy)]
enum Position<'a> {
    /// At its end. An annotation of the called function can name that function's parameters and result.
    End(Option<&'a Function>),
    /// Earlier, but the call then writes nothing that the annotation reads.
    Inside,
}

impl<'a> Position<'a> {
    fn of(finding: &Finding, broken: &BrokenAnnotation, annotation: &Annotation, replay: &Replay<'a>) -> Result<Self> {
        let build = &replay.harness.build;
        let called = match &replay.call.target {
            CallTarget::Account(to, data) if *to == broken.account => {
                let mut functions = build.contract(broken.contract).abi.functions();
                functions.find(|function| data.starts_with(function.selector().as_slice()))
            }
            _ => None,
        };
        let source = build.source(finding.violation.place.source);
        let around = source.semantics.function_at(Span::new(annotation.anchor, annotation.anchor + 1));
        let annotated = around.filter(|it| it.span.start == annotation.anchor).map(|it| it.name.as_str());
        let annotated = annotated.or(annotation.member.as_ref().map(|member| member.name.as_str()));
        let is_of_called = called.is_some_and(|called| annotated.map_or(around.is_none(), |it| it == called.name));

        let is_at_the_end = match annotation.kind {
            Kind::Invariant(_) => true,
            Kind::IfSucceeds(_) | Kind::Outcome(..) => is_of_called,
            Kind::IfUpdated(_) => writes::holds_until_the_end(broken, replay),
            _ => false,
        };
        if is_at_the_end {
            let annotated_function = if annotated.is_some() { called } else { None };
            return Ok(Self::End(annotated_function));
        }
        match annotation.kind {
            Kind::IfSucceeds(_) | Kind::Assert(_) if writes::reads_final_state(broken, replay) => Ok(Self::Inside),
            _ => Err(MID_CALL),
        }
    }

    /// The annotated function, if the test calls it.
    fn function(self) -> Option<&'a Function> {
        match self {
            Self::End(function) => function,
            Self::Inside => None,
        }
    }
}

/// Translates the clauses of one annotation.
struct Clauses<'a, 'w> {
    replayed: &'a Replayed<'a>,
    /// The last call.
    replay: &'a Replay<'a>,
    broken: &'a BrokenAnnotation,
    layout: &'a Layout,
    position: Position<'a>,
    writer: &'a Writer<'w>,
    /// The statements before the call and after it.
    lines: [Vec<Statement>; 2],
    /// The variables declared so far, keyed by `is_old` and what they read.
    variables: BTreeMap<(bool, String), Expr>,
    is_old: bool,
    depth: usize,
    /// Inside of a quantifier, its variable and that variable's value. Inside of a sum, its keys.
    bound: Vec<(String, Expr)>,
}

impl Clauses<'_, '_> {
    /// The check, with names for the slots of namespaces.
    fn finish(self, ending: ExpectedEnd) -> Check {
        let (mut lines, mut slots) = (self.lines, Vec::new());
        for field in self.layout.namespaces.values().flatten() {
            let slot = field.begin >> 5_usize;
            if slot.bit_len() > 192 && lines.iter().any(|line| code_of(line).contains(&slot.to_string())) {
                let name = self.writer.local(&format!("{}_slot", field.name));
                slots.push(simple!("uint256 {name} = {slot:#x}"));
                let rename = |code: &str| code.replace(&slot.to_string(), &name);
                lines = lines.map(|line| line.iter().map(|statement| statement.map(&rename)).collect());
            }
        }
        let [before, after] = lines;
        Check { before: [slots, before].concat(), ending, after, ..Check::default() }
    }

    /// A clause as a comparison of two values where it is one, so that a failure shows both.
    fn claim(&mut self, clause: &Expression) -> Result<Claim> {
        let clause = &without_subtraction(clause);
        if let Expression::Unary("!", condition) = clause
            && !matches!(**condition, Expression::Binary(..) | Expression::Conditional(_))
        {
            return Ok(Claim::False(self.term(condition)?.code));
        }
        let Some((operator, sides)) = clause.comparison() else { return Ok(Claim::True(self.term(clause)?.code)) };
        let (parts, codes) = self.operands(clause)?;
        let is_ordered = parts.iter().all(|part| matches!(part.class, Class::Unsigned | Class::Signed));
        let is_plain =
            |side: &Expression| !matches!(side, Expression::Conditional(_) | Expression::Binary("&" | "|" | "^", _));
        let codes = [0, 1].map(|at| bare(&codes[at]));
        let is_constant = codes.iter().all(|code| code.starts_with(|first: char| first.is_ascii_digit()));
        let has_overload = is_ordered || parts[0].class == Class::Address && matches!(operator, "==" | "!=");
        let [left, right] = codes.clone();
        Ok(match has_overload && !is_constant && sides.iter().all(is_plain) {
            true => Claim::Compare(left, operator, right),
            false => Claim::True(clause.compose(&codes)),
        })
    }

    /// The condition that the call has changed an annotated variable.
    fn is_updated(&self, annotation: &Annotation) -> Result<Expression> {
        let is_annotated =
            |field: &&StorageField| field.declaration.is_some_and(|(_, span)| span.start == annotation.anchor);
        let variable = Expression::Name(self.layout.fields.iter().find(is_annotated).ok_or(HIDDEN)?.name.clone());
        Ok(Expression::Binary("!=", Box::new([variable.clone(), Expression::Old(Box::new(variable))])))
    }

    /// A value as an expression. It gets a variable if it is long, or read before the call. Inside of a quantifier there is none, to
    /// spare the stack.
    fn variable(&mut self, stem: &str, code: String, class: Class) -> Expr {
        if !self.bound.is_empty() || !self.is_old && code.len() <= MAX_INLINE {
            return Expr { code, class };
        }
        if let Some(known) = self.variables.get(&(self.is_old, code.clone())) {
            return known.clone();
        }
        let variable = self.declare(stem, &code, class);
        self.variables.entry((self.is_old, code)).or_insert(variable).clone()
    }

    /// Declares a variable. Inside `old()`, the declaration precedes the call.
    fn declare(&mut self, stem: &str, value: &str, class: Class) -> Expr {
        let name = self.local(stem);
        self.statements().push(simple!("{} {name} = {value}", type_name(class)));
        Expr { code: name, class }
    }

    /// Reserves the name of a variable that holds a value from before or after the call.
    fn local(&self, stem: &str) -> String {
        self.writer.local(&format!("{stem}_{}", if self.is_old { "before" } else { "after" }))
    }

    /// The statements that precede the expression which is being translated.
    fn statements(&mut self) -> &mut Vec<Statement> {
        &mut self.lines[usize::from(!self.is_old)]
    }

    fn account(&self) -> String {
        self.writer.address(self.broken.account)
    }
}
