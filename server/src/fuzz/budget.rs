//! A [`Budget`] is a run's remaining transactions and time. Each project in turn takes a share.

use std::time::Duration;

/// The remaining transactions and time; `None` is unlimited.
#[derive(Debug, Clone, Copy)]
pub(super) struct Budget {
    pub(super) executions: Option<u64>,
    pub(super) time: Option<Duration>,
}

impl Budget {
    /// The fraction `contracts / all` of the budget.
    pub(super) fn share(&self, contracts: u64, all: u64) -> Self {
        let of = |whole: u64| (u128::from(whole) * u128::from(contracts) / u128::from(all.max(1))) as u64;
        Self {
            executions: self.executions.map(of),
            time: self.time.map(|time| Duration::from_micros(of(time.as_micros() as u64))),
        }
    }

    /// Caps the remaining time.
    pub(super) fn allow(&mut self, time: Duration) {
        self.time = Some(self.time.map_or(time, |left| left.min(time)));
    }

    /// Deducts the transactions and time used.
    pub(super) fn spend(&mut self, executions: u64, time: Duration) {
        self.executions = self.executions.map(|left| left.saturating_sub(executions));
        self.time = self.time.map(|left| left.saturating_sub(time));
    }
}
