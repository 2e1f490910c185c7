//! Passes the attacks of an operator to a judge.

use crate::{
    attack::Lab,
    experiment::{Run, Scenario},
    witness::Witness,
};

pub(crate) type Judge = fn(&mut Lab<'_>, &Scenario) -> Option<Witness>;

/// Adapts a judge that needs a successful run to one that takes a scenario.
pub(crate) fn if_succeeds(
    judge: fn(&mut Lab<'_>, &Scenario, &Run) -> Option<Witness>,
) -> impl Fn(&mut Lab<'_>, &Scenario) -> Option<Witness> {
    move |lab, scenario| lab.success(scenario, &[]).and_then(|run| judge(lab, scenario, &run))
}

/// The first of these attacks that a judge accepts.
pub(crate) fn first_exploit(
    lab: &mut Lab<'_>,
    attacks: impl FnOnce(&mut Lab<'_>) -> Vec<Scenario>,
    judge: impl Fn(&mut Lab<'_>, &Scenario) -> Option<Witness>,
) -> Option<Witness> {
    attacks(lab).iter().find_map(|attack| judge(lab, attack))
}
