//! Polling for conditions that send no event: other processes, their threads and their files.

use std::{
    fmt::Display,
    time::{Duration, Instant},
};

/// A timeout that only a hang reaches, even on a busy machine.
const PATIENCE: Duration = Duration::from_secs(240);

/// The polling interval: short, but long enough to leave the CPU to the awaited work.
const PAUSE: Duration = Duration::from_millis(5);

/// Polls until `look` returns a value.
#[track_caller]
pub fn poll<T>(what: impl Display, mut look: impl FnMut() -> Option<T>) -> T {
    let deadline = Instant::now() + PATIENCE;
    loop {
        if let Some(found) = look() {
            return found;
        }
        assert!(Instant::now() < deadline, "waited in vain for {what}");
        std::thread::sleep(PAUSE);
    }
}

/// Polls until the condition holds.
#[track_caller]
pub fn poll_until(what: impl Display, mut is_so: impl FnMut() -> bool) {
    poll(what, || is_so().then_some(()));
}
