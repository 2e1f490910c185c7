//! Recorded call sequences, so that tests of oracles and of wording do not depend on the search.
//!
//! `tests/counterexamples/SUITE/FILE.jsonl` has the recordings of `tests/SUITE/FILE.rs`, keyed by a hash of each case's
//! sources. A line is a saved finding or, for a case without findings, the corpus of a contract. A contract without a
//! finding also gets each recorded attack of the file that it has the functions for, such as that on its vulnerable twin.
//!
//! A case without a recording is searched, and `BELLWETHER_UPDATE=1` records it. `BELLWETHER_EXECUTIONS` lengthens
//! every search.

use super::{
    campaign::{options, run},
    counterexamples::{corpus_with, files_of, store, stored},
    told::text,
};
use alloy_primitives::{hex, keccak256};
use bellwether_evm::code::Programs;
use bellwether_finding::Finding;
use bellwether_fuzzer::Options;
use bellwether_search::corpus::store::CorpusStore;
use bellwether_source::{compile::Build, project::Config};
use bellwether_world::{harness::Harness, input::Sequence};
use serde_json::{Value, json};
use std::{
    collections::BTreeMap,
    fs,
    panic::Location,
    path::{Path, PathBuf},
    sync::{Arc, Mutex},
};

/// Transactions per contract after the recorded ones.
const SHORT_SEARCH: u64 = 500;
/// Transactions per contract without a recording.
const LONG_SEARCH: u64 = 20_000;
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

/// The findings of the named contracts, or of all, from the recording of the calling file.
#[track_caller]
pub fn findings(build: &Arc<Build>, config: &Config, contracts: &[&str]) -> Vec<Arc<Finding>> {
    let file = recording_of(Location::caller().file());
    let sources: String = build.sources.iter().map(|source| &*source.text).collect();
    let identity = format!("{sources}{:?}{:?}{}", config.oracles, config.include, contracts.join(" "));
    let case = Case { id: hex::encode(&keccak256(identity)[..6]), build, config, contracts };
    let lines = read(&file);
    if lines.iter().any(|line| line["case"] == case.id) {
        return case.replay(&lines);
    }

    let corpus = tempfile::tempdir().unwrap();
    let found = case.fuzz(store(corpus.path()), LONG_SEARCH, 0);
    if std::env::var_os("BELLWETHER_UPDATE").is_some() {
        let lines = if found.is_empty() { case.corpus_lines(corpus.path()) } else { case.finding_lines(&found) };
        if text(&case.replay(&lines)) == text(&found) {
            append(&file, &lines);
        }
    }
    found
}

struct Case<'a> {
    id: String,
    build: &'a Arc<Build>,
    config: &'a Config,
    contracts: &'a [&'a str],
}

