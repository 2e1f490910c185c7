//! The check that a call does not use the transient slot of a variable for another value.

use super::values::{bytes32, number};
use crate::{
    error::RegressionError,
    model::{Check, Claim, ExpectedEnd, Statement, simple},
    replay::Replayed,
    transient::{Transient, TransientUse},
    write::Writer,
};
use bellwether_finding::{Finding, owner};
use bellwether_oracle::oracle::{Cause, Grounds};

pub(super) fn check(writer: &Writer<'_>, finding: &Finding, replayed: &Replayed<'_>) -> Result<Check, RegressionError> {
    let Grounds::Overwrites(overwriting) = &finding.proof.grounds else { return Err(RegressionError::Gone) };
    let transient = Transient::of(overwriting, replayed).ok_or(RegressionError::Gone)?;
    let Cause::Collision(declaration, _) = finding.violation.cause else { return Err(RegressionError::Gone) };
    let (account, [at, marker, left]) =
        (writer.address(transient.account), ["slot", "marker", "left"].map(|it| writer.local(it)));
    let mut before = vec![
        Statement::Comment(format!("The transient slot of {}.", owner(writer.harness, declaration))),
        Statement::comment("Update it if your fix moves that variable."),
        simple!("bytes32 {at} = {}", bytes32(transient.slot)),
    ];
    if transient.usage != TransientUse::Leaves {
        before.push(simple!("uint256 {marker} = 1 << {}", transient.word.trailing_zeros()));
        before.push(simple!("_swapTransient({account}, {at}, {marker})"));
    }
    let condition = match transient.usage {
        TransientUse::Overwrites => Some(format!("{left} & {marker} != 0")),
        TransientUse::Leaves => Some(format!("{left} != {}", number(transient.word))),
        TransientUse::Rejects | TransientUse::Reads => None,
    };
    let read = condition.iter().map(|_| simple!("uint256 {left} = _swapTransient({account}, {at}, 0)"));
    let claim = condition.as_ref().map_or_else(|| "success".to_owned(), |it| format!("success && {it}"));
    let after = read.chain([Statement::Assert(Claim::True(claim))]).collect();
    Ok(Check { before, ending: ExpectedEnd::Captured { success: true, output: false }, after, ..Check::default() })
}
