//! Gives the executable a sequence through its corpus, which runs before the search. A test of wording then does not
//! depend on which calls the search finds.

use super::{compilers::compiler, sequences};
use bellwether_source::{compile::Build, project::Project};
use std::{path::Path, sync::Arc};

/// Stores calls, such as `add(5); alice: check()`, for a contract of the project at `root`.
pub fn store(corpus: &Path, root: &Path, contract: &str, calls: &str) {
    store_all(corpus, root, &[(contract, calls)]);
}

/// Like `store`, for several contracts or sequences.
pub fn store_all(corpus: &Path, root: &Path, entries: &[(&str, &str)]) {
    sequences::store(corpus, &build(root), entries);
}

/// Stores the calls as a saved finding of this oracle. A sampled oracle need not judge a corpus entry, but a finding is
/// always replayed.
pub fn store_finding(corpus: &Path, root: &Path, contract: &str, calls: &str, oracle: &str) {
    let build = build(root);
    let harness = Arc::new(sequences::harness(&build, contract));
    let config = Project::load(root).unwrap().config;
    let findings = sequences::triage(&harness, &config, &sequences::parse(&harness, calls));
    let finding = findings.iter().find(|finding| finding.violation.oracle == oracle);
    let store = sequences::store(corpus, &build, &[]);
    store.keep_finding(&harness.key(), finding.unwrap_or_else(|| panic!("{oracle} does not report {calls}")));
    store.flush();
}

fn build(root: &Path) -> Arc<Build> {
    Arc::new(compiler(root, false).build(&Project::load(root).unwrap()))
}
