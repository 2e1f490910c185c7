//! The operands of a comparison, with their values. The optimizer may swap operands, so values are matched to
//! expressions only if the order is certain.

use super::story::name;
use alloy_primitives::{Address, I256};
use bellwether_evm::evm::Branch;
use bellwether_oracle::{
    oracle::{ComparedWord, Grounds, StatedComparison, StatedSides, Violation},
    proof::operands::operands,
};
use bellwether_source::compile::{Build, Contract, SourceId, SourceRange};
use bellwether_syntax::BinaryComparison;
use bellwether_world::{
    harness::Harness,
    input::{
        brief::short,
        print::{Names, on_one_line},
    },
};
use std::cmp::Ordering;

/// A side of a comparison.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ComparedValue {
    /// Its text in the source.
    pub expression: String,
    /// Its value at the comparison, formatted for display.
    pub value: String,
}

/// The comparison that failed.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Comparison {
    /// The left and right operands; empty if unknown.
    pub values: Vec<ComparedValue>,
    /// The operator; `None` if a function such as `assertEq` compares.
    pub operator: Option<&'static str>,
}

impl Comparison {
    /// Describes the comparison and its operands: `` `0 >= 1`: `total` is 0, `sum()` is 1 ``. `None` if they are
    /// unknown.
    pub fn told(&self) -> Option<String> {
        let Self { values, operator } = self;
        let shorts: Vec<String> = values.iter().map(|side| short(&side.value)).collect();
        let operands = values
            .iter()
            .zip(&shorts)
            .filter(|(side, short)| !is_self_evident(&side.expression, short) && side.value != side.expression);
        let operands: Vec<String> = operands.map(|(side, short)| format!("`{}` is {short}", side.expression)).collect();
        match (operator, &shorts[..]) {
            (Some(operator), [left, right]) if operands.is_empty() => Some(format!("`{left} {operator} {right}`")),
            (Some(operator), [left, right]) => Some(format!("`{left} {operator} {right}`: {}", operands.join(", "))),
            _ => (!operands.is_empty()).then(|| operands.join(", ")),
        }
    }
}

/// Whether an expression says what its value does: it is a number with or without a unit, or the name of the account.
pub(super) fn is_self_evident(expression: &str, value: &str) -> bool {
    const UNITS: [&str; 9] = ["", "wei", "gwei", "ether", "seconds", "minutes", "hours", "days", "weeks"];
    let (digits, unit) = expression.split_once(' ').unwrap_or((expression, ""));
    let is_number = digits.starts_with(|first: char| first.is_ascii_digit())
        && digits.chars().all(|letter| letter.is_alphanumeric() || "._".contains(letter));
    let name = expression.strip_prefix("address(").and_then(|inner| inner.strip_suffix(')')).unwrap_or(expression);
    is_number && UNITS.contains(&unit) || name.trim_start_matches('_').eq_ignore_ascii_case(value)
}

/// The failed comparison; empty if `grounds` has no comparison, or if the operand order is uncertain.
pub(super) fn compared(harness: &Harness, violation: &Violation, grounds: &Grounds) -> Comparison {
    match grounds {
        Grounds::Compared(one, other) | Grounds::RefusesSender { sides: [one, other], .. } => {
            let (source, span) = (violation.place.source, violation.place.span);
            let check = harness.build.source(source).semantics.decision_at(span);
            check.map_or_else(Comparison::default, |check| {
                sides_of(harness, (source, check.condition), [*one, *other], false)
            })
        }
        Grounds::Broken { compared: Some(comparison), .. } => stated(harness, comparison),
        _ => Comparison::default(),
    }
}

/// The comparison that a property states.
fn stated(harness: &Harness, stated: &StatedComparison) -> Comparison {
    let StatedComparison { range, sides, holds } = stated;
    let values = match sides {
        StatedSides::Compared(words) => return sides_of(harness, *range, *words, *holds),
        StatedSides::Told(values) => values,
    };
    let semantics = harness.build.semantics();
    let Some(call) = semantics.at(*range).as_call().filter(|call| call.arguments.count() >= 2) else {
        return Comparison::default();
    };
    let side = |(argument, value): (_, &String)| ComparedValue {
        expression: on_one_line(semantics.text(argument)),
        value: value.clone(),
    };
    Comparison { values: call.arguments.iter().zip(values).map(side).collect(), operator: None }
}

