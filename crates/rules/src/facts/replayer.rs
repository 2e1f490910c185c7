//! A [`Replayer`] runs variations of an example on one version of the code. It keeps the states of the latest sequence, so that a
//! common prefix runs once.

use super::{funding, model::FactRun, region::Region};
use crate::{call::ObservedCall, cells::Cell, effect::Write, reader::Reader, values::Values};
use alloy_primitives::{Address, Bytes, U256};
use bellwether_evm::evm::{Branch, Call, Outcome, Snapshot, Status};
use bellwether_oracle::experiment::{Balances, Ledger, magnitude};
use bellwether_world::input::{Sequence, Setup, Transaction};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The most changed balances that make an example more telling. Heuristic.
const MAX_BALANCES: usize = 8;

type State = (Snapshot, Arc<Values>);

pub(super) struct Replayer<'a> {
    pub(super) reader: Reader<'a>,
    genesis: Snapshot,
    /// `None` on the baseline, whose lines are others.
    region: Option<&'a Region<'a>>,
    balances: Balances,
    start: Option<(Setup, Option<State>)>,
    /// The calls that fund each account after that setup.
    funding: BTreeMap<Address, Vec<Transaction>>,
    /// The latest calls, each with whether it succeeded and the state after it.
    prefix: Vec<(Transaction, bool, State)>,
}

/// What the last call of a sequence has done.
pub(super) struct Run {
    pub(super) sequence: Sequence,
    /// The calls that fund its senders first.
    funding: Vec<Transaction>,
    /// The earlier calls that have reverted.
    pub(super) reverted: Vec<usize>,
    /// The cells whose new values move with the time of the call. Only an example knows them.
    pub(super) follow_clock: Vec<Cell>,
    pub(super) call: Call,
    pub(super) outcome: Outcome,
    pub(super) before: Snapshot,
    pub(super) after: Snapshot,
    /// `None` if it has changed nothing in the contract.
    pub(super) observed: Option<ObservedCall>,
    pub(super) ledger: Ledger,
    /// The cells that it has read, in that order, with their values before it.
    pub(super) read: Vec<(Cell, U256)>,
    /// The views of other contracts that it has called, each with its input and its result. Only an example knows them.
    pub(super) views: Vec<(Address, Bytes, Bytes)>,
    pub(super) branches: Vec<Branch>,
    /// The lines of the function that it has run.
    pub(super) lines: BTreeSet<u32>,
}

impl Run {
    pub(super) fn succeeded(&self) -> bool {
        self.outcome.status == Status::Success
    }

    pub(super) fn last(&self) -> &Transaction {
        self.sequence.transactions.last().expect("a run has a call")
    }

    pub(super) fn writes(&self) -> &[Write] {
        self.observed.as_ref().map_or(&[], |observed| &observed.writes)
    }

    pub(super) fn has_effect(&self) -> bool {
        self.ledger.entries().next().is_some() || !self.before.changes(&self.after).is_empty()
    }

    /// How much it shows: its lines, the variables and balances that it changes, and the words of its result that are not zero.
    pub(super) fn richness(&self) -> usize {
        let variables = BTreeSet::from_iter(self.writes().iter().map(|write| write.cell.term)).len();
        let results = self.outcome.output.chunks(32).take(2).filter(|word| word.iter().any(|byte| *byte != 0)).count();
        // Amounts that differ, such as a payment and its fee, show how they are computed.
        let changes = self.ledger.entries().take(MAX_BALANCES).map(|(.., change)| magnitude(change));
        let amounts = BTreeSet::from_iter(changes).len();
        self.lines.len() + variables + self.ledger.entries().take(MAX_BALANCES).count() + amounts + results
    }

    pub(super) fn shown(&self) -> FactRun {
        let transactions = [&self.funding[..], &self.sequence.transactions].concat();
        FactRun { sequence: Sequence { setup: self.sequence.setup.clone(), transactions }, succeeds: self.succeeded() }
    }
}

impl<'a> Replayer<'a> {
    pub(super) fn new(mut reader: Reader<'a>, genesis: Snapshot, region: Option<&'a Region<'a>>) -> Self {
        reader.records_order = false;
        Self {
            reader,
            genesis,
            region,
            balances: Balances::default(),
            start: None,
            funding: BTreeMap::new(),
            prefix: Vec::new(),
        }
    }

