//! Wraps in one expression may cancel each other: `a - b + c` is exact whenever its true value fits the type.

use crate::proof::Place;
use alloy_primitives::{U256, U512, aliases::I512};
use bellwether_evm::evm::Wrap;
use bellwether_source::compile::OperationKind;

/// The number of wraps, from the first on, that cancel each other. Each must feed the next, in an enclosing expression.
pub(super) fn cancelling(wraps: impl Iterator<Item = (Wrap, Place)>) -> Option<usize> {
    let mut inner: Option<(U256, I512, Place)> = None;
    for (at, (wrap, place)) in wraps.take_while(|(wrap, _)| !wrap.ty.signed).enumerate() {
        let mut operands = wrap.numbers().map(|number| I512::from_raw(number.magnitude));
        if let Some((word, exact, part)) = inner {
            if place.source != part.source || place.span == part.span || !place.span.contains(part.span) {
                return None;
            }
            *operands.iter_mut().find(|operand| operand.into_raw() == U512::from(word))? = exact;
        }
        let exact = match wrap.kind {
            OperationKind::Add => operands[0].checked_add(operands[1]),
            OperationKind::Subtract => operands[0].checked_sub(operands[1]),
            OperationKind::Multiply => operands[0].checked_mul(operands[1]),
            OperationKind::Power | OperationKind::Narrow => None,
        }?;
        if exact.into_raw() == U512::from(wrap.word()) {
            return Some(at + 1);
        }
        inner = Some((wrap.word(), exact, place));
    }
    None
}
