//! Decides how real a finding is. Each detector names an [`Assumption`] that the sequence makes, with *controls*:
//! similar sequences that do not make it. A control that shows the bug replaces the sequence. Otherwise the finding
//! needs the assumption, which caps its level.

mod case;
mod deployers;
mod implementation;
mod initializer;
mod mock_helpers;
mod roles;
mod test_steps;
mod variation;
mod wallet;

pub use test_steps::{can_send, is_possible_step};

use super::{explain::because, model::Finding};
use bellwether_oracle::{
    oracle::OracleSet,
    witness::{Assumption, Witness},
};
use bellwether_source::project::Level;
use bellwether_world::{harness::HarnessKind, input::Sequence};
use case::{Case, Suspicion};
use std::sync::Arc;

type Detector = fn(&Case, &mut OracleSet) -> Option<Suspicion>;

/// Those that change the setup come first, since the others keep it.
const DETECTORS: [Detector; 16] = [
    test_steps::impossible,
    implementation::bare,
    implementation::as_dependency,
    roles::trusted_contract,
    variation::migration_arguments,
    initializer::left_out,
    initializer::front_run,
    initializer::delayed,
    roles::factory,
    roles::stand_in_sender,
    wallet::careless,
    mock_helpers::called,
    mock_helpers::only_mocks_run,
    variation::missing_token,
    variation::inferred_callee,
    variation::guessed_deployment,
];

/// The most real form of a finding, with its source and assumptions. `confirm` makes the finding for another sequence,
/// and `shows` only checks that it has the violation.
pub(super) fn most_real(
    finding: Finding,
    oracles: &mut OracleSet,
    confirm: impl Fn(&mut OracleSet, Sequence) -> Option<Finding>,
    shows: impl Fn(&mut OracleSet, &Sequence) -> bool,
) -> Finding {
    // The author of a test or harness chose its world and its targets.
    if finding.harness.kind() != HarnessKind::Contract {
        return assuming(finding, Vec::new());
    }
    let (mut case, mut needed) = (Case::of(finding), Vec::new());
    for detect in DETECTORS {
        let Some(Suspicion { assumption, mut controls }) = detect(&case, oracles) else { continue };
        let capped = case.finding.most.max(assumption.cap());
        controls.dedup();
        let control = controls.into_iter().filter(|control| *control != case.finding.sequence).find_map(|sequence| {
            let control = Case::of(confirm(oracles, sequence).filter(|it| it.most <= capped)?);
            detect(&control, oracles).is_none().then_some(control)
        });
        match control {
            Some(control) => case = control,
            None if capped == Level::Off => return assuming(case.finding, vec![assumption]),
            None => needed.push(assumption),
        }
    }
    needed.extend(variation::plausible(&case.finding, |sequence| shows(oracles, sequence)));
    assuming(case.finding, needed)
}

fn assuming(finding: Finding, needed: Vec<Assumption>) -> Finding {
    let mut witness = Witness::clone(&finding.witness);
    needed.into_iter().for_each(|it| witness.assume(it));
    let most = finding.most.max(witness.most());
    let because = because(&finding.harness, &finding.sequence, &witness, &finding.comparison);
    Finding { level: finding.level.max(most), most, because, witness: Arc::new(witness), ..finding }
}
