//! Judges whether a test's failure depends on the forge version, by replaying it with another version's default settings.

use crate::{
    attack::{Lab, effects::callee},
    experiment::map_accounts,
    proof::{Reason, Violation},
};
use alloy_primitives::Address;
use bellwether_evm::evm::{CallKind, Outcome, Snapshot, Status};
use bellwether_source::project::ChainConfig;
use bellwether_world::{
    harness::{Action, HarnessKind},
    input::{CallTable, Transaction},
};
use revm::context::result::HaltReason;
use std::{collections::BTreeMap, sync::Arc};

/// Lowers the failure of a test that may pass with the user's forge.
pub(crate) fn triage(lab: &mut Lab<'_>, violation: &Violation, ended: Option<&Status>) {
    if ended == Some(&Status::Revert) && passes_before_forge_1(lab, violation) {
        lab.assume(Reason::ForgeVersion.as_in("it expects a revert in its own frame, which fails since forge 1.0; set `allow_internal_expect_revert = true` in foundry.toml"));
    } else {
        triage_isolation(lab, violation, ended);
    }
}

/// Before 1.0, `vm.expectRevert` accepted a revert in the test's own frame.
fn passes_before_forge_1(lab: &mut Lab<'_>, violation: &Violation) -> bool {
    let harness = lab.harness;
    let Some(chain) = harness.world.genesis.chain().filter(|_| harness.kind() == HarnessKind::Test) else {
        return false;
    };
    if chain.forge_version.as_ref().is_some_and(|version| version.major > 0) {
        return false;
    }
    lab.runner.executor.allow_internal_expect_revert(true);
    let passes = passes_on(lab, violation, ChainConfig::clone(chain));
    harness.world.prepare(&mut lab.runner.executor);
    passes
}

/// Since forge 1.8, `isolate` is on by default. If the project does not set it and the sequence passes with the other value, adds
/// a hint. If the project does not pin forge either, the finding is lowered.
fn triage_isolation(lab: &mut Lab<'_>, violation: &Violation, ended: Option<&Status>) {
    let harness = lab.harness;
    if harness.kind() != HarnessKind::Test {
        return;
    }
    let Some(chain) = harness.world.genesis.chain() else { return };
    let Some(source) = &chain.isolate_source else { return };
    // An endless loop takes long to run again, and isolation does not end it.
    if matches!(ended, Some(Status::Halt(HaltReason::OutOfGas(_)))) {
        return;
    }

    let opposite = !chain.isolate;
    let other_chain = ChainConfig { isolate: opposite, ..ChainConfig::clone(chain) };
    if !passes_on(lab, violation, other_chain) {
        return;
    }
    if chain.is_isolation_guessed() {
        lab.assume(Reason::ForgeVersion.as_in("it fails before forge 1.8, and passes with `isolate = true`, the default since then; set `isolate` in foundry.toml"));
    } else {
        let current = if chain.isolate { "on" } else { "off" };
        let hint = format!("It passes with `isolate = {opposite}`; isolation is {current} by default in {source}.");
        lab.draft.hint = Some(hint);
    }
}

/// Whether the same calls reach the same code on another chain, and the last one succeeds without a violation.
fn passes_on(lab: &mut Lab<'_>, violation: &Violation, chain: ChainConfig) -> bool {
    let genesis = &lab.harness.world.genesis;
    let mut chains = ChainPair {
        own: genesis.clone(),
        other: genesis.clone().with_chain(Arc::new(chain)),
        other_addresses: BTreeMap::new(),
    };
    let sequence = lab.sequence;
    let setup = sequence.setup.steps();
    let actions = setup.iter().map(Action::of).chain(sequence.transactions.iter().map(Action::Call));

    let mut last_outcome = None;
    for (index, action) in actions.enumerate() {
        let Some(outcome) = chains.apply(lab, action) else { return false };
        let setup_fails = index < setup.len() && outcome.status != Status::Success;
        if outcome.is_void() || setup_fails {
            return false;
        }
        last_outcome = Some(outcome);
    }

    let Some(outcome) = last_outcome else { return false };
    if outcome.status != Status::Success {
        return false;
    }
    let violations = (lab.detect)(&lab.runner.executor, &outcome);
    violations.iter().all(|(_, other)| other.oracle != violation.oracle)
}

/// The states of the project's chain and of another one, which run the same actions in lockstep.
struct ChainPair {
    own: Snapshot,
    other: Snapshot,
    /// The address of each created contract on the other chain. An isolated call raises its sender's nonce, so later
    /// contracts get other addresses there.
    other_addresses: BTreeMap<Address, Address>,
}

impl ChainPair {
    /// Applies an action to both chains, and returns its outcome on the other one. `None` if it would reach different
    /// code there.
    fn apply(&mut self, lab: &mut Lab<'_>, action: Action<'_>) -> Option<Outcome> {
        let mut redirected = action.transaction().cloned();
        if let Some(call) = &mut redirected {
            if !self.reaches_same_code(lab, call) {
                return None;
            }
            self.redirect(&lab.harness.calls, call);
        }
        let other_action = redirected.as_ref().map_or(action, Action::Call);

        let (_, created) = act(lab, action, &mut self.own);
        lab.free_runs += 1;
        let (outcome, created_on_other) = act(lab, other_action, &mut self.other);
        self.other_addresses.extend(created.into_iter().zip(created_on_other));
        Some(outcome)
    }

    /// Whether the callee, and each contract that a call passes as an argument, has the same code on both chains.
    fn reaches_same_code(&self, lab: &Lab<'_>, call: &Transaction) -> bool {
        let table = &lab.harness.calls;
        let target = callee(table, call);
        for contract in self.own.contracts() {
            if contract != target && !call.names(contract, table) {
                continue;
            }
            let own_code = self.own.code(contract);
            let other_code = self.other.code(self.other_address(contract));
            if !lab.is_same_code(&own_code, &other_code) {
                return false;
            }
        }
        true
    }

    /// Replaces the addresses in a call by those on the other chain.
    fn redirect(&self, table: &CallTable, call: &mut Transaction) {
        let target = callee(table, call);
        map_accounts(table, call, &|account| self.other_address(account));
        let other_target = self.other_address(target);
        if other_target != target {
            call.at = Some(other_target);
        }
    }

    fn other_address(&self, account: Address) -> Address {
        self.other_addresses.get(&account).copied().unwrap_or(account)
    }
}

/// Applies an action to a state. Returns its outcome, and the contracts that it creates, in order.
fn act(lab: &mut Lab<'_>, action: Action<'_>, state: &mut Snapshot) -> (Outcome, Vec<Address>) {
    let executor = &mut lab.runner.executor;
    executor.set_detailed(true);
    let (outcome, after) = lab.harness.world.act(executor, &lab.harness.calls, action, state);
    executor.set_detailed(false);
    *state = after;

    let frames = executor.observation().calls.nodes();
    let creations = frames.iter().filter(|frame| frame.kind == CallKind::Create && frame.success);
    (outcome, creations.map(|frame| frame.target).collect())
}
