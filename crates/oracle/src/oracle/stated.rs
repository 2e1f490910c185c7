//! The comparison that fails in a property, with its operands. Forge assertions revert with both values, and ds-test
//! assertions log them. Any other comparison is read from its instruction.

use super::place::{Located, MergedCode, TracedFrames};
use crate::{
    attack::Lab,
    proof::{StatedComparison, StatedSides, operands::operands},
};
use alloy_dyn_abi::{DynSolType, DynSolValue};
use alloy_primitives::{Log, keccak256};
use bellwether_evm::{
    code::{BlockId, Program, ProgramId},
    evm::{CallTarget, Comparison, MAX_TRACE, Observation, Operator, Outcome, Status},
};
use bellwether_source::compile::{Build, NodeKind, Semantics, SourceId, SourceRange, Span};
use bellwether_syntax::{Syntax, Tree};
use bellwether_world::harness::{Action, Harness};
use revm::bytecode::opcode;

/// The relations in the message of a forge assertion.
const RELATIONS: [&str; 6] = [" != ", " == ", " >= ", " <= ", " > ", " < "];
/// The assertions of forge-std that compare their first two arguments.
const COMPARING: [&str; 6] = ["assertEq", "assertNotEq", "assertLt", "assertLe", "assertGt", "assertGe"];
/// The events `log_named_NAME(string,TYPE)` of ds-test.
const NAMED: [(&str, DynSolType); 5] = [
    ("uint", DynSolType::Uint(256)),
    ("int", DynSolType::Int(256)),
    ("address", DynSolType::Address),
    ("bytes32", DynSolType::FixedBytes(32)),
    ("string", DynSolType::String),
];
/// The functions whose first argument has to hold.
const CHECKS: [&str; 3] = ["require", "assert", "assertTrue"];
/// The maximum number of logs to examine for a failed assertion, latest first. Heuristic.
const MAX_LOGS: usize = 32;

/// The comparison that fails in the last call, whose outcome is `ended`.
pub(super) fn stated_comparison(lab: &mut Lab<'_>, ended: &Outcome) -> Option<StatedComparison> {
    let last = lab.last.as_ref()?;
    let property = lab.harness.definition(last.transaction.call)?;
    let call = lab.harness.call(Action::Call(last.transaction), last.before.moment());
    let CallTarget::Account(account, _) = &call.target else { return None };
    lab.runner.executor.set_detailed(true);
    lab.runner.executor.execute(&last.before, &call);
    lab.runner.executor.set_detailed(false);
    let observation = lab.runner.executor.observation();
    let run = PropertyRun {
        harness: lab.harness,
        semantics: lab.harness.build.semantics(),
        observation,
        traced: TracedFrames::of(lab.harness, observation),
        file: property.0,
    };
    let from_values = |(range, values)| StatedComparison { range, sides: StatedSides::Told(values), holds: false };
    if let Some(values) = message_values(&ended.told(|_| None)).filter(|_| ended.status == Status::Revert) {
        return run.reverting_assertion(property).map(|range| from_values((range, values)));
    }
    let logs: Vec<&Log> = ended.logs.iter().filter(|log| log.address == *account).collect();
    // The property's own comparisons come before those of the helpers in its file.
    let file = Span::new(0, run.build().source(run.file).text.len() as u32);
    let compared = || [property.1, file].into_iter().find_map(|place| run.compared(place));
    run.logging_assertion(&logs).map(from_values).or_else(compared)
}

/// The detailed run of a failing property.
struct PropertyRun<'a> {
    harness: &'a Harness,
    semantics: Semantics<'a>,
    observation: &'a Observation,
    traced: TracedFrames<'a>,
    /// The source of the property.
    file: SourceId,
}

