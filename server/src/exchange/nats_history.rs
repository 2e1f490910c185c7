//! The records that a machine knows to be in a stream, so that it can publish them again if the server loses its store.

use bellwether::corpus::{exchange::Record, store::Kind};
use std::collections::VecDeque;

/// The bytes that are kept of each kind. Heuristic.
const MAX_BYTES: usize = 16 << 20;

/// The latest records. Sequences never displace findings.
#[derive(Debug, Default)]
pub(super) struct History {
    findings: Latest,
    sequences: Latest,
}

#[derive(Debug, Default)]
struct Latest {
    records: VecDeque<Record>,
    bytes: usize,
}

impl History {
    pub(super) fn add(&mut self, record: Record) {
        let latest = if record.kind == Kind::Finding { &mut self.findings } else { &mut self.sequences };
        latest.bytes += record.text.len();
        latest.records.push_back(record);
        while latest.bytes > MAX_BYTES
            && let Some(oldest) = latest.records.pop_front()
        {
            latest.bytes -= oldest.text.len();
        }
    }

    /// The findings, then the sequences.
    pub(super) fn records(&self) -> impl Iterator<Item = &Record> {
        self.findings.records.iter().chain(&self.sequences.records)
    }
}
