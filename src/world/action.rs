//! The released [`Action`].

use crate::{
    convert::ToEngine,
    input::{Deployment, SetupStep, Transaction},
};
use alloy_primitives::Address;
use bellwether_world::world as engine;

/// One call of a sequence: a step of the setup, or a transaction after it.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Action<'a> {
    /// An instance is deployed.
    Deploy(&'a Deployment),
    /// An instance is called.
    Call(&'a Transaction),
}

impl<'a> Action<'a> {
    /// The action of a setup step.
    pub fn of(step: &'a SetupStep) -> Self {
        match step {
            SetupStep::Deploy(deployment) => Self::Deploy(deployment),
            SetupStep::Call(transaction) => Self::Call(transaction),
        }
    }

    /// The sender.
    pub fn sender(self) -> Address {
        match self {
            Self::Deploy(deployment) => deployment.sender,
            Self::Call(transaction) => transaction.sender,
        }
    }

    /// The transaction; `None` for a deployment.
    pub fn transaction(self) -> Option<&'a Transaction> {
        match self {
            Self::Deploy(_) => None,
            Self::Call(transaction) => Some(transaction),
        }
    }

    /// Lends the engine's form of this action to `work`.
    pub(crate) fn in_engine<T>(self, work: impl FnOnce(engine::Action<'_>) -> T) -> T {
        match self {
            Self::Deploy(deployment) => work(engine::Action::Deploy(deployment)),
            Self::Call(call) => work(engine::Action::Call(&call.to_engine())),
        }
    }
}
