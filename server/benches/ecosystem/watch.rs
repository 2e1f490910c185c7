//! Runs a command under a time limit, and records its output, CPU time and peak memory.

use crate::process::{Memory, descendants, processor_time};
use std::{
    io::{BufRead, BufReader, Read},
    process::{Command, Output, Stdio},
    thread,
    time::{Duration, Instant},
};

/// The interval between two samples of memory and CPU time.
pub(crate) const SAMPLE: Duration = Duration::from_millis(250);
/// The interval between two checks for the end of the process.
const POLL: Duration = Duration::from_millis(25);
/// The time between SIGTERM and SIGKILL.
const GRACE: Duration = Duration::from_secs(10);

/// The most resident memory that was seen, in MiB.
#[derive(Default)]
pub(crate) struct Peak {
    pub(crate) alone: f64,
    pub(crate) with_compilers: f64,
}

impl Peak {
    pub(crate) fn sample(&mut self, process: u32) {
        let memory = Memory::of(process);
        self.alone = self.alone.max(memory.most);
        self.with_compilers = self.with_compilers.max(memory.now + memory.compilers).max(self.alone);
    }
}

pub(crate) struct Watched {
    pub(crate) output: Output,
    /// The lines of standard error, each with its time since the start.
    pub(crate) lines: Vec<(Duration, String)>,
    pub(crate) wall: Duration,
    /// Includes the processes that it started.
    pub(crate) cpu: Duration,
    pub(crate) peak: Peak,
    pub(crate) timed_out: bool,
}

/// Runs the command until it ends or passes one of the limits.
pub(crate) fn watch(command: &mut Command, wall_limit: Duration, cpu_limit: Duration) -> Watched {
    let started = Instant::now();
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let (mut stdout, stderr) = (child.stdout.take().unwrap(), BufReader::new(child.stderr.take().unwrap()));
    let stdout = thread::spawn(move || {
        let mut bytes = Vec::new();
        stdout.read_to_end(&mut bytes).map(|_| bytes).unwrap()
    });
    let timed = move |line: Vec<u8>| (started.elapsed(), String::from_utf8_lossy(&line).into_owned());
    let lines = thread::spawn(move || Vec::from_iter(stderr.split(b'\n').map_while(Result::ok).map(timed)));
    let (mut peak, mut cpu, mut sampled, mut stopped) = (Peak::default(), Duration::ZERO, started, None::<Instant>);
    let status = loop {
        if let Some(status) = child.try_wait().unwrap() {
            break status;
        }
        if sampled.elapsed() >= SAMPLE {
            peak.sample(child.id());
            (cpu, sampled) = (cpu.max(processor_time(child.id())), Instant::now());
        }
        if stopped.is_some_and(|since| since.elapsed() >= GRACE) {
            signal_tree(child.id(), "KILL");
        } else if stopped.is_none() && (started.elapsed() >= wall_limit || cpu >= cpu_limit) {
            signal_tree(child.id(), "TERM");
            stopped = Some(Instant::now());
        }
        thread::sleep(POLL);
    };
    let (wall, lines) = (started.elapsed(), lines.join().unwrap());
    let stderr = lines.iter().flat_map(|(_, line)| line.bytes().chain(*b"\n")).collect();
    let output = Output { status, stdout: stdout.join().unwrap(), stderr };
    Watched { output, lines, wall, cpu, peak, timed_out: stopped.is_some() }
}

fn signal_tree(process: u32, signal: &str) {
    let ids = [process].into_iter().chain(descendants(process)).map(|id| id.to_string());
    // Some may have ended since they were listed.
    let _ = Command::new("kill").args(["-s", signal]).args(ids).output();
}
