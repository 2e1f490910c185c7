//! [`Knowledge`] is what the walks of the fast loop have learned.

use super::{
    checkpoints::Checkpoints, functions::Functions, invariants::InvariantTurns, suspects::Suspects, values::Values,
};

#[derive(Default)]
pub(super) struct Knowledge {
    pub(super) functions: Functions,
    pub(super) invariants: InvariantTurns,
    pub(super) checkpoints: Checkpoints,
    pub(super) suspects: Suspects,
    pub(super) values: Values,
}
