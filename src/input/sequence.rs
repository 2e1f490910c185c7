//! A [`Sequence`] is a setup followed by transactions.

use crate::{
    convert::{IntoReleased, ToEngine, mirror},
    input::{CallTable, InputError, Setup},
};
use bellwether_world::input as engine;
use serde_json::Value as Json;

#[allow(deprecated, reason = "released aliases")]
pub use crate::compat::sequence::*;

mirror! {
    /// A setup and the transactions after it.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Sequence copies engine::Sequence {
        /// The steps that create the world.
        pub setup: Setup => twin,
        /// The calls after it, in order.
        pub transactions: Vec<super::Transaction> => twin,
    }
}

impl Sequence {
    /// The sequence that a JSON form describes.
    ///
    /// # Errors
    ///
    /// Names the call and the field that are wrong, as in `[2].args[0]`.
    pub fn from_json(json: &Json, calls: &CallTable) -> Result<Self, InputError> {
        engine::Sequence::from_json(json, calls).into_released()
    }

    /// Serializes to a JSON array, setup steps first. Setup calls are marked `"setup": true`.
    #[must_use]
    pub fn to_json(&self, calls: &CallTable) -> Json {
        self.to_engine().to_json(calls)
    }

    /// The number of setup steps and transactions. At least one.
    #[must_use]
    #[expect(clippy::len_without_is_empty, reason = "a setup has a step")]
    pub fn len(&self) -> usize {
        self.setup.steps().len() + self.transactions.len()
    }
}
