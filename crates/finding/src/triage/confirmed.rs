//! A [`Confirmed`] violation has been replayed from a clean world, and proved by its oracle.

use super::proxy;
use crate::provisional::Executed;
use bellwether_oracle::{
    attack::LastCall,
    oracle::{OracleSet, Rejection, Violation},
    proof::{Assumption, Checked, Proof},
};
use bellwether_source::project::Level;
use bellwether_world::{harness::Harness, input::Sequence};
use std::sync::Arc;

/// Why a violation does not become a finding.
#[derive(Debug, Clone)]
pub enum Unproven {
    /// The violation does not reproduce from a clean world.
    NotShown,
    /// The oracle's experiments do not prove it. Another sequence may.
    Rejected(Box<Rejection>),
    /// It says nothing about the project, as when it needs a world that the project contradicts.
    SetAside,
}

impl Unproven {
    /// The result of a replay that ends so. Only experiments that did not finish leave it open.
    pub fn as_checked<V>(&self) -> Checked<(), V> {
        match self {
            Self::Rejected(rejection) => rejection.result.skip().cloned().map_or(Checked::Held(()), Checked::Skipped),
            Self::NotShown | Self::SetAside => Checked::Held(()),
        }
    }
}

/// A bug with its proof, before it is put into words.
#[derive(Debug, Clone)]
pub struct Confirmed {
    pub harness: Arc<Harness>,
    pub sequence: Sequence,
    pub violation: Violation,
    pub proof: Proof,
}

impl Confirmed {
    /// Confirms exactly this sequence. The proof may suggest better transactions.
    pub(super) fn of(
        harness: &Arc<Harness>,
        oracles: &mut OracleSet,
        sequence: Sequence,
        violation: Violation,
    ) -> Result<Self, Unproven> {
        if !harness.calls.allows_all(&sequence) {
            return Err(Unproven::SetAside);
        }
        let mut executor = harness.executor();
        executor.set_instruments(oracles.instruments());
        executor.set_detailed(true);
        let mut executed = Executed::default();
        let mut states = Vec::new();
        let mut is_void = false;
        let mut is_shown = false;
        harness.run(&mut executor, &sequence, |step| {
            executed.record(harness, step);
            states.push(step.before.clone());
            is_void |= step.outcome.is_void();
            is_shown |= step.left == 0 && oracles.judge(step.executor, step.outcome).contains(&violation);
        });
        if is_void {
            return Err(Unproven::SetAside);
        }
        if !is_shown {
            return Err(Unproven::NotShown);
        }

        let last = sequence.transactions.last().and_then(|transaction| {
            let start = states.get(sequence.setup.steps().len())?.clone();
            Some(LastCall { transaction, before: states.pop()?, start })
        });
        let proof = oracles.prove(&violation, harness, &sequence, last).map_err(Unproven::Rejected)?;
        let mut proof = executed.qualify(harness, Proof { fork: executor.forked_block().cloned(), ..proof });
        proxy::qualify(harness, &mut proof, &executor.observation().reads);
        Ok(Self { harness: harness.clone(), sequence, violation, proof })
    }

    /// The highest level that its assumptions allow.
    pub fn level(&self) -> Level {
        self.proof.level()
    }

    /// Adds an assumption, or an optional one.
    #[must_use]
    pub fn assuming(self, assumption: impl Into<Option<Assumption>>) -> Self {
        Self { proof: self.proof.assuming(assumption), ..self }
    }
}
