//! A [`Watchdog`] kills a process group if this process dies without running its destructors, as on `SIGKILL`. It is a
//! shell that waits for the end of a pipe, which the kernel closes. Unlike `PR_SET_PDEATHSIG`, that works on macOS, and
//! reaches the compiler behind a version manager's script.

use std::{
    os::unix::process::CommandExt,
    process::{Child, Command, Stdio},
};

/// Both commands are built into the shell, so nothing is looked up on PATH.
const SCRIPT: &str = r#"read -r line; kill -s KILL -- "-$1""#;

/// Watches until it is dropped. Drop it before the group's leader is reaped, since its id may then be reused.
#[derive(Debug)]
pub(super) struct Watchdog(Child);

impl Watchdog {
    /// `None` if there is no shell. The compiler is still usable then.
    pub(super) fn of(group: u32) -> Option<Self> {
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", SCRIPT, "bellwether-watchdog", &group.to_string()]).env_clear().current_dir("/");
        // In a group of its own, it survives a signal to ours.
        shell.process_group(0).stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        shell.spawn().inspect_err(|error| tracing::debug!(%error, "a compiler runs without a watchdog")).ok().map(Self)
    }
}

impl Drop for Watchdog {
    fn drop(&mut self) {
        // These fail only if the shell is gone already.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
