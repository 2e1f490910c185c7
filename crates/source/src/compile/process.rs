//! A [`Process`] is a child process in its own process group (on Windows, a job), so that killing it kills its
//! descendants. Every wait has a timeout, even on a suspended process, and no process outlives [`Processes::stop`].
//! On Unix, none outlives this process either.

#[cfg(unix)]
mod watchdog;

use parking_lot::{Mutex, MutexGuard};
use process_wrap::std::{ChildWrapper, CommandWrap};
use std::{
    io::{Read, Write},
    process::{ChildStdin, ChildStdout, Command, ExitStatus, Output, Stdio},
    sync::{
        Arc, Weak,
        mpsc::{Receiver, RecvTimeoutError, channel},
    },
    time::{Duration, Instant},
};

/// All running processes.
#[derive(Debug, Clone, Default)]
pub(super) struct Processes {
    running: Arc<Mutex<Running>>,
}

#[derive(Debug, Default)]
struct Running {
    children: Vec<Weak<Mutex<Child>>>,
    stopped: bool,
}

/// A child process, with its exit status once it is reaped. After that its PID may be reused.
#[derive(Debug)]
struct Child {
    wrapped: Box<dyn ChildWrapper>,
    ended: Option<ExitStatus>,
    #[cfg(unix)]
    watchdog: Option<watchdog::Watchdog>,
}

/// A process that is killed, with its descendants, on drop.
#[derive(Debug)]
pub(super) struct Process {
    child: Arc<Mutex<Child>>,
}

/// The reason why a process gave no output.
#[derive(Debug)]
pub(super) enum RunError {
    /// The process or one of its I/O threads could not be started.
    Start(std::io::Error),
    /// The process timed out and was killed.
    Hung,
}

/// How long a process is waited for. A cancelled wait ends like one that timed out.
#[derive(Clone, Copy)]
pub(super) struct Wait<'a> {
    pub(super) limit: Duration,
    pub(super) is_cancelled: &'a dyn Fn() -> bool,
}

impl Wait<'_> {
    /// The time between two checks for cancellation.
    const POLL: Duration = Duration::from_millis(100);

    pub(super) fn of(limit: Duration) -> Self {
        Self { limit, is_cancelled: &|| false }
    }

    pub(super) fn receive<T>(self, from: &Receiver<T>) -> Result<T, RecvTimeoutError> {
        let started = Instant::now();
        loop {
            match from.recv_timeout(Self::POLL.min(self.limit)) {
                Err(RecvTimeoutError::Timeout) if started.elapsed() < self.limit && !(self.is_cancelled)() => {}
                received => return received,
            }
        }
    }
}

impl Processes {
    /// Spawns a process with piped stdin and stdout.
    ///
    /// # Errors
    ///
    /// If spawning fails, or after `stop`.
    pub(super) fn start(&self, mut command: Command) -> std::io::Result<Process> {
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut wrap = CommandWrap::from(command);
        #[cfg(unix)]
        wrap.wrap(process_wrap::std::ProcessGroup::leader());
        #[cfg(windows)]
        wrap.wrap(process_wrap::std::JobObject);
        // Hold the lock while spawning, so that `stop` cannot miss this process.
        let mut running = self.running();
        if running.stopped {
            return Err(std::io::Error::other("everything is being stopped"));
        }
        let wrapped = wrap.spawn()?;
        let child = Arc::new(Mutex::new(Child {
            #[cfg(unix)]
            watchdog: watchdog::Watchdog::of(wrapped.id()),
            wrapped,
            ended: None,
        }));
        running.children.retain(|child| child.strong_count() > 0);
        running.children.push(Arc::downgrade(&child));
        Ok(Process { child })
    }

    /// Runs a process with `input` and collects its output, for at most `limit`.
    ///
    /// # Errors
    ///
    /// If it cannot be started or times out. The exit status is in the output.
    pub(super) fn run(&self, command: Command, input: Vec<u8>, limit: Duration) -> Result<Output, RunError> {
        self.run_within(command, input, Wait::of(limit))
    }

