//! Passes the attacks of an operator to a judge.

use super::judgement::{Judgement, first_violation, judged};
use crate::{
    attack::Lab,
    experiment::{Run, Scenario},
};

pub(crate) type Judge = fn(&mut Lab<'_>, &Scenario) -> Judgement;

/// Adapts a judge that needs a successful run to one that takes a scenario.
pub(crate) fn if_succeeds(
    judge: fn(&mut Lab<'_>, &Scenario, &Run) -> Judgement,
) -> impl Fn(&mut Lab<'_>, &Scenario) -> Judgement {
    move |lab, scenario| judged(lab, |lab| lab.success(scenario, &[]).map(|run| judge(lab, scenario, &run)))
}

/// The first of these attacks that a judge accepts.
pub(crate) fn first_exploit(
    lab: &mut Lab<'_>,
    attacks: impl FnOnce(&mut Lab<'_>) -> Vec<Scenario>,
    judge: impl Fn(&mut Lab<'_>, &Scenario) -> Judgement,
) -> Judgement {
    first_violation(attacks(lab), |attack| judge(lab, &attack))
}
