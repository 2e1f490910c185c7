//! Repairs default arguments that a constructor, initializer or factory rejects. Random arguments that pass are usually
//! unrealistic.
//!
//! The repair is a hill climb on the number of executed branches. It changes one number at a time: to a common smaller
//! value, or else to the bound of the check that failed.

use super::{defaults::PERIOD, draft::Draft};
use crate::input::{Parameter, Position, Type, Value, ValuePart, set_word, words};
use alloy_primitives::{I256, U256};
use bellwether_evm::evm::{Branch, START};
use std::ops::{
    ControlFlow::{self, Break, Continue},
    Range,
};

/// The most runs for one repair. Heuristic.
const TRIES: usize = 400;
/// Replacements for a larger number, in order: 0.5e18, 0.1e18 and a percentage.
const SMALLER: [u64; 3] = [500_000_000_000_000_000, 100_000_000_000_000_000, 100];
/// The branches before a revert that may belong to its condition. Heuristic.
const LAST_BRANCHES: usize = 3;
/// The most earlier checks that passing one check may break in turn. Heuristic.
const MAX_SETBACKS: usize = 3;

impl Draft<'_> {
    /// Changes the numbers in `arguments`, and then the lengths of its arrays too, until `attempt` succeeds.
    pub(super) fn repair<T>(
        &mut self,
        parameters: &[Parameter],
        arguments: &[Value],
        mut attempt: impl FnMut(&mut Self, Vec<Value>) -> Option<T>,
    ) -> Option<T> {
        let mut tries = 0..TRIES;
        let mut starts = [arguments.to_vec()].into_iter().chain(with_shorter_arrays(arguments));
        starts.find_map(|start| self.repair_numbers(&mut tries, parameters, &start, &mut attempt))
    }

    fn repair_numbers<T>(
        &mut self,
        tries: &mut Range<usize>,
        parameters: &[Parameter],
        arguments: &[Value],
        mut attempt: impl FnMut(&mut Self, Vec<Value>) -> Option<T>,
    ) -> Option<T> {
        let mut places: Vec<(usize, Position)> = Vec::new();
        let mut numbers = Vec::new();
        for (at, (value, Parameter { ty, .. })) in arguments.iter().zip(parameters).enumerate() {
            for (position, word) in words(value, ty) {
                if position.part == ValuePart::Word
                    && matches!(ty.leaf(&position.path), Some(Type::Uint(_) | Type::Int(_)))
                {
                    places.push((at, position));
                    numbers.push(word);
                }
            }
        }
        let mut run = |numbers: Vec<U256>| {
            let mut arguments = arguments.to_vec();
            let mut words = places.iter().zip(&numbers);
            if !words.all(|((at, position), word)| set_word(&mut arguments[*at], &parameters[*at].ty, position, *word))
            {
                return Continue(None);
            }
            if tries.next().is_none() || !self.has_gas() {
                return Break(None);
            }
            if let Some(found) = attempt(self, arguments) {
                return Break(Some(found));
            }
            let seen = self.observation();
            let checks =
                seen.branches.iter().rev().filter(|branch| branch.in_source).take(LAST_BRANCHES).copied().collect();
            Continue(Some(Rejected { numbers, depth: seen.length, checks }))
        };
        climb(numbers, &mut run).break_value().flatten()
    }
}

/// Variants with one array cut to one item or none. Parallel arrays are cut together.
fn with_shorter_arrays(arguments: &[Value]) -> Vec<Vec<Value>> {
    let arrays = Vec::from_iter((0..arguments.len()).filter(|at| arguments[*at].as_array().is_some()));
    let groups = || arrays.chunks(1).chain((arrays.len() > 1).then_some(&arrays[..]));
    let cut = |group: &[usize], length| {
        let mut shorter = arguments.to_vec();
        for at in group {
            if let Value::Array(items) = &mut shorter[*at] {
                items.truncate(length);
            }
        }
        shorter
    };
    [1, 0].into_iter().flat_map(|length| groups().map(move |group| cut(group, length))).collect()
}

/// Numbers with which a run failed.
struct Rejected {
    numbers: Vec<U256>,
    /// The number of executed branches.
    depth: u64,
    /// The last branches, the latest first.
    checks: Vec<Branch>,
}

/// Runs with some numbers, unless their types cannot hold them. Breaks when the repair is over.
type TryNumbers<'a, T> = dyn FnMut(Vec<U256>) -> ControlFlow<T, Option<Rejected>> + 'a;

impl Rejected {
    fn with(&self, at: usize, number: U256) -> Vec<U256> {
        let mut numbers = self.numbers.clone();
        numbers[at] = number;
        numbers
    }

    /// The branch distances of its checks.
    fn costs(&self) -> Vec<U256> {
        self.checks.iter().map(Branch::cost).collect()
    }
}

