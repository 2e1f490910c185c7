//! The [`Cost`] of a command and its compilers, on Linux.

use crate::process::{Memory, own_time, processor_time};
use std::{
    fmt,
    io::{Read, Seek},
    process::{Command, Output, Stdio},
    time::Duration,
};

const INTERVAL: Duration = Duration::from_millis(100);

#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Cost {
    /// CPU seconds with compilers, and without.
    pub(crate) total: f64,
    pub(crate) own: f64,
    /// The peak of resident memory with compilers, in MiB.
    memory: f64,
}

impl Cost {
    pub(crate) fn add(&mut self, more: Self) {
        *self = Self { total: self.total + more.total, own: self.own + more.own, memory: self.memory.max(more.memory) };
    }
}

impl fmt::Display for Cost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.1} CPU s ({:.1} without solc), {:.0} MiB", self.total, self.own, self.memory)
    }
}

/// Runs a command to its end. The last sample is taken before it is reaped, so it has all of its time.
pub(crate) fn measure(mut command: Command) -> (Output, Cost) {
    let mut files = [(); 2].map(|()| tempfile::tempfile().unwrap());
    command.stdin(Stdio::null()).stdout(files[0].try_clone().unwrap()).stderr(files[1].try_clone().unwrap());
    let (mut child, mut cost, mut has_ended) = (command.spawn().unwrap(), Cost::default(), false);
    while !has_ended {
        std::thread::sleep(INTERVAL);
        has_ended = std::fs::read_to_string(format!("/proc/{}/stat", child.id())).is_ok_and(|it| it.contains(") Z "))
            || !cfg!(target_os = "linux");
        let memory = Memory::of(child.id());
        cost.total = cost.total.max(processor_time(child.id()).as_secs_f64());
        cost.own = own_time(child.id()).as_secs_f64();
        cost.memory = cost.memory.max(memory.most + memory.compilers);
    }
    let status = child.wait().unwrap();
    let [stdout, stderr] = files.each_mut().map(|file| {
        let mut bytes = Vec::new();
        file.rewind().and_then(|()| file.read_to_end(&mut bytes)).unwrap();
        bytes
    });
    (Output { status, stdout, stderr }, cost)
}
