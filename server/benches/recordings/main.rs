//! Measures how far the fuzzer gets in projects that have a recording: `cargo bench --bench recordings -- PROJECT...`.
//!
//! Assertions that always fail are planted on random lines that the recorded transactions reach. All are planted at
//! once. One may hide another, so those that were reported are removed and the run is repeated, from an empty corpus.
//! If none was, each half is planted separately. An assertion is missed only if it is not reported on its own.

#![allow(clippy::disallowed_macros, reason = "a benchmark's output is not the protocol")]

#[path = "../ecosystem/lcov.rs"]
mod lcov;
#[path = "../edit_loop/sites.rs"]
mod sites;

use bellwether::{
    compile::{Compiler, default_cache},
    project::Project,
};
use clap::Parser;
use lcov::Lines;
use rand::{SeedableRng, seq::SliceRandom};
use rand_chacha::ChaCha8Rng;
use serde_json::Value;
use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    process::Command,
};

/// Fails in every call, and the optimizer cannot tell.
const PLANT: &str = "assert(msg.data.length > 1e9); ";

#[derive(Parser)]
struct Arguments {
    /// Trusted scratch copies, after `bellwether record`. Their sources are edited and then restored.
    projects: Vec<PathBuf>,
    /// Transactions of each run, for the whole project.
    #[arg(long, default_value_t = 100_000)]
    executions: u64,
    /// Assertions to plant in each project.
    #[arg(long, default_value_t = 20)]
    plants: usize,
    /// Seeds the fuzzer and the choice of lines.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// The executable to measure.
    #[arg(long, default_value = env!("CARGO_BIN_EXE_bellwether"))]
    binary: PathBuf,
    /// Passed by `cargo bench`.
    #[arg(long, hide = true)]
    bench: bool,
}

fn main() {
    let arguments = Arguments::parse();
    for root in &arguments.projects {
        println!("{}", root.display());
        let (report, tested) = fuzz(root, &arguments);
        let missed = Vec::from_iter(items(&report["reach"]["succeed_only_in_tests"]));
        let all = report["reach"]["succeed_in_tests"].as_u64().expect("the report has `reach`") as usize;
        println!("  functions: the fuzzer's own calls succeed in {} of {all}", all - missed.len());
        missed.iter().for_each(|it| println!("    missed: {}", it["name"]));
        for remark in items(&report["errors"]).filter(|it| it.to_string().contains("bellwether-recordings")) {
            println!("    {}", remark["message"]);
        }
        for finding in items(&report["findings"]).filter(|it| it["suite"].is_string()) {
            let [level, oracle, file, line] = ["severity", "oracle", "file", "line"].map(|key| &finding[key]);
            println!("    finding without a plant: {level} {oracle} {file}:{line}");
        }
        if arguments.plants > 0 {
            measure_plants(root, &(&tested - &failed_assertions(&report)), &arguments);
        }
    }
}

fn measure_plants(root: &Path, tested: &Lines, arguments: &Arguments) {
    let project = Project::load(root).unwrap();
    let build = Compiler::new(&default_cache(), &project.root, true).build(&project);
    let sites = sites::sites(&project, &build).into_iter().map(|site| (site.file, site.line as u32 + 1));
    let mut sites = Vec::from_iter(&sites.collect::<Lines>() & tested);
    sites.shuffle(&mut ChaCha8Rng::seed_from_u64(arguments.seed));
    sites.truncate(arguments.plants);
    let (mut open, mut rounds) = (Lines::from_iter(sites.clone()), Vec::new());
    let mut batches = vec![open.clone()];
    while let Some(batch) = batches.pop() {
        let _planted = Planted::new(root, &batch);
        let reported = &failed_assertions(&fuzz(root, arguments).0) & &batch;
        rounds.push(reported.len());
        open = &open - &reported;
        let rest = Vec::from_iter(&batch - &reported);
        let size = if reported.is_empty() { rest.len().div_ceil(2) } else { rest.len() };
        batches.extend(
            rest.chunks(size.max(1)).filter(|it| it.len() < batch.len()).map(|it| Lines::from_iter(it.to_vec())),
        );
    }
    println!("  plants: {} of {} reported, by round {rounds:?}", sites.len() - open.len(), sites.len());
    open.iter().for_each(|(file, line)| println!("    missed: {file}:{line}"));
}

/// The JSON report, and the lines that the recorded transactions reach.
fn fuzz(root: &Path, arguments: &Arguments) -> (Value, Lines) {
    let (mut fuzz, folder) = (Command::new(&arguments.binary), tempfile::tempdir().unwrap());
    let lcov = folder.path().join("lcov.info");
    fuzz.args(["fuzz", "--trust", "--workers=1", "--format=json", "--split-coverage", "--lcov"]).arg(&lcov);
    fuzz.args([format!("--seed={}", arguments.seed), format!("--executions={}", arguments.executions)]);
    let output = fuzz.current_dir(root).output().unwrap();
    let log = String::from_utf8_lossy(&output.stderr);
    let report = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("no report: {log}"));
    (report, lcov::reached(&fs::read_to_string(lcov).unwrap(), "tests"))
}

/// The lines with a failed assertion, as an error or a warning.
fn failed_assertions(report: &Value) -> Lines {
    let is_shown =
        |it: &&Value| it["oracle"] == "assertion" && (it["severity"] == "error" || it["severity"] == "warning");
    let places = items(&report["findings"]).filter(is_shown).flat_map(|it| items(&it["places"]).chain([it]));
    places.filter_map(|it| Some((it["file"].as_str()?.to_owned(), it["line"].as_u64()? as u32))).collect()
}

fn items(array: &Value) -> impl Iterator<Item = &Value> {
    array.as_array().into_iter().flatten()
}

/// The original texts of the files with plants, which are written back on drop.
struct Planted(BTreeMap<PathBuf, String>);

impl Planted {
    fn new(root: &Path, lines: &Lines) -> Self {
        let mut planted = Self(BTreeMap::new());
        for (file, line) in lines {
            let path = root.join(file);
            let mut text = fs::read_to_string(&path).unwrap();
            planted.0.entry(path.clone()).or_insert_with(|| text.clone());
            text.insert_str(text.split_inclusive('\n').take(*line as usize - 1).map(str::len).sum(), PLANT);
            fs::write(path, text).unwrap();
        }
        planted
    }
}

impl Drop for Planted {
    fn drop(&mut self) {
        self.0.iter().for_each(|(path, text)| fs::write(path, text).unwrap());
    }
}
