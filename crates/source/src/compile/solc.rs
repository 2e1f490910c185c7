//! A [`Solc`] runs one compiler: a native executable, or the npm package kept loaded in a node process. It passes
//! standard JSON through uninterpreted. A crash is retried once, [`Timeouts`] bound every wait, and idle node processes
//! are stopped.

use super::{
    deep_json,
    output_store::OutputStore,
    process::{Process, Processes, RunError, Wait, describe_exit},
    search_path::Workspaces,
};
use parking_lot::Mutex;
use semver::Version;
use serde_json::Value;
use std::{
    fmt,
    io::{BufRead, BufReader, Write},
    path::{Path, PathBuf},
    process::{ChildStdout, Command, Stdio},
    sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel},
    time::{Duration, Instant},
};

/// Timeouts for external programs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Timeouts {
    /// The time allowed for a compiler to start and print its version.
    pub start: Duration,
    /// The time allowed for one compilation. Large inputs get extra time.
    pub answer: Duration,
    /// How long an idle node process is kept.
    pub rest: Duration,
    /// The time allowed for each download attempt.
    pub fetch: Duration,
    /// The delay before a failed download is retried.
    pub refetch: Duration,
}

impl Default for Timeouts {
    /// Heuristics with wide margins: a package usually loads within a second, a save compiles within seconds, and a
    /// compiler of 10 to 30 MB downloads within half a minute. An idle process takes a few hundred MB and restarts
    /// within a second.
    fn default() -> Self {
        let seconds = Duration::from_secs;
        Self { start: seconds(30), answer: seconds(120), rest: seconds(60), fetch: seconds(90), refetch: seconds(300) }
    }
}

/// Input bytes per extra second of timeout: 500 kB of sources, a large repository, add two minutes. A heuristic for
/// via-IR in WebAssembly.
const BYTES_PER_SECOND: usize = 4 << 10;

/// The timeout multiplier for background compilers. Heuristic: one via-IR test can take minutes.
const BACKGROUND_PATIENCE: u32 = 5;
/// The idle timeout multiplier for the most recently built project's compilers. It gives ten minutes by default.
const WARM_PATIENCE: u32 = 10;

/// The diagnostic code for a compiler that did not respond.
pub const NO_ANSWER: &str = "no-answer";

/// The reason why a compiler gave no answer.
#[derive(Debug, thiserror::Error)]
pub enum SolcError {
    /// The process could not be started.
    #[error("{program} cannot be started: {source}; check that it is installed and executable")]
    Start {
        /// The program.
        program: String,
        /// The cause.
        source: std::io::Error,
    },
    /// The input caused an internal compiler error. The process is still usable.
    #[error("solc {version} failed with an internal error: {message}")]
    Threw {
        /// The compiler version.
        version: String,
        /// Its message.
        message: String,
    },
    /// The compiler's output cannot be parsed.
    #[error("solc {version} gave no usable answer: {message}")]
    Silent {
        /// The compiler version.
        version: String,
        /// A description of the output.
        message: String,
    },
    /// The compiler crashed, and crashed again on the retry.
    #[error(
        "solc {version} {how} while it compiled {files}, and once more when it was started again. If memory is short, close other \
         programs. In an editor, the next save tries again, and the last code that compiled is fuzzed until then"
    )]
    Died {
        /// The compiler version.
        version: String,
        /// A description of the exit status.
        how: String,
        /// The files that it compiled.
        files: Files,
    },
    /// The compiler timed out and was killed.
    #[error(
        "solc {version} gave no answer within {} s while it compiled {files}, and was ended. If the machine is busy, try again \
         later. In an editor, the next save tries again, and the last code that compiled is fuzzed until then",
        limit.as_secs_f32()
    )]
    Hung {
        /// The compiler version.
        version: String,
        /// The timeout.
        limit: Duration,
        /// The files that it compiled.
        files: Files,
    },
}

/// The files that a compiler was asked to compile.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Files(Vec<String>);

