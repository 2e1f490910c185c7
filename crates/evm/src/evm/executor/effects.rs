//! The effects of an [`Executor`]'s last call: its state changes and its observation.

use super::{Call, Executor};
use crate::{
    code::{Derivation, ProgramId},
    evm::{
        changes::{Changes, ReadSet},
        cheatcodes,
        checker::Check,
        mapping_keys,
        observation::{BlockVisit, Observation, SlotWrite},
        recorder::UsedArguments,
        snapshot::Snapshot,
    },
};
use alloy_primitives::{Address, U256};
use bellwether_fork::fork::RemoteBlock;
use revm::{
    context::JournalTr,
    state::{Account, EvmState},
};
use std::sync::Arc;

impl Executor {
    /// Commits the last call, and returns the resulting state.
    pub fn commit(&mut self) -> Snapshot {
        if self.after.get().is_none() {
            let changes = self.evm.inner.ctx.journaled_state.finalize();
            self.after = self.with(changes).into();
        }
        self.after().clone()
    }

    /// The state after the last call, without committing. It is computed lazily, and is somewhat slower than a commit.
    pub fn after(&self) -> &Snapshot {
        self.after.get_or_init(|| self.with(self.evm.inner.ctx.journaled_state.state.clone()))
    }

    /// The value of a storage slot after the last call. Cheaper than building [`after`](Self::after).
    pub fn slot_after(&self, address: Address, slot: U256) -> U256 {
        match self.change_of(address) {
            Ok(Some(change)) if change.is_created() || change.storage.contains_key(&slot) => {
                change.storage.get(&slot).map_or(U256::ZERO, |slot| slot.present_value)
            }
            Ok(_) => self.before().slot(address, slot),
            Err(after) => after.slot(address, slot),
        }
    }

    /// The balance of an account after the last call, in wei. Cheaper than building [`after`](Self::after).
    pub fn balance_after(&self, address: Address) -> U256 {
        match self.change_of(address) {
            Ok(Some(change)) => change.info.balance,
            Ok(None) => self.before().balance(address),
            Err(after) => after.balance(address),
        }
    }

    /// The journal's entry for an account, if the last call touched it. `Err` holds the resulting state if that must be
    /// read instead.
    fn change_of(&self, address: Address) -> Result<Option<&Account>, &Snapshot> {
        let change = self.evm.inner.ctx.journaled_state.state.get(&address);
        match self.after.get() {
            Some(after) => Err(after),
            None if change.is_some_and(Account::is_selfdestructed) => Err(self.after()),
            None => Ok(change.filter(|change| change.is_touched())),
        }
    }

    /// The state changes of the last call, which must not be committed yet.
    pub fn changes(&self) -> Changes {
        let (machine, before) = (&self.evm.inner.ctx, self.before());
        let cheats = machine.chain.cheats.as_deref().filter(|_| self.succeeded);
        let moment = cheats.map(|_| cheatcodes::moment(machine)).or(self.call.as_ref().map(|call| call.moment));
        let keeps_other =
            machine.chain.replaced.is_some() || cheats.is_some_and(|cheats| !before.has_cheats(cheats.kept().as_ref()));
        Changes::of(
            &machine.journaled_state.database,
            &machine.journaled_state.state,
            moment != Some(before.moment()),
            keeps_other,
        )
    }

    /// Adds the accounts and slots loaded by the last call, which must not be committed yet.
    pub fn add_reads(&self, reads: &mut ReadSet) {
        reads.changes_fork |= self.evm.inner.ctx.chain.replaced.is_some();
        reads.add(&self.evm.inner.ctx.journaled_state.state);
    }

    /// The state before the last call.
    pub fn before(&self) -> &Snapshot {
        let machine = &self.evm.inner.ctx;
        machine.chain.replaced.as_ref().unwrap_or(&machine.journaled_state.database)
    }

    /// The block of the fork on which the last call ended.
    pub fn forked_block(&self) -> Option<&Arc<RemoteBlock>> {
        self.abandoned_fork.as_ref().or(self.evm.inner.ctx.journaled_state.database.forked_block())
    }

    /// The number of calls executed.
    pub fn runs(&self) -> u64 {
        self.runs
    }

    /// The last call, without its gas limit; `None` before the first.
    pub fn last_call(&self) -> Option<&Call> {
        self.call.as_ref()
    }

    /// The state after applying the last call's `changes`. A failed call's cheatcode effects are discarded.
    pub(super) fn with(&self, changes: EvmState) -> Snapshot {
        let (machine, before) = (&self.evm.inner.ctx, &self.evm.inner.ctx.journaled_state.database);
        let keys = machine.chain.checker.as_ref().and_then(|checker| checker.keys.as_ref());
        let paths = keys.map(|keys| keys.paths(&changes, |slot| before.mapping_path(slot).is_some()));
        let mut after = match machine.chain.cheats.as_deref().filter(|_| self.succeeded) {
            Some(cheats) => before.with(changes, cheatcodes::moment(machine)).with_cheats(cheats.kept()),
            None => before.with(changes, self.call.as_ref().map_or(before.moment(), |call| call.moment)),
        };
        after.transient.clone_from(&self.transient);
        after.with_mapping_paths(paths.unwrap_or_default())
    }

    /// The functions that returned in the last call and were not rolled back, each by its code and selector.
    pub fn returned(&self) -> impl ExactSizeIterator<Item = (ProgramId, [u8; 4])> + Clone {
        self.returned_with_arguments().iter().map(|(function, _)| *function)
    }

    /// The same, each with its arguments.
    pub fn returned_with_arguments(&self) -> &[((ProgramId, [u8; 4]), UsedArguments)] {
        if self.succeeded { &self.evm.inner.ctx.chain.recorder.kept.returned } else { &[] }
    }

    /// The blocks that the last call entered in frames that were not rolled back.
    pub fn kept_blocks(&self) -> &[BlockVisit] {
        if self.succeeded { &self.evm.inner.ctx.chain.recorder.kept.blocks } else { &[] }
    }

    /// The writes of the last call that were not rolled back, in order.
    pub fn kept_writes(&self) -> impl Iterator<Item = &SlotWrite> {
        let recorder = &self.evm.inner.ctx.chain.recorder;
        recorder.kept.writes.iter().filter(|_| self.succeeded).map(|at| &recorder.observation.writes[*at])
    }

    /// Traces a slot back through the last call's hashes, which are recorded only if annotations need them.
    pub fn derivation(&self, slot: U256) -> Derivation {
        mapping_keys::derivation(
            self.evm.inner.ctx.chain.checker.as_ref().and_then(|checker| checker.keys.as_ref()),
            slot,
        )
    }

    /// The observation of the last call.
    pub fn observation(&self) -> &Observation {
        &self.evm.inner.ctx.chain.recorder.observation
    }

    /// The annotations that the last call evaluated, apart from those in calls that reverted.
    pub fn checks(&self) -> &[Check] {
        self.evm.inner.ctx.chain.checker.as_ref().map_or(&[], |checker| &checker.checks)
    }
}
