//! `bellwether mutate` beside forge on each mutant alone: `cargo bench --bench mutation -- FOLDER...`. It compares a sample of the
//! verdicts and the CPU time, then runs the written tests under forge. The folders themselves are not changed.

#[path = "../../tests/client/mod.rs"]
mod client;
#[allow(dead_code, reason = "shared with another benchmark")]
#[path = "../edit_loop/copy.rs"]
mod copy;
mod first_gap;
mod measured;
#[allow(dead_code, reason = "shared with another benchmark")]
#[path = "../edit_loop/process.rs"]
mod process;
#[path = "../../tests/support/mod.rs"]
mod support;

use bellwether_mutate::{Mutant, mutants_of, production_sources};
use bellwether_source::compile::{Compiler, default_cache, project_folder};
use clap::Parser;
use copy::{ProjectCopy, results_in};
use measured::{Cost, measure};
use rand::{SeedableRng, seq::SliceRandom};
use serde_json::Value;
use std::{
    collections::BTreeMap,
    io::Write,
    path::{Path, PathBuf},
    process::Command,
    time::UNIX_EPOCH,
};
use support::forge;

#[derive(Parser)]
struct Arguments {
    /// Foundry projects with their dependencies in place, and without tests that fork.
    #[arg(required = true)]
    folders: Vec<PathBuf>,
    /// The mutants of each project that forge runs too.
    #[arg(long, default_value_t = 34)]
    sample: usize,
    /// Chooses the sample, and seeds both tools.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Measures only the time until the first gap is printed, beside the time of `forge build`.
    #[arg(long)]
    first_gap: bool,
    /// Tests only the mutants of the sample, and writes no tests.
    #[arg(long, conflicts_with = "first_gap")]
    only_sample: bool,
    /// The build that is measured.
    #[arg(long, default_value = env!("CARGO_BIN_EXE_bellwether"))]
    executable: PathBuf,
    /// Passed by cargo.
    #[arg(long, hide = true)]
    bench: bool,
}

fn print(line: String) {
    writeln!(std::io::stdout().lock(), "{line}").unwrap();
}

fn main() {
    let arguments = Arguments::parse();
    for folder in &arguments.folders {
        let folder = folder.canonicalize().unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
        let work = Path::new(env!("CARGO_TARGET_TMPDIR")).join("mutation").join(folder.file_name().unwrap());
        print(folder.display().to_string());
        let copy = ProjectCopy::new(&folder, work);
        match arguments.first_gap {
            true => print(first_gap::measure(&copy, &arguments.executable, arguments.seed)),
            false => Subject::new(&arguments, copy).compare(),
        }
    }
}

struct Subject<'a> {
    arguments: &'a Arguments,
    copy: ProjectCopy,
    mutants: BTreeMap<String, Mutant>,
    /// The tests that forge fails without a mutant, as a pattern.
    failing: String,
}

impl<'a> Subject<'a> {
    /// Both tools build the original code first, which is not measured.
    fn new(arguments: &'a Arguments, copy: ProjectCopy) -> Self {
        // forge 1.0 removed these tests.
        for file in copy.test_files() {
            copy.write(&file, &copy.read(&file).replace("function testFail", "function removedTestFail"));
        }
        let _ = std::fs::remove_dir_all(project_folder(&default_cache(), &copy.root));
        let mut project = copy.project();
        project.compiler.via_ir = false;
        let build = Compiler::new(&default_cache(), &copy.root, false).build_linked(&project);
        let mutants = production_sources(&project, &build).into_iter().filter_map(|it| mutants_of(&project, it));
        let mutants = mutants.flatten().map(|it| (it.id.clone(), it)).collect();
        let mut subject = Self { arguments, copy, mutants, failing: "FFI".to_owned() };
        let failing = subject.forge(None, &[]).0.unwrap_or_else(|output| panic!("forge ran no test: {output}"));
        failing
            .into_iter()
            .filter(|(_, passes)| !passes)
            .for_each(|(test, _)| subject.failing += &format!(r"|^{test}\b"));
        subject
    }

