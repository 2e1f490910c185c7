//! The results of sending records and of listing a store.

use super::record_name::RecordName;
use bellwether::corpus::exchange::Record;

/// The result of sending records.
#[derive(Debug, Default)]
pub(super) struct Sent {
    /// How many arrived.
    pub(super) count: u64,
    /// How many of those were duplicates.
    pub(super) known_there: u64,
    /// Those that did not arrive.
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
    /// The finding records. A finding has one for each time it was updated.
    pub(super) findings: Vec<RecordName>,
}
