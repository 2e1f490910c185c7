//! A [`Condition`] is a branch or a comparison in the source of either build. [`Conditions`] finds their instructions, and
//! reads their evaluations from a call.

use super::edits::{Edit, EditId};
use bellwether_evm::{
    code::{Program, ProgramId, Programs, Stage},
    evm::{Branch, Observation, Operator},
};
use bellwether_source::compile::{Build, ContractId, Source, SourceRange, Span};
use bellwether_syntax::{Decider, Syntax, tokens::without_comments};
use revm::bytecode::opcode;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The index of a condition.
pub(super) type ConditionId = usize;

/// Who wrote a condition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Origin {
    Solidity,
    Assembly,
    /// A check that solc adds, such as that of an index.
    Compiler,
}

#[derive(Debug)]
pub(super) struct Condition {
    pub(super) in_baseline: bool,
    pub(super) source: Arc<Source>,
    pub(super) line: u32,
    /// The edit that changed, added or removed its line.
    pub(super) edit: Option<EditId>,
    /// Equal for conditions with the same text in the same function, on both builds.
    pub(super) key: usize,
    pub(super) origin: Origin,
    pub(super) is_branch: bool,
    range: SourceRange,
}

/// One evaluation of a condition. A comparison is given as a branch that is taken if it holds.
pub(super) type Evaluation = (ConditionId, Branch);

/// An instruction that evaluates a condition.
#[derive(Debug, Clone, Copy)]
struct Site {
    condition: ConditionId,
    /// `None` for a JUMPI.
    operator: Option<Operator>,
    /// Whether the jump skips the right operand of `&&` or `||`.
    short_circuits: bool,
}

/// The conditions of the contracts that are compared. Pairs have the baseline first.
#[derive(Debug, Default)]
pub(super) struct Conditions {
    pub(super) all: Vec<Condition>,
    sites: [BTreeMap<(ProgramId, u32), Site>; 2],
    keys: BTreeMap<(String, String, bool), usize>,
}

impl Conditions {
    pub(super) fn new(builds: [(&Build, &Programs); 2], contracts: &[[ContractId; 2]], edits: &[Edit]) -> Self {
        let mut this = Self::default();
        let compiled = [0, 1].map(|side| {
            let (build, programs) = builds[side];
            let ids = contracts
                .iter()
                .flat_map(|contract| [Stage::Creation, Stage::Runtime].map(|at| programs.id(contract[side], at)));
            let (mut known, mut ranges) = (BTreeMap::new(), BTreeSet::new());
            for id in ids {
                let program = programs.get(id);
                ranges.extend(program.instructions.iter().filter_map(|instruction| program.range(instruction.pc)));
                for candidate @ Candidate { pc, range, operator, is_value } in candidates(program) {
                    let is_value = is_value && comparison(build, range).is_none();
                    let add = || this.add(build, candidate, side == 0, edits);
                    let Some(condition) = *known.entry((range, operator.is_none(), is_value)).or_insert_with(add)
                    else {
                        continue;
                    };
                    let short_circuits = operator.is_none()
                        && program.code.get(pc as usize + 1) == Some(&opcode::POP)
                        && build
                            .source(range.0)
                            .semantics
                            .decision_at(range.1)
                            .is_some_and(|it| it.decider == Decider::FirstOfTwo);
                    this.sites[side].insert((id, pc), Site { condition, operator, short_circuits });
                }
            }
            functions_with_code(build, &ranges)
        });
        // The optimizer may compile an unchanged function differently. That adds or removes no check.
        let keys = BTreeSet::from_iter(this.all.iter().map(|it| (it.in_baseline, it.key)));
        for (side, sites) in this.sites.iter_mut().enumerate() {
            sites.retain(|_, site| {
                let Condition { in_baseline, key, source, range, edit, .. } = &this.all[site.condition];
                let function = || source.semantics.function_at(range.1).map_or("", |it| it.span.text(&source.text));
                edit.is_some() || keys.contains(&(!in_baseline, *key)) || !compiled[1 - side].contains(function())
            });
        }
        this
    }

    /// The instructions whose operands an executor has to record, sorted.
    pub(super) fn comparisons(&self, side: usize) -> Arc<[(ProgramId, u32)]> {
        self.sites[side].iter().filter(|(_, site)| site.operator.is_some()).map(|(at, _)| *at).collect()
    }

    /// The branches of a call in order, followed by its comparisons in order.
    pub(super) fn evaluations(&self, side: usize, observation: &Observation) -> Vec<Evaluation> {
        let (sites, mut skipped) = (&self.sites[side], None::<SourceRange>);
        let branches = observation.branches.iter().filter(|branch| branch.in_source).filter_map(|branch| {
            let site = sites.get(&(branch.program, branch.pc))?;
            let (source, span) = self.all[site.condition].range;
            // After a short circuit, the enclosing branch repeats the left operand and says nothing about the right one.
            let repeats = skipped.is_some_and(|(of, inner)| of == source && span != inner && span.contains(inner));
            skipped = (site.short_circuits && branch.taken).then_some((source, span));
            (!repeats).then_some((site.condition, *branch))
        });
        let comparisons = observation.comparisons.iter().filter_map(|comparison| {
            let site = sites.get(&(comparison.program, comparison.pc))?;
            let (program, pc, left, right, operator) =
                (comparison.program, comparison.pc, comparison.left, comparison.right, site.operator?);
            let taken = operator.holds(left, right);
            Some((
                site.condition,
                Branch { program, pc, taken, operator, negated: false, in_source: true, left, right },
            ))
        });
        branches.chain(comparisons).collect()
    }

