//! The check that a call leaves a variable's slot alone.

use super::values::bytes32;
use crate::{
    model::Finding,
    overwritten::owner,
    regression::{
        error::RegressionError,
        model::{Check, Claim, Statement, simple},
        sign::Overwrite,
        write::Writer,
    },
};
use alloy_primitives::U256;
use bellwether_oracle::oracle::{Cause, Replay};

pub(super) fn check(
    writer: &Writer<'_>,
    (finding, Overwrite { account, slot, mask }): (&Finding, Overwrite),
    replay: &Replay<'_>,
) -> Result<Check, RegressionError> {
    let Cause::Collision(declaration, _) = finding.violation.cause else { return Err(RegressionError::Gone) };
    let (variable, [at, held]) = (owner(writer.harness, declaration), ["slot", "held"].map(|it| writer.local(it)));
    let word = format!("vm.load({}, {at})", writer.address(account));
    let value = bits(&word, mask);
    let mut before = vec![
        Statement::Comment(format!("The slot of {variable}.")),
        simple!("bytes32 {at} = {}", bytes32(slot)),
        simple!("uint256 {held} = {value}"),
    ];
    // Only a variable that has a value shows whether it is still in this slot.
    match replay.before.slot(account, slot) & mask == U256::ZERO {
        true => before.insert(1, Statement::comment("Update it if your fix moves that variable.")),
        false => before
            .extend([Statement::comment("Moving the variable is a valid fix."), simple!("if ({held} == 0) return")]),
    }
    Ok(Check { before, after: vec![Statement::Assert(Claim::Compare(value, "==", held))], ..Check::default() })
}

/// The bits of a mask in an expression of type `bytes32`, as an unsigned integer.
pub(super) fn bits(word: &str, mask: U256) -> String {
    match (mask.count_ones(), mask.trailing_zeros()) {
        (256, _) => format!("uint256({word})"),
        (bits, 0) => format!("uint{bits}(uint256({word}))"),
        (bits, shift) => format!("uint{bits}(uint256({word}) >> {shift})"),
    }
}