    /// `None` if the sequence has no call, if the world does not allow it, if its setup fails, or if its last sender cannot pay.
    pub(super) fn run(&mut self, sequence: Sequence) -> Option<Run> {
        let (last, earlier) = sequence.transactions.split_last()?;
        let harness = self.reader.harness;
        if !harness.calls.allows_all(&sequence) {
            return None;
        }
        let funding = self.funding_of(&sequence)?;
        let (before, values) = self.state_after(&[&funding[..], earlier].concat())?;
        let reverted = (0..earlier.len()).filter(|at| !self.prefix[funding.len() + at].1).collect();
        let executed = self.reader.execute(&before, &values, last);
        if executed.outcome.status == Status::Refused {
            return None;
        }
        let (observation, terms) = (self.reader.executor.observation(), self.reader.terms);
        let mut read = Vec::new();
        for slot in self.reader.storage(&before).read_slots() {
            if read.iter().all(|(cell, _): &(Cell, U256)| cell.slot != slot) {
                let word = before.slot(self.reader.account, slot);
                let cells = Cell::all_in(terms, slot, &observation.preimages).into_iter();
                read.extend(cells.map(|cell| (cell.clone(), cell.read(word))));
            }
        }
        Some(Run {
            ledger: self.balances.ledger(harness, &before, &executed.snapshot, &executed.outcome.logs),
            lines: self.region.map(|region| region.lines(&observation.blocks)).unwrap_or_default(),
            branches: observation.branches.clone(),
            call: executed.call,
            outcome: executed.outcome,
            after: executed.snapshot,
            observed: executed.observed,
            follow_clock: Vec::new(),
            views: Vec::new(),
            funding,
            reverted,
            sequence,
            before,
            read,
        })
    }

    /// The run with a changed last call. `change` returns whether it could be made.
    pub(super) fn vary(&mut self, run: &Run, change: impl FnOnce(&mut Transaction) -> bool) -> Option<Run> {
        let mut sequence = run.sequence.clone();
        change(sequence.transactions.last_mut()?).then(|| self.run(sequence))?
    }

    /// Whether the last call succeeds after such a change. It is cheaper than a whole run.
    pub(super) fn succeeds(&mut self, run: &Run, change: impl FnOnce(&mut Transaction) -> bool) -> bool {
        self.succeeds_on(&run.before, run, change)
    }

    /// The same from another state.
    pub(super) fn succeeds_on(
        &mut self,
        state: &Snapshot,
        run: &Run,
        change: impl FnOnce(&mut Transaction) -> bool,
    ) -> bool {
        let (mut last, harness) = (run.last().clone(), self.reader.harness);
        if !change(&mut last) {
            return false;
        }
        let call = harness.call(bellwether_world::harness::Action::Call(&last), run.before.moment());
        let outcome = self.reader.executor.execute(state, &call);
        self.reader.gas += outcome.gas;
        outcome.status == Status::Success
    }

    /// Makes the setup of a sequence the current one, and returns the calls that fund its senders.
    fn funding_of(&mut self, sequence: &Sequence) -> Option<Vec<Transaction>> {
        let setup = &sequence.setup;
        if self.start.as_ref().is_none_or(|(known, _)| known != setup) {
            let alone = Sequence { setup: setup.clone(), transactions: Vec::new() };
            let snapshot = self.reader.replay(&self.genesis, &alone, |_, _| {}).map(|(_, snapshot)| snapshot);
            let state = snapshot.map(|snapshot| (snapshot.clone(), self.reader.values_in(&snapshot)));
            self.start = Some((setup.clone(), state));
            self.prefix.clear();
            self.funding.clear();
        }
        let (start, _) = self.start.as_ref()?.1.as_ref()?;
        let mut calls = Vec::new();
        for sender in BTreeSet::from_iter(sequence.transactions.iter().map(|call| call.sender)) {
            let find = || funding::calls(self.reader.harness, &mut self.reader.executor, start, sender);
            calls.extend(self.funding.entry(sender).or_insert_with(find).iter().cloned());
        }
        Some(calls)
    }

    fn state_after(&mut self, calls: &[Transaction]) -> Option<State> {
        let start = self.start.as_ref()?.1.clone()?;
        let common = self.prefix.iter().zip(calls).take_while(|((known, ..), call)| known == *call).count();
        self.prefix.truncate(common);
        let mut state = self.prefix.last().map_or(start, |(.., state)| state.clone());
        for call in &calls[common..] {
            let executed = self.reader.execute(&state.0, &state.1, call);
            state = (executed.snapshot, executed.values);
            self.prefix.push((call.clone(), executed.outcome.status == Status::Success, state.clone()));
        }
        Some(state)
    }
}
