//! Finds the comparison that decided a branch. A [`ConditionTracer`] traces a JUMPI's condition back through the
//! frame's block history, using each block's stack effect (`code/condition.rs`). For a compound condition, it picks the
//! decisive comparison.

use super::{block_history::BlockHistory, observation::Operator};
use crate::code::{Disassembly, Test, WordOrigin};
use alloy_primitives::U256;
use revm::bytecode::opcode;
use std::sync::Arc;

/// The most blocks and tests examined per branch. Heuristic.
const MAX_LOOKUPS: u32 = 192;

/// The latest operands of an instruction.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct SeenOperands {
    /// The recorder's clock when the operands were recorded.
    pub(super) clock: u64,
    pub(super) left: U256,
    pub(super) right: U256,
}

/// A comparison with its operands.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct DecidingComparison {
    pub(super) operator: Operator,
    pub(super) left: U256,
    pub(super) right: U256,
    /// Whether the condition is the negation of the comparison.
    pub(super) negated: bool,
    /// Whether the word is either 0 or 1.
    boolean: bool,
}

impl DecidingComparison {
    /// The comparison implied by testing a sum directly: `x + n` is zero if `x` is `-n`.
    #[inline]
    pub(super) fn of_sum(word: U256, addend: U256) -> Self {
        let (left, right) = (word.wrapping_sub(addend), U256::ZERO.wrapping_sub(addend));
        Self { operator: Operator::Differ, left, right, negated: false, boolean: false }
    }

    #[inline(always)]
    fn held(&self) -> bool {
        self.operator.holds(self.left, self.right)
    }

    /// Whether the word is not zero.
    #[inline(always)]
    fn is_true(&self) -> bool {
        self.held() != self.negated
    }

    fn cost(&self) -> U256 {
        self.operator.cost(self.left, self.right, self.held())
    }

    fn flipped(self) -> Self {
        Self { negated: !self.negated, ..self }
    }

    fn boolean(self, boolean: bool) -> Self {
        Self { boolean, ..self }
    }
}

/// A single, possibly negated, comparison in the block of its JUMPI. Deciding it needs no history.
#[derive(Debug, Clone, Copy)]
pub(super) struct PlainTest {
    site: u32,
    operator: Operator,
    negated: bool,
}

/// The tests of a program, and the effect of each block on the stack.
#[derive(Debug)]
pub(super) struct ConditionTable {
    pub(super) code: Arc<Disassembly>,
    /// The site of each test, or an out-of-range index if it has none.
    sites: Vec<usize>,
}

impl ConditionTable {
    /// `site` maps a pc to its site, if any.
    pub(super) fn new(code: &Arc<Disassembly>, site: impl Fn(u32) -> Option<u32>) -> Self {
        let sites = code.conditions.tests.iter().map(|test| match test {
            Test::Compare { pc, .. } | Test::Sum { pc, .. } => site(*pc).map_or(usize::MAX, |site| site as usize),
            Test::Addend(_) | Test::Not(_) | Test::Both { .. } | Test::Either(_) => usize::MAX,
        });
        Self { code: code.clone(), sites: sites.collect() }
    }

    #[inline]
    fn test(&self, index: u32) -> &Test {
        &self.code.conditions.tests[index as usize]
    }

    /// The test that produces a word, if it is plain.
    pub(super) fn plain(&self, origin: WordOrigin) -> Option<PlainTest> {
        let test = |origin| {
            if let WordOrigin::Test(index) = origin { Some((index, self.test(index))) } else { None }
        };
        let ((index, test), negated) = match test(origin)? {
            (_, Test::Not(of)) => (test(*of)?, true),
            other => (other, false),
        };
        let Test::Compare { opcode, of: WordOrigin::Unknown, .. } = *test else { return None };
        Some(PlainTest { site: self.sites[index as usize].try_into().ok()?, operator: operator(opcode), negated })
    }
}

fn operator(byte: u8) -> Operator {
    match byte {
        opcode::LT => Operator::Less,
        opcode::GT => Operator::Greater,
        opcode::SLT => Operator::SignedLess,
        opcode::SGT => Operator::SignedGreater,
        opcode::SUB | opcode::XOR => Operator::Differ,
        _ => Operator::Equal,
    }
}

/// The point of execution to which a stack position refers.
#[derive(Debug, Clone, Copy)]
struct TracePoint {
    /// The position of the block in the history; `None` for the running block.
    position: Option<usize>,
    /// The recorder's clock when the block was left. Operands recorded later belong to a later loop iteration.
    left: u64,
}

/// Traces stack words to their origins within the running frame.
pub(super) struct ConditionTracer<'a> {
    table: &'a ConditionTable,
    /// The latest operands at each comparison site of the frame.
    seen: &'a [SeenOperands],
    history: &'a BlockHistory,
    lookups_left: u32,
}

impl<'a> ConditionTracer<'a> {
    pub(super) fn new(table: &'a ConditionTable, seen: &'a [SeenOperands], history: &'a BlockHistory) -> Self {
        Self { table, seen, history, lookups_left: MAX_LOOKUPS }
    }

    /// The comparison that produced a word of the running block. Falls back to comparing the word with 0.
    #[inline(always)]
    pub(super) fn decide(&mut self, plain: Option<PlainTest>, origin: WordOrigin, word: U256) -> DecidingComparison {
        if let Some(PlainTest { site, operator, negated }) = plain
            && let Some(&SeenOperands { left, right, .. }) = self.seen.get(site as usize)
            && let comparison = (DecidingComparison { operator, left, right, negated, boolean: false })
            && comparison.is_true() != word.is_zero()
        {
            return comparison;
        }
        self.trace(origin, word)
    }

