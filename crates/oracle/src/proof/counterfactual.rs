//! A [`Counterfactual`] is the result of the experiment that decided a finding. The explanation prints its observable in both
//! runs, and the regression test asserts its relation. Neither knows which oracle ran the experiment.

use crate::experiment::{Compared, Divergence, Relation};
use bellwether_evm::evm::Preimage;

/// A violated relation between two runs.
#[derive(Debug, Clone)]
pub struct Counterfactual {
    /// The counterfactual run in words: "without reentrancy".
    pub condition: &'static str,
    pub relation: Relation,
    pub divergences: Vec<Divergence>,
    /// The last call's hash preimages, used to name the slots.
    pub preimages: Vec<Preimage>,
}

impl Counterfactual {
    pub(crate) fn new(condition: &'static str, compared: Compared) -> Self {
        let Compared { relation, divergences, actual, .. } = compared;
        Self { condition, relation, divergences, preimages: actual.preimages }
    }

    /// A counterfactual with a single divergence, for a verdict that was drawn from many runs.
    pub(crate) fn of(condition: &'static str, divergence: Divergence) -> Self {
        Self { condition, relation: Relation::Equal, divergences: vec![divergence], preimages: Vec::new() }
    }
}
