//! Converts sequences to a changed interface.

use crate::{
    convert::{IntoReleased, ToEngine},
    input::{CallTable, Sequence, Transaction},
};
use bellwether_world::input as engine;

/// The conversion from one call table to another.
#[derive(Debug)]
pub struct Adaptation {
    pub(crate) engine: engine::Adaptation,
}

impl Adaptation {
    /// Matches old instances and functions to new ones. The main instances always match, regardless of their names.
    #[must_use]
    pub fn between(from: &CallTable, to: &CallTable) -> Self {
        engine::Adaptation::between(from, to).into_released()
    }

    /// The converted sequence, without calls whose function or instance is gone.
    #[must_use]
    pub fn sequence(&self, sequence: &Sequence) -> Sequence {
        self.engine.sequence(&sequence.to_engine()).into_released()
    }

    /// The converted call; `None` if its function or its instance is gone.
    #[must_use]
    pub fn transaction(&self, transaction: &Transaction) -> Option<Transaction> {
        self.engine.transaction(&transaction.to_engine()).into_released()
    }
}

impl IntoReleased for engine::Adaptation {
    type Released = Adaptation;

    fn into_released(self) -> Adaptation {
        Adaptation { engine: self }
    }
}
