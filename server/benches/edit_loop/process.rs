//! The [`Memory`] and CPU time of a server and its compilers, from `/proc`. All values are zero outside Linux.

use std::{path::PathBuf, time::Duration};

/// The kernel reports CPU time in hundredths of a second on every architecture.
const TICK: Duration = Duration::from_millis(10);

/// Resident memory, in MiB.
#[derive(Default)]
pub(crate) struct Memory {
    /// The server's, now.
    pub(crate) now: f64,
    /// The server's peak.
    pub(crate) most: f64,
    /// Of its compilers, now.
    pub(crate) compilers: f64,
}

impl Memory {
    pub(crate) fn of(process: u32) -> Self {
        let megabytes = |process: u32, field: &str| -> f64 {
            let status = std::fs::read_to_string(folder(process).join("status")).unwrap_or_default();
            let line = status.lines().find_map(|line| line.strip_prefix(field));
            line.and_then(|line| line.trim_matches([':', '\t', ' ', 'k', 'B']).parse::<f64>().ok()).unwrap_or_default()
                / 1024.0
        };
        Self {
            now: megabytes(process, "VmRSS"),
            most: megabytes(process, "VmHWM"),
            compilers: descendants(process).into_iter().map(|child| megabytes(child, "VmRSS")).sum(),
        }
    }
}

/// CPU time of the server and its compilers, in user and in kernel mode.
pub(crate) fn processor_time(process: u32) -> Duration {
    let ticks = |process: u32| -> u32 {
        let fields = fields(process);
        // Its own time, and that of the children that have ended.
        [11, 12, 13, 14].iter().filter_map(|at| fields.get(*at)?.parse::<u32>().ok()).sum()
    };
    TICK * (ticks(process) + descendants(process).into_iter().map(ticks).sum::<u32>())
}

/// CPU time of the server without its compilers.
pub(crate) fn own_time(process: u32) -> Duration {
    TICK * fields(process).iter().skip(11).take(2).filter_map(|ticks| ticks.parse::<u32>().ok()).sum::<u32>()
}

/// The processes that it started, directly or not, parents first.
pub(crate) fn descendants(process: u32) -> Vec<u32> {
    let processes = std::fs::read_dir("/proc").into_iter().flatten().flatten();
    let processes = processes.filter_map(|entry| entry.file_name().to_str()?.parse::<u32>().ok());
    let parents: Vec<(u32, u32)> =
        processes.filter_map(|child| Some((child, fields(child).get(1)?.parse().ok()?))).collect();
    let (mut found, mut next) = (vec![process], 0);
    while let Some(&parent) = found.get(next) {
        found.extend(parents.iter().filter(|(_, of)| *of == parent).map(|(child, _)| child));
        next += 1;
    }
    found.split_off(1)
}

/// The fields of `/proc/PID/stat` after the name, the only one that may hold spaces: state, parent, …
fn fields(process: u32) -> Vec<String> {
    let stat = std::fs::read_to_string(folder(process).join("stat")).unwrap_or_default();
    let rest = stat.rsplit_once(')').map_or("", |(_, rest)| rest);
    rest.split_whitespace().map(str::to_owned).collect()
}

fn folder(process: u32) -> PathBuf {
    PathBuf::from(format!("/proc/{process}"))
}