    /// Like `run`, but cancellable.
    pub(super) fn run_within(&self, mut command: Command, input: Vec<u8>, wait: Wait<'_>) -> Result<Output, RunError> {
        command.stderr(Stdio::piped());
        let process = self.start(command).map_err(RunError::Start)?;
        let (stdin, stdout) = process.pipes();
        let stderr = process.child.lock().wrapped.stderr().take();
        // One thread per pipe, so that a full pipe cannot deadlock.
        spawn("stdin", move || {
            // If the process exits early, its output has the reason.
            let _ = stdin.map(|mut pipe| pipe.write_all(&input));
        })?;
        let (stdout_sender, stdout_receiver) = channel();
        spawn("stdout", move || stdout_sender.send(read_all(stdout)))?;
        let (stderr_sender, stderr_receiver) = channel();
        spawn("stderr", move || stderr_sender.send(read_all(stderr)))?;
        let stdout = match wait.receive(&stdout_receiver) {
            Ok(stdout) => stdout,
            Err(RecvTimeoutError::Timeout | RecvTimeoutError::Disconnected) => {
                return Err(RunError::Hung);
            }
        };
        // Kill any descendants, which could keep stderr open.
        let status = process.end().map_err(RunError::Start)?;
        Ok(Output { status, stdout, stderr: wait.receive(&stderr_receiver).unwrap_or_default() })
    }

    /// Kills all processes, and starts no more.
    pub(super) fn stop(&self) {
        let children = {
            let mut running = self.running();
            running.stopped = true;
            std::mem::take(&mut running.children)
        };
        for child in children.iter().filter_map(Weak::upgrade) {
            if let Err(error) = end(&child) {
                tracing::debug!(%error, "a process cannot be ended");
            }
        }
    }

    pub(super) fn is_stopped(&self) -> bool {
        self.running().stopped
    }

    fn running(&self) -> MutexGuard<'_, Running> {
        self.running.lock()
    }
}

impl Process {
    /// Takes its stdin and stdout.
    pub(super) fn pipes(&self) -> (Option<ChildStdin>, Option<ChildStdout>) {
        let mut child = self.child.lock();
        (child.wrapped.stdin().take(), child.wrapped.stdout().take())
    }

    /// Kills the process group and returns the exit status.
    pub(super) fn end(&self) -> std::io::Result<ExitStatus> {
        end(&self.child)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        if let Err(error) = self.end() {
            tracing::debug!(%error, "a process cannot be ended");
        }
    }
}

fn end(child: &Mutex<Child>) -> std::io::Result<ExitStatus> {
    let mut child = child.lock();
    if let Some(status) = child.ended {
        return Ok(status);
    }
    // The process may have exited already, while its descendants still run.
    let _ = child.wrapped.start_kill();
    #[cfg(unix)]
    drop(child.watchdog.take());
    let status = child.wrapped.wait()?;
    child.ended = Some(status);
    Ok(status)
}

fn spawn<T: Send + 'static>(name: &str, work: impl FnOnce() -> T + Send + 'static) -> Result<(), RunError> {
    let thread = std::thread::Builder::new().name(name.to_owned()).spawn(work);
    thread.map(drop).map_err(RunError::Start)
}

fn read_all(pipe: Option<impl Read>) -> Vec<u8> {
    let mut bytes = Vec::new();
    // Keep any output that was read before an error.
    let _ = pipe.map(|mut pipe| pipe.read_to_end(&mut bytes));
    bytes
}

/// Describes an exit status.
pub(super) fn describe_exit(status: ExitStatus) -> String {
    #[cfg(unix)]
    if let Some(signal) = std::os::unix::process::ExitStatusExt::signal(&status) {
        return format!("was killed by signal {signal}");
    }
    match status.code() {
        Some(code) => format!("ended with code {code}"),
        None => "was killed".to_owned(),
    }
}
