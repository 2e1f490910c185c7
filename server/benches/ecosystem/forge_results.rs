//! Forge's verdicts on a project, stored by test file. Test files run in batches, those with the least source first, until the CPU
//! time is spent. A later run continues with the rest.

use crate::{
    Arguments, Subject, commands,
    compare::{Tests, items, text},
    copy::results_in,
    watch::watch,
};
use bellwether_source::compile::{SolcInput, solc_inputs};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    hash::{DefaultHasher, Hash, Hasher},
    process::Command,
    time::Duration,
};

/// A test file is not run if it or one of its imports has one of these calls.
const FORK_OR_FFI: [&str; 6] = [".createFork(", ".createSelectFork(", ".rpc(", ".eth_getLogs(", ".ffi(", ".tryFfi("];
const IN_HARNESS: &str = "part of an Echidna or Medusa harness, whose handlers forge would run as unit tests";
const TESTS: [&str; 3] = ["function test", "function invariant", "function statefulFuzz"];
/// Few runs: Bellwether is the fuzzer, and forge confirms the failures that only Bellwether finds.
const RUNS: [(&str, &str); 3] =
    [("FOUNDRY_FUZZ_RUNS", "32"), ("FOUNDRY_INVARIANT_RUNS", "4"), ("FOUNDRY_INVARIANT_DEPTH", "25")];

/// What forge said about one version of a test file.
#[derive(Serialize, Deserialize)]
struct Stored {
    /// A hash of the file, its imports, the configuration and the seed.
    key: u64,
    tests: Result<Tests, String>,
}

/// A project's test files, by whether forge may run them.
pub(crate) struct TestFiles<'a> {
    in_harness: Vec<&'a String>,
    online: Vec<&'a String>,
    pub(crate) offline: Vec<&'a String>,
}

pub(crate) struct Forge<'a> {
    pub(crate) subject: &'a Subject,
    pub(crate) arguments: &'a Arguments,
    /// The project's sources and tests, by their path from its root.
    files: BTreeMap<String, SolcInput>,
}

impl<'a> Forge<'a> {
    pub(crate) fn new(subject: &'a Subject, arguments: &'a Arguments) -> Self {
        let project = subject.copy.project();
        let files = solc_inputs(&project).into_iter().map(|(file, input)| (project.relative(&file), input)).collect();
        Self { subject, arguments, files }
    }

    /// For each test file, its verdicts or the reason why there are none.
    pub(crate) fn results(&self) -> BTreeMap<String, Result<Tests, String>> {
        let store = self.subject.output.join("forge.json");
        let mut stored: BTreeMap<String, Stored> =
            fs::read(&store).ok().and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default();
        stored.retain(|file, it| self.files.contains_key(file) && it.key == self.key(file));
        let TestFiles { in_harness, online, offline: mut open } = self.test_files();
        stored.retain(|file, _| !in_harness.contains(&file));
        open.retain(|file| !stored.contains_key(*file));
        open.sort_by_cached_key(|file| self.sources(file).map(str::len).sum::<usize>());

        let (mut left, mut size) = (Duration::from_secs(self.arguments.forge_seconds), 2);
        let mut reason = "not reached within --forge-seconds".to_owned();
        while !open.is_empty() && !left.is_zero() {
            let batch = &open[..size.min(open.len())];
            let forge = match commands::forge_tests(&self.subject.copy, self.arguments.seed) {
                Ok(forge) => forge,
                Err(why) => {
                    reason = why;
                    break;
                }
            };
            let Some((results, cpu)) = self.run_batch(forge, batch, left) else { break };
            left = left.saturating_sub(cpu);
            if results.is_err() && batch.len() > 1 {
                size = 1;
                continue;
            }
            for file in batch {
                let tests = results.as_ref().map(|all| of_file(all, file)).map_err(String::clone);
                stored.insert((*file).clone(), Stored { key: self.key(file), tests });
            }
            fs::write(&store, serde_json::to_vec(&stored).unwrap()).unwrap();
            // A batch that passes the limit is lost, so the next one aims at half of what is left.
            let done = batch.len();
            size = ((left.div_duration_f64(cpu) * done as f64 / 2.0) as usize).clamp(1, 4 * done);
            open.drain(..done);
        }
        let mut results = BTreeMap::from_iter(stored.into_iter().map(|(file, it)| (file, it.tests)));
        for (files, why) in [(in_harness, IN_HARNESS), (online, "uses a fork or FFI"), (open, &reason)] {
            results.extend(files.into_iter().map(|file| (file.clone(), Err(why.to_owned()))));
        }
        results
    }

