//! Decides how real a finding is. Each detector names an [`Assumption`] that the sequence makes, with *controls*:
//! similar sequences that do not make it. A control that shows the bug replaces the sequence. Otherwise the finding
//! needs the assumption, which caps its level.

use super::{
    case::{Case, Suspicion},
    confirmed::Confirmed,
    gas, implementation, initializer, mock_helpers, roles, test_steps, tokens, variation, wallet, wiring,
};
use bellwether_oracle::{oracle::OracleSet, proof::Reason};
use bellwether_source::project::Level;
use bellwether_world::{harness::HarnessKind, input::Sequence};

type Detector = fn(&Case, &mut OracleSet) -> Option<Suspicion>;

/// Those that change the setup come first, since the others keep it.
const DETECTORS: [Detector; 21] = [
    test_steps::impossible,
    implementation::bare,
    implementation::as_dependency,
    tokens::without_result,
    tokens::six_decimals,
    roles::trusted_contract,
    variation::migration_arguments,
    initializer::left_out,
    initializer::front_run,
    initializer::delayed,
    roles::factory,
    roles::contract_sender,
    roles::stand_in_sender,
    wallet::careless,
    mock_helpers::called,
    mock_helpers::only_mocks_run,
    mock_helpers::upgraded_to,
    variation::missing_token,
    variation::inferred_callee,
    variation::guessed_deployment,
    gas::expensive_arguments,
];

/// The most real form of a finding, with its assumptions. `confirm` confirms another sequence,
/// and `shows` only checks that it has the violation.
pub(super) fn most_real(
    confirmed: Confirmed,
    oracles: &mut OracleSet,
    confirm: impl Fn(&mut OracleSet, Sequence) -> Option<Confirmed>,
    shows: impl Fn(&mut OracleSet, &Sequence) -> bool,
) -> Confirmed {
    // The author of a test or harness chose its world and its targets.
    if confirmed.harness.kind() != HarnessKind::Contract {
        return confirmed;
    }
    let (mut case, mut needed) = (Case::of(confirmed), Vec::new());
    for detect in DETECTORS {
        let Some(Suspicion { assumption, mut controls }) = detect(&case, oracles) else { continue };
        let capped = case.confirmed.level().max(assumption.cap());
        controls.dedup();
        let control = controls.into_iter().filter(|control| *control != case.confirmed.sequence).find_map(|sequence| {
            let control = Case::of(confirm(oracles, sequence).filter(|it| it.level() <= capped)?);
            detect(&control, oracles).is_none().then_some(control)
        });
        match control {
            Some(control) => case = control,
            None if capped == Level::Off => return case.confirmed.assuming(assumption),
            None => needed.push(assumption),
        }
    }
    if wiring::is_needed(&case, |sequence| shows(oracles, sequence)) {
        needed.push(Reason::OtherDeployment.as_in("it needs a dependency that is missing or of the wrong kind"));
    }
    needed.extend(variation::plausible(&case.confirmed, |sequence| shows(oracles, sequence)));
    needed.into_iter().fold(case.confirmed, Confirmed::assuming)
}
