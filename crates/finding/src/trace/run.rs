//! A [`TracedRun`] is a source trace with the names of its accounts and calls.

use crate::{
    funding::is_funding,
    signatures::Signatures,
    story::{self, CreatedNames, creation, sender, wait},
};
use alloy_primitives::Address;
use bellwether_evm::evm::CHEATCODE_ADDRESS;
use bellwether_trace::{Callee, Replay, SourceTrace, StepKind};
use bellwether_world::{
    harness::{Action, ExecutedStep, Harness},
    input::print::Names,
};

pub struct TracedRun<'a> {
    pub replay: Replay<'a>,
    pub trace: SourceTrace,
    /// One for each transaction.
    pub(super) headlines: Vec<Headline>,
    pub(super) created: CreatedNames,
    pub(super) signatures: Signatures,
}

/// A transaction in words.
pub(super) struct Headline {
    /// `pay(alice, 5)`.
    pub(super) call: String,
    /// The call with its sender, its result and its definition.
    pub(super) line: String,
    pub(super) is_funding: bool,
    /// What it printed with `console.log`.
    pub(super) console: Vec<String>,
}

impl<'a> TracedRun<'a> {
    /// Replays a sequence. The transactions before the one with index `first` get only their headlines.
    pub fn of(replay: Replay<'a>, first: usize) -> Self {
        let harness = replay.harness;
        let mut created = CreatedNames::default();
        let mut headlines = Vec::new();
        let trace = replay.record(first, |step| {
            created.record(harness, step.after);
            headlines.push(Headline::of(harness, step, &|address| account(harness, &created, address)));
        });
        name_undone_contracts(harness, &trace, &mut created);
        Self { replay, trace, headlines, created, signatures: Signatures::of(&harness.build) }
    }

    /// The name of an account, including the contracts that the run creates.
    pub fn name(&self, address: Address) -> Option<String> {
        account(self.replay.harness, &self.created, address)
    }

    /// A transaction with its sender and its result.
    pub fn headline(&self, transaction: usize) -> &str {
        &self.headlines[transaction].line
    }
}

impl Headline {
    fn of(harness: &Harness, step: &ExecutedStep<'_>, names: Names<'_>) -> Self {
        let (call, definition) = match step.action {
            Action::Deploy(deployment) => {
                let contract = harness.deployed_contract(deployment.instance);
                (creation(harness, deployment, names), contract.map(|id| harness.build.shown_at(id)))
            }
            Action::Call(call) => {
                let definition = harness.definition(call.call);
                (story::call(harness, call, names), definition.map(|range| harness.build.shown_range(range)))
            }
        };
        let wait = step.action.transaction().map(wait).filter(|wait| !wait.is_empty());
        let wait = wait.map(|wait| format!("after {wait}, ")).unwrap_or_default();
        let place = definition.map(|(source, span)| {
            let source = harness.build.source(source);
            format!("  ({}:{})", source.name, source.lines.line(span.start))
        });
        let ending = story::step_ending(harness, step);
        Self {
            line: format!(
                "{wait}{}: {call} → {ending}{}",
                sender(names, step.action.sender()),
                place.unwrap_or_default()
            ),
            call,
            is_funding: is_funding(harness, step),
            console: step.executor.observation().console.clone(),
        }
    }
}

/// No state has the contracts that a failing call creates, so they are named after the code that runs there.
fn name_undone_contracts(harness: &Harness, trace: &SourceTrace, created: &mut CreatedNames) {
    let failed = trace.transactions.iter().filter(|traced| !traced.succeeded);
    for step in failed.flat_map(|traced| &traced.steps).filter(|step| step.kind == StepKind::Entry) {
        if let Callee::Account(call) = &step.frame.callee
            && let Some(contract) = step.frame.contract
            && created.account(harness, call.target).is_none()
        {
            created.add(harness, call.target, None, &trace.build.contract(contract).name);
        }
    }
}

fn account(harness: &Harness, created: &CreatedNames, address: Address) -> Option<String> {
    let of_tests = (address == CHEATCODE_ADDRESS).then(|| "vm".to_owned());
    of_tests.or_else(|| created.account(harness, address))
}