    fn compare(&self) {
        let mut ids = Vec::from_iter(self.mutants.keys().filter(|_| self.arguments.only_sample));
        ids.shuffle(&mut rand_chacha::ChaCha8Rng::seed_from_u64(self.arguments.seed));
        let ids = ids.into_iter().take(self.arguments.sample).flat_map(|id| ["--mutant", id]);
        let (verdicts, own) = self.mutate(&Vec::from_iter(ids.chain(["--executions", "0"])));
        let mut counts = BTreeMap::<&str, u32>::new();
        verdicts.iter().for_each(|it| *counts.entry(it["status"].as_str().unwrap()).or_default() += 1);
        print(format!("  {} mutants in {own}: {counts:?}", verdicts.len()));

        let mut sample = Vec::from_iter(
            verdicts.iter().filter(|it| ["Killed", "Survived", "NoCoverage"].iter().any(|name| it["status"] == *name)),
        );
        let scored = sample.len();
        sample.shuffle(&mut rand_chacha::ChaCha8Rng::seed_from_u64(self.arguments.seed));
        sample.truncate(self.arguments.sample);
        let (mut theirs, mut agreed) = (Cost::default(), 0);
        for verdict in &sample {
            let (tests, cost) = self.forge(Some(self.mutant(verdict)), &["--fail-fast"]);
            let failed = tests.map(|tests| tests.into_iter().find(|(_, passes)| !passes).map(|(test, _)| test));
            theirs.add(cost);
            match failed.as_ref().is_ok_and(|it| it.is_some() == (verdict["status"] == "Killed")) {
                true => agreed += 1,
                false => print(format!("  differs: {}; forge fails {failed:?}", self.label(verdict))),
            }
        }
        let ratio = |own: f64, theirs: f64| theirs / sample.len() as f64 / (own / scored as f64);
        print(format!(
            "  {agreed} of {} verdicts agree; forge took {theirs}; {:.1} times its mutants per CPU second, {:.1} without solc",
            sample.len(),
            ratio(own.total, theirs.total),
            ratio(own.own, theirs.own)
        ));
        sample.retain(|it| it["status"] != "Killed");
        if !sample.is_empty() && !self.arguments.only_sample {
            self.check_tests(&sample);
        }
    }

    /// Writes tests for survivors, and runs them under forge on the original code and on each mutant.
    fn check_tests(&self, survivors: &[&Value]) {
        let ids = survivors.iter().flat_map(|it| ["--mutant", it["id"].as_str().unwrap()]);
        let (verdicts, cost) = self.mutate(&Vec::from_iter(ids.chain(["--write-tests"])));
        let written = ["--match-path", "*.bellwether.t.sol"];
        let (green, mut confirmed) = (self.forge(None, &written).0.unwrap_or_default(), 0);
        for verdict in &verdicts {
            let test = verdict["statusReason"].as_str().unwrap().split_once("new test: ").map(|(_, test)| test);
            let is_red = |test: &str| {
                let tests = self.forge(Some(self.mutant(verdict)), &[&written[..], &["--match-test", test]].concat()).0;
                tests.is_ok_and(|tests| tests.values().any(|passes| !passes))
            };
            match test {
                Some(test) if green.get(test) != Some(&true) => print(format!("  {test} is not green")),
                Some(test) if !is_red(test) => print(format!("  {test} is not red on {}", self.label(verdict))),
                Some(_) => confirmed += 1,
                None => print(format!("  no test: {}", self.label(verdict))),
            }
        }
        print(format!("  {confirmed} of {} survivors get a test that forge confirms, in {cost}", verdicts.len()));
    }

    fn mutant(&self, verdict: &Value) -> &Mutant {
        &self.mutants[verdict["id"].as_str().unwrap()]
    }

    fn label(&self, verdict: &Value) -> String {
        let (mutant, lines) = (self.mutant(verdict), Vec::from_iter(verdict["statusReason"].as_str().unwrap().lines()));
        let reason = [lines[0], lines[1..].last().unwrap_or(&"")].concat();
        format!("{} {}:{} {} ({reason})", mutant.id, mutant.source.name, mutant.line(), mutant.description())
    }

    /// The mutants of a report.
    fn mutate(&self, options: &[&str]) -> (Vec<Value>, Cost) {
        let mut command = Command::new(&self.arguments.executable);
        command.args(["mutate", "--fresh", "--workers=1", "--format=json", &format!("--seed={}", self.arguments.seed)]);
        command.args(options).current_dir(&self.copy.root);
        let (output, cost) = measure(command);
        let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"));
        let files = report["files"].as_object().unwrap().values();
        (files.flat_map(|file| file["mutants"].as_array().unwrap().clone()).collect(), cost)
    }

    /// Whether each test passes, by its name; forge's output if it ran none.
    fn forge(&self, mutant: Option<&Mutant>, options: &[&str]) -> (Result<BTreeMap<String, bool>, String>, Cost) {
        let mut command = self.copy.forge();
        command.args(["--fuzz-seed", &self.arguments.seed.to_string(), "--no-match-test", &self.failing]).args(options);
        command.envs([
            ("FOUNDRY_DYNAMIC_TEST_LINKING", "true"),
            ("FOUNDRY_VIA_IR", "false"),
            ("FOUNDRY_INVARIANT_SHRINK_RUN_LIMIT", "0"),
        ]);
        // The comment keeps solc's answers of an earlier run from being reused.
        let now = UNIX_EPOCH.elapsed().unwrap().as_micros();
        mutant.iter().for_each(|it| self.copy.write(&it.source.name, &format!("{}\n// {now}\n", it.text())));
        let (output, cost) = measure(command);
        mutant.iter().for_each(|it| self.copy.write(&it.source.name, &it.source.text));
        // forge would replay the counterexample on the next mutant.
        let _ = std::fs::remove_dir_all(self.copy.root.join("cache/fuzz"));
        let tests = results_in(&output).map(|results| {
            let mut tests = BTreeMap::new();
            for (test, result) in results {
                let name = test.rsplit("::").next().and_then(|it| it.split('(').next()).unwrap_or_default();
                *tests.entry(name.to_owned()).or_insert(true) &= result["status"] != "Failure";
            }
            tests
        });
        (tests, cost)
    }
}
