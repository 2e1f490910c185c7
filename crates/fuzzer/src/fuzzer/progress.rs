//! [`Progress`] counts a fuzzer's transactions, and those that got it further.

#[derive(Debug, Default)]
pub(super) struct Progress {
    /// Transactions since the fuzzer was created; the clock for waiting objectives.
    pub(super) clock: u64,
    /// Transactions since new code was last reached.
    pub(super) stale: u64,
    /// The transactions that have reached new code.
    pub(super) discoveries: u64,
}

impl Progress {
    pub(super) fn count_call(&mut self, covers_more: bool) {
        self.discoveries += u64::from(covers_more);
        self.stale = if covers_more { 0 } else { self.stale + 1 };
    }
}
