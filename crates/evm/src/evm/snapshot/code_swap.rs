//! A [`CodeSwap`] puts the code of a new build into snapshots of the last one. It takes that code from real deployments, so
//! immutables and linked libraries are filled in.

use super::Snapshot;
use crate::{
    code::{Programs, Stage},
    evm::{account_code::AccountCode, account_state::AccountState},
};
use alloy_primitives::{Address, B256};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

#[derive(Debug)]
pub struct CodeSwap {
    old_programs: Arc<Programs>,
    new_programs: Arc<Programs>,
    /// The new code, by account and hash of the old code.
    codes: BTreeMap<(Address, B256), AccountCode>,
}

impl CodeSwap {
    pub fn between(old_programs: Arc<Programs>, new_programs: Arc<Programs>) -> Self {
        Self { old_programs, new_programs, codes: BTreeMap::new() }
    }

    /// Takes the new code from the results of one sequence on both builds. Returns whether nothing else differs.
    pub fn learn(&mut self, old: &Snapshot, new: &Snapshot) -> bool {
        if old.forks.is_some() {
            return false;
        }
        for address in old.contracts() {
            let key = (address, old.code_hash(address));
            if key.1 == new.code_hash(address) || self.codes.contains_key(&key) {
                continue;
            }
            let code = new.code(address);
            if !self.is_new_version(&old.code(address), &code) {
                return false;
            }
            self.codes.insert(key, code.into());
        }
        self.apply(old).has_same_contents(new)
    }

    /// A snapshot of the last build, with the new code that is known so far.
    pub fn apply(&self, old: &Snapshot) -> Snapshot {
        let mut swapped = old.clone();
        for ((address, old_hash), code) in &self.codes {
            if old.accounts.get(address).is_some_and(|account| account.info.code_hash == *old_hash) {
                swapped = swapped.with_account(*address, |account| account.set_code(code.clone()));
            }
        }
        swapped
    }

    /// Whether both are the code of one contract, with the same immutables and libraries.
    fn is_new_version(&self, old: &[u8], new: &[u8]) -> bool {
        let old_ids = self.old_programs.recognise(old, Stage::Runtime);
        let new_ids = self.new_programs.recognise(new, Stage::Runtime);
        let Some(id) = old_ids.into_iter().find(|id| new_ids.contains(id)) else { return false };
        filled_in(old, self.old_programs.loose(id)) == filled_in(new, self.new_programs.loose(id))
    }
}

/// The values in these ranges of deployed code. An edit may use one more or less often.
fn filled_in<'a>(code: &'a [u8], ranges: &[(usize, usize)]) -> BTreeSet<&'a [u8]> {
    ranges.iter().filter_map(|(start, length)| code.get(*start..start + length)).collect()
}

impl Snapshot {
    /// Like `==`, but fast for snapshots that share most accounts.
    pub fn has_same_contents(&self, other: &Self) -> bool {
        let is_in_other = |(address, account): (&Address, &Arc<AccountState>)| {
            other.accounts.get(address).is_some_and(|others| Arc::ptr_eq(account, others) || account == others)
        };
        self.accounts.len() == other.accounts.len()
            && self.accounts.iter().all(is_in_other)
            && self.without_accounts() == other.without_accounts()
    }

    fn without_accounts(&self) -> Self {
        Self { accounts: Default::default(), ..self.clone() }
    }
}
