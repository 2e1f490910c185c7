//! Shared parts of the control experiments on a gain.

use crate::{
    attack::{Lab, gain::Gain, operators::in_later_blocks},
    experiment::Scenario,
};

/// A title, the position of the faulty call, and a remedy.
pub(super) type Cause = (&'static str, usize, &'static str);

/// Whether the attacker sends all calls from index `from` on, and gains when they run together in any of the next
/// blocks. This excludes bets and interest.
pub(super) fn is_riskless(
    lab: &mut Lab<'_>,
    scenario: &Scenario,
    from: usize,
    gain: impl Fn(&mut Lab<'_>, &Scenario) -> Option<Gain>,
) -> bool {
    scenario.calls[from..].iter().all(|it| it.sender == scenario.calls[from].sender)
        && in_later_blocks(lab, scenario, from).iter().all(|block| gain(lab, block).is_some())
}
