//! A golden test of the search. For each fixture contract, `tests/golden.txt` has a hash of every transaction and state
//! that one worker runs with seed 1, its coverage and its findings.
//!
//! A refactoring keeps the file byte for byte. Any other change says in its commit what it fixes or improves, and
//! regenerates the file: `BELLWETHER_UPDATE=1 cargo test --test campaign golden`.

use crate::support::{campaign::build, fixture, projects};
use alloy_primitives::{hex, keccak256};
use bellwether_evm::{
    code::Programs,
    evm::{Call, CallTarget, Snapshot},
};
use bellwether_finding as finding;
use bellwether_fuzzer::{Fuzzer, Session};
use bellwether_source::{
    compile::ContractId,
    project::{Config, Project},
};
use bellwether_world::harness::Harness;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write as _,
    path::Path,
    sync::Arc,
};

/// Transactions of one session: enough to pass through every part of the loop.
const TRANSACTIONS: u64 = 3_000;
const SEEDS: std::ops::RangeInclusive<u64> = 1..=1;
/// The default tests run one in this many sessions. Heuristic.
const SAMPLE: u8 = 16;

#[test]
fn a_sample_of_the_sessions_matches_the_golden_file() {
    check(&is_in_sample);
}

#[test]
#[ignore = "needs more than a minute"]
fn the_other_sessions_match_the_golden_file() {
    check(&|session| !is_in_sample(session));
}

/// Goes by a hash of the name, so that a new fixture moves no other session into or out of the sample.
fn is_in_sample(session: &str) -> bool {
    keccak256(session)[0].is_multiple_of(SAMPLE)
}

/// Compares the sessions whose names are wanted. An update runs all of them.
fn check(is_wanted: &dyn Fn(&str) -> bool) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden.txt");
    let is_update = std::env::var_os("BELLWETHER_UPDATE").is_some();
    let is_wanted = |session: &str| is_update || is_wanted(session);
    let now: String = projects().iter().map(|root| sessions(root, &is_wanted)).collect();
    assert!(!now.is_empty(), "no session ran");
    if is_update {
        std::fs::write(&path, &now).unwrap();
    }
    let before = std::fs::read_to_string(&path).unwrap();
    let moved: Vec<String> = {
        let (now, before) = (by_session(&now), by_session(&before));
        let moved = now.keys().chain(before.keys()).collect::<BTreeSet<_>>().into_iter();
        let moved = moved.filter(|session| is_wanted(session) && now.get(*session) != before.get(*session));
        moved
            .map(|session| format!("{session}\n  was {:?}\n  is  {:?}", before.get(session), now.get(session)))
            .collect()
    };
    assert!(moved.is_empty(), "{} sessions moved:\n{}", moved.len(), moved.join("\n"));
}

/// The lines by session name.
fn by_session(text: &str) -> BTreeMap<&str, &str> {
    text.lines().filter_map(|line| line.split_once(": ")).collect()
}

/// A line for each wanted session of a project: one for each contract and seed.
fn sessions(root: &Path, is_wanted: &dyn Fn(&str) -> bool) -> String {
    let project = Project::load(root).unwrap();
    let build = build(&project);
    let programs = Arc::new(Programs::of(&build));
    let name = root.strip_prefix(fixture("")).unwrap().display().to_string();
    let mut lines = String::new();
    for (id, contract) in (0..).map(ContractId).zip(&build.contracts) {
        if !contract.is_deployable() {
            continue;
        }
        for seed in SEEDS {
            let title = format!("{name} {} {seed}", contract.name);
            if is_wanted(&title) {
                let harness = Arc::new(Harness::new(build.clone(), programs.clone(), id).unwrap());
                writeln!(lines, "{title}: {}", session(&harness, seed)).unwrap();
            }
        }
    }
    lines
}

/// Summarises a session: `calls 1f2e3d4c (3000), 57 paths, 23/30 branches | assertion src/Vault.sol:78 after 105:
/// skim()`.
fn session(harness: &Arc<Harness>, seed: u64) -> String {
    let session = Arc::new(Session::new(harness.clone(), Config::default(), seed, 1, Arc::new(|_| {})));
    let mut executor = harness.executor();
    executor.start_tape();
    Fuzzer::new(session.clone(), 0).run(&mut executor, TRANSACTIONS, TRANSACTIONS, &|| false);
    let tape = executor.finish_tape();
    let branches = session.coverage.alone().branches(harness.contract);
    let mut line = format!(
        "calls {} ({}), {} paths, {}/{} branches",
        calls(harness, &tape),
        session.executions(),
        session.path_count(),
        branches.covered,
        branches.known
    );
    for finding in session.findings() {
        let calls = finding::tell(harness, &finding.sequence).calls("; ");
        write!(
            line,
            " | {} {}:{} after {}: {calls}",
            finding.violation.oracle, finding.file, finding.lines.line, finding.discovery.executions
        )
        .unwrap();
    }
    line
}

/// A hash of the calls, in order, each with the state that it started from.
fn calls(harness: &Harness, tape: &[(Snapshot, Call)]) -> String {
    let mut bytes = Vec::new();
    for (state, call) in tape {
        for (address, slot, before, after) in harness.world.genesis.changes(state) {
            bytes.extend_from_slice(address.as_slice());
            [slot, before, after].iter().for_each(|word| bytes.extend_from_slice(&word.to_be_bytes::<32>()));
        }
        bytes.extend_from_slice(call.sender.as_slice());
        bytes.extend_from_slice(&call.value.to_be_bytes::<32>());
        for number in [state.moment().timestamp, state.moment().number, call.moment.timestamp, call.moment.number] {
            bytes.extend_from_slice(&number.to_be_bytes());
        }
        match &call.target {
            CallTarget::Account(address, data) => {
                [address.as_slice(), data].iter().for_each(|part| bytes.extend_from_slice(part))
            }
            CallTarget::Create(_, code) => bytes.extend_from_slice(code),
        }
    }
    hex::encode(&keccak256(&bytes)[..8])
}
