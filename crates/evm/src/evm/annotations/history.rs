//! The values of annotations that span transactions: ghost variables, and the totals of payments. They are kept in the storage of
//! the hook's address, so that a revert, a snapshot and `old()` treat them like any other state.

use crate::evm::{
    checker::{Checker, Pretence},
    hooks::Machine,
};
use alloy_primitives::{Address, B256, KECCAK256_EMPTY, U256, b256, keccak256};
use bellwether_source::spec::hook::ADDRESS;
use revm::{
    JournalEntry,
    bytecode::Bytecode,
    context::JournalTr,
    interpreter::{CallInputs, CallScheme},
};

/// `Transfer(address,address,uint256)`.
const TRANSFER: B256 = b256!("ddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef");

/// The way of a payment. The token is zero for ether.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Route {
    pub(super) token: Address,
    pub(super) from: Address,
    pub(super) to: Address,
}

impl Route {
    fn slot(self) -> U256 {
        keccak256([self.token, self.from, self.to].concat()).into()
    }

    /// All that has gone this way, also in the running transaction.
    pub(super) fn total(self, machine: &mut Machine) -> U256 {
        load(machine, self.slot()).saturating_add(self.since(machine, (0, 0)))
    }

    fn since(self, machine: &Machine, start: (usize, usize)) -> U256 {
        let own = payments(machine, start).filter(|(route, _)| *route == self);
        own.fold(U256::ZERO, |total, (_, amount)| total.saturating_add(amount))
    }
}

/// The payments of the running transaction, from these lengths of its journal and its logs on. An ERC-721 token counts as one.
fn payments(machine: &Machine, (entries, logs): (usize, usize)) -> impl Iterator<Item = (Route, U256)> {
    let journal = &machine.journaled_state.inner;
    let ether = journal.journal.iter().skip(entries).filter_map(|entry| match *entry {
        JournalEntry::BalanceTransfer { from, to, balance } => {
            Some((Route { token: Address::ZERO, from, to }, balance))
        }
        _ => None,
    });
    let tokens = journal.logs.iter().skip(logs).filter_map(|log| {
        let (from, to, amount) = match *log.topics() {
            [TRANSFER, from, to] => (from, to, U256::try_from_be_slice(&log.data.data)?),
            [TRANSFER, from, to, _] => (from, to, U256::ONE),
            _ => return None,
        };
        Some((Route { token: log.address, from: Address::from_word(from), to: Address::from_word(to) }, amount))
    });
    ether.chain(tokens)
}

/// Adds the payments of a transaction that has succeeded to the totals.
pub(super) fn keep_payments(machine: &mut Machine) {
    for (route, amount) in Vec::from_iter(payments(machine, (0, 0))) {
        let total = load(machine, route.slot()).saturating_add(amount);
        store(machine, route.slot(), total);
    }
}

/// The slot of a contract's ghost value.
pub(super) fn ghost_slot(contract: Address, key: U256) -> U256 {
    keccak256([&contract[..], &key.to_be_bytes::<32>()].concat()).into()
}

pub(super) fn load(machine: &mut Machine, slot: U256) -> U256 {
    let Ok(_) = machine.journaled_state.load_account(ADDRESS);
    let Ok(word) = machine.journaled_state.sload(ADDRESS, slot);
    word.data
}

pub(super) fn store(machine: &mut Machine, slot: U256, word: U256) {
    let Ok(_) = machine.journaled_state.load_account(ADDRESS);
    machine.journaled_state.touch_account(ADDRESS);
    let Ok(_) = machine.journaled_state.sstore(ADDRESS, slot, word);
}

impl Checker {
    /// Lets an account make the evaluation's next call.
    pub(super) fn pretend(&mut self, machine: &mut Machine, account: Address) {
        let journal = &machine.journaled_state.inner;
        let observation = &machine.chain.recorder.observation;
        let start = (journal.journal.len(), journal.logs.len());
        let observed = (observation.writes.len(), observation.failures.len());
        let Ok(_) = machine.journaled_state.load_account(account);
        let checkpoint = machine.journaled_state.checkpoint();
        self.evaluation.pretence = Some(Pretence { account, start, observed, checkpoint, has_called: false });
    }

    /// Turns the static call after [`pretend`](Self::pretend) into the account's own. The account accepts each payment in it:
    /// to refuse ether is its own choice, and no fault of the contract.
    pub(super) fn redirect(&mut self, call: &mut CallInputs) {
        let Some(pretence) = &mut self.evaluation.pretence else { return };
        if !pretence.has_called {
            pretence.has_called = true;
            (call.caller, call.scheme, call.is_static) = (pretence.account, CallScheme::Call, false);
        } else if call.target_address == pretence.account && call.scheme == CallScheme::Call && call.input.is_empty() {
            call.known_bytecode = (KECCAK256_EMPTY, Bytecode::default());
        }
    }

    /// Undoes that call, and returns what the contract has paid the account in it.
    pub(super) fn payout(&mut self, machine: &mut Machine, contract: Address, token: Address) -> Option<U256> {
        let Pretence { account, start, observed: (writes, failures), checkpoint, .. } =
            self.evaluation.pretence.take()?;
        let amount = Route { token, from: contract, to: account }.since(machine, start);
        machine.journaled_state.checkpoint_revert(checkpoint);
        machine.chain.recorder.observation.writes.truncate(writes);
        machine.chain.recorder.observation.failures.truncate(failures);
        Some(amount)
    }
}