    fn add(&mut self, build: &Build, candidate: Candidate, in_baseline: bool, edits: &[Edit]) -> Option<ConditionId> {
        let (range, is_branch) = (candidate.range, candidate.operator.is_none());
        let (source, span) = (build.source(range.0), range.1);
        // A comparison with a neighbour's location is treated like assembly.
        let compared = || comparison(build, range).or(candidate.is_value.then_some(Origin::Assembly));
        let (origin, written) = if is_branch { branch_at(source, span) } else { (compared()?, span) };
        let lines = source.lines.line(span.start.min(written.start))..=source.lines.line(written.end);
        let changed = edits.iter().enumerate().filter(|(_, edit)| !edit.function.is_empty()).find_map(|(id, edit)| {
            let ((of, whole), changed) =
                if in_baseline { (edit.before?, &edit.removed) } else { (edit.place, &edit.lines) };
            if of != range.0 || !whole.contains(span) {
                return None;
            }
            Some((id, *changed.iter().find(|line| lines.contains(line))?))
        });
        let function = source.semantics.function_at(span);
        // The checks of `msg.value` and of the calldata are mapped to the whole function.
        if origin == Origin::Compiler && (changed.is_none() || function.is_some_and(|function| function.span == span)) {
            return None;
        }
        let (name, next) = (function.map(|it| it.name.clone()).unwrap_or_default(), self.keys.len());
        let text = if origin == Origin::Compiler { span } else { written }.text(&source.text);
        let key = *self.keys.entry((name, without_comments(text), is_branch)).or_insert(next);
        let (edit, line) = changed.unzip();
        let line = line.unwrap_or_else(|| source.lines.line(written.start));
        self.all.push(Condition { in_baseline, source: source.clone(), line, edit, key, origin, is_branch, range });
        Some(self.all.len() - 1)
    }
}

/// A JUMPI or a comparing instruction that maps to source code.
#[derive(Clone, Copy)]
struct Candidate {
    pc: u32,
    range: SourceRange,
    operator: Option<Operator>,
    /// Whether it compares two words for another purpose than a jump, which the compiler's own checks do not.
    is_value: bool,
}

fn candidates(program: &Program) -> impl Iterator<Item = Candidate> {
    program.blocks.iter().flat_map(move |block| {
        let (mut last, instructions) = (None, program.instructions_of(block));
        instructions.iter().enumerate().filter_map(move |(at, instruction)| {
            let operator = match instruction.opcode {
                opcode::JUMPI => None,
                opcode::LT => Some(Operator::Less),
                opcode::GT => Some(Operator::Greater),
                opcode::SLT => Some(Operator::SignedLess),
                opcode::SGT => Some(Operator::SignedGreater),
                opcode::EQ | opcode::ISZERO => Some(Operator::Equal),
                _ => return None,
            };
            let mut uses = instructions[at..].iter().map(|it| it.opcode);
            let used_by =
                uses.find(|used| matches!(*used, opcode::JUMPI | opcode::SSTORE | opcode::TSTORE | opcode::MSTORE));
            let is_value = instruction.opcode != opcode::ISZERO && used_by != Some(opcode::JUMPI);
            // A comparison that the optimizer rewrote may have no location, and takes that of a neighbour.
            let near = instructions[at..].iter().chain(instructions[..at].iter().rev());
            let near = near.take(if is_value { instructions.len() } else { 1 });
            let range = near.filter(|it| program.is_in_source(it.pc)).find_map(|it| program.range(it.pc))?;
            // `a >= b` is LT and ISZERO.
            let negates = last.replace(range) == Some(range) && instruction.opcode == opcode::ISZERO;
            (!negates).then_some(Candidate { pc: instruction.pc, range, operator, is_value })
        })
    })
}

/// The texts of the functions and modifiers in which one of the ranges starts.
fn functions_with_code<'a>(build: &'a Build, ranges: &BTreeSet<SourceRange>) -> BTreeSet<&'a str> {
    let mut texts = BTreeSet::new();
    for id in BTreeSet::from_iter(ranges.iter().map(|(id, _)| *id)) {
        let (source, at) = (build.source(id), |offset| (id, Span::new(offset, offset)));
        let functions = source.semantics.callables();
        let compiled =
            functions.filter(|function| ranges.range(at(function.span.start)..at(function.span.end)).next().is_some());
        texts.extend(compiled.map(|it| it.span.text(&source.text)));
    }
    texts
}

/// The condition of a JUMPI, which is mapped to its whole statement.
fn branch_at(source: &Source, span: Span) -> (Origin, Span) {
    let head = span.text(&source.text).split_once('{').map_or("", |(head, _)| head);
    match source.semantics.decision_at(span) {
        Some(decision) => (Origin::Solidity, decision.condition),
        None if head.starts_with("if ") => (Origin::Assembly, Span::new(span.start, span.start + head.len() as u32)),
        None => (Origin::Compiler, Span::new(span.start, span.start)),
    }
}

/// `None` unless the code at a range is a comparison.
fn comparison(build: &Build, (source, span): SourceRange) -> Option<Origin> {
    let node = build.semantics().around((source, span));
    let instruction = match node.syntax() {
        _ if node.span() == Some(span) && node.is_comparison() => return Some(Origin::Solidity),
        Syntax::YulCall { name, .. } if node.span() == Some(span) => name,
        // Before 0.6, the AST has only the whole block.
        Syntax::Assembly(_) => span.text(&build.source(source).text).split('(').next()?,
        _ => return None,
    };
    matches!(instruction, "lt" | "gt" | "slt" | "sgt" | "eq" | "iszero").then_some(Origin::Assembly)
}
