//! Comparisons in source text: the operands of a condition such as `a <= b`, and the arguments of a call such as `assertEq(a, b)`.

use alloy_primitives::U256;

/// The comparison operators, longest first.
const OPERATORS: [&str; 6] = ["==", "!=", "<=", ">=", "<", ">"];

/// A condition that is one comparison.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BinaryComparison<'a> {
    pub left: &'a str,
    pub operator: &'static str,
    pub right: &'a str,
}

impl<'a> BinaryComparison<'a> {
    /// `None` if the condition has no comparison or several, or has a comment, a string or a boolean operand.
    pub fn parse(condition: &'a str) -> Option<Self> {
        let uncertain = ["//", "/*", "\"", "'", "&&", "||", "?"];
        if uncertain.iter().any(|text| condition.contains(text)) {
            return None;
        }
        let (mut depth, mut at, mut found) = (0_usize, 0, None);
        while let Some(rest) = condition.get(at..).filter(|rest| !rest.is_empty()) {
            let operator = OPERATORS.into_iter().find(|operator| rest.starts_with(operator));
            match (rest.chars().next()?, operator) {
                ('(' | '[' | '{', _) => depth += 1,
                (')' | ']' | '}', _) => depth = depth.checked_sub(1)?,
                _ if rest.starts_with("<<") || rest.starts_with(">>") => at += 1,
                (_, Some(operator)) if depth == 0 => {
                    if found.replace((at, operator)).is_some() {
                        return None;
                    }
                    at += operator.len() - 1;
                }
                _ => {}
            }
            at += condition[at..].chars().next()?.len_utf8();
        }
        let Some((at, operator)) = found else {
            return Self::parse(condition.trim().strip_prefix('(')?.strip_suffix(')')?);
        };
        let (left, right) = (condition[..at].trim(), condition[at + operator.len()..].trim());
        let is_number = |side: &str| !matches!(side, "" | "true" | "false");
        (is_number(left) && is_number(right)).then_some(Self { left, operator, right })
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

/// The arguments of a call, up to the first string after the second argument. `None` if a string or comment comes
/// earlier.
pub fn arguments(call: &str) -> Option<Vec<&str>> {
    let inner = call.split_once('(')?.1.strip_suffix(')')?;
    let (mut depth, mut start, mut found) = (0_usize, 0, Vec::new());
    for (at, letter) in inner.char_indices() {
        match letter {
            '"' | '\'' if found.len() < 2 => return None,
            '/' if found.len() < 2 && inner[at + 1..].starts_with(['/', '*']) => return None,
            '"' | '\'' => return Some(found),
            '(' | '[' | '{' => depth += 1,
            ')' | ']' | '}' => depth = depth.checked_sub(1)?,
            ',' if depth == 0 => {
                found.push(inner[start..at].trim());
                start = at + 1;
            }
            _ => {}
        }
    }
    found.push(inner[start..].trim());
    Some(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_condition_is_split_at_its_only_comparison() {
        for (condition, sides) in [
            ("a == b", Some(("a", "==", "b"))),
            ("((a == b))", Some(("a", "==", "b"))),
            ("f(x <= 1)[i] >=\n b << 2", Some(("f(x <= 1)[i]", ">=", "b << 2"))),
            ("a<b", Some(("a", "<", "b"))),
            ("\u{e9} != 1", Some(("\u{e9}", "!=", "1"))),
            ("a == b == c", None),
            ("a == b && c", None),
            ("a == true", None),
            ("f(a == b)", None),
            ("(a == b) & (c)", None),
            ("a", None),
            ("a >> 1", None),
            ("a == /* b */ c", None),
            ("a ==", None),
            (") == (", None),
        ] {
            let parsed = BinaryComparison::parse(condition).map(|it| (it.left, it.operator, it.right));
            assert_eq!(parsed, sides, "{condition:?}");
        }
    }

    #[test]
    fn a_literal_fits_only_its_value() {
        let fits = |condition, word| BinaryComparison::parse(condition).unwrap().fits([U256::from(7), word]);
        assert!(fits("a == 1_000", U256::from(1000)) && !fits("a == 1_000", U256::from(7)));
        assert!(fits("a == -1", U256::MAX) && !fits("a == -1", U256::ONE));
        assert!(fits("a == 0x0102", U256::from(0x102) << 240) && !fits("8 == b", U256::ONE));
        assert!(fits("a == _1", U256::MAX) && fits("a == 1 ether", U256::MAX));
    }

    #[test]
    fn arguments_are_separated_by_commas_outside_of_brackets() {
        for (call, expected) in [
            ("assertEq(f(a, b), c / 2)", Some(vec!["f(a, b)", "c / 2"])),
            ("assertLe(a[i],\n b, \"why, not\")", Some(vec!["a[i]", "b"])),
            ("assertEq(x, \"a\")", None),
            ("assertEq(x /* , */, y)", None),
            ("assertTrue(a)", Some(vec!["a"])),
            ("a == b", None),
        ] {
            assert_eq!(arguments(call), expected, "{call:?}");
        }
    }
}