impl Files {
    /// The files for which a standard JSON input requests code, or, if there are none, any output.
    fn of(input: &Value) -> Self {
        let selection = input.pointer("/settings/outputSelection").and_then(Value::as_object);
        let files = || selection.into_iter().flatten();
        let has_code = |outputs: &Value| outputs["*"].as_array().is_some_and(|outputs| !outputs.is_empty());
        let with_code: Vec<String> =
            files().filter(|(_, outputs)| has_code(outputs)).map(|(name, _)| name.clone()).collect();
        Self(if with_code.is_empty() { files().map(|(name, _)| name.clone()).collect() } else { with_code })
    }
}

impl fmt::Display for Files {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0[..] {
            [] => f.write_str("nothing"),
            [one] => f.write_str(one),
            [one, other] => write!(f, "{one} and {other}"),
            [one, others @ ..] => write!(f, "{one} and {} other files", others.len()),
        }
    }
}

/// The environment in which a compiler runs.
#[derive(Debug, Clone)]
pub(super) struct SolcEnvironment {
    pub(super) processes: Processes,
    pub(super) workspaces: Workspaces,
    /// Whether the compiler serves trusted projects. Untrusted projects get separate processes.
    pub(super) trusted: bool,
    /// The working directory. It is not the user's, because version managers choose `node`, among other things, from
    /// files there.
    pub(super) folder: PathBuf,
    pub(super) limits: Timeouts,
    pub(super) outputs: OutputStore,
    /// Notified when a process becomes idle, once nothing holds its lock.
    pub(super) idle: Sender<()>,
}

impl SolcEnvironment {
    fn command(&self, program: &Path) -> Command {
        self.workspaces.search_path(self.trusted).command(program, &self.folder)
    }
}

/// One compiler.
#[derive(Debug)]
pub(super) struct Solc {
    version: Version,
    kind: SolcKind,
    environment: SolcEnvironment,
}

#[derive(Debug)]
enum SolcKind {
    /// An executable, started for each compilation.
    Native(PathBuf),
    /// The npm package, which a node process keeps loaded.
    Package { package: Package, worker: Mutex<Option<Worker>> },
}

/// The files that are needed to load a package.
#[derive(Debug, Clone)]
pub(super) struct Package {
    pub(super) node: PathBuf,
    /// The worker script.
    pub(super) script: PathBuf,
    pub(super) folder: PathBuf,
}

/// The reason why one request got no answer.
enum AnswerError {
    /// The process exited, with a description of its status.
    Died(String),
    Hung,
    /// The compiler reported an error instead of an answer.
    Threw(String),
    /// The output cannot be parsed.
    Malformed(String),
    Start(std::io::Error),
}

impl Solc {
    /// Wraps the executable at `path` and queries its version.
    pub(super) fn native(path: &Path, environment: SolcEnvironment) -> Result<Self, SolcError> {
        let program = path.display().to_string();
        let silent = |message: String| SolcError::Silent { version: program.clone(), message };
        let mut command = environment.command(path);
        command.arg("--version");
        let limit = environment.limits.start;
        let output = environment.processes.run(command, Vec::new(), limit).map_err(|error| match error {
            RunError::Start(source) => SolcError::Start { program: program.clone(), source },
            RunError::Hung => silent(format!("it did not print its version within {} s", limit.as_secs_f32())),
        })?;
        let said = String::from_utf8_lossy(&output.stdout);
        let version = version_of(&said).ok_or_else(|| {
            let said = said.lines().next_back().filter(|line| !line.trim().is_empty());
            silent(match said {
                Some(line) => format!("it was asked for its version and said {line:?}"),
                None => format!("it was asked for its version and {} without output", describe_exit(output.status)),
            })
        })?;
        Ok(Self { version, kind: SolcKind::Native(path.to_owned()), environment })
    }

