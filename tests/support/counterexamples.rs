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

/// Replays a fixture's recorded sequences, then fuzzes up to a total of `executions` transactions per contract.
pub fn replay(fixture: &str, build: &Arc<Build>, config: &Config, executions: u64) -> Ended {
    // A fixture without bugs has no file.
    let text = std::fs::read_to_string(file(fixture)).unwrap_or_default();
    run_from(&Vec::from_iter(text.lines().map(|line| serde_json::from_str(line).unwrap())), build, config, executions)
}

/// Runs a campaign on a corpus seeded with `files`. Each entry's `path` field gives its location in the corpus.
pub(super) fn run_from(files: &[Value], build: &Arc<Build>, config: &Config, executions: u64) -> Ended {
    let corpus = tempfile::tempdir().unwrap();
    for file in files {
        let path = corpus.path().join(file["path"].as_str().unwrap());
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, file.to_string()).unwrap();
    }
    run(build, config, Options { archive: Some(Arc::new(store(corpus.path()))), ..options(build, 1, executions) })
        .checked()
}

/// Replaces a fixture's recording with the findings' call sequences.
pub fn record(fixture: &str, findings: &[Arc<Finding>]) {
    let files = stored(|store| {
        findings.iter().for_each(|it| store.keep(&it.harness.key(), &it.harness.calls, &it.sequence));
    });
    let lines =
        files.iter().map(|(path, entry)| format!("{}\n", json!({ "path": path, "sequence": entry["sequence"] })));
    std::fs::write(file(fixture), lines.collect::<String>()).unwrap();
}

/// The files that `keep` writes into an empty corpus folder, with their paths in it.
pub(super) fn stored(keep: impl FnOnce(&CorpusStore)) -> Vec<(PathBuf, Value)> {
    let corpus = tempfile::tempdir().unwrap();
    let store = store(corpus.path());
    keep(&store);
    store.flush();
    let read = |(path, text): (PathBuf, String)| {
        (path.strip_prefix(corpus.path()).unwrap().to_owned(), serde_json::from_str(&text).unwrap())
    };
    texts(corpus.path()).into_iter().map(read).collect()
}

fn file(fixture: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/counterexamples/{fixture}.jsonl"))
}

fn store(folder: &Path) -> CorpusStore {
    CorpusStore::in_folder(folder, ".", Box::new(|warning| drop(writeln!(std::io::stderr(), "{warning}")))).unwrap()
}
