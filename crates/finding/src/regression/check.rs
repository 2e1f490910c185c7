//! Turns a witness into a [`Check`]: its law, its annotation or the evidence of its oracle. A pinned behaviour becomes one too.

mod annotation;
mod event;
mod evidence;
mod law;
mod old_slot;
mod overwrite;
mod pin;
mod random;
mod recorded;
mod repeats;
mod shared_slot;
mod slot_getter;
mod transient;
mod values;

use super::{error::RegressionError, model::Check, sign::Sign, write::Writer};
use crate::model::Finding;
use bellwether_oracle::oracle::{Evidence, Replay};
pub(super) use pin::of_pins;

/// The check that the last call of a finding fails.
pub(super) fn of_finding(
    writer: &Writer<'_>,
    (finding, sign): (&Finding, Sign),
    replay: &Replay<'_>,
) -> Result<Check, RegressionError> {
    let (witness, gone) = (&finding.witness, RegressionError::Gone);
    let evidence = match sign {
        Sign::Evidence(evidence) => evidence,
        Sign::Leaves(word) => return Ok(evidence::leaves(writer, word, replay)),
        Sign::Overwrite(overwrite) => return overwrite::check(writer, (finding, overwrite), replay),
        Sign::Transient(sign) => return transient::check(writer, finding, sign),
        Sign::Repeats => return Ok(repeats::check(writer, finding, replay)),
        Sign::SharesSlot => return Ok(shared_slot::check(writer, witness.shared_slot.as_ref().ok_or(gone)?)),
        Sign::MovesSlot(_) => return Ok(old_slot::check(writer, witness.old_slot.as_ref().ok_or(gone)?)),
        Sign::Random(word) => return Ok(random::check(writer, word, replay)),
        Sign::HidesPanic(selector, code) => return Ok(recorded::hidden_panic(writer, selector, code)),
        Sign::Passes(selector, position, word) => return Ok(recorded::passed(writer, selector, position, word)),
        Sign::NeverPays => return Ok(recorded::payout(writer, replay)),
    };
    match (&finding.witness.annotation, &finding.witness.law, evidence) {
        (Some(broken), _, Evidence::Broken(_)) => {
            annotation::check(writer, (finding, broken), replay).map_err(|why| RegressionError::NotVisible { why })
        }
        (_, Some(law), _) => Ok(law::check(writer, (law, &witness.limits), replay)),
        _ => evidence::check(writer, evidence, replay),
    }
}