impl PropertyRun<'_> {
    fn build(&self) -> &Build {
        &self.harness.build
    }

    fn is_truncated(&self) -> bool {
        self.observation.trace.len() >= MAX_TRACE
    }

    /// The program and the blocks of the property's own frame.
    fn outermost(&self) -> Option<(ProgramId, &[BlockId])> {
        let (program, blocks) = self.traced.frames.first()?;
        Some(((*program)?, blocks))
    }

    /// The name of the function that the call at exactly this range calls.
    fn callee_name(&self, (source, span): SourceRange) -> Option<&str> {
        let nodes = &self.build().source(source).semantics.nodes;
        nodes.iter().find(|node| node.span == span && node.kind == NodeKind::Call).map(|node| node.name.as_str())
    }

    fn is_assertion(&self, call: SourceRange) -> bool {
        self.callee_name(call).is_some_and(|name| name.starts_with("assert"))
    }

    /// The call of the assertion in which the property reverted.
    fn reverting_assertion(&self, property: SourceRange) -> Option<SourceRange> {
        let (id, blocks) = self.outermost()?;
        let program = self.harness.programs.get(id);
        if self.is_truncated() {
            return self.unfinished_assertion(id, property);
        }
        let mut merged = MergedCode::default();
        let mut sites = Vec::new();
        // The revert of a cheatcode, or of any other external call, bubbles up.
        if let [before @ .., last] = blocks
            && find(program, *last, &[opcode::RETURNDATACOPY]).is_some()
            && let Some(call) = before.last().and_then(|id| find(program, *id, &[opcode::CALL, opcode::STATICCALL]))
            && let Some(range) = program.range(call).filter(|range| self.callee_name(*range).is_some())
        {
            let site =
                merged.original(&self.traced.path(0, before.len() - 1)?, Located { range, kind: Some(NodeKind::Call) });
            sites.push(Some(site.range).filter(|site| self.is_assertion(*site))?);
        }
        let calls = merged.active_calls(&self.traced.path(0, blocks.len().checked_sub(1)?)?);
        let innermost = calls.iter().position(|call| !sites.is_empty() || self.is_assertion(call.site.range));
        let calls = &calls[innermost.unwrap_or(calls.len())..];
        // The assertion that failed may be inlined into a helper that compares other values than its arguments.
        if sites.is_empty() && !self.assertions_in(calls.first()?.callee).all(|site| self.forwards(site).is_some()) {
            return None;
        }
        sites.extend(calls.iter().map(|call| call.site.range));
        self.outermost_with_same_arguments(&sites)
    }

    fn assertions_in(&self, (source, function): SourceRange) -> impl Iterator<Item = SourceRange> {
        let nodes = self.build().source(source).semantics.nodes.iter();
        let inside = nodes.filter(move |node| function.contains(node.span) && node.kind == NodeKind::Call);
        inside.filter(|node| node.name.starts_with("assert")).map(move |node| (source, node.span))
    }

    /// The name of the function that contains a call, if the call forwards that function's first two parameters.
    fn forwards(&self, site: SourceRange) -> Option<&str> {
        let call = self.semantics.at(site).as_call()?;
        let function = call.node.enclosing_function();
        let parameters = function.as_function()?.parameters();
        let is_forwarded = |index| self.semantics.definitions(call.arguments.get(index)) == [parameters.get(index)];
        (is_forwarded(0) && is_forwarded(1)).then(|| function.name())
    }

    /// The last assertion in the property that was entered, if it never returned. This needs no trace.
    fn unfinished_assertion(&self, id: ProgramId, property: SourceRange) -> Option<SourceRange> {
        let program = self.harness.programs.get(id);
        let visited = || self.observation.blocks.iter().filter(|visit| visit.program == id).map(|visit| visit.block);
        let mut calls = visited().rev().filter_map(|block| program.range(program.block(block).last));
        let site =
            calls.find(|site| site.0 == property.0 && property.1.contains(site.1) && self.is_assertion(*site))?;
        let mut instructions = visited().flat_map(|block| program.instructions_of(program.block(block)));
        let push = instructions
            .find(|instruction| instruction.immediate > 0 && program.range(instruction.pc) == Some(site))?;
        let return_address = program.jump_target(push.pushed(&program.code)?)?;
        (COMPARING.contains(&self.callee_name(site)?) && visited().all(|block| block != return_address)).then_some(site)
    }

    /// The outermost of the nested `sites` (innermost first) that asserts the same two values, if it is in the
    /// property's file.
    fn outermost_with_same_arguments(&self, sites: &[SourceRange]) -> Option<SourceRange> {
        let is_wrapper =
            |pair: &&[SourceRange]| self.is_assertion(pair[1]) && self.forwards(pair[0]) == self.callee_name(pair[1]);
        let wrappers = sites.windows(2).take_while(is_wrapper);
        // An inlined wrapper's parameter names would mean nothing to the user.
        let is_in_wrapper = |site| self.forwards(site).is_some_and(|name| name.starts_with("assert"));
        sites.get(wrappers.count()).copied().filter(|site| site.0 == self.file && !is_in_wrapper(*site))
    }

    /// The call of the last assertion that logged its arguments, and their values. `None` if the trace is truncated, so
    /// a ds-test assertion in a call of over `MAX_TRACE` basic blocks shows no operands.
    fn logging_assertion(&self, logs: &[&Log]) -> Option<(SourceRange, [String; 2])> {
        let (id, blocks) = self.outermost()?;
        if self.is_truncated() || logs.is_empty() {
            return None;
        }
        let (program, mut merged) = (self.harness.programs.get(id), MergedCode::default());
        let logging = (0..blocks.len()).rev().filter(|at| find(program, blocks[*at], &[opcode::LOG1]).is_some());
        let (calls, labels) = logging.take(MAX_LOGS).find_map(|at| {
            let calls = merged.active_calls(&self.traced.path(0, at)?);
            let innermost = calls.first().filter(|call| self.is_assertion(call.site.range))?;
            let labels = labels(self.semantics.at(innermost.callee))?;
            Some((calls, labels))
        })?;
        let [left, right] = labels.map(|label| logged_value(logs, label));
        let sites = Vec::from_iter(calls.iter().map(|call| call.site.range));
        Some((self.outermost_with_same_arguments(&sites)?, [left?, right?]))
    }

    /// The last comparison in this part of the file, if it made the property fail.
    fn compared(&self, place: Span) -> Option<StatedComparison> {
        let (comparison, operator, span) = self.observation.comparisons.iter().rev().find_map(|comparison| {
            let program = self.harness.programs.get(comparison.program);
            let operator = operator(program.code[comparison.pc as usize])?;
            let (source, span) = program.range(comparison.pc)?;
            let is_there =
                source == self.file && place.contains(span) && self.semantics.at((source, span)).is_comparison();
            is_there.then_some((comparison, operator, span))
        })?;
        let range = self.original(comparison, span)?;
        let holds = failing_result(self.semantics.at(range))?;
        let sides = operands(self.build(), range, operator, [comparison.left, comparison.right], holds)?;
        Some(StatedComparison { range, sides: StatedSides::Compared(sides), holds })
    }

    /// The comparison that actually ran, given that the source map shows `mapped`. In merged code, only the condition
    /// of a check can be traced.
    fn original(&self, comparison: &Comparison, mapped: Span) -> Option<SourceRange> {
        let block = self.harness.programs.get(comparison.program).block_of(comparison.pc)?;
        let frames = self.traced.frames.iter().enumerate().rev().filter(|(_, it)| it.0 == Some(comparison.program));
        let mut paths = frames.filter_map(|(frame, (_, blocks))| {
            self.traced
                .path(frame, blocks.iter().rposition(|it| *it == block).filter(|_| !self.is_truncated()).unwrap_or(0))
        });
        let Some(path) = paths.next() else { return Some((self.file, mapped)) };
        let semantics = &self.build().source(self.file).semantics;
        let check = semantics.smallest(mapped, |node| matches!(node.kind, NodeKind::Call | NodeKind::Assert));
        let at =
            Located { range: (self.file, check.map_or(mapped, |node| node.span)), kind: check.map(|node| node.kind) };
        let original = MergedCode::default().original(&path, at);
        if original == at {
            return Some((self.file, mapped));
        }
        let (source, span) = original.range;
        Some((source, self.build().source(source).semantics.decision_at(span)?.condition))
    }
}

