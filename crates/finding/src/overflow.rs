//! Explains an overflow: the operation, and the effect of its wrong result.

use super::divergence::variable;
use alloy_primitives::U512;
use bellwether_evm::evm::{Exact, Wrap};
use bellwether_oracle::oracle::{Arrival, Difference};
use bellwether_source::compile::{IntegerType, OperationKind};
use bellwether_world::{
    harness::Harness,
    input::{Sequence, brief::short},
};

/// Explains the overflow in two sentences.
pub(super) fn because(harness: &Harness, sequence: &Sequence, difference: &Difference) -> String {
    let Difference { wrap, arrival, .. } = difference;
    let ty = type_name(wrap.ty);
    let nearest = number(Exact::of(wrap.saturated(), wrap.ty));
    let instead = format!("the result capped at {nearest},");
    let then = match *arrival {
        Arrival::Refused => format!("With {instead} the call reverts: only the wrong result lets it through."),
        Arrival::AlwaysHolds => {
            format!("It is compared with 0, and no {ty} is below that: the condition holds, whatever is subtracted.")
        }
        Arrival::Stored { address, slot, wrapped, exact } => {
            let (name, exact, wrapped) =
                variable(harness, sequence, &difference.preimages, address, slot, [exact, wrapped]);
            format!("`{name}` becomes {wrapped}; with {instead} it becomes {exact}.")
        }
        Arrival::Paid => format!("With {instead} the call pays another amount."),
        Arrival::Logged => format!("With {instead} the call logs something else."),
        Arrival::Passed => format!("With {instead} the call passes something else to another contract."),
    };
    format!("{} {then}", computed(wrap))
}

/// The operation with its operands and both results.
fn computed(wrap: &Wrap) -> String {
    let ty = type_name(wrap.ty);
    let result = number(Exact::of(wrap.word(), wrap.ty));
    let [left, right] = wrap.numbers().map(number);
    let sign = match wrap.kind {
        OperationKind::Add => "+",
        OperationKind::Subtract => "-",
        OperationKind::Multiply => "*",
        OperationKind::Power => "**",
        OperationKind::Narrow => return format!("{left} does not fit in {ty}, and is truncated to {result}."),
    };
    let exact = wrap.exact();
    let exact = if exact.magnitude == U512::MAX { "more than 2^511".to_owned() } else { number(exact) };
    format!("{} {sign} {} is {exact}, which wraps to {result} in {ty}.", enclosed(left), enclosed(right))
}

/// Parenthesises a negative or compound number.
fn enclosed(number: String) -> String {
    if number.contains(['-', ' ']) { format!("({number})") } else { number }
}

fn type_name(ty: IntegerType) -> String {
    format!("{}int{}", if ty.signed { "" } else { "u" }, ty.bits)
}

fn number(number: Exact) -> String {
    short(&format!("{}{}", if number.negative { "-" } else { "" }, number.magnitude))
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloy_primitives::U256;

    fn explanation(kind: OperationKind, bits: u16, left: U256, right: U256) -> String {
        let ty = IntegerType { bits, signed: false };
        let from = if kind == OperationKind::Narrow { IntegerType { bits: 256, signed: false } } else { ty };
        computed(&Wrap { kind, ty, from, operands: [left, right] })
    }

    #[test]
    fn an_overflow_shows_its_operands_and_both_results() {
        use OperationKind::{Add, Multiply, Narrow, Power, Subtract};
        let word = U256::from::<u64>;
        let half = word(1) << 255;
        for (text, expected) in [
            (explanation(Multiply, 256, word(2), half), "2 * 2^255 is 2^256, which wraps to 0 in uint256."),
            (explanation(Subtract, 256, word(0), word(1)), "0 - 1 is -1, which wraps to 2^256 − 1 in uint256."),
            (explanation(Add, 256, U256::MAX, word(6)), "(2^256 − 1) + 6 is 2^256 + 5, which wraps to 5 in uint256."),
            (explanation(Add, 8, word(200), word(100)), "200 + 100 is 300, which wraps to 44 in uint8."),
            (
                explanation(Power, 256, word(10), word(400)),
                "10 ** 400 is more than 2^511, which wraps to 0 in uint256.",
            ),
            (explanation(Narrow, 8, word(300), word(0)), "300 does not fit in uint8, and is truncated to 44."),
        ] {
            assert_eq!(text, expected);
        }
    }
}