/// The operands of a condition that is a single comparison.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Compared {
    /// The left and right operands, and the operator.
    Sides([ComparedValue; 2], &'static str),
    /// The two values, in unknown order.
    Words([String; 2]),
}

impl Compared {
    /// The operands of a branch's condition. `None` if it is not a single comparison, or if the branch compared other
    /// values.
    pub fn of_branch(harness: &Harness, condition: SourceRange, branch: &Branch, holds: bool) -> Option<Self> {
        let words = operands(&harness.build, condition, branch.operator, [branch.left, branch.right], holds)?;
        let contract = harness.build.contract(harness.programs.get(branch.program).contract);
        Self::of(&harness.build, &|address| name(harness, address), condition, words, holds, || {
            may_swap_operands(contract)
        })
    }

    pub(super) fn of(
        build: &Build,
        names: Names<'_>,
        condition: SourceRange,
        words: [ComparedWord; 2],
        holds: bool,
        may_be_swapped: impl Fn() -> bool,
    ) -> Option<Self> {
        let comparison = build.semantics().comparison(condition)?;
        let BinaryComparison { left, operator, right, compares_accounts, .. } = comparison;
        let side = |word| if compares_accounts { account(names, word) } else { side(word) };
        match orders(comparison, words, holds, may_be_swapped)[..] {
            [] => None,
            [[first, second]] => {
                let value = |text, word| ComparedValue { expression: on_one_line(text), value: side(word) };
                Some(Self::Sides([value(left, first), value(right, second)], operator))
            }
            _ => Some(Self::Words(words.map(side))),
        }
    }
}

/// The comparison in a condition with the result `holds`; empty if the order of its operands is uncertain.
fn sides_of(harness: &Harness, condition: SourceRange, words: [ComparedWord; 2], holds: bool) -> Comparison {
    let may_be_swapped = || contracts_with_code_of(harness, condition.0).any(may_swap_operands);
    match Compared::of(&harness.build, &|address| name(harness, address), condition, words, holds, may_be_swapped) {
        Some(Compared::Sides(sides, operator)) => Comparison { values: sides.into(), operator: Some(operator) },
        Some(Compared::Words(_)) | None => Comparison::default(),
    }
}

/// Only the legacy pipeline without the optimizer always leaves the left operand of `==` on top of the stack.
fn may_swap_operands(contract: &Contract) -> bool {
    contract.is_optimized() || contract.is_through_ir()
}

fn contracts_with_code_of(harness: &Harness, source: SourceId) -> impl Iterator<Item = &Contract> {
    let contracts = harness.build.contracts.iter().map(|contract| &**contract);
    contracts.filter(move |it| {
        it.runtime.map.elements().chain(it.creation.map.elements()).any(|element| element.source == Some(source))
    })
}

/// Formats an address operand, by name if possible.
fn account(names: Names<'_>, side: ComparedWord) -> String {
    let address = Address::from_word(side.word.into());
    names(address).unwrap_or_else(|| address.to_string())
}

/// Formats an operand in decimal, or in hex if it looks like a hash.
pub(super) fn side(side: ComparedWord) -> String {
    match side.signed {
        true => I256::from_raw(side.word).to_string(),
        // Numbers near the maximum are not hashes.
        false if side.word.bit_len() > 200 && (!side.word).bit_len() > 200 => format!("{:#x}", side.word),
        false => side.word.to_string(),
    }
}

