//! A [`Weight`] is the result of [`Oracle::weigh`](super::Oracle::weigh): the public part of a witness.

use crate::{
    attack::Lab,
    input::Transaction,
    project::Level,
    witness::{Grounds, Witness},
};

/// How much a violation weighs.
#[derive(Debug, Clone, PartialEq)]
pub struct Weight {
    /// The most serious level at which it is told, whatever level the oracle has.
    pub most: Level,
    /// Why it is a defect.
    pub grounds: Grounds,
    /// Whether the same calls do not show it if none of them is made while another one is open.
    pub takes_call_back: bool,
    /// The transactions that show it best, if not those of the sequence: those of somebody without a role.
    pub attack: Option<Vec<Transaction>>,
}

impl Weight {
    /// A violation that is one whatever else may happen.
    pub(super) fn always(sentence: &'static str) -> Self {
        Self::at_most(Level::Error, Grounds::Always(sentence))
    }

    /// A violation that is not told at a higher level than this.
    pub(super) fn at_most(most: Level, grounds: Grounds) -> Self {
        Self { most, grounds, takes_call_back: false, attack: None }
    }

    /// The same where it may take somebody who calls back.
    pub(super) fn that_takes_call_back(self, takes_call_back: bool) -> Self {
        Self { takes_call_back, ..self }
    }

    /// The same, shown by other transactions.
    pub(super) fn shown_by(self, attack: Vec<Transaction>) -> Self {
        Self { attack: Some(attack), ..self }
    }
}

impl Witness {
    /// Leaves it in the lab, and returns its public part.
    pub(super) fn weight(mut self, lab: &mut Lab<'_>) -> Weight {
        let weight = Weight { attack: self.sequence.take(), ..Weight::at_most(self.level, self.values.clone()) };
        self.caveats.append(&mut lab.witness.caveats);
        lab.witness = self;
        weight
    }

    /// The same with the result of an oracle.
    pub(super) fn weighing(self, Weight { most, grounds, takes_call_back, attack }: Weight) -> Self {
        Self { level: most, values: grounds, needs_callback: takes_call_back, sequence: attack, ..self }
    }
}