impl Case<'_> {
    /// The findings of a short run that starts from the lines of a recording.
    fn replay(&self, lines: &[Value]) -> Vec<Arc<Finding>> {
        let files = Vec::from_iter(lines.iter().filter(|line| line["case"] == self.id).flat_map(corpus_files));
        let corpus = corpus_with(&files);
        self.add_attacks(lines, &store(corpus.path()));
        let calls =
            files_of(corpus.path()).iter().map(|(_, file)| file["sequence"].as_array().unwrap().len() as u64).sum();
        self.fuzz(store(corpus.path()), SHORT_SEARCH, calls)
    }

    /// Stores the recorded findings' sequences for the contracts that have no finding of their own.
    fn add_attacks(&self, lines: &[Value], store: &CorpusStore) {
        let attacks = Vec::from_iter(lines.iter().filter(|line| line["oracle"].is_string()));
        let programs = Arc::new(Programs::of(self.build));
        for id in self.build.contract_ids() {
            let contract = self.build.contract(id);
            let has_finding = attacks.iter().any(|line| line["case"] == self.id && line["contract"] == contract.name);
            if has_finding || !contract.is_deployable() {
                continue;
            }
            let Ok(harness) = Harness::with_config(self.build.clone(), programs.clone(), id, self.config) else {
                continue;
            };
            for attack in &attacks {
                let mut calls = attack["sequence"].clone();
                for call in
                    calls.as_array_mut().unwrap().iter_mut().filter(|call| call["contract"] == attack["contract"])
                {
                    call["contract"] = json!(contract.name);
                }
                if let Ok(sequence) = Sequence::from_json(&calls, &harness.calls) {
                    store.keep(&harness.key(), &harness.calls, &sequence);
                }
            }
        }
        store.flush();
    }

    /// Runs `search` transactions for each contract, beyond the `stored_calls` of the corpus.
    fn fuzz(&self, store: CorpusStore, search: u64, stored_calls: u64) -> Vec<Arc<Finding>> {
        let search = std::env::var("BELLWETHER_EXECUTIONS").map_or(search, |count| count.parse().unwrap());
        let (store, options) = (Arc::new(store), options(self.build, 1, search));
        let options = Options {
            archive: Some(store.clone()),
            contracts: self.contracts.iter().map(|name| (*name).to_owned()).collect(),
            executions: options.executions.map(|count| count + stored_calls),
            ..options
        };
        let findings = run(self.build, self.config, options).checked().findings;
        store.flush();
        findings
    }

    fn finding_lines(&self, findings: &[Arc<Finding>]) -> Vec<Value> {
        let files =
            stored(|store| findings.iter().for_each(|finding| store.keep_finding(&finding.harness.key(), finding)));
        let line = |(path, mut saved): (PathBuf, Value)| {
            let mut line = json!({ "case": self.id, "path": path });
            FIELDS.iter().filter(|field| !saved[field].is_null()).for_each(|field| line[field] = saved[field].clone());
            line["sequence"] = without_defaults(saved["sequence"].take());
            line
        };
        files.into_iter().map(line).collect()
    }

    /// A line for each contract of a corpus. Sequences share most of their calls, so they are indices into one list.
    fn corpus_lines(&self, corpus: &Path) -> Vec<Value> {
        let mut folders: BTreeMap<PathBuf, (Vec<Value>, Vec<Vec<usize>>)> = BTreeMap::new();
        for (path, mut file) in files_of(corpus) {
            let (calls, sequences) = folders.entry(path.parent().unwrap().to_owned()).or_default();
            let mut indices = Vec::new();
            for call in without_defaults(file["sequence"].take()).as_array().unwrap() {
                if !calls.contains(call) {
                    calls.push(call.clone());
                }
                indices.extend(calls.iter().position(|known| known == call));
            }
            sequences.push(indices);
        }
        let line = |(path, (calls, sequences))| json!({ "case": self.id, "path": path, "sequences": sequences, "calls": calls });
        folders.into_iter().map(line).collect()
    }
}

/// The files of a corpus folder that a line stands for.
fn corpus_files(line: &Value) -> Vec<Value> {
    let Ok(sequences) = serde_json::from_value::<Vec<Vec<usize>>>(line["sequences"].clone()) else {
        return vec![line.clone()];
    };
    let file = |(number, indices): (usize, Vec<usize>)| {
        let calls = Vec::from_iter(indices.into_iter().map(|index| &line["calls"][index]));
        json!({ "path": format!("{}/{number:032x}.json", line["path"].as_str().unwrap()), "sequence": calls })
    };
    sequences.into_iter().enumerate().map(file).collect()
}

fn without_defaults(mut sequence: Value) -> Value {
    for call in sequence.as_array_mut().unwrap() {
        call.as_object_mut().unwrap().retain(|key, value| key != "calldata" && key != "result" && *value != 0);
    }
    sequence
}

fn recording_of(test_file: &str) -> PathBuf {
    let parts = Vec::from_iter(test_file.trim_end_matches(".rs").split(['/', '\\']));
    let (suite, name) = (parts[1], parts[2..].join("-"));
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/counterexamples/{suite}/{name}.jsonl"))
}

fn read(file: &Path) -> Vec<Value> {
    let text = FILES.lock().map(|_held| fs::read_to_string(file).unwrap_or_default()).unwrap();
    text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

fn append(file: &Path, lines: &[Value]) {
    let _held = FILES.lock().unwrap();
    let old = fs::read_to_string(file).unwrap_or_default();
    // Two tests may search the same sources at once, with different compiler settings.
    if lines.iter().all(|line| old.contains(&line["case"].to_string())) {
        return;
    }
    let mut all = Vec::from_iter(
        old.split_inclusive('\n').map(str::to_owned).chain(lines.iter().map(|line| format!("{line}\n"))),
    );
    all.sort();
    fs::create_dir_all(file.parent().unwrap()).and_then(|()| fs::write(file, all.concat())).unwrap();
}
