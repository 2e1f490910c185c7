//! A [`Rehearsal`] runs a script as its test would under forge, without compiling that test: with other addresses, another clock
//! and less ether. Two runs agree if every step takes the same path, and the test's assertion reads the same values.

use crate::{
    observed::{Ended, Observed},
    script::{Needs, Script, is_hard_coded},
};
use alloy_primitives::{Address, B256, Bytes, U256};
use bellwether_evm::evm::{
    BlockVisit, Call, CallKind, CallTarget, Executor, Moment, Outcome, Snapshot, Status, signatures::Signer,
};
use bellwether_world::{
    harness::{Action, Harness},
    input::SetupStep,
};
use std::collections::BTreeMap;

/// Code that reverts, as a test contract does when it is paid or called back.
const TEST_CODE: [u8; 5] = [0x60, 0, 0x60, 0, 0xfd];

/// Runs variations of one script.
pub(super) struct Rehearsal<'a> {
    harness: &'a Harness,
    executor: Executor,
    /// The state before the script's own steps.
    start: &'a Snapshot,
    observed: Observed<'a>,
    /// The gas of all runs so far.
    pub(super) gas: u64,
}

/// What one run shows.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct RehearsalResult {
    /// The path of each of the script's own steps.
    pub(super) paths: Vec<Path>,
    values: Vec<Option<U256>>,
}

/// The execution of one step, apart from its values.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Path {
    status: Status,
    blocks: Vec<BlockVisit>,
    /// A test holds finished signatures, so their digests must stay.
    digests: Vec<B256>,
}

/// The addresses of a run, by those of the finding.
#[derive(Default)]
struct Moves(BTreeMap<Address, Address>);

impl<'a> Rehearsal<'a> {
    pub(super) fn new(harness: &'a Harness, start: &'a Snapshot, observed: Observed<'a>) -> Self {
        let mut executor = harness.executor();
        executor.set_detailed(true);
        Self { harness, executor, start, observed, gas: 0 }
    }

    /// Runs a script. `created` holds the contracts that the calls of each step create in the finding; a first run fills it.
    pub(super) fn run(
        &mut self,
        script: &Script,
        needs: &Needs,
        created: &mut Vec<Vec<Address>>,
    ) -> Option<RehearsalResult> {
        let mut moves = self.moves(script, needs);
        let (mut state, mut now) = self.start(script, needs, &moves);
        let (mut paths, mut earlier, mut last, is_first) = (Vec::new(), Vec::new(), None, created.is_empty());
        let mut calls = Vec::new();
        for (at, step) in script.own().iter().enumerate() {
            let mut call = moves.call(self.harness.call(Action::of(step), now));
            if !needs.blocks {
                call.moment.number = now.number;
            }
            let outcome = self.executor.execute(&state, &call);
            self.gas += outcome.gas;
            let (observation, signatures) = (self.executor.observation(), self.executor.signatures());
            let digests = signatures.iter().map(|signature| signature.digest).collect();
            paths.push(Path { status: outcome.status.clone(), blocks: observation.blocks.clone(), digests });
            let creations = observation.calls.nodes().iter().skip(1).filter(|node| node.kind == CallKind::Create);
            let new = Vec::from_iter(creations.map(|creation| creation.target));
            match is_first {
                true => created.push(new),
                false => moves.0.extend(created[at].iter().copied().zip(new).filter(|(old, new)| old != new)),
            }
            earlier.push(std::mem::replace(&mut state, self.executor.commit()));
            (now, last) = (state.moment(), Some(outcome));
            calls.push(call);
        }
        let states = Vec::from_iter(std::iter::once(&state).chain(earlier.iter().rev()));
        let ended = Ended { states: &states, outcome: &last?, moved: &moves.0 };
        let mut values = self.observed.values(&mut self.executor, &ended);
        if let Some(upgrade_steps) = self.observed.upgrade_steps {
            let first_call = calls.len().checked_sub(script.calls)?;
            let before_upgrade = earlier.get(first_call.checked_sub(upgrade_steps)?)?;
            let outcome = self.last_outcome(before_upgrade, &calls[first_call..])?;
            values.extend(Ended { outcome: &outcome, ..ended }.result().map(Some));
        }
        Some(RehearsalResult { paths, values })
    }

    fn last_outcome(&mut self, start: &Snapshot, calls: &[Call]) -> Option<Outcome> {
        let (mut state, mut last) = (start.clone(), None);
        for call in calls {
            let outcome = self.executor.execute(&state, call);
            self.gas += outcome.gas;
            (state, last) = (self.executor.commit(), Some(outcome));
        }
        last
    }

    /// Inverting the bits reverses the order of addresses too, so code that sorts them takes another path.
    fn moves(&self, script: &Script, needs: &Needs) -> Moves {
        let is_moved = |it: &Address| {
            Signer::at(*it).is_none() && (!needs.account_addresses || !needs.deployer && script.deployer() == Some(*it))
        };
        let accounts = script.accounts(self.harness).into_iter().filter(is_moved);
        let contracts = script.own().iter().filter(|_| !needs.contract_addresses).filter_map(|step| match step {
            SetupStep::Deploy(it) if !is_hard_coded(self.harness, it.instance) => {
                Some(self.harness.calls.instance(it.instance).address)
            }
            _ => None,
        });
        Moves(accounts.chain(contracts).map(|address| (address, !address)).collect())
    }

    fn start(&self, script: &Script, needs: &Needs, moves: &Moves) -> (Snapshot, Moment) {
        let (forge, mut state, mut now) = (&self.harness.build.tools().chain, self.start.clone(), self.start.moment());
        for account in script.accounts(self.harness) {
            state = state.with_balance(moves.of(account), needs.balances.get(&account).copied().unwrap_or_default());
        }
        if let Some(test) = script.deployer().filter(|_| !needs.deployer).map(|it| moves.of(it)) {
            state = state.with_balance(test, forge.initial_balance).with_code(test, Bytes::from_static(&TEST_CODE));
        }
        if script.inherited == 0 {
            now.timestamp = if needs.start_time { now.timestamp } else { forge.timestamp };
            now.number = if needs.start_block { now.number } else { forge.number };
            state = if needs.chain_id { state } else { state.with_chain_id(forge.chain_id) };
        }
        (state, now)
    }
}

impl Moves {
    fn of(&self, address: Address) -> Address {
        self.0.get(&address).copied().unwrap_or(address)
    }

    fn call(&self, mut call: Call) -> Call {
        let (CallTarget::Account(address, data) | CallTarget::Create(address, data)) = &mut call.target;
        (*address, *data) = (self.of(*address), self.bytes(data).into());
        call.sender = self.of(call.sender);
        if let Some(scripted) = &mut call.scripted {
            scripted.account = self.of(scripted.account);
            // Calldata is stored in consecutive words, so an address may span two of them.
            let words = Vec::from_iter(scripted.storage.iter().flat_map(|(_, word)| word.to_be_bytes::<32>()));
            for ((_, word), moved) in scripted.storage.iter_mut().zip(self.bytes(&words).chunks(32)) {
                *word = U256::from_be_slice(moved);
            }
        }
        call
    }

    fn bytes(&self, data: &[u8]) -> Vec<u8> {
        let mut moved = data.to_vec();
        for (old, new) in &self.0 {
            memchr::memmem::find_iter(data, old).for_each(|at| moved[at..at + 20].copy_from_slice(new.as_slice()));
        }
        moved
    }
}