    pub(crate) fn test_files(&self) -> TestFiles<'_> {
        let harnesses = self.harness_files();
        let test_files = self.files.keys().filter(|file| self.is_test_file(file));
        let (in_harness, test_files): (Vec<_>, Vec<_>) = test_files.partition(|file| harnesses.contains(*file));
        let (online, offline) = test_files.into_iter().partition(|file| self.mentions(file, &FORK_OR_FFI));
        TestFiles { in_harness, online, offline }
    }

    /// Limits a command to the tests of these files, with few runs.
    pub(crate) fn select(&self, forge: &mut Command, files: &[&String]) {
        let paths = Vec::from_iter(files.iter().map(|file| file.as_str())).join(",");
        forge.envs(RUNS).args(["--match-path", &format!("{{{paths}}}")]);
        self.skip_unused(forge, files);
    }

    /// The files of Echidna and Medusa harnesses and their imports, except those with a Foundry test contract.
    fn harness_files(&self) -> BTreeSet<String> {
        let report = self.subject.report().unwrap_or_default();
        let of_kind = |kind: &'static str| {
            items(&report["contracts"]).filter(move |it| it["kind"] == kind).map(|it| text(&it["file"]))
        };
        let inputs = of_kind("properties").filter_map(|file| self.files.get(file)?.json["sources"].as_object());
        let files = inputs.flat_map(|sources| sources.keys());
        files.filter(|file| !of_kind("test").any(|test| test == *file)).cloned().collect()
    }

    /// Runs a command that tests a file which imports `file`.
    pub(crate) fn run_beside(&self, mut forge: Command, file: &String) -> Result<Tests, String> {
        self.skip_unused(&mut forge, &[file]);
        results_in(&watch(&mut forge, self.arguments.timeout(), Duration::MAX).output)
    }

    /// The results and the CPU time, unless forge passed a limit.
    fn run_batch(
        &self,
        mut forge: Command,
        batch: &[&String],
        limit: Duration,
    ) -> Option<(Result<Tests, String>, Duration)> {
        self.select(&mut forge, batch);
        let run = watch(&mut forge, self.arguments.timeout(), limit);
        // Without tests forge succeeds, and its output is not a report.
        let results = results_in(&run.output)
            .or_else(|why| if run.output.status.success() { Ok(Tests::new()) } else { Err(first_error(&why)) });
        (!run.timed_out).then_some((results, run.cpu))
    }

    /// Keeps forge from compiling files that the batch never names, in an import or for `vm.getCode`.
    fn skip_unused(&self, forge: &mut Command, batch: &[&String]) {
        let mut texts = Vec::from_iter(batch.iter().flat_map(|file| self.sources(file)));
        texts.sort_unstable();
        texts.dedup();
        for file in self.files.keys().filter(|file| !batch.contains(file)) {
            let stem = file.rsplit('/').next().unwrap().trim_end_matches(".sol");
            let names = [format!("{stem}.sol"), format!("\"{stem}\""), format!("{stem}.json")];
            if !texts.iter().any(|text| names.iter().any(|name| text.contains(name))) {
                forge.args(["--skip", file]);
            }
        }
    }

    /// Whether the file has a concrete contract, and tests of its own or in its imports.
    fn is_test_file(&self, file: &String) -> bool {
        let has_contract = self.subject.copy.read(file).lines().any(|line| line.trim_start().starts_with("contract "));
        has_contract && self.mentions(file, &TESTS)
    }

    fn mentions(&self, file: &String, any: &[&str]) -> bool {
        self.sources(file).any(|text| any.iter().any(|word| text.contains(word)))
    }

    /// The texts of a file and its imports.
    fn sources(&self, file: &String) -> impl Iterator<Item = &str> + use<'_> {
        let sources = self.files[file].json["sources"].as_object().into_iter().flatten();
        sources.map(|(_, source)| text(&source["content"]))
    }

    pub(crate) fn key(&self, file: &String) -> u64 {
        let mut hasher = DefaultHasher::new();
        (self.subject.copy.read("foundry.toml"), self.arguments.seed, RUNS).hash(&mut hasher);
        self.sources(file).for_each(|text| text.hash(&mut hasher));
        hasher.finish()
    }
}

/// The tests of one file, without their traces and logs.
fn of_file(all: &Tests, file: &str) -> Tests {
    let own = all.iter().filter(|(test, _)| test.split(':').next() == Some(file));
    own.map(|(test, it)| (test.clone(), json!({ "status": it["status"], "reason": it["reason"] }))).collect()
}

pub(crate) fn first_error(output: &str) -> String {
    let lines = output.lines().skip_while(|line| !line.starts_with("Error"));
    format!("forge failed: {}", Vec::from_iter(lines.take(3)).join(" "))
}
