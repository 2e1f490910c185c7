//! Turns a witness into a [`Check`]: its law, its annotation or the evidence of its oracle. A pinned behaviour becomes one too.

mod annotation;
mod event;
mod evidence;
mod law;
mod overwrite;
mod pin;
mod repeats;
mod shared_slot;
mod slot_getter;
mod values;

use super::{error::RegressionError, model::Check, sign::Sign, write::Writer};
use crate::{
    finding::model::Finding,
    oracle::{Evidence, Replay},
};
pub(super) use pin::of_pins;

/// The check that the last call of a finding fails.
pub(super) fn of_finding(
    writer: &Writer<'_>,
    (finding, sign): (&Finding, Sign),
    replay: &Replay<'_>,
) -> Result<Check, RegressionError> {
    let evidence = match sign {
        Sign::Evidence(evidence) => evidence,
        Sign::Leaves(word) => return evidence::leaves(writer, word, replay),
        Sign::Overwrite(overwrite) => return overwrite::check(writer, (finding, overwrite), replay),
        Sign::Transient(marker) => return overwrite::transient(writer, finding, marker),
        Sign::Repeats => return repeats::check(writer, finding, replay),
        Sign::SharesSlot => {
            return shared_slot::check(writer, finding.witness.shared_slot.as_ref().ok_or(RegressionError::Gone)?);
        }
    };
    match (&finding.witness.annotation, &finding.witness.law, evidence) {
        (Some(broken), _, Evidence::Broken(_)) => {
            annotation::check(writer, (finding, broken), replay).map_err(|why| RegressionError::NotVisible { why })
        }
        (_, Some(law), _) => Ok(law::check(writer, law, replay)),
        _ => evidence::check(writer, evidence, replay),
    }
}
