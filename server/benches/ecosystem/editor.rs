//! Opens one source file in the language server: first on an empty cache, against solc's own time, then on the compile cache of
//! earlier runs, for the memory with the whole project loaded.

use crate::{
    Arguments, Subject,
    client::{self, Client, uri, vscode},
    compare::{items, text},
    forge::solc_executable,
    process::processor_time,
    results::{Column, Measured},
    watch::{Peak, SAMPLE, watch},
};
use bellwether_source::{
    compile::{SolcInput, default_cache, solc_inputs},
    project::FileRole,
};
use serde_json::{Value, json};
use std::{
    fs::{self, File},
    path::{Path, PathBuf},
    process::Command,
    time::{Duration, Instant},
};

const SOLC: Column = Column::new("solc alone (s)", 1);
const COLD: Column = Column::new("first transaction (s)", 1);
const RATIO: Column = Column::new("÷ (2 × solc + 1 s)", 2).at_most(1.0);
const WARM: Column = Column::new("with cache (s)", 1);
const CORES: Column = Column::new("cores", 2);
const MEMORY: Column = Column::new("MiB", 0).at_most(1024.0);
const ALL_MEMORY: Column = Column::new("MiB with solc", 0).at_most(2048.0);

pub(crate) const COLUMNS: &[Column] = &[SOLC, COLD, RATIO, WARM, CORES, MEMORY, ALL_MEMORY];

pub(crate) fn measure(subject: &Subject, arguments: &Arguments, measured: &mut Measured) {
    let Some((file, input)) = file_to_open(subject) else {
        return measured.note("not opened", "no source file has a contract that can be fuzzed");
    };
    measured.note("opened", &subject.copy.project().relative(&file));
    let solc = solc_time(subject, input, arguments.timeout());
    match &solc {
        Ok(time) => measured.set(&SOLC, time.as_secs_f64()),
        Err(why) => measured.fail("solc failed", why),
    }
    let (empty, mut peak) = (client::project::Project::files(&[]), Peak::default());
    for (column, cache, log) in [(COLD, empty.cache(), "editor-cold.log"), (WARM, default_cache(), "editor.log")] {
        let mut session = Session::open(subject, arguments, &cache, &file, &mut peak);
        match session.first_transaction(&file, arguments.timeout()) {
            Ok(time) => {
                measured.set(&column, time.as_secs_f64());
                if measured.get(&CORES).is_none() {
                    measured.set(&CORES, processor_time(session.client.process_id()).div_duration_f64(time));
                }
                session.idle_for(Duration::from_secs(arguments.seconds));
            }
            Err(why) => measured.fail("no transaction", &why),
        }
        fs::write(subject.output.join(log), session.close(measured)).unwrap();
    }
    if let (Ok(solc), Some(cold)) = (solc, measured.get(&COLD)) {
        measured.set(&RATIO, cold / (2.0 * solc.as_secs_f64() + 1.0));
    }
    measured.set(&MEMORY, peak.alone);
    measured.set(&ALL_MEMORY, peak.with_compilers);
}

/// The longest source file with a concrete contract. If there is a report, the file must have a contract that was fuzzed.
fn file_to_open(subject: &Subject) -> Option<(PathBuf, SolcInput)> {
    let (project, report) = (subject.copy.project(), subject.report());
    let was_fuzzed = |report: &Value, file: &Path| {
        let name = project.relative(file);
        items(&report["contracts"]).any(|it| it["state"] == "fuzzed" && it["file"] == name)
    };
    let is_candidate = |file: &Path| {
        project.role(file) == FileRole::Contract
            && subject.copy.read(file).lines().any(|line| line.starts_with("contract "))
            && report.as_ref().is_none_or(|report| was_fuzzed(report, file))
    };
    let candidates = solc_inputs(&project).into_iter().filter(|(file, _)| is_candidate(file));
    candidates.max_by_key(|(file, _)| subject.copy.read(file).len())
}

/// The time that a new solc process takes for the bytecode of a file and its imports, without via-IR if they compile that way.
fn solc_time(subject: &Subject, mut input: SolcInput, limit: Duration) -> Result<Duration, String> {
    let (executable, file) = (solc_executable(&input.version), subject.output.join("solc-input.json"));
    let compile = |json: &Value| {
        fs::write(&file, json.to_string()).unwrap();
        let mut solc = Command::new(&executable);
        let run = watch(solc.arg("--standard-json").stdin(File::open(&file).unwrap()), limit, Duration::MAX);
        let output: Value = serde_json::from_slice(&run.output.stdout).map_err(|_| run.output.status.to_string())?;
        let error = items(&output["errors"]).find(|it| it["severity"] == "error");
        error.map_or(Ok(run.wall), |error| Err(text(&error["message"]).to_owned()))
    };
    input.json["settings"]["outputSelection"] = json!({ "*": { "*": ["abi", "evm.bytecode.object"] } });
    let mut legacy = input.json.clone();
    let via_ir = legacy["settings"].as_object_mut().unwrap().remove("viaIR");
    compile(&legacy).or_else(|why| if via_ir == Some(json!(true)) { compile(&input.json) } else { Err(why) })
}

/// A server with one open file.
struct Session<'a> {
    client: Client,
    started: Instant,
    peak: &'a mut Peak,
}

impl<'a> Session<'a> {
    fn open(subject: &Subject, arguments: &Arguments, cache: &Path, file: &Path, peak: &'a mut Peak) -> Self {
        let mut command = Command::new(&arguments.binary);
        command.env_remove("FOUNDRY_PROFILE");
        let (started, mut client) = (Instant::now(), Client::start_command(command));
        let options = json!({ "cache": cache, "workers": 1, "seed": arguments.seed, "trusted": true });
        client.initialize(vscode(), Some(&subject.copy.root), options);
        client.notify("initialized", json!({}));
        client.open(file);
        client.notify("bellwether/activeEditor", json!({ "uri": uri(file) }));
        Self { client, started, peak }
    }

    /// The time from the server's start until the lens of a contract in the file counts a transaction.
    fn first_transaction(&mut self, file: &Path, limit: Duration) -> Result<Duration, String> {
        loop {
            let lenses = self.client.request("textDocument/codeLens", json!({ "textDocument": { "uri": uri(file) } }));
            let titles = Vec::from_iter(items(&lenses).map(|lens| text(&lens["command"]["title"])));
            if titles.iter().any(|title| !title.starts_with("not fuzzed") && title.contains(" transaction")) {
                return Ok(self.started.elapsed());
            }
            let status = self.client.statuses.last().unwrap_or(&Value::Null);
            let has_stopped = status["state"] == "quiet" || status["state"] == "error";
            if has_stopped || self.started.elapsed() >= limit {
                return Err(format!("the lenses say {titles:?}, and the status is {status}"));
            }
            self.idle_for(SAMPLE);
        }
    }

    fn idle_for(&mut self, time: Duration) {
        let since = Instant::now();
        while since.elapsed() < time {
            std::thread::sleep(SAMPLE);
            self.peak.sample(self.client.process_id());
            self.client.discard_unread();
        }
    }

    /// Records the server's errors and warnings, ends it, and returns its log.
    fn close(mut self, measured: &mut Measured) -> String {
        self.client.request("shutdown", Value::Null);
        self.client.discard_unread();
        self.client.complaints.drain(..).for_each(|complaint| measured.note("server", &complaint));
        let log = self.client.exit_while_fuzzing();
        log.lines().filter(|line| line.contains("panicked")).for_each(|line| measured.fail("crash", line));
        log
    }
}