    /// Loads an npm package.
    pub(super) fn package(package: Package, environment: SolcEnvironment) -> Result<Self, SolcError> {
        // With a stored version, the worker starts only for an input that has no stored output.
        let mut worker = None;
        let version = environment.outputs.get_or_run("--version", || {
            let (started, version) = Worker::start(&package, &environment)?;
            worker = Some(started);
            Ok(version.to_string().into())
        });
        let parse = |version| serde_json::from_value(version).map_err(|error| AnswerError::unreadable(&error));
        let version = version.and_then(parse).map_err(|failure| match failure {
            AnswerError::Start(source) => SolcError::Start { program: package.node.display().to_string(), source },
            failure => {
                let version = package.folder.display().to_string();
                SolcError::Silent { version, message: failure.words(environment.limits.start) }
            }
        })?;
        Ok(Self { version, kind: SolcKind::Package { package, worker: Mutex::new(worker) }, environment })
    }

    /// A second instance that can run concurrently, with a longer timeout for background work.
    pub(super) fn in_another_process(&self) -> Self {
        let kind = match &self.kind {
            SolcKind::Native(path) => SolcKind::Native(path.clone()),
            SolcKind::Package { package, .. } => {
                SolcKind::Package { package: package.clone(), worker: Mutex::default() }
            }
        };
        let mut environment = self.environment.clone();
        environment.limits.answer *= BACKGROUND_PATIENCE;
        Self { version: self.version.clone(), kind, environment }
    }

    /// Whether it starts anew for each compilation, so that no instance is faster than another.
    pub(super) fn is_native(&self) -> bool {
        matches!(self.kind, SolcKind::Native(_))
    }

    /// The version, with its commit.
    pub(super) fn version(&self) -> &Version {
        &self.version
    }

    /// Compiles one standard JSON input. If the compiler dies it is run once more: the cause may have been outside, such as a
    /// shortage of memory.
    pub(super) fn compile(&self, input: &Value, is_cancelled: &dyn Fn() -> bool) -> Result<Value, SolcError> {
        let version = self.version.to_string();
        let files = || Files::of(input);
        let text = input.to_string();
        let limit = self.environment.limits.answer + Duration::from_secs((text.len() / BYTES_PER_SECOND) as u64);
        let wait = Wait { limit, is_cancelled };
        let answer = match self.ask(&text, wait) {
            Err(AnswerError::Died(how)) => {
                tracing::info!("solc {version} {how} while it compiled {}; it is started again", files());
                self.ask(&text, wait)
            }
            answer => answer,
        };
        answer.map_err(|failure| match failure {
            AnswerError::Died(how) => SolcError::Died { version, how, files: files() },
            AnswerError::Hung => SolcError::Hung { version, limit, files: files() },
            AnswerError::Threw(message) => SolcError::Threw { version, message },
            AnswerError::Malformed(message) => SolcError::Silent { version, message },
            AnswerError::Start(source) => SolcError::Start { program: format!("solc {version}"), source },
        })
    }

    fn ask(&self, input: &str, wait: Wait<'_>) -> Result<Value, AnswerError> {
        if (wait.is_cancelled)() {
            return Err(AnswerError::Hung);
        }
        self.environment.outputs.get_or_run(input, || self.ask_process(input, wait))
    }

    fn ask_process(&self, input: &str, wait: Wait<'_>) -> Result<Value, AnswerError> {
        match &self.kind {
            SolcKind::Native(path) => self.run(path, input, wait),
            SolcKind::Package { package, worker } => {
                let mut kept = worker.lock();
                // A failed worker is dropped here, which kills it.
                let mut worker = match kept.take() {
                    Some(worker) => worker,
                    None => Worker::start(package, &self.environment)?.0,
                };
                let answer = worker.ask(input, wait);
                if matches!(answer, Ok(_) | Err(AnswerError::Threw(_))) {
                    *kept = Some(worker);
                    drop(kept);
                    // The receiver is gone during shutdown.
                    let _ = self.environment.idle.send(());
                }
                answer
            }
        }
    }

