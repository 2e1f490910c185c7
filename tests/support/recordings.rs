//! Recorded call sequences for the tests in `tests/oracles`, so that the tests do not depend on the search.
//!
//! `tests/counterexamples/oracles/FILE.jsonl` has one saved finding per line, keyed by a hash of its test's sources.
//! With `BELLWETHER_UPDATE=1`, a test without a recording fuzzes for findings and records them if replaying them gives
//! the same report.

use super::{
    campaign::fuzz_build,
    counterexamples::{run_from, stored},
    told::text,
};
use alloy_primitives::{hex, keccak256};
use bellwether::{compile::Build, finding::Finding, project::Config};
use serde_json::{Value, json};
use std::{
    fs,
    path::{Path, PathBuf},
    sync::{Arc, Mutex},
};

/// Transactions per contract with a recording and without one. A contract that must stay clean has no recording.
const EXECUTIONS: [u64; 2] = [500, 20_000];
/// The fields that a saved finding needs.
const FIELDS: [&str; 12] = [
    "id",
    "oracle",
    "contract",
    "contract_file",
    "project",
    "suite",
    "suite_file",
    "file",
    "line",
    "message",
    "executions",
    "seed",
];

/// Held while a recording is read or written.
static FILES: Mutex<()> = Mutex::new(());

/// A build's findings, replayed from the recording for `test_file`, or found by fuzzing if there is no recording.
pub fn findings(test_file: &str, build: &Arc<Build>, config: &Config) -> Vec<Arc<Finding>> {
    let name = test_file.trim_start_matches("tests/oracles/").trim_end_matches(".rs").replace('/', "-");
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/counterexamples/oracles/{name}.jsonl"));
    let sources: String = build.sources.iter().map(|source| &*source.text).collect();
    let case = hex::encode(&keccak256(format!("{sources}{:?}{:?}", config.oracles, config.include))[..6]);
    let recorded = lines(&file, &case);
    if !recorded.is_empty() {
        return replay(&recorded, build, config);
    }
    let executions = std::env::var("BELLWETHER_EXECUTIONS").map_or(EXECUTIONS[1], |count| count.parse().unwrap());
    let found = fuzz_build(build, config, 1, executions).findings;
    if !found.is_empty() && std::env::var_os("BELLWETHER_UPDATE").is_some() {
        let saved = saved(&case, &found);
        if text(&replay(&saved, build, config)) == text(&found) {
            record(&file, &saved);
        }
    }
    found
}

/// The findings of a short run seeded with the `saved` findings.
fn replay(saved: &[Value], build: &Arc<Build>, config: &Config) -> Vec<Arc<Finding>> {
    run_from(saved, build, config, EXECUTIONS[0]).findings
}

fn lines(file: &Path, case: &str) -> Vec<Value> {
    let text = FILES.lock().map(|_held| fs::read_to_string(file).unwrap_or_default()).unwrap();
    text.lines().filter(|line| line.contains(case)).map(|line| serde_json::from_str(line).unwrap()).collect()
}

fn saved(case: &str, findings: &[Arc<Finding>]) -> Vec<Value> {
    let files = stored(|store| findings.iter().for_each(|finding| store.keep_finding(&finding.harness.key(), finding)));
    let line = |(path, mut saved): (PathBuf, Value)| {
        let mut line = json!({ "case": case, "path": path });
        FIELDS.iter().filter(|field| !saved[field].is_null()).for_each(|field| line[field] = saved[field].clone());
        for call in saved["sequence"].as_array_mut().unwrap() {
            call.as_object_mut().unwrap().retain(|key, value| key != "calldata" && key != "result" && *value != 0);
        }
        line["sequence"] = saved["sequence"].take();
        line
    };
    files.into_iter().map(line).collect()
}

fn record(file: &Path, saved: &[Value]) {
    let _held = FILES.lock().unwrap();
    let old = fs::read_to_string(file).unwrap_or_default();
    let mut all = Vec::from_iter(
        old.split_inclusive('\n').map(str::to_owned).chain(saved.iter().map(|line| format!("{line}\n"))),
    );
    all.sort();
    fs::create_dir_all(file.parent().unwrap()).and_then(|()| fs::write(file, all.concat())).unwrap();
}
