//! A [`BinaryComparison`] is a condition such as `a <= b`, with the text and the type of its operands.

use super::tree::{Syntax, Tree};
use alloy_primitives::U256;

const OPERATORS: [&str; 6] = ["==", "!=", "<=", ">=", "<", ">"];

/// A condition that is one comparison.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct BinaryComparison<'a> {
    pub left: &'a str,
    pub operator: &'static str,
    pub right: &'a str,
    pub is_signed: bool,
    /// Whether the operands are addresses or contracts.
    pub compares_accounts: bool,
}

impl<'a> BinaryComparison<'a> {
    /// `None` unless the condition is one built-in comparison whose operands do not branch. `text` is its source.
    pub fn of(condition: Tree<'_>, text: &'a str) -> Option<Self> {
        let condition = condition.bare();
        let Syntax::Binary { operator, left, right } = condition.syntax() else { return None };
        let branches = |part: Tree<'_>| {
            matches!(part.syntax(), Syntax::Conditional { .. } | Syntax::Binary { operator: "&&" | "||", .. })
        };
        let is_truth_value =
            |side: Tree<'_>| side.is_comparison() || side.as_literal().is_some() && side.ty() == "bool";
        if condition.is_user_operator()
            || condition.descendants().any(branches)
            || is_truth_value(left)
            || is_truth_value(right)
        {
            return None;
        }
        let types = [left.ty(), right.ty()];
        Some(Self {
            left: left.span()?.text(text),
            operator: OPERATORS.into_iter().find(|known| *known == operator)?,
            right: right.span()?.text(text),
            is_signed: types
                .iter()
                .any(|ty| ty.strip_prefix("int_const ").map_or(ty.starts_with("int"), |value| value.starts_with('-'))),
            compares_accounts: types.iter().any(|ty| ty.starts_with("address") || ty.starts_with("contract ")),
        })
    }

    /// Whether the literals among the operands have these values.
    pub fn fits(&self, [left, right]: [U256; 2]) -> bool {
        let fits = |operand: &str, word: U256| {
            literal(operand).is_none_or(|value| {
                // A `bytesN` is left-aligned.
                let unused =
                    operand.strip_prefix("0x").and_then(|hex| 64_usize.checked_sub(hex.replace('_', "").len()));
                word == value || unused.is_some_and(|digits| word == value << (4 * digits))
            })
        };
        fits(self.left, left) && fits(self.right, right)
    }

    /// The values of the operands that are literals.
    pub fn literals(&self) -> impl Iterator<Item = U256> {
        [self.left, self.right].into_iter().filter_map(literal)
    }
}

/// The word of an integer literal without a unit, or of `address(0)`.
fn literal(text: &str) -> Option<U256> {
    if text == "address(0)" {
        return Some(U256::ZERO);
    }
    let (is_negative, text) = text.strip_prefix('-').map_or((false, text), |digits| (true, digits));
    if !text.starts_with(|first: char| first.is_ascii_digit()) {
        return None;
    }
    let digits = text.replace('_', "");
    let value = match digits.strip_prefix("0x") {
        Some(hex) => U256::from_str_radix(hex, 16).ok()?,
        None => U256::from_str_radix(&digits, 10).ok()?,
    };
    Some(if is_negative { value.wrapping_neg() } else { value })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_literal_fits_only_its_value() {
        let fits = |condition: &str, word| {
            let (left, right) = condition.split_once(" == ").unwrap();
            BinaryComparison { left, right, ..BinaryComparison::default() }.fits([U256::from(7), word])
        };
        assert!(fits("a == 1_000", U256::from(1000)) && !fits("a == 1_000", U256::from(7)));
        assert!(fits("a == -1", U256::MAX) && !fits("a == -1", U256::ONE));
        assert!(fits("a == 0x0102", U256::from(0x102) << 240) && !fits("8 == b", U256::ONE));
        assert!(fits("a == _1", U256::MAX) && fits("a == 1 ether", U256::MAX));
    }
}
