//! A [`Condition`] is the test of an `if`, a loop, a `require` or an `assert`, split into clauses. An [`Evaluation`] follows one run
//! of it, and finds the clauses that decided.

use super::data_flow::Origins;
use crate::model::{Clause, Decision};
use alloy_primitives::U256;
use bellwether_evm::{
    code::Program,
    evm::{MachineState, Operator},
};
use bellwether_source::compile::{self, Decider, SourceId, SourceRange, Span};
use bellwether_syntax::{Syntax, Tree};
use revm::bytecode::opcode;
use std::rc::Rc;

#[derive(Debug)]
pub(super) struct Condition {
    source: SourceId,
    branch: compile::Decision,
    /// The result at which one of the branches reverts at once.
    reverts_if: Option<bool>,
    formula: Formula,
    clauses: Vec<Span>,
}

#[derive(Debug)]
enum Formula {
    Clause(usize),
    Not(Box<Formula>),
    /// `&&` stops at false, and `||` at true.
    Either {
        stops_at: bool,
        left: Box<Formula>,
        right: Box<Formula>,
    },
}

impl Condition {
    /// The condition that a step is, or that it checks.
    pub(super) fn of(step: Tree<'_>) -> Option<Self> {
        let check = step.children().find_map(Tree::as_call).filter(|_| step.is_expression_statement());
        let check = check.filter(|call| matches!(call.callee.name(), "require" | "assert"));
        let parent = step.parent();
        let (whole, test, then, otherwise) = match (check, parent.syntax()) {
            (Some(call), _) => (call.node, call.arguments.get(0), Tree::EMPTY, Tree::EMPTY),
            _ if step.is_statement() => return None,
            (_, Syntax::If { then, otherwise, .. }) => (parent, step, then, otherwise),
            _ if parent.body().exists() => (parent, step, parent.body(), Tree::EMPTY),
            _ => return None,
        };
        let reverts =
            |branch: Tree<'_>| branch.is_revert() || branch.is_block() && branch.children().any(Tree::is_revert);
        let reverts_if = match (check.is_some() || reverts(otherwise), reverts(then)) {
            (true, false) => Some(false),
            (false, true) => Some(true),
            _ => None,
        };
        let branch = compile::Decision {
            span: whole.span()?,
            decider: if check.is_some() { Decider::Check } else { Decider::Condition },
            condition: test.span()?,
            when_true: then.span(),
            when_false: otherwise.span(),
        };
        let mut clauses = Vec::new();
        let formula = Formula::of(test, &mut clauses)?;
        Some(Self { source: step.source(), branch, reverts_if, formula, clauses })
    }

    /// The clause that contains a range.
    pub(super) fn clause_at(&self, (source, span): SourceRange) -> Option<usize> {
        self.clauses.iter().position(|clause| source == self.source && clause.contains(span))
    }
}

impl Formula {
    fn of(expression: Tree<'_>, clauses: &mut Vec<Span>) -> Option<Self> {
        let expression = expression.bare();
        Some(match expression.syntax() {
            Syntax::Unary { operator: "!", operand } => Self::Not(Self::of(operand, clauses)?.into()),
            Syntax::Binary { operator: operator @ ("&&" | "||"), left, right } => Self::Either {
                stops_at: operator == "||",
                left: Self::of(left, clauses)?.into(),
                right: Self::of(right, clauses)?.into(),
            },
            _ => {
                clauses.push(expression.span()?);
                Self::Clause(clauses.len() - 1)
            }
        })
    }

    fn first_clause(&self) -> usize {
        match self {
            Self::Clause(index) => *index,
            Self::Not(first) | Self::Either { left: first, .. } => first.first_clause(),
        }
    }

    /// Collects the clauses that give the formula this value, each with its own.
    fn explain(&self, value: bool, runs: &[ClauseRun], found: &mut Vec<(usize, bool)>) {
        match self {
            Self::Clause(index) => found.push((*index, value)),
            Self::Not(inner) => inner.explain(!value, runs, found),
            Self::Either { stops_at, left, right } if *stops_at == value => {
                let last = if runs[right.first_clause()].has_run { right } else { left };
                last.explain(value, runs, found);
            }
            Self::Either { left, right, .. } => {
                left.explain(value, runs, found);
                right.explain(value, runs, found);
            }
        }
    }
}

#[derive(Debug)]
pub(super) struct Evaluation {
    pub(super) condition: Rc<Condition>,
    runs: Vec<ClauseRun>,
    /// The clause that ran last.
    current: usize,
    /// Whether the jump that acts on the result has run.
    pub(super) has_branched: bool,
}

#[derive(Debug, Clone, Default)]
struct ClauseRun {
    has_run: bool,
    compared: Option<(Operator, [U256; 2])>,
    origins: Origins,
}

