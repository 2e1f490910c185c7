//! Recorded call sequences that trigger the bugs in `fixtures/`, so that tests of oracles do not depend on the search.
//!
//! `tests/counterexamples/FIXTURE.jsonl` has one corpus entry on each line, with its `path` in a corpus folder.
//! A sampled oracle need not judge an entry, so a line may also be a saved finding, which is always replayed.

use super::{
    campaign::{Ended, options, run},
    files::texts,
};
use bellwether_finding::Finding;
use bellwether_fuzzer::Options;
use bellwether_search::corpus::store::CorpusStore;
use bellwether_source::{compile::Build, project::Config};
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
    let corpus = corpus_with(&Vec::from_iter(text.lines().map(|line| serde_json::from_str(line).unwrap())));
    let archive = Some(Arc::new(store(corpus.path())));
    run(build, config, Options { archive, ..options(build, 1, executions) }).checked()
}

/// A corpus folder with `files`. The `path` field of each gives its location in the folder.
pub(super) fn corpus_with(files: &[Value]) -> tempfile::TempDir {
    let corpus = tempfile::tempdir().unwrap();
    for file in files {
        let path = corpus.path().join(file["path"].as_str().unwrap());
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, file.to_string()).unwrap();
    }
    corpus
}

/// Replaces a fixture's recorded entries with the findings' call sequences.
pub fn record(fixture: &str, findings: &[Arc<Finding>]) {
    let files = stored(|store| {
        findings.iter().for_each(|it| store.keep(&it.harness.key(), &it.harness.calls, &it.sequence));
    });
    let lines =
        files.iter().map(|(path, entry)| format!("{}\n", json!({ "path": path, "sequence": entry["sequence"] })));
    let old = std::fs::read_to_string(file(fixture)).unwrap_or_default();
    let saved_findings = old.split_inclusive('\n').filter(|line| line.contains("/findings/")).map(str::to_owned);
    std::fs::write(file(fixture), lines.chain(saved_findings).collect::<String>()).unwrap();
}

/// The files that `keep` writes into an empty corpus folder, with their paths in it.
pub(super) fn stored(keep: impl FnOnce(&CorpusStore)) -> Vec<(PathBuf, Value)> {
    let corpus = tempfile::tempdir().unwrap();
    let store = store(corpus.path());
    keep(&store);
    store.flush();
    files_of(corpus.path())
}

/// The files of a corpus folder, with their paths in it.
pub(super) fn files_of(corpus: &Path) -> Vec<(PathBuf, Value)> {
    let read = |(path, text): (PathBuf, String)| {
        (path.strip_prefix(corpus).unwrap().to_owned(), serde_json::from_str(&text).unwrap())
    };
    texts(corpus).into_iter().map(read).collect()
}

fn file(fixture: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/counterexamples/{fixture}.jsonl"))
}

pub(super) fn store(folder: &Path) -> CorpusStore {
    CorpusStore::in_folder(folder, ".", Box::new(|warning| drop(writeln!(std::io::stderr(), "{warning}")))).unwrap()
}
