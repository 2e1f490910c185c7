//! [`Invariants`] decides which invariants to call in which state. Invariants often cost more than the fuzzed calls, so
//! each runs only when state in its read set changes, and rarely once its failure is reported.

use crate::session::Session;
use alloy_primitives::map::HashSet;
use bellwether_evm::{
    code::Programs,
    evm::{CHEATCODE_ADDRESS, Changes, Executor, FastRun, ReadSet},
};
use bellwether_oracle::oracle::Violation;
use bellwether_search::corpus::State;
use bellwether_world::input::{CallId, CallTable};
use rand::{Rng, RngExt};
use revm::bytecode::opcode;
use std::{collections::BTreeMap, sync::Arc};

/// Beyond this percentage of all gas, invariants are called only in new states and after several calls. Heuristic.
const MAX_SHARE: u64 = 33;
/// The number of calls between checks while invariants exceed `MAX_SHARE`. Heuristic.
const CHECK_INTERVAL: usize = 8;
/// A reported invariant is called in one of this many checks, since it may have other assertions. Heuristic.
const REPORTED_INTERVAL: u32 = 16;

const BALANCE_READS: [u8; 2] = [opcode::BALANCE, opcode::SELFBALANCE];
const BLOCK_READS: [u8; 6] =
    [opcode::TIMESTAMP, opcode::NUMBER, opcode::BLOCKHASH, opcode::DIFFICULTY, opcode::BASEFEE, opcode::COINBASE];

/// A state whose invariants were not called yet.
pub(crate) struct Unchecked {
    pub(crate) state: Arc<State>,
    /// The changes since the last state that was checked.
    pub(crate) changes: Changes,
    /// Whether the state was added to the corpus.
    pub(crate) is_new: bool,
}

#[derive(Default)]
struct Invariant {
    reads: ReadSet,
    /// Hashes of the edge sets whose instructions were already scanned.
    scanned: HashSet<u64>,
    violation: Option<Violation>,
}

#[derive(Default)]
pub(crate) struct Invariants {
    known: BTreeMap<CallId, Invariant>,
    /// The states that await a check, oldest first.
    pub(crate) unchecked: Vec<Unchecked>,
    /// The gas spent on invariant calls.
    pub(crate) gas: u64,
}

impl Invariants {
    /// Adds the reads of the executor's last call, which ran this invariant.
    pub(crate) fn learn(&mut self, call: CallId, executor: &Executor, programs: &Programs) {
        let (Invariant { reads, scanned, .. }, observation) =
            (self.known.entry(call).or_default(), executor.observation());
        executor.add_reads(reads);
        // Cheatcodes can return the time too.
        reads.reads_block |= reads.has_account(CHEATCODE_ADDRESS);
        if reads.reads_block && reads.reads_balances || !scanned.insert(observation.edges) {
            return;
        }
        for visit in &observation.blocks {
            let program = programs.get(visit.program);
            for instruction in program.instructions_of(program.block(visit.block)) {
                reads.reads_balances |= BALANCE_READS.contains(&instruction.opcode);
                reads.reads_block |= BLOCK_READS.contains(&instruction.opcode);
            }
        }
    }

    /// The same for a fast call. A path that reads the block or a balance is learned when its new code runs in full.
    pub(crate) fn learn_fast(&mut self, call: CallId, run: &FastRun<'_>) {
        if let Some(invariant) = self.known.get_mut(&call) {
            run.add_reads(&mut invariant.reads);
        }
    }

    /// Records a violation if the call is an invariant.
    pub(crate) fn record_violation(&mut self, call: CallId, violation: Violation) {
        self.known.entry(call).and_modify(|invariant| invariant.violation = Some(violation));
    }

    /// Whether an invariant may end differently after these changes.
    pub(crate) fn is_affected(&self, call: CallId, changes: &Changes) -> bool {
        self.known.get(&call).is_none_or(|invariant| invariant.reads.is_affected_by(changes))
    }

    /// The invariants that may end differently after these changes.
    pub(crate) fn affected<'a>(&'a self, calls: &'a CallTable, changes: &'a Changes) -> impl Iterator<Item = CallId> {
        all(calls).filter(|call| self.is_affected(*call, changes))
    }

    /// The changes of the executor's last call, if they may break an invariant.
    pub(crate) fn changes_to_check(&self, calls: &CallTable, executor: &Executor) -> Option<Changes> {
        all(calls).next()?;
        Some(executor.changes()).filter(|changes| self.affected(calls, changes).next().is_some())
    }

    /// Whether an invariant is left out of this check because it is reported already.
    pub(crate) fn is_skipped(&self, call: CallId, session: &Session, rng: &mut impl Rng) -> bool {
        let violation = self.known.get(&call).and_then(|invariant| invariant.violation);
        violation.is_some_and(|violation| session.findings.get(&violation).is_some())
            && !rng.random_ratio(1, REPORTED_INTERVAL)
    }

    /// The latest unchecked state that is worth checking, given the gas of all full runs, `all_gas`. The changes of skipped
    /// ancestors are merged into the result.
    pub(crate) fn next(&mut self, all_gas: u64) -> Option<Unchecked> {
        loop {
            let mut next = self.unchecked.pop()?;
            if self.gas <= all_gas / 100 * MAX_SHARE {
                return Some(next);
            }
            let (mut first, mut calls) = (next.state.clone(), 1);
            while let Some(skipped) = self.unchecked.pop_if(|earlier| {
                let is_parent = first.from.as_ref().is_some_and(|(before, _)| Arc::ptr_eq(before, &earlier.state));
                is_parent && !earlier.is_new && calls < CHECK_INTERVAL
            }) {
                next.changes.extend(skipped.changes);
                (first, calls) = (skipped.state, calls + 1);
            }
            if next.is_new || calls == CHECK_INTERVAL {
                return Some(next);
            }
        }
    }
}

/// The properties that must hold in every state.
pub(crate) fn all(calls: &CallTable) -> impl Iterator<Item = CallId> {
    let properties = calls.rules().properties.iter();
    properties.filter(|property| property.kind.holds_in_all_states()).map(|property| property.call)
}