/// The offset of the last instruction of a block with one of these opcodes.
fn find(program: &Program, block: BlockId, opcodes: &[u8]) -> Option<u32> {
    program
        .instructions_of(program.block(block))
        .iter()
        .rfind(|instruction| opcodes.contains(&instruction.opcode))
        .map(|instruction| instruction.pc)
}

fn operator(instruction: u8) -> Option<Operator> {
    Some(match instruction {
        opcode::EQ => Operator::Equal,
        opcode::SUB | opcode::XOR => Operator::Differ,
        opcode::LT => Operator::Less,
        opcode::GT => Operator::Greater,
        opcode::SLT => Operator::SignedLess,
        opcode::SGT => Operator::SignedGreater,
        _ => return None,
    })
}

/// The result for which a comparison makes a property fail. `None` if its place does not say.
fn failing_result(comparison: Tree<'_>) -> Option<bool> {
    let is_parenthesis = |node: &Tree<'_>| matches!(node.syntax(), Syntax::Tuple(_));
    let user = comparison.ancestors().skip(1).find(|node| !is_parenthesis(node))?;
    match user.syntax() {
        Syntax::Return(_) | Syntax::Binary { operator: "&&", .. } => Some(false),
        Syntax::Call(call) if CHECKS.contains(&call.callee.last_name()) => Some(false),
        Syntax::If { then, .. } if returns_false(then) => Some(true),
        _ => None,
    }
}