fn climb<T>(numbers: Vec<U256>, run: &mut TryNumbers<'_, T>) -> ControlFlow<T> {
    let mut next = run(numbers)?;
    'climb: while let Some(best) = next {
        // A sum of several numbers passes its check only after each is reduced.
        let mut closer = Vec::new();
        for numbers in common_changes(&best) {
            let Some(changed) = run(numbers)? else { continue };
            if changed.depth > best.depth {
                next = Some(changed);
                continue 'climb;
            }
            if changed.depth == best.depth && changed.costs().first() < best.costs().first() {
                closer.push(changed);
            }
        }
        next = solve(&best, best.depth, &[], run)?.or_else(|| closer.into_iter().min_by_key(Rejected::costs));
    }
    Continue(())
}

/// Variants with one start time delayed by a day, or one number reduced. The likeliest come first.
fn common_changes(from: &Rejected) -> Vec<Vec<U256>> {
    let numbers = || from.numbers.iter().copied().enumerate();
    let starts = numbers().filter(|(_, number)| *number == U256::from(START.timestamp));
    let delayed = starts.map(|(at, start)| from.with(at, start + U256::from(PERIOD)));
    let reduced = |to: U256| numbers().filter(move |(_, number)| to < *number).map(move |(at, _)| from.with(at, to));
    delayed.chain(SMALLER.map(U256::from).into_iter().flat_map(reduced)).collect()
}

/// Moves a number to the bound of a failed check, to get deeper than `goal`. If that breaks an earlier check, the
/// number is pinned and that check is solved with the others.
fn solve<T>(
    from: &Rejected,
    goal: u64,
    pinned: &[usize],
    run: &mut TryNumbers<'_, T>,
) -> ControlFlow<T, Option<Rejected>> {
    let mut setbacks = Vec::new();
    for at in (0..from.numbers.len()).filter(|at| !pinned.contains(at)) {
        let Some((check, bound)) = bound(from, at, run)? else { continue };
        for number in [bound, bound.wrapping_add(U256::ONE), bound.wrapping_sub(U256::ONE)] {
            let Some(changed) = run(from.with(at, number))? else { continue };
            if changed.depth > goal {
                return Continue(Some(changed));
            }
            if changed.depth != from.depth && pinned.len() < MAX_SETBACKS && flips(&check, from.numbers[at], number) {
                setbacks.push((at, changed));
                break;
            }
        }
    }
    for (at, changed) in setbacks {
        if let Some(deeper) = solve(&changed, goal, &[pinned, &[at]].concat(), run)? {
            return Continue(Some(deeper));
        }
    }
    Continue(None)
}

/// Whether a check goes the other way after one of its operands changes from `old` to `new`.
fn flips(check: &Branch, old: U256, new: U256) -> bool {
    let differs = |left, right| check.operator.holds(left, right) != check.held();
    (check.left == old && differs(new, check.right)) || (check.right == old && differs(check.left, new))
}

/// The value of one number at which the operands of the failed check are equal. The number is an operand, or an
/// operand is linear in it.
fn bound<T>(from: &Rejected, at: usize, run: &mut TryNumbers<'_, T>) -> ControlFlow<T, Option<(Branch, U256)>> {
    let number = from.numbers[at];
    // `a && b` branches on its boolean result after the comparison that decided it.
    let Some(nth) = from.checks.iter().position(|check| check.left.max(check.right) > U256::ONE || number <= U256::ONE)
    else {
        return Continue(None);
    };
    let check = from.checks[nth];
    let direct = [(check.left, check.right), (check.right, check.left)].into_iter().find(|(own, _)| *own == number);
    let probe = run(from.with(at, number.wrapping_add(U256::ONE)))?.filter(|it| it.depth == from.depth);
    let gap = |it: &Branch| I256::from_raw(it.left.wrapping_sub(it.right));
    let bound = match (probe.as_ref().and_then(|probe| probe.checks.get(nth)), direct) {
        (Some(moved), _) if *moved == check => None,
        (_, Some((_, other))) => Some(other),
        (Some(moved), None) => gap(&check)
            .checked_div(gap(moved).wrapping_sub(gap(&check)))
            .and_then(|excess| I256::from_raw(number).checked_sub(excess))
            .and_then(|bound| U256::try_from(bound).ok()),
        (None, None) => None,
    };
    Continue(bound.map(|bound| (check, bound)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use bellwether_evm::{code::ProgramId, evm::Operator};
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn independent_ranges_are_all_met(ranges in prop::collection::vec((2..u128::MAX, 0..100_usize, 0..1000_u64), 1..6)) {
            let mut run = |numbers: Vec<U256>| {
                let ordered = ranges.iter().zip(&numbers).flat_map(|((least, shift, width), number)| {
                    let least = U256::from(*least) >> *shift;
                    [(*number, least), (least + U256::from(*width), *number)]
                });
                let Some((depth, (left, right))) = (0..).zip(ordered).find(|(_, (left, right))| left < right) else {
                    return Break(());
                };
                let (program, operator) = (ProgramId(0), Operator::Less);
                let check = Branch { program, pc: 0, taken: true, operator, negated: false, in_source: true, left, right };
                Continue(Some(Rejected { numbers, depth, checks: vec![check] }))
            };
            prop_assert!(climb(vec![U256::from(10_u128.pow(24)); ranges.len()], &mut run).is_break());
        }
    }
}
