//! A [`SharedFinding`] is the part of a finding's record that is needed to list it.

use bellwether_search::corpus::exchange::Record;
use serde::Deserialize;

/// A finding that a machine shared. It has not been verified.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Default, Deserialize)]
#[serde(default)]
pub(crate) struct SharedFinding {
    /// The source location of the failure.
    pub(crate) file: String,
    pub(crate) line: u64,
    pub(crate) oracle: String,
    /// The contract that was fuzzed.
    pub(crate) contract: String,
    /// The finding's id, which is the same on all machines.
    pub(crate) id: String,
}

impl SharedFinding {
    /// Parses a record; `None` if it is not a finding.
    pub(super) fn read(record: &Record) -> Option<Self> {
        serde_json::from_str(&record.text).ok().filter(|finding: &Self| !finding.id.is_empty())
    }
}
