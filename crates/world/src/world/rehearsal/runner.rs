//! Runs the calls of a rehearsal within a budget, and records how far each one got.

use crate::{
    input::{CallTable, Setup, Transaction},
    world::{action::Action, attempts::Attempts, environment::World},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Executor, FailureKind, Snapshot, Status};
use std::{collections::BTreeSet, rc::Rc};

/// The transactions and the gas that one rehearsal may spend. Heuristics that bound the time of planning.
const MAX_RUNS: u64 = 4_000;
const MAX_GAS: u64 = 400_000_000;

pub(super) type Slots = BTreeSet<(Address, U256)>;

/// The result of a call, ordered from worst to best.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum CallResult {
    Reverted,
    /// It succeeded and changed no storage.
    NoEffect,
    /// An `assert` failed. That is a finding, not a flaw of the world.
    Asserted,
    Effect,
}

/// A call that was run.
pub(super) struct Ran {
    pub(super) call: Transaction,
    pub(super) ending: CallResult,
    /// The number of distinct source branches reached and storage slots read.
    pub(super) depth: usize,
    pub(super) reads: Slots,
    /// The slots that it changed.
    pub(super) writes: Slots,
    /// The first word that it returned.
    pub(super) returned: Option<U256>,
    pub(super) after: Snapshot,
}

impl Ran {
    /// Whether it set a slot to zero, as a full withdrawal does.
    pub(super) fn clears(&self) -> bool {
        self.writes.iter().any(|(address, slot)| self.after.slot(*address, *slot).is_zero())
    }
}

pub(super) struct Runner<'a> {
    world: &'a World,
    calls: &'a CallTable,
    executor: Executor,
    gas: u64,
    pub(super) attempts: Attempts,
}

impl<'a> Runner<'a> {
    pub(super) fn new(world: &'a World, calls: &'a CallTable, executor: Executor) -> Self {
        Self { world, calls, executor, gas: 0, attempts: Attempts::default() }
    }

    pub(super) fn is_spent(&self) -> bool {
        self.executor.runs() > MAX_RUNS || self.gas > MAX_GAS
    }

    /// The state after a setup.
    pub(super) fn set_up(&mut self, setup: &Setup) -> Snapshot {
        let act = |state, step| self.world.act(&mut self.executor, self.calls, Action::of(step), &state).1;
        setup.steps().iter().fold(self.world.genesis.clone(), act)
    }

    pub(super) fn run(&mut self, call: Transaction, state: &Snapshot) -> Rc<Ran> {
        let (outcome, after) = self.world.act(&mut self.executor, self.calls, Action::Call(&call), state);
        self.gas += outcome.gas;
        let seen = self.executor.observation();
        let written = seen.writes.iter().map(|write| (write.address, write.slot));
        let writes: Slots = written.filter(|slot| state.differs_at(&after, [*slot])).collect();
        let reads: Slots = seen.reads.iter().map(|read| (read.address, read.slot)).collect();
        let asserted =
            seen.failures.iter().any(|failure| matches!(failure.kind, FailureKind::Panic(1) | FailureKind::Invalid));
        let ending = match outcome.status {
            Status::Success if writes.is_empty() => CallResult::NoEffect,
            Status::Success => CallResult::Effect,
            _ if asserted => CallResult::Asserted,
            _ => CallResult::Reverted,
        };
        let branches: BTreeSet<_> =
            seen.branches.iter().filter(|branch| branch.in_source).map(|branch| (branch.program, branch.pc)).collect();
        let returned = outcome.output.first_chunk::<32>().map(|word| U256::from_be_bytes(*word));
        let returned = returned.filter(|_| outcome.status == Status::Success);
        let depth = branches.len() + reads.len();
        match ending {
            CallResult::Reverted => self.attempts.record_revert(&call, state, depth),
            CallResult::NoEffect => {}
            CallResult::Asserted | CallResult::Effect => drop(self.attempts.effective.insert(call.call)),
        }
        Rc::new(Ran { call, ending, depth, reads, writes, returned, after })
    }

    /// Runs calls in turn, up to and including the first one that fails.
    pub(super) fn run_all(&mut self, calls: &[Transaction], state: &Snapshot) -> Vec<Rc<Ran>> {
        let mut all: Vec<Rc<Ran>> = Vec::new();
        for call in calls {
            let ran = self.run(call.clone(), all.last().map_or(state, |last| &last.after));
            let failed = matches!(ran.ending, CallResult::Reverted | CallResult::Asserted);
            all.push(ran);
            if failed {
                break;
            }
        }
        all
    }
}
