//! The operands of a comparison in the source. The optimizer folds, merges and rewrites comparisons, so the words that an instruction
//! saw count as its operands only if they explain its result.

use alloy_primitives::U256;
use bellwether_evm::{
    code::{BlockId, Exit, Instruction, Program},
    evm::{Branch, Operator},
};
use bellwether_source::compile::{Build, Jump, NodeKind, SourceRange};
use bellwether_syntax::BinaryComparison;
use revm::bytecode::opcode;

/// A side of a comparison.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ComparedWord {
    /// The word.
    pub word: U256,
    /// Whether the comparison was signed.
    pub signed: bool,
}

impl ComparedWord {
    /// Both sides of the comparison that decided a branch.
    pub fn of_branch(branch: &Branch) -> [Self; 2] {
        let signed = matches!(branch.operator, Operator::SignedLess | Operator::SignedGreater);
        [branch.left, branch.right].map(|word| Self { word, signed })
    }
}

/// The instruction's `words` with their type's signedness, in instruction order. `None` unless they are the operands of
/// `condition`, whose result was `holds`.
pub fn operands(
    build: &Build,
    condition: SourceRange,
    operator: Operator,
    words: [U256; 2],
    holds: bool,
) -> Option<[ComparedWord; 2]> {
    let comparison = build.semantics().comparison(condition)?;
    let [one, other] = words;
    if result(&comparison, operator, words)? != holds || !comparison.fits(words) && !comparison.fits([other, one]) {
        return None;
    }
    let signed = match operator {
        Operator::SignedLess | Operator::SignedGreater => true,
        Operator::Equal | Operator::Differ => comparison.is_signed,
        Operator::Less | Operator::Greater => false,
    };
    Some(words.map(|word| ComparedWord { word, signed }))
}

/// The result of a comparison, if it can have been compiled to this instruction.
fn result(comparison: &BinaryComparison<'_>, operator: Operator, [one, other]: [U256; 2]) -> Option<bool> {
    let is_equality = matches!(operator, Operator::Equal | Operator::Differ);
    // `x > 0` becomes `x != 0`.
    let has_zero = comparison.literals().any(|value| value.is_zero());
    match (comparison.operator, is_equality) {
        ("==", true) => Some(one == other),
        ("!=", true) => Some(one != other),
        // The EVM has only strict comparisons, and negates them for the others.
        ("<" | ">", false) => Some(operator.holds(one, other)),
        ("<=" | ">=", false) => Some(!operator.holds(one, other)),
        ("<" | ">", true) if has_zero => Some(one != other),
        ("<=" | ">=", true) if has_zero => Some(one == other),
        _ => None,
    }
}

/// The operands of the `assert` at `assertion`, if `branch`, the last one in `path`, is its check.
pub(crate) fn of_assertion(
    build: &Build,
    program: &Program,
    (path, branch): (&[BlockId], &Branch),
    assertion: SourceRange,
) -> Option<[ComparedWord; 2]> {
    let condition = build.source(assertion.0).semantics.decision_at(assertion.1)?.condition;
    let end = path.iter().rposition(|id| program.block(*id).exit == Exit::Branch)?;
    let jumped = program.block_behind(path[end]) != path.get(end + 1).copied();
    if (program.block(path[end]).last, jumped) != (branch.pc, branch.taken) {
        return None;
    }
    // A helper that returned has passed its check.
    let returns = |id: &BlockId| program.element(program.block(*id).last).is_some_and(|it| it.jump == Jump::Out);
    if build.contract(program.contract).is_through_ir() && path[end + 1..].iter().any(returns) {
        return None;
    }
    let start = path[..end].iter().rposition(|id| program.block(*id).exit == Exit::Branch).map_or(0, |at| at + 1);
    let since_last_branch = || path[start..=end].iter().flat_map(|id| program.instructions_of(program.block(*id)));
    // If the optimizer folded the condition, the branch belongs to earlier code. Via-IR puts the check in a helper, so
    // use the last instruction with a source range. Skip stack operations, which the optimizer moves too freely.
    let is_stack =
        |it: &&Instruction| matches!(it.opcode, opcode::POP | opcode::JUMPDEST | opcode::PUSH0..=opcode::SWAP16);
    let last = since_last_branch().rev().filter(|it| !is_stack(it)).find(|it| program.is_in_source(it.pc))?;
    let (source, span) = program.range(last.pc)?;
    let check = build.source(source).semantics.smallest(span, |node| node.kind == NodeKind::Assert)?;
    let after = path[end + 1..].iter().flat_map(|id| program.instructions_of(program.block(*id)));
    let mut after =
        after.filter(|it| !is_stack(it) && program.is_in_source(it.pc)).filter_map(|it| program.range(it.pc));
    let is_exact = check.span == span && after.next().is_none_or(|range| range == (source, span));
    if !is_exact && !build.contract(program.contract).is_through_ir() {
        return None;
    }
    // A constant that is passed to the helper looks like a comparison of 0 with 0.
    let compares =
        since_last_branch().any(|it| matches!(it.opcode, opcode::LT..=opcode::EQ | opcode::SUB | opcode::XOR));
    let comparison = build.semantics().comparison((assertion.0, condition))?;
    if !compares && branch.right.is_zero() && branch.left <= U256::ONE && comparison.literals().next().is_none() {
        return None;
    }
    operands(build, (assertion.0, condition), branch.operator, [branch.left, branch.right], false)
}