impl Evaluation {
    pub(super) fn new(condition: Rc<Condition>) -> Self {
        Self { runs: vec![ClauseRun::default(); condition.clauses.len()], condition, current: 0, has_branched: false }
    }

    pub(super) fn is_check(&self) -> bool {
        self.condition.branch.decider == Decider::Check
    }

    /// Follows an instruction. Returns the result of the condition if this is the jump that shows it.
    pub(super) fn step(
        &mut self,
        program: &Program,
        range: SourceRange,
        state: &MachineState<'_>,
        tested: impl FnOnce() -> Origins,
    ) -> Option<bool> {
        let condition = self.condition.clone();
        let (source, span) = range;
        if self.has_branched || source != condition.source || !condition.branch.span.contains(span) {
            return None;
        }
        if let Some(clause) = condition.clause_at(range) {
            self.current = clause;
            self.runs[clause].has_run = true;
            // The compiler's own checks, such as that of an index, are inside the clause.
            if span != condition.clauses[clause] {
                return None;
            }
        }
        let run = &mut self.runs[self.current];
        let is_in_clause = span == condition.clauses[self.current];
        let operands = [state.peek(0), state.peek(1)];
        match state.opcode() {
            // The optimizer drops a comparison with zero.
            opcode::ISZERO if run.compared.is_none() => {
                run.compared = Some((Operator::Equal, [operands[0], U256::ZERO]));
            }
            opcode::JUMPI if !is_in_clause => {
                run.compared.get_or_insert((Operator::Differ, [operands[1], U256::ZERO]));
                run.origins = Origins::of_result([&run.origins, &tested()]);
                self.has_branched = span == condition.branch.span;
            }
            other if is_in_clause => {
                run.compared = comparison(other).map(|operator| (operator, operands)).or(run.compared);
            }
            _ => {}
        }
        if !self.has_branched || self.is_check() {
            return None;
        }
        condition.result_of_jump(program, state.pc(), !operands[1].is_zero())
    }

    /// The result, if the code has gone on to this statement, or has returned.
    pub(super) fn result_before(&self, next: Option<Span>, is_optimized: bool) -> Option<bool> {
        let branch = &self.condition.branch;
        let is_next_in = |part: Option<Span>| part.zip(next).is_some_and(|(part, next)| part.contains(next));
        match branch.decider {
            _ if !self.has_branched => None,
            Decider::Check => Some(true),
            _ if is_next_in(branch.when_true) => Some(true),
            _ if is_next_in(branch.when_false) => Some(false),
            _ if self.condition.reverts_if == Some(true) || !is_optimized && branch.when_false.is_none() => Some(false),
            _ => None,
        }
    }

    /// The result, if the call has reverted before the next statement.
    pub(super) fn result_of_revert(&self) -> Option<bool> {
        self.condition.reverts_if.filter(|_| self.has_branched)
    }

    pub(super) fn decision(&self, holds: bool, is_optimized: bool) -> Decision {
        let Condition { source, branch, formula, clauses, .. } = &*self.condition;
        let mut deciding = Vec::new();
        formula.explain(holds, &self.runs, &mut deciding);
        let clause = |(index, holds): (usize, bool)| {
            let run = &self.runs[index];
            Clause { range: (*source, clauses[index]), holds, compared: run.compared, inputs: run.origins.inputs() }
        };
        Decision {
            statement: (*source, branch.span),
            condition: (*source, branch.condition),
            holds,
            clauses: deciding.into_iter().map(clause).collect(),
            is_optimized,
        }
    }
}

impl Condition {
    fn result_of_jump(&self, program: &Program, pc: u32, is_taken: bool) -> Option<bool> {
        // For `if (done) break;` the compiler jumps on the condition itself, to the target of the `break`.
        let block = program.block(program.block_of(pc)?);
        let target = program.instructions_of(block).iter().nth_back(1).and_then(|push| program.range(push.pc));
        let is_of_branch = |(source, span): SourceRange| {
            source == self.source && self.branch.when_true.is_some_and(|then| then.contains(span))
        };
        if target.is_some_and(is_of_branch) {
            return Some(is_taken);
        }
        program.result_of_side(&self.branch, self.source, pc, is_taken)
    }
}

fn comparison(instruction: u8) -> Option<Operator> {
    match instruction {
        opcode::LT => Some(Operator::Less),
        opcode::GT => Some(Operator::Greater),
        opcode::SLT => Some(Operator::SignedLess),
        opcode::SGT => Some(Operator::SignedGreater),
        opcode::EQ => Some(Operator::Equal),
        opcode::SUB | opcode::XOR => Some(Operator::Differ),
        _ => None,
    }
}
