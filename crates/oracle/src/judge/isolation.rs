//! Whether a test's failure depends on the forge version: since 1.8, `isolate` is on by default.

use crate::{
    attack::{Lab, effects::callee},
    experiment::map_accounts,
    witness::Violation,
};
use alloy_primitives::Address;
use bellwether_evm::evm::{CallKind, Outcome, Snapshot, Status};
use bellwether_source::project::{ChainConfig, Level};
use bellwether_world::harness::{Action, HarnessKind};
use revm::context::result::HaltReason;
use std::{collections::BTreeMap, sync::Arc};

const UNDECIDED: &str =
    "it fails before forge 1.8 and passes since, and the project pins no version; set `isolate` in foundry.toml";

/// If the project does not set `isolate` and the sequence passes with the other value, adds a hint. If the project does
/// not pin forge either, the test may pass with the user's forge, so the finding is lowered.
pub(crate) fn triage(lab: &mut Lab<'_>, violation: &Violation, ended: Option<&Status>) {
    let harness = lab.harness;
    let Some(chain) = harness.world.genesis.chain().filter(|_| harness.kind() == HarnessKind::Test) else { return };
    let Some(source) = &chain.isolate_source else { return };
    // An endless loop takes long to run again, and isolation does not end it.
    if matches!(ended, Some(Status::Halt(HaltReason::OutOfGas(_)))) {
        return;
    }
    if !passes_on(lab, violation, ChainConfig { isolate: !chain.isolate, ..ChainConfig::clone(chain) }) {
        return;
    }
    if chain.is_isolation_guessed() {
        lab.witness.undecided = Some(UNDECIDED);
        lab.lower(
            Level::Information,
            "it fails before forge 1.8, and passes with `isolate = true`, the default since then; set `isolate` in foundry.toml",
        );
    } else {
        let (other, own) = (!chain.isolate, if chain.isolate { "on" } else { "off" });
        lab.witness.hint =
            Some(format!("It passes with `isolate = {other}`; isolation is {own} by default in {source}."));
    }
}

/// Whether the same calls reach the same code on another chain, and the last one succeeds without a violation. An isolated
/// call raises its sender's nonce, so later contracts get other addresses, to which the calls are redirected.
fn passes_on(lab: &mut Lab<'_>, violation: &Violation, chain: ChainConfig) -> bool {
    let (table, genesis, sequence) = (&lab.harness.calls, &lab.harness.world.genesis, lab.sequence);
    let (mut own, mut other) = (genesis.clone(), genesis.clone().with_chain(Arc::new(chain)));
    let setup = sequence.setup.steps();
    let actions = setup.iter().map(Action::of).chain(sequence.transactions.iter().map(Action::Call));
    let (mut moved, mut last) = (BTreeMap::new(), None);
    for (at, action) in actions.enumerate() {
        let mut redirected = action.transaction().cloned();
        if let Some(call) = &mut redirected {
            let there = |account: Address| moved.get(&account).copied().unwrap_or(account);
            let to = callee(table, call);
            let is_lost = |it: Address| {
                (it == to || call.names(it, table)) && !lab.is_same_code(&own.code(it), &other.code(there(it)))
            };
            if own.contracts().any(is_lost) {
                return false;
            }
            map_accounts(table, call, &there);
            call.at = Some(there(to)).filter(|it| *it != to).or(call.at);
        }
        let (_, created) = act(lab, action, &mut own);
        lab.free_runs += 1;
        let (outcome, twins) = act(lab, redirected.as_ref().map_or(action, Action::Call), &mut other);
        if outcome.is_void() || at < setup.len() && outcome.status != Status::Success {
            return false;
        }
        moved.extend(created.into_iter().zip(twins));
        last = Some(outcome);
    }
    last.is_some_and(|outcome| {
        outcome.status == Status::Success
            && (lab.detect)(&lab.runner.executor, &outcome).iter().all(|(_, other)| other.oracle != violation.oracle)
    })
}

/// Applies an action to a state. Returns its outcome, and the contracts that it creates, in order.
fn act(lab: &mut Lab<'_>, action: Action<'_>, state: &mut Snapshot) -> (Outcome, Vec<Address>) {
    let executor = &mut lab.runner.executor;
    executor.set_detailed(true);
    let (outcome, after) = lab.harness.world.act(executor, &lab.harness.calls, action, state);
    executor.set_detailed(false);
    *state = after;
    let created =
        executor.observation().calls.nodes().iter().filter(|node| node.kind == CallKind::Create && node.success);
    (outcome, created.map(|it| it.target).collect())
}
