//! Compares the locals that `bellwether dap` shows with those that an instrumented copy logs under forge:
//! `cargo bench --bench locals -- FOLDER TEST_FILE --solc VERSION`. `BENCHMARKS.md` has the method.

#![allow(clippy::disallowed_macros, reason = "a benchmark's output is not the protocol")]

#[path = "../../tests/cli/dap/adapter.rs"]
mod adapter;
#[path = "../../tests/client/mod.rs"]
mod client;
mod probes;
#[allow(dead_code, reason = "shared with another benchmark")]
#[path = "../edit_loop/process.rs"]
mod process;
#[path = "../../tests/support/mod.rs"]
mod support;

use adapter::Adapter;
use alloy_primitives::{I256, U256, hex};
use clap::Parser;
use probes::{Finder, Kind, Leaf, Probe};
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
    process::{Command, Output},
};

/// The visits of each statement that are compared, over all tests.
const VISITS: usize = 3;
/// The most gas of a test with its probes. The trace of a longer one may lose the first visits.
const MAX_GAS: u64 = 200_000_000;

#[derive(Parser)]
struct Arguments {
    /// A trusted Foundry project with its dependencies in place, and without tests that fork.
    folder: PathBuf,
    /// The file whose passing unit tests are debugged.
    test_file: String,
    /// The version of solc that the project needs.
    #[arg(long)]
    solc: String,
    /// The executable to measure.
    #[arg(long, value_name = "PATH", default_value = env!("CARGO_BIN_EXE_bellwether"))]
    binary: PathBuf,
    /// Holds the instrumented copy of the project.
    #[arg(long, value_name = "DIR", default_value = concat!(env!("CARGO_TARGET_TMPDIR"), "/locals"))]
    work: PathBuf,
    /// Passed by cargo.
    #[arg(long, hide = true)]
    bench: bool,
}

/// The ABI-encoded value of each leaf at one visit of a statement.
type Visit = BTreeMap<usize, Vec<u8>>;

#[derive(Default)]
struct Counts {
    right: usize,
    not_shown: usize,
    wrong: usize,
}

fn main() {
    let arguments = Arguments::parse();
    let copy = arguments.work.join(arguments.folder.file_name().unwrap());
    client::project::copy(&arguments.folder, &copy);
    let probes = find_probes(&arguments, &copy);
    let results = run_instrumented(&arguments, &copy, &probes);

    let mut comparison =
        Comparison { arguments: &arguments, probes: &probes, counts: BTreeMap::new(), seconds: Vec::new() };
    let mut compared = vec![0; probes.len()];
    for (suite, tests) in results.as_object().unwrap() {
        for (name, result) in tests["test_results"].as_object().unwrap() {
            let mut visits = visits(&result["decoded_logs"], &probes);
            let is_short = result["kind"]["Unit"]["gas"].as_u64().is_some_and(|gas| gas < MAX_GAS);
            if result["status"] != "Success" || !is_short {
                continue;
            }
            visits.retain(|probe, _| compared[*probe] < VISITS);
            for (probe, visits) in &mut visits {
                visits.truncate(VISITS - compared[*probe]);
                compared[*probe] += visits.len();
            }
            if !visits.is_empty() {
                comparison.debug(&format!("{suite}:{name}"), visits);
            }
        }
    }
    println!("| locals | right | not shown | wrong |\n|---|---:|---:|---:|");
    for (group, Counts { right, not_shown, wrong }) in &comparison.counts {
        println!("| {group} | {right} | {not_shown} | {wrong} |");
    }
    let mut seconds = comparison.seconds;
    seconds.sort_by(f64::total_cmp);
    let (median, longest) = (seconds[seconds.len() / 2], seconds[seconds.len() - 1]);
    println!("{} launches, in CPU time without solc: median {median:.2} s, longest {longest:.2} s", seconds.len());
}

fn forge(arguments: &Arguments, copy: &Path, words: &[&str]) -> Output {
    let mut command = support::forge::forge_command(copy, &[&arguments.solc]);
    // The copy is only a witness, so it takes the fastest compiler.
    command.envs([
        ("FOUNDRY_OPTIMIZER", "false"),
        ("FOUNDRY_VIA_IR", "false"),
        ("FOUNDRY_DYNAMIC_TEST_LINKING", "false"),
    ]);
    command.args(words).output().unwrap()
}

