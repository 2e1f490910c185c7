//! Call sequences that a test writes out: calls as in `bellwether.toml`, separated by semicolons.

use bellwether_evm::code::Programs;
use bellwether_finding::{self as finding, Discovery, Finding};
use bellwether_oracle::oracle::{self, OracleSet};
use bellwether_search::corpus::store::CorpusStore;
use bellwether_source::{compile::Build, project::Config};
use bellwether_world::{
    harness::Harness,
    input::{Sequence, Transaction},
    world::{ACTORS, World},
};
use std::{path::Path, sync::Arc};

/// The harness of `Vault` in its own world, or of `Vault in VaultTest` in the world of that test's `setUp()`.
pub fn harness(build: &Arc<Build>, contract: &str) -> Harness {
    let id = |name| build.find_contract("", name).unwrap_or_else(|| panic!("no {name}: {:#?}", build.diagnostics));
    match contract.split_once(" in ") {
        Some((contract, suite)) => Harness::made_in(&harness(build, suite), id(contract)).unwrap(),
        None => Harness::new(build.clone(), Arc::new(Programs::of(build)), id(contract)).unwrap(),
    }
}

/// Calls such as `add(5); alice: check()`, after the planned setup. The sender defaults to the owner.
pub fn parse(harness: &Harness, calls: &str) -> Sequence {
    let account = |name: &str| {
        let instance = if name == "this" {
            Some(harness.calls.main())
        } else {
            harness.calls.named(name).map(|id| harness.calls.instance(id))
        };
        ACTORS.iter().find(|actor| actor.name == name).map(|actor| actor.address).or(instance.map(|it| it.address))
    };
    let parse = |call: &str| Transaction::from_text(call.trim(), &harness.calls, World::owner(), &account).unwrap();
    Sequence { setup: harness.setup.clone(), transactions: calls.split(';').map(parse).collect() }
}

/// The findings at the last call of a sequence.
pub fn triage(harness: &Arc<Harness>, config: &Config, sequence: &Sequence) -> Vec<Arc<Finding>> {
    let mut oracles = OracleSet::of(harness, oracle::enabled(config));
    let violations = finding::last_violations(harness, &mut harness.executor(), &mut oracles, sequence);
    let described = violations.into_iter().filter_map(|violation| {
        finding::describe(
            harness,
            &mut oracles,
            sequence.clone(),
            violation,
            config.level(violation.oracle),
            Discovery::default(),
        )
        .ok()
        .map(|finding| finding.under(config))
    });
    finding::distinct(&described.map(Arc::new).collect::<Vec<_>>()).into_iter().cloned().collect()
}

/// Writes a corpus entry for each contract and its calls.
pub fn store(corpus: &Path, build: &Arc<Build>, entries: &[(&str, &str)]) -> CorpusStore {
    let store = CorpusStore::in_folder(corpus, ".", Box::new(|warning| panic!("{warning}"))).unwrap();
    for (contract, calls) in entries {
        let harness = harness(build, contract);
        store.keep(&harness.key(), &harness.calls, &parse(&harness, calls));
    }
    store.flush();
    store
}