    fn run(&self, path: &Path, input: &str, wait: Wait<'_>) -> Result<Value, AnswerError> {
        let mut command = self.environment.command(path);
        command.arg("--standard-json");
        let run = || self.environment.processes.run_within(command, input.as_bytes().to_vec(), wait);
        let output = waiting(run).map_err(|error| match error {
            RunError::Start(source) => AnswerError::Start(source),
            RunError::Hung => AnswerError::Hung,
        })?;
        deep_json::parse(&output.stdout).map_err(|error| {
            let complaint = String::from_utf8_lossy(&output.stderr);
            match complaint.lines().rev().find(|line| !line.trim().is_empty()) {
                _ if output.status.code().is_none() => AnswerError::Died(describe_exit(output.status)),
                _ if output.status.success() => AnswerError::unreadable(&error),
                Some(line) => AnswerError::Threw(line.trim().to_owned()),
                None => AnswerError::Died(describe_exit(output.status)),
            }
        })
    }

    /// Stops the process if its idle timeout has passed, or else returns the remaining time. `None` if no process is
    /// idle.
    pub(super) fn stop_if_idle(&self, is_warm: bool) -> Option<Duration> {
        let SolcKind::Package { worker, .. } = &self.kind else { return None };
        // A busy worker sends a notification when it becomes idle.
        let mut kept = worker.try_lock()?;
        let rest = self.environment.limits.rest.saturating_mul(if is_warm { WARM_PATIENCE } else { 1 });
        let left = rest.saturating_sub(kept.as_ref()?.asked_at.elapsed());
        if left.is_zero() {
            tracing::debug!(solc = %self.version, "ended, because it was idle");
            *kept = None;
            return None;
        }
        Some(left)
    }
}

impl AnswerError {
    /// Classifies a parse error. Excessive nesting is caused by one file, which the caller can isolate.
    fn unreadable(error: &serde_json::Error) -> Self {
        if error.is_data() { Self::Threw(error.to_string()) } else { Self::Malformed(error.to_string()) }
    }

    fn words(self, limit: Duration) -> String {
        match self {
            Self::Died(how) => format!("its process {how}"),
            Self::Hung => format!(
                "it said nothing within {} s, which may only mean that the machine is busy",
                limit.as_secs_f32()
            ),
            Self::Threw(words) | Self::Malformed(words) => words,
            Self::Start(error) => error.to_string(),
        }
    }
}

/// Parses the last line of `solc --version`: `Version: 0.8.30+commit.73712a01.Linux.g++`.
fn version_of(said: &str) -> Option<Version> {
    let line = said.lines().rev().find(|line| !line.trim().is_empty())?;
    // Build metadata may hold no `+`.
    Version::parse(&line.trim().trim_start_matches("Version: ").replace(".g++", ".gcc")).ok()
}

/// A node process with a compiler loaded, killed on drop. It cannot outlive its parent: it exits when stdin closes, and
/// if it is suspended, the OS terminates its orphaned process group.
#[derive(Debug)]
struct Worker {
    process: Process,
    requests: Sender<Vec<u8>>,
    answers: Receiver<std::io::Result<String>>,
    asked: u64,
    asked_at: Instant,
}

impl Worker {
    fn start(package: &Package, environment: &SolcEnvironment) -> Result<(Self, Version), AnswerError> {
        let mut command = environment.command(&package.node);
        command.arg(&package.script).arg(&package.folder).stderr(Stdio::null());
        let process = environment.processes.start(command).map_err(AnswerError::Start)?;
        let (stdin, stdout) = process.pipes();
        let (Some(mut stdin), Some(stdout)) = (stdin, stdout) else {
            return Err(AnswerError::Malformed("its pipes are missing".to_owned()));
        };
        // Write on a thread, so that a worker that does not read cannot block the caller.
        let (requests, to_write) = channel::<Vec<u8>>();
        let mut write =
            move || to_write.iter().try_for_each(|request| stdin.write_all(&request).and_then(|()| stdin.flush()));
        let (said, answers) = channel();
        for (name, work) in [
            ("solc-stdin", Box::new(move || drop(write())) as Box<dyn FnOnce() + Send>),
            ("solc-stdout", Box::new(move || read_lines(stdout, &said))),
        ] {
            std::thread::Builder::new().name(name.to_owned()).spawn(work).map_err(AnswerError::Start)?;
        }
        let mut worker = Self { process, requests, answers, asked: 0, asked_at: Instant::now() };
        let ready = worker.line(Wait::of(environment.limits.start))?;
        let version = ready.get("version").and_then(Value::as_str).and_then(|text| Version::parse(text).ok());
        version.map(|version| (worker, version)).ok_or_else(|| AnswerError::Malformed(format!("it said {ready}")))
    }

