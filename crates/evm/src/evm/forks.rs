//! [`Forks`] holds the forks that a test has created, the selected fork, and the accounts shared by all forks.

use super::{account_state::AccountState, moment::Moment, shared_map::SharedMap};
use alloy_primitives::Address;
use bellwether_fork::fork::{Header, RemoteBlock, Source};
use std::{collections::BTreeMap, sync::Arc};

pub(super) type Accounts = SharedMap<Address, Arc<AccountState>>;

#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct Forks {
    /// The forks, indexed by id.
    pub(super) list: Vec<Fork>,
    pub(super) active: Option<usize>,
    /// Whether each account was made persistent (`true`) or had its persistence revoked (`false`).
    pub(super) persistent: BTreeMap<Address, bool>,
    /// The contracts created before the first fork was selected, in the same transaction. Each fork starts with its own
    /// copy.
    pub(super) initial: Accounts,
}

/// A chain at one block, with local changes.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Fork {
    pub(super) source: Arc<Source>,
    pub(super) block: Arc<RemoteBlock>,
    /// Its changed accounts while it is not selected.
    pub(super) accounts: Accounts,
    /// Its block environment while it is not selected.
    pub(super) moment: Moment,
}

impl Fork {
    pub(super) fn new(source: Arc<Source>, block: Arc<RemoteBlock>) -> Self {
        Self { source, moment: moment_of(&block.header, block.chain_id), block, accounts: Accounts::default() }
    }
}

pub(super) fn moment_of(header: &Header, chain_id: u64) -> Moment {
    Moment {
        timestamp: header.timestamp.to(),
        number: header.evm_number(chain_id),
        prevrandao: header.prevrandao(chain_id),
        base_fee: header.base_fee_per_gas.unwrap_or_default().to(),
        coinbase: header.miner,
    }
}
