//! [`Leads`] are the transactions and states that the `attack` and `funds` stages follow up.

use crate::fuzzer::{
    facts::{Facts, Feedback},
    feedbacks::{callback_candidate::CallbackCandidate, rerun::Rerun, unpaid::UnpaidCall},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{BlockVisit, Failure, FailureKind, Status, Unpaid};
use bellwether_oracle::attack::effects::{is_user, sends_ether};
use bellwether_search::corpus::State;
use bellwether_world::{
    harness::HarnessKind,
    input::{CallId, CallTable, InstanceId, Origin, Transaction},
    world::{INITIAL_BALANCE, is_actor},
};
use revm::bytecode::opcode;
use std::{
    collections::{BTreeSet, VecDeque},
    sync::Arc,
};

/// The most calls that wait for a gas limit. Heuristic.
const MAX_WAITING: usize = 256;

#[derive(Default)]
pub(crate) struct Leads {
    /// Transactions that call an EOA, to be rerun with a contract at its address.
    pub(crate) callback_candidates: Rerun<CallbackCandidate>,
    /// Transactions in which a contract lacks ether, to be rerun after a deposit.
    pub(crate) unpaid: Rerun<UnpaidCall>,
    /// Transactions whose sender lacks their ether, each with the state before it.
    pub(crate) unfunded: Rerun<(Arc<State>, Transaction)>,
    /// Calls that ran new code and passed gas on or read it, each with the state before it.
    pub(crate) gas_readers: Vec<(Arc<State>, Transaction)>,
    /// For each function of the contract's instances, the latest call that moved funds on a new path, with the state before it. A user's call is
    /// preferred.
    pub(crate) payments: VecDeque<(Arc<State>, Transaction)>,
    /// The functions that have had such a call.
    paying: BTreeSet<CallId>,
}

impl Feedback for Leads {
    fn observe(&mut self, facts: &Facts<'_>) {
        let Facts { session, state, transaction, max_depth, novelty, .. } = *facts;
        let (calls, observation) = (&session.harness.calls, facts.observation());
        self.record_codeless(facts);
        self.record_unpaid(observation.unpaid, state, transaction, calls, max_depth, novelty.new_path);
        if facts.outcome.status == Status::Refused {
            self.record_unfunded(facts);
        }
        if facts.succeeded() {
            self.record_gas_reader(facts);
            self.record_payment(facts);
        }
    }
}

impl Leads {
    /// Drops the waiting leads, which keep their states alive.
    pub(crate) fn clear(&mut self) {
        self.callback_candidates.take();
        self.unpaid.take();
        self.unfunded.take();
        self.gas_readers.clear();
        self.payments.clear();
    }

    /// Whether there is a lead for an attack.
    pub(crate) fn is_waiting(&self) -> bool {
        self.callback_candidates.is_waiting() || self.unpaid.is_waiting() || !self.gas_readers.is_empty()
    }

    fn record_unfunded(&mut self, facts: &Facts<'_>) {
        let Facts { session, state, transaction, .. } = *facts;
        let balance = state.snapshot.balance(transaction.sender);
        let lacks_ether = balance < transaction.value && balance < INITIAL_BALANCE / U256::from(2);
        if lacks_ether
            && session.harness.calls.function(transaction.call).is_payable()
            && !state.snapshot.has_code(transaction.sender)
            && session.harness.may_deal()
        {
            self.unfunded.record(transaction.call, false, |_| Some((state.clone(), transaction.clone())));
        }
    }

    fn record_payment(&mut self, facts: &Facts<'_>) {
        let (harness, call) = (&facts.session.harness, facts.transaction);
        let (target, instance) = (call.call.target, harness.calls.instance(call.call.target));
        let moves_funds = || {
            !call.value.is_zero()
                || sends_ether(facts.observation())
                || facts.observation().writes.iter().any(|write| write.address != instance.address)
        };
        let is_twin = || instance.origin == Origin::SetUp && harness.contract_of(target) == Some(harness.contract);
        let is_of_contract = is_actor(call.sender) && (target == InstanceId::MAIN || is_twin()) && call.is_plain();
        let is_new = facts.novelty.new_path || !self.paying.contains(&call.call);
        if !is_of_contract || !is_new || !moves_funds() {
            return;
        }
        self.paying.insert(call.call);
        let payment = (facts.state.clone(), call.clone());
        match self.payments.iter_mut().find(|(_, known)| known.call == call.call) {
            Some(known) if is_user(call.sender) || !is_user(known.1.sender) => *known = payment,
            Some(_) => {}
            None => self.payments.push_back(payment),
        }
    }

    fn record_gas_reader(&mut self, facts: &Facts<'_>) {
        let (harness, call) = (&facts.session.harness, facts.transaction);
        // A test's configuration sets its gas.
        let is_free =
            harness.kind() == HarnessKind::Contract && call.is_plain() && harness.calls.can_change_state(call.call);
        let reads_gas = |visit: &BlockVisit| {
            let program = harness.programs.get(visit.program);
            program
                .instructions_of(program.block(visit.block))
                .iter()
                .any(|instruction| instruction.opcode == opcode::GAS)
        };
        if facts.novelty.covers_more
            && is_free
            && self.gas_readers.len() < MAX_WAITING
            && facts.observation().blocks.iter().any(reads_gas)
        {
            self.gas_readers.push((facts.state.clone(), call.clone()));
        }
    }

    /// Records a transaction that calls an EOA or checks its code.
    fn record_codeless(&mut self, facts: &Facts<'_>) {
        let Facts { session, state, transaction, novelty, .. } = *facts;
        let observation = facts.observation();
        let is_eoa = |account: &&Address| is_actor(**account);
        let asked = observation.codeless.iter().find(is_eoa).copied();
        let called = |failure: &Failure| match failure.kind {
            FailureKind::CallOut { to, pays, may_act, .. } if pays || may_act => Some(to).filter(|to| is_eoa(&to)),
            _ => None,
        };
        let Some(actor) = asked.or_else(|| observation.failures.iter().find_map(called)) else { return };
        // A test's author chooses its senders, so no attacker acts there.
        let is_free = !session.harness.calls.has_handlers() && transaction.is_plain();
        self.callback_candidates.record(transaction.call, novelty.new_path, |times| {
            is_free.then(|| {
                let (state, transaction) = (state.clone(), transaction.clone());
                CallbackCandidate { state, transaction, actor, wants_code: asked.is_some(), times }
            })
        });
    }

    /// Records a transaction in which a contract lacked ether.
    pub(crate) fn record_unpaid(
        &mut self,
        unpaid: Option<Unpaid>,
        state: &Arc<State>,
        transaction: &Transaction,
        calls: &CallTable,
        max_depth: usize,
        new_path: bool,
    ) {
        let Some(unpaid) = unpaid else { return };
        // A test's author chooses its senders, so no depositor is added there.
        let is_free = calls.rules().bare.is_none() && state.depth + 1 < max_depth;
        self.unpaid.record(transaction.call, new_path, |_| {
            is_free.then(|| UnpaidCall { state: state.clone(), transaction: transaction.clone(), unpaid })
        });
    }
}
