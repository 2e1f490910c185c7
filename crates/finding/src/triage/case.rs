//! A [`Case`] is a finding with a run of its sequence, in which detectors look for assumptions.

use super::confirmed::Confirmed;
use alloy_primitives::Address;
use bellwether_evm::evm::{CallNode, Instruments, Snapshot, Status};
use bellwether_oracle::proof::Assumption;
use bellwether_world::{
    harness::{Action, Harness},
    input::{Sequence, Setup, Transaction},
};
use std::cell::OnceCell;

/// An account that no world gives a role.
pub(super) const OUTSIDER: Address = Address::repeat_byte(0x5e);

/// An assumption that a sequence makes, and sequences that may show the same bug without it.
pub(super) struct Suspicion {
    pub(super) assumption: Assumption,
    pub(super) controls: Vec<Sequence>,
}

/// An executed setup step or transaction.
pub(super) struct Executed {
    /// A deployment is a call of the constructor.
    pub(super) call: Transaction,
    pub(super) succeeded: bool,
    pub(super) is_out_of_gas: bool,
    pub(super) nodes: Vec<CallNode>,
    pub(super) before: Snapshot,
    pub(super) after: Snapshot,
}

impl Executed {
    pub(super) fn all(harness: &Harness, sequence: &Sequence) -> Vec<Self> {
        let mut calls = sequence.setup.as_calls().into_iter().chain(sequence.transactions.iter().cloned());
        let (mut executor, mut steps) = (harness.executor(), Vec::new());
        executor.set_instruments(&Instruments { calls: true, ..Instruments::default() });
        harness.run(&mut executor, sequence, |step| {
            steps.extend(calls.next().map(|call| Self {
                call,
                succeeded: step.outcome.status == Status::Success,
                is_out_of_gas: step.executor.exceeds_gas_cap(),
                nodes: step.executor.observation().calls.nodes().to_vec(),
                before: step.before.clone(),
                after: step.after.clone(),
            }));
        });
        steps
    }

    /// The steps of a harness's planned setup.
    pub(super) fn planned(harness: &Harness, setup: &Setup) -> Vec<Self> {
        Self::all(harness, &Sequence { setup: harness.planned_setup(setup).clone(), transactions: Vec::new() })
    }

    pub(super) fn reaches(&self, account: Address) -> bool {
        self.nodes.iter().any(|node| node.target == account)
    }

    /// Whether the call succeeded, and fails for an account without a role.
    pub(super) fn is_restricted(&self, harness: &Harness) -> bool {
        let call = Transaction { sender: OUTSIDER, ..self.call.clone() };
        self.succeeded && !succeeds(harness, &call, &self.before.with_balance(OUTSIDER, call.value))
    }
}

pub(super) struct Case {
    pub(super) confirmed: Confirmed,
    /// Most findings raise no suspicion, and are not run.
    steps: OnceCell<Vec<Executed>>,
}

impl Case {
    pub(super) fn of(confirmed: Confirmed) -> Self {
        Self { confirmed, steps: OnceCell::new() }
    }

    /// The setup steps, then the transactions.
    pub(super) fn steps(&self) -> &[Executed] {
        self.steps.get_or_init(|| Executed::all(&self.confirmed.harness, &self.confirmed.sequence))
    }

    pub(super) fn setup(&self) -> &[Executed] {
        &self.steps()[..self.steps().len().min(self.confirmed.sequence.setup.steps().len())]
    }

    pub(super) fn transactions(&self) -> &[Executed] {
        &self.steps()[self.setup().len()..]
    }

    /// The same transactions after another setup.
    pub(super) fn after(&self, setup: Setup) -> Sequence {
        Sequence { setup, ..self.confirmed.sequence.clone() }
    }

    /// The sequence without the transactions at these indices.
    pub(super) fn without(&self, indices: &[usize]) -> Sequence {
        let Sequence { setup, transactions } = &self.confirmed.sequence;
        let kept = transactions.iter().enumerate().filter(|(index, _)| !indices.contains(index));
        Sequence { setup: setup.clone(), transactions: kept.map(|(_, call)| call.clone()).collect() }
    }

    /// The suspicion that the transactions at these indices raise, if there are any.
    pub(super) fn suspect(&self, indices: &[usize], assumption: Assumption) -> Option<Suspicion> {
        (!indices.is_empty()).then(|| Suspicion { assumption, controls: vec![self.without(indices)] })
    }
}

pub(super) fn callee(harness: &Harness, call: &Transaction) -> Address {
    call.at.unwrap_or(harness.calls.instance(call.call.target).address)
}

pub(super) fn succeeds(harness: &Harness, call: &Transaction, state: &Snapshot) -> bool {
    harness.world.act(&mut harness.executor(), &harness.calls, Action::Call(call), state).0.status == Status::Success
}