fn find_probes(arguments: &Arguments, copy: &Path) -> Vec<Probe> {
    let built =
        forge(arguments, copy, &["build", "--force", "--build-info", "--build-info-path=ast", &arguments.test_file]);
    assert!(built.status.success(), "{}", String::from_utf8_lossy(&built.stderr));
    let file = fs::read_dir(copy.join("ast")).unwrap().next().unwrap().unwrap().path();
    let build: Value = serde_json::from_slice(&fs::read(file).unwrap()).unwrap();
    fs::remove_dir_all(copy.join("ast")).unwrap();
    let sources = build["output"]["sources"].as_object().unwrap();
    let mut finder = Finder::new(sources.values().map(|source| &source["ast"]));
    for (name, source) in sources.iter().filter(|(name, _)| name.starts_with("src/")) {
        finder.visit(name, &fs::read_to_string(copy.join(name)).unwrap(), &source["ast"], &[]);
    }
    finder.probes
}

/// The results of `forge test --json`. The probes of a line that does not compile are dropped.
fn run_instrumented(arguments: &Arguments, copy: &Path, probes: &[Probe]) -> Value {
    let mut kept = Vec::from_iter(probes.iter().enumerate());
    loop {
        for (index, file) in BTreeSet::from_iter(probes.iter().map(|probe| &probe.file)).into_iter().enumerate() {
            let here = Vec::from_iter(kept.iter().copied().filter(|(_, probe)| probe.file == *file));
            let text = fs::read_to_string(arguments.folder.join(file)).unwrap();
            fs::write(copy.join(file), probes::instrument(&text, index, &here)).unwrap();
        }
        let built = forge(arguments, copy, &["build", &arguments.test_file]);
        if built.status.success() {
            let options = ["test", "--json", "-vv", "--fuzz-runs=1", "--match-path", &arguments.test_file];
            let tested = forge(arguments, copy, &options);
            return serde_json::from_slice(&tested.stdout).unwrap_or_else(|_| {
                panic!("forge ended with {}; if it ran out of memory, choose a file with shorter tests", tested.status)
            });
        }
        let error = String::from_utf8_lossy(&built.stderr);
        let is_named = |probe: &Probe| error.contains(&format!("{}:{}:", probe.file, probe.line));
        let before = kept.len();
        kept.retain(|(_, probe)| !is_named(probe));
        assert!(kept.len() < before, "{error}");
    }
}

/// The visits of each probe, in order.
fn visits(logs: &Value, probes: &[Probe]) -> BTreeMap<usize, Vec<Visit>> {
    let mut visits = BTreeMap::<usize, Vec<Visit>>::new();
    let logs = logs.as_array().unwrap().iter().filter_map(|log| hex::decode(log.as_str()?.strip_prefix("0x")?).ok());
    for log in logs.filter(|log| log.len() % 32 == 4) {
        let [probe, leaf] = [0, 2].map(|at| usize::from(u16::from_be_bytes([log[at], log[at + 1]])));
        let of_probe = visits.entry(probe).or_default();
        if leaf == probes[probe].leaves.len() {
            of_probe.push(Visit::new());
        } else {
            of_probe.last_mut().unwrap().insert(leaf, log[4..].to_vec());
        }
    }
    visits
}

struct Comparison<'a> {
    arguments: &'a Arguments,
    probes: &'a [Probe],
    counts: BTreeMap<&'static str, Counts>,
    seconds: Vec<f64>,
}

