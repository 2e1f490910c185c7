//! Runs the recorded command with the hook preloaded, and ends it together with the processes that it started.

use super::preload;
use anyhow::{Context, Result};
use std::{
    ffi::OsString,
    io::{self, IsTerminal},
    path::Path,
    process::{Child, Command, ExitStatus, Stdio},
    sync::mpsc,
    time::{Duration, Instant},
};

const POLL: Duration = Duration::from_millis(20);

/// How the command ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CommandEnd {
    Succeeded,
    Failed(ExitStatus),
    TimedOut(Duration),
    Interrupted,
}

impl CommandEnd {
    /// A sentence on why transactions may be missing.
    pub(super) fn omission(self) -> Option<String> {
        let (event, remedy) = match self {
            Self::Succeeded => return None,
            Self::Failed(status) => (format!("failed ({status})"), "Fix it and record again"),
            Self::TimedOut(after) => (format!("was stopped after {} s", after.as_secs()), "Raise --timeout"),
            Self::Interrupted => ("was interrupted".to_owned(), "Record again"),
        };
        Some(format!("The command {event}, so transactions may be missing. {remedy}."))
    }
}

/// Runs a program with its arguments. The hook writes to the folder `logs`.
pub(super) fn run(words: &[OsString], logs: &Path, timeout: Duration, is_supervised: bool) -> Result<CommandEnd> {
    let (program, arguments) = words.split_first().context("no command was given")?;
    let mut command = in_own_group(program);
    let _hook = preload::install(&mut command).context("cannot write the hook to a temporary folder")?;
    command.args(arguments).env("BELLWETHER_RECORD_LOG", logs);
    // A process outside the terminal's foreground group is suspended when it reads from it.
    if is_supervised || io::stdin().is_terminal() {
        command.stdin(Stdio::null()).env("HARDHAT_DISABLE_TELEMETRY_PROMPT", "true");
    }
    let (interrupt, interrupts) = mpsc::channel();
    if is_supervised {
        command.stderr(io::stdout());
        let interrupt = interrupt.clone();
        std::thread::spawn(move || {
            let _ = io::copy(&mut io::stdin(), &mut io::sink());
            interrupt.send(())
        });
    }
    ctrlc::set_handler(move || interrupt.send(()).unwrap_or_default()).context("cannot listen for Ctrl-C")?;

    let mut child = command.spawn().with_context(|| {
        format!("cannot run `{}`; give a program on PATH, and its arguments as separate words", program.display())
    })?;
    let start = Instant::now();
    let ending = loop {
        match child.try_wait()? {
            Some(status) if status.success() => break CommandEnd::Succeeded,
            Some(status) => break CommandEnd::Failed(status),
            None if start.elapsed() >= timeout => break CommandEnd::TimedOut(timeout),
            None if interrupts.recv_timeout(POLL).is_ok() => break CommandEnd::Interrupted,
            None => {}
        }
    };
    end_group(&mut child);
    let _ = child.kill();
    child.wait()?;
    Ok(ending)
}

#[cfg(unix)]
fn in_own_group(program: &OsString) -> Command {
    let mut command = Command::new(program);
    std::os::unix::process::CommandExt::process_group(&mut command, 0);
    command
}

#[cfg(unix)]
fn end_group(child: &mut Child) {
    use rustix::process::{Pid, Signal, kill_process_group};
    const GRACE: Duration = Duration::from_secs(2);
    let (group, start) = (Pid::from_child(child), Instant::now());
    if kill_process_group(group, Signal::TERM).is_ok() {
        while matches!(child.try_wait(), Ok(None)) && start.elapsed() < GRACE {
            std::thread::sleep(POLL);
        }
        let _ = kill_process_group(group, Signal::KILL);
    }
}

/// `npm` and `npx` are batch files, which only the shell finds.
#[cfg(not(unix))]
fn in_own_group(program: &OsString) -> Command {
    let mut command = Command::new("cmd");
    command.args(["/d", "/c"]).arg(program);
    command
}

#[cfg(not(unix))]
fn end_group(child: &mut Child) {
    if matches!(child.try_wait(), Ok(None)) {
        let _ = Command::new("taskkill").args(["/t", "/f", "/pid", &child.id().to_string()]).output();
    }
}
