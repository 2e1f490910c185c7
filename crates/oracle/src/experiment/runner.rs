//! A [`Runner`] executes scenarios in one world, within a budget. It reuses the prefix shared with the previous run.

use super::{
    balances::Balances,
    intervention::{Override, Scenario},
    ledger::{Asset, Ledger},
    run::{Record, Run},
    stub,
};
use alloy_primitives::{Address, B256, U256};
use bellwether_evm::evm::{Call, CallTarget, Executor, Moment, Snapshot, Status, TEST_ADDRESS};
use bellwether_world::{
    harness::{Action, Harness},
    input::Transaction,
};
use revm::context::result::HaltReason;
use std::{cell::OnceCell, rc::Rc};

/// The gas that counts as one transaction of the budget. Heuristic.
const TRANSACTION_GAS: u64 = 200_000;

/// Executes scenarios. After a run, its executor holds the detailed observation of the last call.
#[derive(Debug)]
pub(crate) struct Runner<'a> {
    pub(crate) harness: &'a Harness,
    pub(crate) executor: Executor,
    balances: Balances,
    /// The start of the previous run, and its records up to the first override.
    previous: Option<(Rc<Snapshot>, Vec<Rc<Record>>)>,
    budget: u64,
    /// The gas used so far, excluding gas burnt by invalid instructions.
    gas: u64,
}

impl<'a> Runner<'a> {
    /// A runner that starts no run after `budget` transactions, `balanceOf` calls included.
    pub(crate) fn new(harness: &'a Harness, executor: Executor, budget: u64) -> Self {
        Self { harness, executor, balances: Balances::default(), previous: None, budget, gas: 0 }
    }

    /// The transactions executed so far.
    pub(crate) fn runs(&self) -> u64 {
        self.executor.runs() + self.balances.runs()
    }

    /// The runs that were not made because a token balance could not be raised.
    pub(crate) fn unfunded(&self) -> u64 {
        self.balances.unfunded
    }

    /// The transactions executed so far, with a heavy one counted as several.
    pub(crate) fn work(&self) -> u64 {
        self.runs().max(self.gas / TRANSACTION_GAS)
    }

    pub(crate) fn is_exhausted(&self) -> bool {
        self.work() >= self.budget
    }

    /// Runs a scenario; `None` if it has no call, an override is impossible or the budget is spent.
    pub(crate) fn run(&mut self, scenario: &Scenario) -> Option<Run> {
        if scenario.calls.is_empty() || self.is_exhausted() {
            return None;
        }
        let plain = scenario.overrides.iter().map(|(at, _)| *at).fold(scenario.calls.len(), usize::min);
        let previous = self.previous.take().filter(|(start, _)| Rc::ptr_eq(start, &scenario.start));
        let mut records = previous.map(|(_, records)| records).unwrap_or_default();
        let shared = records.iter().zip(&scenario.calls).take_while(|(record, call)| record.transaction == **call);
        records.truncate(shared.count().min(plain).min(scenario.last()));
        for at in records.len()..scenario.calls.len() {
            let before = records.last().map_or(&*scenario.start, |record| &record.after).clone();
            records.push(Rc::new(self.execute(scenario, at, before)?));
        }
        self.previous = Some((scenario.start.clone(), records[..plain].to_vec()));
        let seen = self.executor.observation();
        Some(Run {
            records,
            calls: seen.calls.nodes().to_vec(),
            branches: seen.branches.clone(),
            preimages: seen.preimages.clone(),
            trace: seen.trace.clone(),
        })
    }

    /// Runs one call, without details; `None` if the budget is spent.
    pub(crate) fn step(&mut self, before: &Snapshot, transaction: Transaction) -> Option<Record> {
        if self.is_exhausted() {
            return None;
        }
        let call = self.harness.call(Action::Call(&transaction), before.moment());
        Some(self.record(transaction, before.clone(), &call))
    }

    /// An account's balance in a state.
    pub(crate) fn holding(&mut self, state: &Snapshot, asset: Asset, holder: Address) -> Option<U256> {
        self.balances.read(self.harness, state, state.moment(), asset, holder)
    }

    /// The state in which `holder` has `extra` more of an asset; `None` if no single slot holds its balance.
    pub(crate) fn fund(&mut self, state: &Snapshot, asset: Asset, holder: Address, extra: U256) -> Option<Snapshot> {
        self.balances.fund(self.harness, state, (asset, holder), extra)
    }

    /// The digest of the first signature that the last call of the previous run recovered.
    pub(crate) fn last_digest(&self) -> Option<B256> {
        self.executor.signatures().first().map(|signature| signature.digest)
    }

    /// The ledger of one transaction.
    pub(crate) fn ledger<'r>(&mut self, record: &'r Record) -> &'r Ledger {
        record
            .ledger
            .get_or_init(|| self.balances.ledger(self.harness, &record.before, &record.after, &record.outcome.logs))
    }

    /// The one word that a getter returns.
    pub(super) fn ask(&mut self, state: &Snapshot, moment: Moment, contract: Address, data: Vec<u8>) -> Option<U256> {
        self.balances.ask(self.harness, (state, moment), TEST_ADDRESS, CallTarget::Account(contract, data.into()))
    }

    /// Whether a getter reverts.
    pub(super) fn reverts(&mut self, state: &Snapshot, contract: Address, data: Vec<u8>) -> bool {
        let (target, moment) = (CallTarget::Account(contract, data.into()), state.moment());
        let call = Call {
            sender: TEST_ADDRESS,
            target,
            value: U256::ZERO,
            moment,
            gas_limit: None,
            is_batched: false,
            scripted: None,
        };
        self.executor.execute(state, &call).status == Status::Revert
    }

    /// The ledger of a whole run.
    pub(crate) fn total(&mut self, run: &Run) -> Ledger {
        let mut total = Ledger::default();
        run.records.iter().filter(|record| record.succeeded()).for_each(|record| total.merge(self.ledger(record)));
        total
    }

    fn execute(&mut self, scenario: &Scenario, at: usize, mut before: Snapshot) -> Option<Record> {
        let transaction = scenario.calls[at].clone();
        let mut call = self.harness.call(Action::Call(&transaction), before.moment());
        let mut saturated = None;
        for (_, condition) in scenario.overrides.iter().filter(|(position, _)| *position == at) {
            match *condition {
                Override::Block(moment) => call.moment = moment,
                Override::Callee { callee, ref input, ref output } => {
                    before = stub::install(&before, callee, input, output)?;
                }
                Override::Fund(asset, holder, extra) => {
                    before = self.balances.fund(self.harness, &before, (asset, holder), extra)?;
                }
                Override::Store(account, slot, word) => before = before.with_slot(account, slot, word),
                Override::Saturate(program, pc) => saturated = Some((program, pc)),
            }
        }
        self.executor.saturate(saturated);
        self.executor.set_detailed(at == scenario.last());
        let record = self.record(transaction, before, &call);
        self.executor.set_detailed(false);
        self.executor.saturate(None);
        Some(record)
    }

    fn record(&mut self, transaction: Transaction, before: Snapshot, call: &Call) -> Record {
        let outcome = self.executor.execute(&before, call);
        if matches!(outcome.status, Status::Success | Status::Revert | Status::Halt(HaltReason::OutOfGas(_))) {
            self.gas = self.gas.saturating_add(outcome.gas);
        }
        let after = self.executor.after().clone();
        Record { transaction, outcome, before, after, ledger: OnceCell::new() }
    }
}