impl Comparison<'_> {
    fn launch(&self, test: &str) -> Adapter {
        let mut command = Command::new(&self.arguments.binary);
        command.args(["dap", "--trust"]).current_dir(&self.arguments.folder);
        let mut adapter = Adapter::start(command);
        adapter.launch(json!({ "test": test }));
        adapter
    }

    /// Stops at each of these visits. One that the debugger does not stop at counts as not shown.
    fn debug(&mut self, test: &str, mut visits: BTreeMap<usize, Vec<Visit>>) {
        let mut adapter = self.launch(test);
        self.seconds.push(process::own_time(adapter.process.id()).as_secs_f64());
        adapter.go("reverseContinue");
        let files = BTreeSet::from_iter(visits.keys().map(|probe| &self.probes[*probe].file));
        loop {
            for file in &files {
                let open = visits.keys().map(|probe| &self.probes[*probe]).filter(|probe| probe.file == **file);
                adapter.set_breakpoints(
                    &self.arguments.folder.join(file),
                    open.map(|it| json!({ "line": it.line })).collect(),
                );
            }
            if visits.is_empty() || adapter.go("continue") != "breakpoint" {
                break;
            }
            let frame = adapter.frames().swap_remove(0);
            let is_here = |probe: &Probe| {
                let path = frame["source"]["path"].as_str().unwrap_or_default();
                path.ends_with(&probe.file) && frame["line"] == probe.line && frame["column"] == probe.column
            };
            let Some(probe) = visits.keys().copied().find(|probe| is_here(&self.probes[*probe])) else { continue };
            let visit = visits.get_mut(&probe).unwrap().remove(0);
            visits.retain(|_, left| !left.is_empty());
            self.compare(test, probe, &visit, Some(&mut adapter));
        }
        for (probe, visits) in visits {
            visits.iter().for_each(|visit| self.compare(test, probe, visit, None));
        }
    }

    fn compare(&mut self, test: &str, probe: usize, visit: &Visit, mut adapter: Option<&mut Adapter>) {
        let Probe { file, line, leaves, .. } = &self.probes[probe];
        let locals = adapter.as_mut().map(|adapter| adapter.scope("Locals")).unwrap_or_default();
        for (leaf, encoded) in visit {
            let leaf = &leaves[*leaf];
            let is_listed = locals.iter().any(|(name, _)| *name == leaf.local);
            let shown = match adapter.as_mut() {
                Some(adapter) if is_listed => adapter.evaluate(&watch(leaf)),
                Some(_) => Err("it is not listed".to_owned()),
                None => Err("the debugger did not stop".to_owned()),
            };
            let counts = self.counts.entry(leaf.group).or_default();
            match shown.as_deref().map(|text| text.split("  (written at").next().unwrap()) {
                Ok(text) if is_same(text, leaf.kind, encoded) => counts.right += 1,
                Ok(text) if text != "unknown" => {
                    counts.wrong += 1;
                    eprintln!(
                        "wrong: {file}:{line} {} is {text}, not {} in {test}",
                        leaf.expression,
                        hex::encode(encoded)
                    );
                }
                other => {
                    counts.not_shown += 1;
                    eprintln!("not shown: {file}:{line} {}: {other:?} in {test}", leaf.expression);
                }
            }
        }
    }
}

/// The debugger names accounts and members of enums, so it is asked for their numbers.
fn watch(leaf: &Leaf) -> String {
    match leaf.kind {
        Kind::Address => format!("uint160(address({}))", leaf.expression),
        Kind::Enum => format!("uint256({})", leaf.expression),
        _ => leaf.expression.clone(),
    }
}

fn is_same(shown: &str, kind: Kind, encoded: &[u8]) -> bool {
    let word = |index: usize| U256::from_be_slice(&encoded[32 * index..][..32]);
    match kind {
        Kind::Unsigned | Kind::Address | Kind::Enum => shown == word(0).to_string(),
        Kind::Signed => shown == I256::from_raw(word(0)).to_string(),
        Kind::Bool => shown == (!word(0).is_zero()).to_string(),
        Kind::FixedBytes => format!("{shown:0<66}") == hex::encode_prefixed(encoded),
        Kind::Bytes | Kind::Text => {
            let bytes = &encoded[64..][..word(1).to::<usize>()];
            let whole = match std::str::from_utf8(bytes) {
                Ok(text) if kind == Kind::Text => format!("{text:?}"),
                _ => hex::encode_prefixed(bytes),
            };
            // A long value is shown as its start and its length.
            match shown.strip_suffix(&format!("… {} bytes", bytes.len())) {
                Some(start) => whole.starts_with(start.trim_end_matches('"')),
                None => shown == whole,
            }
        }
    }
}
