//! Finds the findings that need an unusual token.

use super::{
    case::{Case, Suspicion, callee},
    confirmed::Confirmed,
};
use bellwether_evm::evm::selectors::{TRANSFER, TRANSFER_FROM};
use bellwether_oracle::{
    oracle::OracleSet,
    proof::{Assumption, Reason},
};
use bellwether_world::harness::token_quirks::Quirk;

/// A token returns nothing. That counts only where the contract has accepted such a transfer.
pub(super) fn without_result(case: &Case, _: &mut OracleSet) -> Option<Suspicion> {
    let Confirmed { harness, sequence, .. } = &case.confirmed;
    let step = *Quirk::NoResult.steps_in(&sequence.setup, harness).first()?;
    let token = callee(harness, sequence.setup.call(step)?);
    let successes = case.transactions().iter().filter(|step| step.succeeded);
    let is_accepted = successes.flat_map(|step| &step.nodes).any(|node| {
        node.depth > 0
            && node.success
            && node.target == token
            && matches!(node.selector(), Some(TRANSFER | TRANSFER_FROM))
    });
    let assumption = if is_accepted {
        Reason::UnusualDependency.as_in("it needs a token whose transfers return nothing, such as USDT")
    } else {
        Reason::ContradictedDeployment.implied()
    };
    suspicion(case, step, assumption)
}

/// A token has six decimals.
pub(super) fn six_decimals(case: &Case, _: &mut OracleSet) -> Option<Suspicion> {
    let Confirmed { harness, sequence, .. } = &case.confirmed;
    let step = *Quirk::SixDecimals.steps_in(&sequence.setup, harness).first()?;
    suspicion(case, step, Reason::UnusualDependency.as_in("it needs a token with six decimals, such as USDC"))
}

/// The control leaves out the step that makes the token unusual.
fn suspicion(case: &Case, step: usize, assumption: Assumption) -> Option<Suspicion> {
    let setup = case.confirmed.sequence.setup.without(step..step + 1)?;
    Some(Suspicion { assumption, controls: vec![case.after(setup)] })
}