/// The operand orders that are consistent with the comparison's result and literals. If both are, the executed order
/// wins, unless the operands may have been swapped.
fn orders(
    comparison: BinaryComparison<'_>,
    [one, other]: [ComparedWord; 2],
    held: bool,
    may_be_swapped: impl Fn() -> bool,
) -> Vec<[ComparedWord; 2]> {
    let mut possible = if one == other { vec![[one, other]] } else { vec![[one, other], [other, one]] };
    possible.retain(|[left, right]| {
        holds(*left, comparison.operator, *right) == held && comparison.fits([left.word, right.word])
    });
    if possible.len() == 2 && !may_be_swapped() {
        possible.truncate(1);
    }
    possible
}

fn holds(left: ComparedWord, operator: &str, right: ComparedWord) -> bool {
    let order = match left.signed {
        true => I256::from_raw(left.word).cmp(&I256::from_raw(right.word)),
        false => left.word.cmp(&right.word),
    };
    match operator {
        "==" => order == Ordering::Equal,
        "!=" => order != Ordering::Equal,
        "<=" => order != Ordering::Greater,
        ">=" => order != Ordering::Less,
        "<" => order == Ordering::Less,
        _ => order == Ordering::Greater,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloy_primitives::U256;

    #[test]
    fn a_comparison_shows_its_operands_and_values() {
        let side = |(expression, value): (&str, &str)| ComparedValue {
            expression: expression.to_owned(),
            value: value.to_owned(),
        };
        let describe = |sides: &[(&str, &str)], operator| {
            Comparison { values: sides.iter().copied().map(side).collect(), operator }.told()
        };
        for (sides, operator, expected) in [
            (vec![("balance", "0"), ("sum()", "1")], Some(">="), Some("`0 >= 1`: `balance` is 0, `sum()` is 1")),
            (vec![("total", "7"), ("8", "8")], Some("=="), Some("`7 == 8`: `total` is 7")),
            (
                vec![("1e18", "1000000000000000000"), ("x", "2000000000000000000")],
                Some("=="),
                Some("`1e18 == 2e18`: `x` is 2e18"),
            ),
            (vec![("a()", "1"), ("b()", "2")], None, Some("`a()` is 1, `b()` is 2")),
            (vec![], None, None),
        ] {
            assert_eq!(describe(&sides, operator).as_deref(), expected, "{sides:?}");
        }
    }

    #[test]
    fn operands_are_assigned_only_if_their_order_is_certain() {
        let word = |word: i64| ComparedWord { word: I256::try_from(word).unwrap().into_raw(), signed: word < 0 };
        let of = |(left, operator, right)| BinaryComparison { left, operator, right, ..BinaryComparison::default() };
        let describe = |sides, [one, other]: [i64; 2], optimized: bool| {
            let words = [word(one), word(other)].map(|it| ComparedWord { signed: one < 0 || other < 0, ..it });
            match orders(of(sides), words, false, || optimized)[..] {
                [sides] => Some(sides.map(|side| I256::from_raw(side.word).as_i64())),
                _ => None,
            }
        };
        for (sides, words, optimized, expected) in [
            (("a", "<=", "b"), [5, 3], true, Some([5, 3])),
            (("a", "<=", "b"), [3, 5], true, Some([5, 3])),
            (("a", ">", "b"), [-3, 5], true, Some([-3, 5])),
            (("a", "!=", "b"), [5, 5], true, Some([5, 5])),
            (("a", "!=", "b"), [5, 3], true, None),
            (("a", "==", "b"), [5, 3], true, None),
            (("a", "==", "b"), [5, 3], false, Some([5, 3])),
            (("a", "==", "3"), [3, 5], true, Some([5, 3])),
            (("0x05", "==", "b"), [3, 5], true, Some([5, 3])),
            (("a", "==", "7"), [3, 5], true, None),
        ] {
            assert_eq!(describe(sides, words, optimized), expected, "{sides:?} {words:?}");
        }
        let plain = |word: u64| ComparedWord { word: U256::from(word), signed: false };
        let held = orders(of(("a", "<=", "b")), [plain(100), plain(97)], true, || true);
        assert_eq!(held, [[plain(97), plain(100)]], "where it holds, the other order");
        let neither = orders(of(("a", "==", "b")), [plain(100), plain(97)], true, || true);
        assert!(neither.is_empty(), "other words were compared");
    }
}
