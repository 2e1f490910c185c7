//! The results of sending records and of listing a store.

use super::record_name::RecordName;
use bellwether_search::corpus::exchange::Record;

/// The result of sending records.
#[derive(Debug, Default)]
pub(super) struct Sent {
    /// The number of delivered records.
    pub(super) count: u64,
    /// The number of delivered records that the store already had.
    pub(super) known_there: u64,
    /// The undelivered records.
    pub(super) failed: Vec<Record>,
    /// The first error.
    pub(super) why: Option<String>,
}

impl Sent {
    pub(super) fn count(&mut self, was_there: bool) {
        self.count += 1;
        self.known_there += u64::from(was_there);
    }

    pub(super) fn fail(&mut self, record: Record, why: String) {
        self.failed.push(record);
        self.why.get_or_insert(why);
    }
}

/// The contents of a store.
#[derive(Debug, Default)]
pub(super) struct Stored {
    /// The number of sequences.
    pub(super) entries: u64,
    /// The finding records. Each update of a finding adds a record.
    pub(super) findings: Vec<RecordName>,
}
