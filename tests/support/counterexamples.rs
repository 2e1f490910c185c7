//! Recorded call sequences that trigger the bugs in `fixtures/`, so that tests of oracles do not depend on the search.
//!
//! `tests/counterexamples/FIXTURE.jsonl` has one corpus entry on each line, with its `path` in a corpus folder.

use super::{
    campaign::{Ended, options, run},
    files::texts,
};
use bellwether::{compile::Build, corpus::store::CorpusStore, finding::Finding, fuzz::Options, project::Config};
use serde_json::{Value, json};
use std::{
    io::Write,
    path::{Path, PathBuf},
    sync::Arc,
};

/// Runs the fixture's sequences on a build of it, then fuzzes up to a total of `executions` transactions per contract.
pub fn replay(fixture: &str, build: &Arc<Build>, config: &Config, executions: u64) -> Ended {
    let corpus = tempfile::tempdir().unwrap();
    // A fixture without bugs has no file.
    for line in std::fs::read_to_string(file(fixture)).unwrap_or_default().lines() {
        let entry: Value = serde_json::from_str(line).unwrap();
        let path = corpus.path().join(entry["path"].as_str().unwrap());
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, line).unwrap();
    }
    run(build, config, Options { archive: Some(Arc::new(store(corpus.path()))), ..options(build, 1, executions) })
}

/// Replaces the fixture's sequences with those of the findings.
pub fn record(fixture: &str, findings: &[Arc<Finding>]) {
    let corpus = tempfile::tempdir().unwrap();
    let store = store(corpus.path());
    for finding in findings {
        store.keep(&finding.harness.key(), &finding.harness.calls, &finding.sequence);
    }
    store.flush();
    let line = |(path, text): (PathBuf, String)| {
        let entry: Value = serde_json::from_str(&text).unwrap();
        format!("{}\n", json!({ "path": path.strip_prefix(corpus.path()).unwrap(), "sequence": entry["sequence"] }))
    };
    std::fs::write(file(fixture), texts(corpus.path()).into_iter().map(line).collect::<String>()).unwrap();
}

fn file(fixture: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/counterexamples/{fixture}.jsonl"))
}

pub(super) fn store(folder: &Path) -> CorpusStore {
    CorpusStore::in_folder(folder, ".", Box::new(|warning| drop(writeln!(std::io::stderr(), "{warning}")))).unwrap()
}