/// Whether a statement or block starts with `return false`.
fn returns_false(body: Tree<'_>) -> bool {
    let first = if body.is_block() { body.children().next() } else { Some(body) };
    let Some(Syntax::Return(value)) = first.map(Tree::syntax) else { return false };
    value.as_literal().is_some_and(|literal| literal.value() == "false")
}

/// The labels under which an assertion logs its first two parameters. Libraries disagree on which one is `Expected`.
fn labels(assertion: Tree<'_>) -> Option<[&str; 2]> {
    let parameters = assertion.as_function()?.parameters();
    let label = |index: usize| {
        assertion.descendants().filter_map(Tree::as_call).find_map(|log| {
            let value = match log.arguments.get(1).syntax() {
                Syntax::Conditional { condition, .. } => condition,
                _ => log.arguments.get(1),
            };
            let is_parameter = value.referenced().is_some() && value.referenced() == parameters.get(index).id();
            log.arguments.get(0).as_literal()?.string().filter(|_| is_parameter)
        })
    };
    Some([label(0)?, label(1)?]).filter(|[left, right]| left != right)
}

/// The value of the last log with this label, if it is an event of ds-test.
fn logged_value(logs: &[&Log], label: &str) -> Option<String> {
    let decode = |log: &Log, types: Vec<DynSolType>| match DynSolType::Tuple(types).abi_decode_params(&log.data.data) {
        Ok(DynSolValue::Tuple(mut values)) => values.pop(),
        _ => None,
    };
    let log =
        logs.iter().rfind(|log| decode(log, vec![DynSolType::String]).is_some_and(|it| it.as_str() == Some(label)))?;
    let is_its_event =
        |(name, ty): &(&str, DynSolType)| log.topics() == [keccak256(format!("log_named_{name}(string,{ty})"))];
    let (_, ty) = NAMED.into_iter().find(is_its_event)?;
    Some(match decode(log, vec![DynSolType::String, ty])? {
        DynSolValue::Uint(word, _) => word.to_string(),
        DynSolValue::Int(word, _) => word.to_string(),
        DynSolValue::Address(address) => address.to_string(),
        DynSolValue::FixedBytes(word, _) => word.to_string(),
        DynSolValue::String(text) => format!("{text:?}"),
        _ => return None,
    })
}

/// The two values at the end of the message of an assertion: `assertion failed: 2 != 1`.
fn message_values(description: &str) -> Option<[String; 2]> {
    let text = description.strip_prefix("revert \"")?.strip_suffix('"')?;
    let (at, relation) = RELATIONS.iter().filter_map(|relation| Some((text.rfind(relation)?, *relation))).max()?;
    let (before, right) = (&text[..at], &text[at + relation.len()..]);
    let left = before.rsplit_once(": ").map_or(before, |(_, left)| left);
    let is_value = |side: &str| !side.is_empty() && (!side.contains(' ') || side.starts_with('['));
    (is_value(left) && is_value(right)).then(|| [left.to_owned(), right.to_owned()])
}

#[cfg(test)]
mod tests {
    use super::message_values;

    #[test]
    fn parses_both_values_from_an_assertion_message() {
        for (description, values) in [
            ("revert \"assertion failed: 2 != 1\"", Some(["2", "1"])),
            ("revert \"shares: do not add up: -2 >= 1\"", Some(["-2", "1"])),
            ("revert \"assertion failed: [1, 2] != []\"", Some(["[1, 2]", "[]"])),
            ("revert \"assertion failed\"", None),
            ("revert \"a is more > than that\"", None),
            ("revert Failed", None),
            ("panic 0x01", None),
        ] {
            assert_eq!(message_values(description), values.map(|sides| sides.map(str::to_owned)), "{description}");
        }
    }
}
