//! A [`FastRun`] runs a sequence of calls on one mutable state. It builds no snapshot and keeps no history, so it only tells which
//! calls are worth running again in full. Nothing is reported on its word.

use super::{Call, Executor};
use crate::evm::{
    changes::{Changes, ReadSet},
    cheatcodes,
    edge::Edge,
    features::Features,
    instrument::instrument_control_flow,
    instruments::Instruments,
    moment::Moment,
    outcome::Outcome,
    snapshot::Snapshot,
};
use revm::context::{JournalTr, journaled_state::entry::JournalEntryTr};

/// What a fast call records.
#[derive(Debug, Clone, Copy)]
pub enum FastDetail {
    /// Its edges, among the features of this calling context.
    Edges(u64),
    /// Its branches with their operands, in its observation.
    Operands,
}

/// A sequence that is being run. Each call is undone by the next, unless it was kept.
#[derive(Debug)]
pub struct FastRun<'a> {
    executor: &'a mut Executor,
    /// The block and the cheatcode state after the kept calls. If the executor carries its journal, the accounts are those of
    /// the start.
    state: Snapshot,
    /// Where the features go back to.
    features: &'a mut Option<Box<Features>>,
    /// The instruments that the executor had.
    instruments: Instruments,
}

impl Executor {
    /// Starts a sequence on a state. `features` is filled on first use. `None` on a forked chain, where a call may have to wait.
    pub fn run_fast<'a>(
        &'a mut self,
        state: &Snapshot,
        features: &'a mut Option<Box<Features>>,
    ) -> Option<FastRun<'a>> {
        if state.has_forks() {
            return None;
        }
        let instruments = self.evm.inner.ctx.chain.recorder.instruments().clone();
        self.set_instruments(&Instruments::default());
        let machine = &mut self.evm.inner.ctx;
        machine.chain.features = Some(features.take().unwrap_or_default());
        machine.journaled_state.finalize();
        // Annotations copy the journal, and isolated calls walk through it.
        self.carries_journal = machine.chain.checker.is_none() && !state.chain_or_forge().isolate;
        self.evm.undo.clear();
        Some(FastRun { executor: self, state: state.clone(), features, instruments })
    }
}

impl FastRun<'_> {
    /// The block after the kept calls.
    pub fn moment(&self) -> Moment {
        self.state.moment()
    }

    /// Runs a call after the kept ones, with this gas limit or else the usual one.
    pub fn call(&mut self, call: &Call, gas: Option<u64>, detail: FastDetail) -> Outcome {
        let evm = &mut self.executor.evm;
        let context = match detail {
            FastDetail::Edges(context) => Some(context),
            FastDetail::Operands => None,
        };
        instrument_control_flow(evm.inner.instruction.instruction_table_mut(), context.is_some());
        if let Some(features) = &mut evm.inner.ctx.chain.features {
            features.begin(context.unwrap_or_default());
        }
        match gas {
            Some(gas) => self.executor.run_with_gas(&self.state, call, gas),
            None => self.executor.execute(&self.state, call),
        }
    }

    /// The executor, for the observation and the effects of the last call. Its states before and after that are incomplete.
    pub fn executor(&self) -> &Executor {
        self.executor
    }

    /// The edges that the last call took for the first time in its context.
    pub fn new_edges(&self) -> &[Edge] {
        self.executor.evm.inner.ctx.chain.features.as_ref().map_or(&[], |features| features.new_edges())
    }

    /// Adds the writes of the last call to the features. Returns whether one has stored a word of a new size.
    pub fn add_writes(&mut self) -> bool {
        if !self.executor.succeeded {
            return false;
        }
        let hooks = &mut self.executor.evm.inner.ctx.chain;
        let Some(features) = &mut hooks.features else { return false };
        let writes = hooks.recorder.kept.writes.iter().map(|index| &hooks.recorder.observation.writes[*index]);
        writes.fold(false, |is_new, write| features.add_write(write) | is_new)
    }

    /// The changes of the last call. `None` if it failed, or changed nothing but the time that passed before it.
    pub fn effect(&self) -> Option<Changes> {
        if !self.executor.succeeded {
            return None;
        }
        let call = self.executor.call.as_ref()?;
        let machine = &self.executor.evm.inner.ctx;
        let cheats = machine.chain.cheats.as_deref();
        let moment = cheats.map_or(call.moment, |_| cheatcodes::moment(machine));
        let changes = Changes::of_entries(
            &self.executor.evm.undo,
            &machine.journaled_state.state,
            moment != self.state.moment(),
            cheats.is_some_and(|cheats| !self.state.has_cheats(cheats.kept().as_ref())),
        );
        (changes.goes_beyond_block() || moment != call.moment).then_some(changes)
    }

    /// Adds the accounts and slots that the last call has loaded.
    pub fn add_reads(&self, reads: &mut ReadSet) {
        reads.add_entries(&self.executor.evm.undo);
    }

    /// Keeps the changes of the last call.
    pub fn keep(&mut self) {
        self.executor.evm.undo.clear();
        self.state = match self.executor.carries_journal {
            true => self.executor.with(Default::default()),
            false => self.executor.commit(),
        };
    }

    /// The state after the kept calls, from which another fast run can start.
    pub fn snapshot(&self) -> Snapshot {
        if !self.executor.carries_journal {
            return self.state.clone();
        }
        let mut accounts = self.executor.evm.inner.ctx.journaled_state.state.clone();
        for entry in self.executor.evm.undo.iter().rev() {
            entry.clone().revert(&mut accounts, None, true);
        }
        // revm compares a slot with its value before the last transaction that loaded it.
        for (address, account) in accounts.iter_mut().filter(|(_, account)| account.is_touched()) {
            for (key, slot) in &mut account.storage {
                slot.original_value = self.state.slot(*address, *key);
            }
        }
        self.state.with(accounts, self.state.moment())
    }
}

impl Drop for FastRun<'_> {
    fn drop(&mut self) {
        self.executor.carries_journal = false;
        *self.features = self.executor.evm.inner.ctx.chain.features.take();
        instrument_control_flow(self.executor.evm.inner.instruction.instruction_table_mut(), false);
        self.executor.set_instruments(&self.instruments);
    }
}
