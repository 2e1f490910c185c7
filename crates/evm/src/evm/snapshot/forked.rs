//! Switches a [`Snapshot`] between forks by Foundry's rules: persistent accounts carry over, and all others are per
//! fork.

use super::Snapshot;
use crate::evm::{
    cheatcode_state::StateSnapshot,
    forks::{Fork, Forks},
};
use alloy_primitives::Address;
use bellwether_fork::fork::{ForkAccess, Missing, RemoteBlock};
use std::sync::Arc;

impl Snapshot {
    /// The block that the selected fork reads its state from.
    pub fn forked_block(&self) -> Option<&Arc<RemoteBlock>> {
        let forks = self.forks.as_ref()?;
        Some(&forks.list[forks.active?].block)
    }

    /// Selects the initial fork of the chain settings, if any.
    pub fn on_configured_fork(mut self) -> Result<Self, Missing> {
        let chain = self.chain_or_forge();
        if let Some(target) = &chain.fork {
            let access = chain.fork_access.as_ref().ok_or_else(ForkAccess::untrusted)?;
            let (source, block) = access.open(&target.url.0, target.block)?;
            self.forks_mut().list.push(Fork::new(source, block));
            self.select_fork(0, &[]);
        }
        Ok(self)
    }

    /// A copy in which an account is marked as preset by the world, and so exists on every fork.
    #[must_use]
    pub fn with_preset(&self, address: Address) -> Self {
        self.with_account(address, |account| account.is_preset = true)
    }

    pub(in crate::evm) fn forks(&self) -> Option<&Arc<Forks>> {
        self.forks.as_ref()
    }

    pub(in crate::evm) fn forks_mut(&mut self) -> &mut Forks {
        Arc::make_mut(self.forks.get_or_insert_default())
    }

    pub(in crate::evm) fn active_fork(&self) -> Option<usize> {
        self.forks.as_ref()?.active
    }

    pub(in crate::evm) fn is_persistent(&self, address: Address) -> bool {
        let chosen = self.forks.as_ref().and_then(|forks| forks.persistent.get(&address).copied());
        chosen.unwrap_or_else(|| {
            self.accounts.get(&address).is_some_and(|account| account.is_preset && !account.info.is_empty())
        })
    }

    /// Selects a fork. The running transaction has `created` these contracts.
    pub(in crate::evm) fn select_fork(&mut self, id: usize, created: &[Address]) {
        let (accounts, moment) = (self.accounts.clone(), self.moment);
        let forks = self.forks_mut();
        match forks.active {
            Some(active) => (forks.list[active].accounts, forks.list[active].moment) = (accounts, moment),
            None => {
                for (address, account) in created.iter().filter_map(|at| Some((*at, accounts.get(at)?))) {
                    forks.initial.insert(address, account.clone());
                }
            }
        }
        self.enter(id, &[]);
    }

    /// Replaces fork `id`. If that fork is selected, the contracts `created` by the running transaction are preserved.
    pub(in crate::evm) fn replace_fork(&mut self, id: usize, fork: Fork, created: &[Address]) {
        self.forks_mut().list[id] = fork;
        if self.active_fork() == Some(id) {
            self.enter(id, created);
        }
    }

    /// Restores a `snapshotState` snapshot and its fork. Other forks are unchanged.
    pub(in crate::evm) fn revert_to(&mut self, kept: &StateSnapshot) {
        match kept.forks.as_ref().and_then(|forks| Some((forks.active?, forks))) {
            Some((id, forks)) => {
                self.select_fork(id, &[]);
                self.forks_mut().list[id] = forks.list[id].clone();
            }
            None => {
                if let Some(id) = self.active_fork() {
                    self.select_fork(id, &[]);
                }
                (self.forks_mut().active, self.chain_id) = (None, self.chain_or_forge().chain_id);
            }
        }
        (self.accounts, self.moment) = (kept.accounts.share(), kept.moment);
    }

    fn enter(&mut self, id: usize, also_kept: &[Address]) {
        let kept = self.accounts.iter().filter(|(at, _)| self.is_persistent(**at) || also_kept.contains(at));
        let kept = Vec::from_iter(kept.map(|(at, account)| (*at, account.clone())));
        let configured = self.chain_or_forge().fork_access.as_ref().and_then(|access| access.chain_id);
        let Forks { list, active, initial, .. } = self.forks_mut();
        let mut accounts = std::mem::take(&mut list[id].accounts);
        for (address, account) in initial.iter() {
            if accounts.get(address).is_none() {
                accounts.insert(*address, account.clone());
            }
        }
        kept.into_iter().for_each(|(address, account)| accounts.insert(address, account));
        *active = Some(id);
        (self.accounts, self.moment, self.chain_id) =
            (accounts, list[id].moment, configured.unwrap_or(list[id].block.chain_id));
    }
}