    fn ask(&mut self, input: &str, wait: Wait<'_>) -> Result<Value, AnswerError> {
        self.asked += 1;
        let request = format!("{{\"id\":{},\"input\":{input}}}\n", self.asked);
        // A failed write surfaces when the response is read.
        let _ = self.requests.send(request.into_bytes());
        let answer = self.line(wait);
        self.asked_at = Instant::now();
        let mut answer = answer?;
        match answer.get_mut("output").map(Value::take) {
            Some(output) => Ok(output),
            None => {
                let error = answer.get("error").and_then(Value::as_str).unwrap_or("an answer without output");
                Err(AnswerError::Threw(error.to_owned()))
            }
        }
    }

    fn line(&mut self, wait: Wait<'_>) -> Result<Value, AnswerError> {
        match waiting(|| wait.receive(&self.answers)) {
            Ok(Ok(line)) => deep_json::parse(line.as_bytes()).map_err(|error| AnswerError::unreadable(&error)),
            Ok(Err(error)) => Err(AnswerError::Malformed(error.to_string())),
            Err(RecvTimeoutError::Timeout) => Err(AnswerError::Hung),
            Err(RecvTimeoutError::Disconnected) => {
                Err(AnswerError::Died(self.process.end().map_or_else(|error| error.to_string(), describe_exit)))
            }
        }
    }
}

/// Counts a wait as solc's time in the timeline of a save.
pub(super) fn waiting<T>(wait: impl FnOnce() -> T) -> T {
    tracing::trace_span!(target: "phase", "solc").in_scope(wait)
}

/// Forwards each line until the process exits.
fn read_lines(stdout: ChildStdout, lines: &Sender<std::io::Result<String>>) {
    for line in BufReader::new(stdout).lines() {
        let is_last = line.is_err();
        if lines.send(line).is_err() || is_last {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn version_output_is_parsed() {
        for (said, version) in [
            (
                "solc, the solidity compiler commandline interface\nVersion: 0.8.30+commit.73712a01.Linux.g++\n",
                Some("0.8.30+commit.73712a01.Linux.gcc"),
            ),
            ("Version: 0.4.26+commit.4563c3fc.Emscripten.clang", Some("0.4.26+commit.4563c3fc.Emscripten.clang")),
            ("\n0.8.1\n\n", Some("0.8.1")),
            ("solc: command not found", None),
            ("", None),
        ] {
            assert_eq!(version_of(said).map(|version| version.to_string()).as_deref(), version, "{said:?}");
        }
    }

    #[test]
    fn errors_name_the_files_with_requested_bytecode() {
        let code = json!({ "": ["ast"], "*": ["abi"] });
        let tree = json!({ "": ["ast"], "*": [] });
        for (selection, words) in [
            (json!({ "A.sol": code }), "A.sol"),
            (json!({ "A.sol": code, "B.sol": tree, "C.sol": code }), "A.sol and C.sol"),
            (json!({ "A.sol": code, "B.sol": code, "C.sol": code }), "A.sol and 2 other files"),
            (json!({ "B.sol": tree }), "B.sol"),
            (json!({}), "nothing"),
        ] {
            let input = json!({ "settings": { "outputSelection": selection } });
            assert_eq!(Files::of(&input).to_string(), words);
        }
    }
}
