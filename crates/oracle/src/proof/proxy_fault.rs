//! A [`ProxyFault`] is the proof of a `proxy-state` finding.

use alloy_primitives::{Address, Bytes, U256};
use bellwether_evm::evm::{Outcome, Status};

#[derive(Debug, Clone, PartialEq)]
pub enum ProxyFault {
    /// The last call depends on a variable that nothing has set.
    Unset {
        /// The index among the harness's unset variables.
        variable: usize,
        effect: UnsetEffect,
    },
    /// The last call ends in another way than it does both without the upgrade and with the new version alone.
    Lost { actual: CallResult, expected: CallResult },
    /// The owner's call of the migration reverts.
    RefusedMigration,
    /// An attacker calls the old version's initializer again.
    ReopenedInitializer,
    /// An attacker makes a call of the migration before the owner does.
    OpenReinitializer {
        /// The script that sends the call in a transaction of its own.
        script: Option<String>,
    },
}

/// What is known about the base revision that a finding upgrades from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BaseRevision {
    /// Something is deployed, though it may be another revision.
    Deployed,
    /// Nothing shows a deployment.
    Assumed,
}

impl BaseRevision {
    pub fn of(is_deployed: bool) -> Self {
        if is_deployed { Self::Deployed } else { Self::Assumed }
    }
}

/// What a call does because a variable is zero.
#[derive(Debug, Clone, PartialEq)]
pub enum UnsetEffect {
    Ends {
        actual: CallResult,
        if_set: CallResult,
    },
    /// It leaves this word in a slot of an account.
    Stores {
        account: Address,
        slot: U256,
        word: U256,
    },
    /// It leaves an account with this much ether.
    Pays {
        account: Address,
        balance: U256,
    },
}

/// The return data of a call; `None` if it fails.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CallResult(pub Option<Bytes>);

impl CallResult {
    pub fn of(outcome: &Outcome) -> Self {
        Self((outcome.status == Status::Success).then(|| outcome.output.clone()))
    }

    pub fn succeeded(&self) -> bool {
        self.0.is_some()
    }
}
