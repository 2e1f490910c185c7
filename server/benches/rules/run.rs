//! A [`Run`] is the report of `bellwether fuzz` on one worker, and the CPU time that it took.

use anyhow::{Context, Result, ensure};
use bellwether::project::Level;
use serde_json::Value;
use std::{
    collections::BTreeSet,
    fs::{self, File},
    path::{Path, PathBuf},
    process::{Command, Stdio},
    time::Duration,
};

#[derive(clap::Args)]
pub(crate) struct Fuzzer {
    /// Seeds the fuzzer.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// The executable to measure.
    #[arg(long, value_name = "PATH", default_value = env!("CARGO_BIN_EXE_bellwether"))]
    binary: PathBuf,
}

pub(crate) struct Run {
    report: Value,
    /// From the start of the process to its end, without its compilers.
    pub(crate) seconds: f64,
}

impl Fuzzer {
    pub(crate) fn for_executions(&self, root: &Path, contracts: &BTreeSet<&str>, executions: u64) -> Result<Run> {
        let contracts = contracts.iter().map(|name| format!("--contract={name}"));
        self.run(root, contracts.chain([format!("--executions={executions}")]), f64::INFINITY)
    }

    /// Stops at the first broken annotation. The other default oracles run too, at a level that does not end the run.
    pub(crate) fn until_report(&self, root: &Path, contract: &str, seconds: f64) -> Result<Run> {
        let others = bellwether::oracle::all()
            .map(|it| it.meta())
            .filter(|it| it.id != "annotation" && it.level <= Level::Warning);
        let options = [format!("--contract={contract}"), "--seconds=0".to_owned(), "--fail-fast".to_owned()];
        self.run(root, others.map(|it| format!("--oracle={}=information", it.id)).chain(options), seconds)
    }

    fn run(&self, root: &Path, options: impl Iterator<Item = String>, limit: f64) -> Result<Run> {
        let (out, log) = (root.join("report.json"), root.join("report.log"));
        let mut command = Command::new(self.binary.canonicalize().context("--binary")?);
        command.args(["fuzz", "--workers=1", "--format=json", &format!("--seed={}", self.seed)]).args(options);
        command.current_dir(root).env_remove("FOUNDRY_PROFILE").stdin(Stdio::null());
        let mut child = command.stdout(File::create(&out)?).stderr(File::create(&log)?).spawn()?;
        let (mut seconds, mut is_stopped) = (0.0, false);
        while let Some((used, has_ended)) = own_time(child.id()) {
            seconds = used;
            if has_ended {
                break;
            }
            if seconds > limit && !is_stopped {
                // An interrupted run still writes its report.
                is_stopped = Command::new("kill").args(["-INT", &child.id().to_string()]).status()?.success();
            }
            std::thread::sleep(Duration::from_millis(50));
        }
        child.kill().and_then(|()| child.wait())?;
        ensure!(seconds > 0.0, "/proc has no CPU time of the fuzzer: {}", fs::read_to_string(&log)?);
        let report = serde_json::from_slice(&fs::read(out)?).context(fs::read_to_string(log)?)?;
        let run = Run { report, seconds };
        ensure!(run.executions() > 0, "nothing was fuzzed: {}", run.report["not_checked"]);
        Ok(run)
    }
}

impl Run {
    pub(crate) fn executions(&self) -> u64 {
        self.report["executions"].as_u64().unwrap_or(0)
    }

    /// `holds`, `broken`, or why the annotation on a line is inconclusive.
    pub(crate) fn verdict(&self, contract: &str, file: &str, line: usize) -> Option<&str> {
        let contract = items(&self.report["contracts"]).find(|it| it["name"] == contract)?;
        let annotation = items(&contract["annotations"]).find(|it| it["file"] == file && it["line"] == line)?;
        annotation["reason"].as_str().or(annotation["status"].as_str())
    }

    /// The messages of the annotations' findings at level warning or above.
    pub(crate) fn violations(&self) -> impl Iterator<Item = &str> {
        let own = items(&self.report["findings"]).filter(|it| it["oracle"] == "annotation");
        own.filter(|it| it["severity"] == "error" || it["severity"] == "warning")
            .filter_map(|it| it["message"].as_str())
    }
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// The CPU seconds of a process without its children, and whether it has ended.
fn own_time(process: u32) -> Option<(f64, bool)> {
    let stat = fs::read_to_string(format!("/proc/{process}/stat")).ok()?;
    let fields = Vec::from_iter(stat.rsplit_once(')')?.1.split_whitespace());
    let ticks: f64 = fields.get(11..13)?.iter().filter_map(|it| it.parse::<f64>().ok()).sum();
    Some((ticks / 100.0, fields[0] == "Z"))
}
