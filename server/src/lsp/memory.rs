//! [`MemoryWatch`] keeps the server within the `memory` setting. It measures the process, has cold sessions put away, and the pool
//! gives the corpora what is left.

use bellwether_campaign::{MemoryUse, Pool};
use std::time::{Duration, Instant};

/// The least time between two measurements. Heuristic.
const INTERVAL: Duration = Duration::from_secs(2);

/// Makes the allocator return free pages to the system at once. By default it keeps them for four seconds, so that the pages of a
/// save's compilation and of the last build add up.
pub(super) fn return_free_pages_at_once() {
    mimalloc::option_set(mimalloc::sys::mi_option_purge_delay, 0);
}

#[derive(Debug, Default)]
pub(super) struct MemoryWatch {
    measured_at: Option<Instant>,
    was_at_rest: bool,
    is_tight: bool,
    /// The limit that the user was last told is too small.
    refused: Option<u64>,
    warning: Option<String>,
}

impl MemoryWatch {
    /// Measures the process, if that is due, and returns whether memory is tight. A compilation takes more memory for a moment, so
    /// only a server at rest warns.
    pub(super) fn poll(&mut self, pool: &Pool, is_at_rest: bool, now: Instant) -> bool {
        let has_changed = std::mem::replace(&mut self.was_at_rest, is_at_rest) != is_at_rest;
        if !has_changed && self.measured_at.is_some_and(|at| now < at + INTERVAL) {
            return false;
        }
        self.measured_at = Some(now);
        if self.is_tight || has_changed && is_at_rest {
            pool.put_away_cold_sessions();
        }
        let Some(process) = memory_stats::memory_stats() else { return false };
        let used = pool.fit_into_process(process.physical_mem as u64);
        if is_at_rest {
            self.check(used);
        }
        self.is_tight = used.is_tight();
        self.is_tight
    }

    fn check(&mut self, used: MemoryUse) {
        let limit = used.limit >> 20;
        let overhead = used.overhead >> 20;
        if limit > 0 && overhead > limit + limit / 4 && self.refused.replace(limit) != Some(limit) {
            self.warning = Some(format!(
                "the builds and their analyses take {overhead} MiB, but `memory` is {limit}, so the search keeps few states. \
                 Raise `memory` in bellwether.toml, or close other projects"
            ));
        }
    }

    /// The message that `memory` is too small, once for each value.
    pub(super) fn take_warning(&mut self) -> Option<String> {
        self.warning.take()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_limit_below_the_build_is_reported_once() {
        let mut watch = MemoryWatch::default();
        let mut warning = |limit: u64| {
            watch.check(MemoryUse { limit: limit << 20, overhead: 300 << 20 });
            watch.take_warning()
        };
        assert_eq!(warning(256), None);
        assert!(warning(64).unwrap().contains("take 300 MiB, but `memory` is 64"));
        assert_eq!(warning(64), None);
    }
}