    fn trace(&mut self, origin: WordOrigin, word: U256) -> DecidingComparison {
        let truth = !word.is_zero();
        if let WordOrigin::Test(index) = origin
            && let Test::Addend(addend) = *self.table.test(index)
        {
            return DecidingComparison::of_sum(word, addend);
        }
        if matches!(origin, WordOrigin::Entry(_)) && word > U256::ONE {
            return DecidingComparison::of_sum(word, U256::ZERO);
        }
        let now = TracePoint { position: None, left: u64::MAX };
        let found = self.look(origin, now, Some(truth)).filter(|comparison| comparison.is_true() == truth);
        found.unwrap_or_else(|| DecidingComparison::of_sum(word, U256::ZERO))
    }

    /// Traces `word` to a comparison. `truth` is whether the word is nonzero; `None` if unknown, as for an operand of a
    /// compound condition.
    fn look(&mut self, mut word: WordOrigin, mut point: TracePoint, truth: Option<bool>) -> Option<DecidingComparison> {
        let index = loop {
            self.lookups_left = self.lookups_left.checked_sub(1)?;
            match word {
                WordOrigin::Unknown => return None,
                WordOrigin::Test(index) => break index,
                WordOrigin::Entry(depth) => (word, point) = self.step_back(depth, point)?,
            }
        };
        match *self.table.test(index) {
            Test::Compare { opcode, of, flip, strict, .. } => {
                let truth = if strict { None } else { truth.map(|truth| truth != flip) };
                let is_number = matches!(opcode, opcode::SUB | opcode::XOR);
                let inner = match of {
                    WordOrigin::Unknown => None,
                    WordOrigin::Entry(_) if self.is_of_number(index, point) => None,
                    _ => self.look(of, point, truth),
                };
                match inner {
                    Some(inner) if !strict || inner.boolean => {
                        let inner = if flip { inner.flipped() } else { inner };
                        Some(inner.boolean(!is_number))
                    }
                    _ => {
                        let SeenOperands { clock, left, right } = self.seen(index)?;
                        let operator = operator(opcode);
                        let comparison =
                            DecidingComparison { operator, left, right, negated: false, boolean: !is_number };
                        (clock <= point.left).then_some(comparison)
                    }
                }
            }
            Test::Sum { addend, .. } => {
                let SeenOperands { clock, left, .. } = self.seen(index)?;
                (clock <= point.left).then(|| DecidingComparison::of_sum(left, addend).flipped().boolean(true))
            }
            Test::Not(of) => Some(self.look(of, point, truth.map(|truth| !truth))?.flipped().boolean(true)),
            Test::Both { words, bitwise } => self.both(words, bitwise, point, truth),
            // De Morgan: `a || b` is `!(!a && !b)`.
            Test::Either(words) => {
                let [left, right] = words.map(|word| {
                    let truth = truth.filter(|truth| !truth);
                    self.look(word, point, truth)
                });
                let boolean = left.is_some_and(|left| left.boolean) && right.is_some_and(|right| right.boolean);
                let opposite = |part: Option<DecidingComparison>| part.map(DecidingComparison::flipped);
                let decisive = decisive([opposite(left), opposite(right)], truth.map(|truth| !truth))?;
                Some(decisive.flipped().boolean(boolean))
            }
            Test::Addend(_) => None,
        }
    }

    /// Whether a test had an operand above 1, which cannot be the boolean result of an earlier comparison.
    fn is_of_number(&self, test: u32, point: TracePoint) -> bool {
        self.seen(test).is_some_and(|seen| seen.clock <= point.left && (seen.left | seen.right) > U256::ONE)
    }

    /// The latest operands of a test's instruction.
    fn seen(&self, test: u32) -> Option<SeenOperands> {
        self.seen.get(self.table.sites[test as usize]).copied()
    }

    fn both(
        &mut self,
        words: [WordOrigin; 2],
        bitwise: bool,
        point: TracePoint,
        truth: Option<bool>,
    ) -> Option<DecidingComparison> {
        let parts = words.map(|word| self.look(word, point, truth.filter(|truth| *truth)));
        let boolean = |part: &Option<DecidingComparison>| part.is_some_and(|part| part.boolean);
        let parts = if bitwise {
            // An AND of a number tests only one of its bits.
            parts.map(|part| part.filter(|part| part.boolean))
        } else if parts.iter().any(boolean) {
            parts
        } else {
            // The product of two numbers may be zero although neither is.
            return None;
        };
        Some(decisive(parts, truth)?.boolean(bitwise || parts.iter().all(boolean)))
    }

    /// The origin of the stack word at `depth`, as of the end of the previous block.
    fn step_back(&mut self, depth: u32, point: TracePoint) -> Option<(WordOrigin, TracePoint)> {
        let position = point.position.or(self.history.last())?;
        let left = self.history.get(position)?.clock;
        let before = position.checked_sub(1)?;
        let word = self.table.code.conditions.stack_effects[self.history.get(before)?.block as usize].at(depth);
        Some((word, TracePoint { position: Some(before), left }))
    }
}

/// The decisive operand of a conjunction: the easiest to falsify if both hold, or else the hardest to satisfy. `None`
/// if an unknown operand may be decisive.
fn decisive(parts: [Option<DecidingComparison>; 2], truth: Option<bool>) -> Option<DecidingComparison> {
    let fails = |part: &DecidingComparison| !part.is_true();
    let known = || parts.iter().flatten().copied();
    if let Some(hardest) = known().filter(fails).max_by_key(DecidingComparison::cost) {
        return Some(hardest);
    }
    (truth == Some(true) || parts.iter().all(Option::is_some))
        .then(|| known().min_by_key(DecidingComparison::cost))
        .flatten()
}
