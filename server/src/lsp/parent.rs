//! Watches the client process named in `initialize`. The server exits when the client does, even if another process
//! still holds standard input open.

use tokio::sync::oneshot::Sender;

/// Notifies `ended` when the process exits. An invisible process is not watched: a PID from another container means
/// nothing here.
pub(super) fn watch(process: u32, ended: Sender<()>) {
    // Look the process up now, before its PID can be reused.
    let Some(seen) = WatchedProcess::find(process) else { return };
    let watching = move || {
        if seen.wait_for_end() {
            // The receiver is gone once the server has shut down.
            let _ = ended.send(());
        }
    };
    if let Err(error) = std::thread::Builder::new().name("parent".to_owned()).spawn(watching) {
        tracing::warn!("cannot start the thread that watches the client's process: {error}");
    }
}

/// A process that existed when the server started.
enum WatchedProcess {
    /// A pidfd.
    #[cfg(target_os = "linux")]
    Handle(rustix::fd::OwnedFd),
    /// A PID, which is polled.
    #[cfg(unix)]
    Number(rustix::process::Pid),
}

impl WatchedProcess {
    #[cfg(target_os = "linux")]
    fn find(process: u32) -> Option<Self> {
        use rustix::{
            io::Errno,
            process::{PidfdFlags, pidfd_open},
        };
        let pid = pid(process)?;
        match pidfd_open(pid, PidfdFlags::empty()) {
            Ok(handle) => Some(Self::Handle(handle)),
            Err(Errno::NOSYS | Errno::PERM) => (!is_gone(pid)).then_some(Self::Number(pid)),
            Err(error) => {
                tracing::info!("the client's process {process} cannot be seen: {error}");
                None
            }
        }
    }

    #[cfg(all(unix, not(target_os = "linux")))]
    fn find(process: u32) -> Option<Self> {
        pid(process).filter(|pid| !is_gone(*pid)).map(Self::Number)
    }

    /// Other platforms rely on the end of standard input.
    #[cfg(not(unix))]
    fn find(_: u32) -> Option<Self> {
        None
    }

    /// Waits until the process exits; false if it cannot be watched.
    fn wait_for_end(self) -> bool {
        match self {
            #[cfg(target_os = "linux")]
            Self::Handle(handle) => {
                use rustix::{
                    event::{PollFd, PollFlags, poll},
                    io::Errno,
                };
                loop {
                    match poll(&mut [PollFd::new(&handle, PollFlags::IN)], None) {
                        Err(Errno::INTR) => {}
                        Ok(_) => return true,
                        Err(error) => {
                            tracing::info!("the client's process cannot be watched: {error}");
                            return false;
                        }
                    }
                }
            }
            #[cfg(unix)]
            Self::Number(pid) => {
                while !is_gone(pid) {
                    std::thread::sleep(std::time::Duration::from_secs(1));
                }
                true
            }
        }
    }
}

#[cfg(unix)]
fn pid(process: u32) -> Option<rustix::process::Pid> {
    rustix::process::Pid::from_raw(i32::try_from(process).ok()?)
}

#[cfg(unix)]
fn is_gone(pid: rustix::process::Pid) -> bool {
    rustix::process::test_kill_process(pid) == Err(rustix::io::Errno::SRCH)
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;
    use std::process::{Command, Stdio};

    #[test]
    fn process_exit_is_detected_and_unknown_pids_are_ignored() {
        let mut process = Command::new("cat").stdin(Stdio::piped()).spawn().unwrap();
        let (ended, mut on_end) = tokio::sync::oneshot::channel();
        watch(process.id(), ended);
        assert!(on_end.try_recv().is_err());
        process.kill().unwrap();
        process.wait().unwrap();
        on_end.blocking_recv().unwrap();
        assert!(WatchedProcess::find(process.id()).is_none(), "it is gone already");
        assert!(WatchedProcess::find(u32::MAX).is_none());
    }
}
