//! An [`Action`] is one deployment or call of a sequence. This module converts it to an EVM call.

use super::{attacker, environment::World};
use crate::input::{BlockWords, CallTable, Deployment, EnvStep, FunctionId, SetupStep, Transaction};
use alloy_primitives::{Address, Bytes};
use bellwether_evm::evm::{Call, CallTarget, Executor, Moment, Outcome, Snapshot};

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
}

/// A world with its calls. That is enough to run a call, also while the world is planned.
#[derive(Debug, Clone, Copy)]
pub struct Scope<'a> {
    pub world: &'a World,
    pub calls: &'a CallTable,
}

impl World {
    /// Converts an action to an EVM call, given the current block environment `now`.
    pub fn call(&self, calls: &CallTable, action: Action<'_>, now: Moment) -> Call {
        let (target, value, moment, scripted) = match action {
            Action::Deploy(deployment) => {
                let mut code = self.creation(deployment.instance).to_vec();
                deployment.encode_into(&mut code);
                let address = calls.instance(deployment.instance).address;
                (CallTarget::Create(address, code.into()), deployment.value, now, None)
            }
            Action::Call(constructor) if constructor.call.function == FunctionId::CONSTRUCTOR => {
                return self.call(calls, Action::Deploy(&Deployment::of_call(constructor)), now);
            }
            Action::Call(transaction) => {
                let mut data = Vec::new();
                transaction.encode_into(calls, &mut data);
                let address = transaction.at.unwrap_or_else(|| calls.instance(transaction.call.target).address);
                let scripted =
                    transaction.callback.as_deref().map(|callback| attacker::script(callback, transaction, calls));
                let target = CallTarget::Account(address, Bytes::from(data));
                (target, transaction.value, later(now, transaction.env), scripted.map(Box::new))
            }
        };
        let gas_limit = action.transaction().and_then(|transaction| transaction.gas_limit);
        let is_batched = action.transaction().is_some_and(|transaction| transaction.env.is_batched);
        Call { sender: action.sender(), target, value, moment, gas_limit, is_batched, scripted }
    }

    /// The result of an action on a state, and the state after it: unchanged except for the time if it failed.
    pub fn act(
        &self,
        executor: &mut Executor,
        calls: &CallTable,
        action: Action<'_>,
        state: &Snapshot,
    ) -> (Outcome, Snapshot) {
        let outcome = executor.execute(state, &self.call(calls, action, state.moment()));
        // Committing empties the journal, not the observation.
        let after = executor.commit();
        (outcome, after)
    }
}

/// The block environment after a step. Without a new block, it is unchanged.
fn later(now: Moment, env: EnvStep) -> Moment {
    let BlockWords { prevrandao, base_fee, coinbase } = env.block;
    Moment {
        timestamp: now.timestamp.saturating_add(env.seconds),
        number: now.number.saturating_add(env.blocks),
        prevrandao: prevrandao.unwrap_or(now.prevrandao),
        base_fee: base_fee.unwrap_or(now.base_fee),
        coinbase: coinbase.unwrap_or(now.coinbase),
    }
}
