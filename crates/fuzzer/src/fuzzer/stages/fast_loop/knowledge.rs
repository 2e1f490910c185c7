//! [`Knowledge`] is what the walks of the fast loop have learned.

use super::{corpus::WalkCorpus, functions::Functions, invariants::InvariantTurns, suspects::Suspects, values::Values};

#[derive(Default)]
pub(super) struct Knowledge {
    pub(super) functions: Functions,
    pub(super) invariants: InvariantTurns,
    pub(super) corpus: WalkCorpus,
    pub(super) suspects: Suspects,
    pub(super) values: Values,
}
