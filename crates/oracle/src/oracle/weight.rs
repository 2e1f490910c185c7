//! A [`Weight`] is the result of [`Oracle::weigh`](super::Oracle::weigh): the public part of a witness.

use crate::{
    attack::Lab,
    judge::Judgement,
    witness::{Grounds, Witness},
};
use bellwether_source::project::Level;
use bellwether_world::input::Transaction;

/// The severity and explanation of a violation.
#[derive(Debug, Clone, PartialEq)]
pub struct Weight {
    /// The highest level at which the violation is reported, whatever the oracle's configured level.
    pub most: Level,
    /// Why the violation is a bug.
    pub grounds: Grounds,
    /// Whether the same calls are safe without reentrancy.
    pub takes_call_back: bool,
    /// A better counterexample than the original sequence, sent by an unprivileged account.
    pub attack: Option<Vec<Transaction>>,
}

impl Weight {
    /// An uncapped severity with a fixed explanation.
    pub(super) fn always(sentence: &'static str) -> Self {
        Self::at_most(Level::Error, Grounds::Always(sentence))
    }

    /// A severity capped at `most`.
    pub(super) fn at_most(most: Level, grounds: Grounds) -> Self {
        Self { most, grounds, takes_call_back: false, attack: None }
    }

    /// Sets whether the violation needs reentrancy.
    pub(super) fn needing_callback(self, takes_call_back: bool) -> Self {
        Self { takes_call_back, ..self }
    }

    /// Sets the counterexample.
    pub(super) fn shown_by(self, attack: Vec<Transaction>) -> Self {
        Self { attack: Some(attack), ..self }
    }
}

impl Judgement {
    /// Stores the judgement in the lab, and returns the public part of its witness.
    pub(super) fn weight(self, lab: &mut Lab<'_>) -> Option<Weight> {
        let mut witness = self.conclude(lab)?;
        let weight =
            Weight { attack: witness.sequence.take(), ..Weight::at_most(witness.level, witness.values.clone()) };
        witness.caveats.append(&mut lab.witness.caveats);
        witness.assumptions.append(&mut lab.witness.assumptions);
        witness.initializer = witness.initializer.or(lab.witness.initializer);
        lab.witness = witness;
        Some(weight)
    }
}

impl Witness {
    /// Merges an oracle's triage result into the witness.
    pub(super) fn with_triage(self, Weight { most, grounds, takes_call_back, attack }: Weight) -> Self {
        Self { level: most, values: grounds, needs_callback: takes_call_back, sequence: attack, ..self }
    }
}
