//! Whether a test's failure depends on the forge version: since 1.8, `isolate` is on by default.

use crate::{
    attack::Lab,
    evm::Status,
    harness::{Action, HarnessKind},
    project::{ChainConfig, Level},
    witness::Violation,
};
use revm::context::result::HaltReason;
use std::sync::Arc;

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
        lab.witness.is_undecided = true;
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

/// Whether the setup and the last call succeed on another chain, without the violation.
fn passes_on(lab: &mut Lab<'_>, violation: &Violation, chain: ChainConfig) -> bool {
    let (harness, sequence) = (lab.harness, lab.sequence);
    let mut state = harness.world.genesis.clone().with_chain(Arc::new(chain));
    let setup = sequence.setup.steps();
    let actions = setup.iter().map(Action::of).chain(sequence.transactions.iter().map(Action::Call));
    let mut last = None;
    for (at, action) in actions.enumerate() {
        let (outcome, after) = harness.world.act(&mut lab.runner.executor, &harness.calls, action, &state);
        if at < setup.len() && outcome.status != Status::Success {
            return false;
        }
        (last, state) = (Some(outcome), after);
    }
    last.is_some_and(|outcome| {
        outcome.status == Status::Success
            && (lab.detect)(&lab.runner.executor, &outcome).iter().all(|(_, other)| other != violation)
    })
}
