//! Triage of a given call sequence, without any search.

use super::{campaign::assert_compiles, sandbox::Sandbox, told};
use bellwether::{
    code::Programs,
    compile::Build,
    evm::Status,
    finding::{self, Discovery, Finding},
    harness::Harness,
    input::{Sequence, Transaction},
    oracle::{self, OracleSet},
    project::Config,
    world::{ACTORS, World},
};
use expect_test::Expect;
use std::sync::Arc;

/// The findings at the last of these calls, which are written as in `bellwether.toml` and separated by semicolons.
pub fn findings(build: &Arc<Build>, contract: &str, calls: &str) -> Vec<Arc<Finding>> {
    findings_after(build, contract, calls, |call| call)
}

/// Like `findings`, but applies `edit` to each call, for details that the call syntax cannot express.
pub fn findings_after(
    build: &Arc<Build>,
    contract: &str,
    calls: &str,
    edit: impl Fn(Transaction) -> Transaction,
) -> Vec<Arc<Finding>> {
    assert_compiles(build);
    let id = build.find_contract("", contract).unwrap_or_else(|| panic!("no {contract}: {:#?}", build.diagnostics));
    let harness = Arc::new(Harness::new(build.clone(), Arc::new(Programs::of(build)), id).unwrap());
    let account = |name: &str| {
        let instance = if name == "this" {
            Some(harness.calls.main())
        } else {
            harness.calls.named(name).map(|id| harness.calls.instance(id))
        };
        ACTORS.iter().find(|actor| actor.name == name).map(|actor| actor.address).or(instance.map(|it| it.address))
    };
    let parse = |call: &str| Transaction::from_text(call.trim(), &harness.calls, World::owner(), &account).unwrap();
    let sequence =
        Sequence { setup: harness.setup.clone(), transactions: calls.split(';').map(parse).map(edit).collect() };
    let mut last_call_ran = false;
    harness.run(&mut harness.executor(), &sequence, |step| {
        last_call_ran = step.left == 0 && step.outcome.status != Status::Refused;
        if (1..sequence.transactions.len()).contains(&step.left) {
            assert_eq!(step.outcome.told(|_| None), "ok", "{contract}: {} calls before the end of {calls}", step.left);
        }
    });
    assert!(last_call_ran, "{contract}: the last call did not run: {calls}");
    let config = Config::default();
    let mut oracles = OracleSet::of(&harness, oracle::enabled(&config));
    let violations = finding::last_violations(&harness, &mut harness.executor(), &mut oracles, &sequence);
    let described = violations.into_iter().filter_map(|violation| {
        finding::describe(
            &harness,
            &mut oracles,
            sequence.clone(),
            violation,
            config.level(violation.oracle),
            Discovery::default(),
        )
        .ok()
    });
    finding::distinct(&described.map(Arc::new).collect::<Vec<_>>()).into_iter().cloned().collect()
}

/// Runs `calls` on the last contract in `source` and compares the findings with `expected`.
pub fn check(calls: &str, source: &str, expected: Expect) {
    let build = Sandbox::new(&format!("//- src/A.sol\npragma solidity ^0.8.0;\n{source}")).build();
    assert_compiles(&build);
    let last = build.contracts.iter().max_by_key(|contract| contract.span.start).unwrap();
    expected.assert_eq(&told::text(&findings(&build, &last.name, calls)));
}

/// The level and oracle of each finding, such as `error[overflow]`.
pub fn verdict(build: &Arc<Build>, contract: &str, calls: &str) -> String {
    findings(build, contract, calls).iter().map(|it| format!("{}[{}]", it.level, it.violation.oracle)).collect()
}

/// Like `verdict`, with each finding's explanation, one finding per line.
pub fn explained(build: &Arc<Build>, contract: &str, calls: &str) -> String {
    findings(build, contract, calls)
        .iter()
        .map(|it| format!("{}[{}] {}\n", it.level, it.violation.oracle, it.because))
        .collect()
}
