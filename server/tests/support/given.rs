//! Gives the executable a sequence through its corpus, which runs before the search. A test of wording then does not
//! depend on which calls the search finds.

use super::compilers::compiler;
use bellwether::{
    code::Programs,
    corpus::store::CorpusStore,
    harness::Harness,
    input::{Sequence, Transaction},
    project::Project,
    world::World,
};
use std::{path::Path, sync::Arc};

/// Stores the owner's calls, such as `add(5); check()`, for a contract of the project at `root`.
pub fn store(corpus: &Path, root: &Path, contract: &str, calls: &str) {
    let build = Arc::new(compiler(root, false).build(&Project::load(root).unwrap()));
    let id = build.find_contract("", contract).unwrap_or_else(|| panic!("no {contract}: {:#?}", build.diagnostics));
    let harness = Harness::new(build.clone(), Arc::new(Programs::of(&build)), id).unwrap();
    let parse = |call: &str| Transaction::from_text(call.trim(), &harness.calls, World::owner(), &|_| None).unwrap();
    let sequence = Sequence { setup: harness.setup.clone(), transactions: calls.split(';').map(parse).collect() };
    let store = CorpusStore::in_folder(corpus, ".", Box::new(|warning| panic!("{warning}"))).unwrap();
    store.keep(&harness.key(), &harness.calls, &sequence);
    store.flush();
}
