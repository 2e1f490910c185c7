//! The JSON report of a short run with one worker.

use super::{running::Running, sandbox::Sandbox};
use bellwether_fuzzer::{Event, Options};
use bellwether_report::Report;
use serde_json::Value;
use std::time::Duration;

/// Fuzzes the named contracts, or all of them, for `executions` transactions in all.
pub fn report(sandbox: &mut Sandbox, contracts: Vec<String>, executions: u64) -> Value {
    let running = Running::start_with(Options {
        workers: 1,
        seed: 1,
        executions: Some(executions),
        contracts,
        ..Options::default()
    });
    running.rebase(sandbox, 1);
    let mut report = Report::new(1, 1);
    for event in running.events.iter().take_while(|event| !matches!(event, Event::Quiet { .. })) {
        report.add_event(".", &event);
    }
    report.add_campaign(".", &running.campaign, &sandbox.project().config.products(), Duration::ZERO, "no turn");
    report.to_json()
}

/// The tests of a report, each with the name of its contract.
pub fn tests(report: &Value) -> impl Iterator<Item = (&str, &Value)> {
    report["contracts"].as_array().unwrap().iter().flat_map(|contract| {
        contract["tests"].as_array().into_iter().flatten().map(|test| (contract["name"].as_str().unwrap(), test))
    })
}
