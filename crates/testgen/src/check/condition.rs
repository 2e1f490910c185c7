//! Rewrites the conditions of an annotation as a test would state them.

use bellwether_source::spec::Expression;
use bellwether_syntax::tokens::tokens;

/// The words that an expression of literals can have.
const CONSTANT_WORDS: [&str; 14] = [
    "uint256", "int256", "type", "max", "true", "false", "wei", "gwei", "ether", "seconds", "minutes", "hours", "days",
    "weeks",
];

/// Moves the subtracted terms of a comparison to its other side, since a negative difference would revert in a test.
pub(super) fn without_subtraction(expression: &Expression) -> Expression {
    fn sort(term: &Expression, side: usize, sides: &mut [Vec<Expression>; 2]) {
        match term {
            Expression::Binary(operator @ ("+" | "-"), parts) if term.any(&|it| it.name().is_some()) => {
                sort(&parts[0], side, sides);
                sort(&parts[1], side ^ usize::from(*operator == "-"), sides);
            }
            _ => sides[side].push(term.clone()),
        }
    }
    let Some((operator, written)) = expression.comparison() else { return expression.clone() };
    // Adding to the highest value of a type would overflow instead.
    if expression.mentions("type") {
        return expression.clone();
    }
    let mut sides = Default::default();
    written.iter().enumerate().for_each(|(side, it)| sort(it, side, &mut sides));
    match sides.map(|terms| terms.into_iter().reduce(|sum, term| Expression::Binary("+", [sum, term].into()))) {
        [Some(left), Some(right)] => Expression::Binary(operator, [left, right].into()),
        _ => expression.clone(),
    }
}

/// Whether a test can read this field of the block itself. Via-IR would take it for constant.
pub(crate) fn is_clock(operand: &str) -> bool {
    matches!(operand, "block.timestamp" | "block.number")
}

/// Whether code reads nothing, and only calculates with numbers.
pub(super) fn is_constant(code: &str) -> bool {
    let mut names = tokens(code)
        .into_iter()
        .filter(|token| token.text.starts_with(|first: char| first.is_alphabetic() || first == '_'));
    names.all(|name| CONSTANT_WORDS.contains(&name.text))
}
