//! Given call sequences: their triage, and campaigns that start from them.

use super::{campaign::assert_compiles, running::until_quiet, sandbox::Sandbox, sequences, told};
use bellwether_evm::evm::Status;
use bellwether_finding::Finding;
use bellwether_fuzzer::Options;
use bellwether_source::compile::Build;
use bellwether_world::input::Transaction;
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
    let harness = Arc::new(sequences::harness(build, contract));
    let mut sequence = sequences::parse(&harness, calls);
    sequence.transactions = sequence.transactions.into_iter().map(edit).collect();
    let mut last_call_ran = false;
    harness.run(&mut harness.executor(), &sequence, |step| {
        last_call_ran = step.left == 0 && step.outcome.status != Status::Refused;
        if (1..sequence.transactions.len()).contains(&step.left) {
            assert_eq!(step.outcome.told(|_| None), "ok", "{contract}: {} calls before the end of {calls}", step.left);
        }
    });
    assert!(last_call_ran, "{contract}: the last call did not run: {calls}");
    sequences::triage(&harness, &told::with_patterns(), &sequence)
}

/// Runs `calls` on the last contract in `source` and compares the findings with `expected`.
pub fn check(calls: &str, source: &str, expected: Expect) {
    let build = Sandbox::new(&format!("//- src/A.sol\npragma solidity ^0.8.0;\n{source}")).build();
    assert_compiles(&build);
    let last = build.contracts.iter().max_by_key(|contract| contract.span.start).unwrap();
    expected.assert_eq(&told::text(&findings(&build, &last.name, calls)));
}

/// The level and oracle of each finding, such as `warning[overflow]`.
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

/// Options for a campaign that runs these calls of each contract, and then idles without any search.
pub fn replay_options(sandbox: &mut Sandbox, entries: &[(&str, &str)]) -> Options {
    Options { replays_only: true, ..search_options(sandbox, entries) }
}

/// Options for a campaign that runs these calls of each contract, and then searches until coverage plateaus.
pub fn search_options(sandbox: &mut Sandbox, entries: &[(&str, &str)]) -> Options {
    let corpus = sandbox.cache().join("corpus");
    Options { archive: Some(Arc::new(sequences::store(&corpus, &sandbox.build(), entries))), ..until_quiet(1) }
}
