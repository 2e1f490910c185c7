//! A local copy of a stream's recent records, for republishing if the server loses its data.

use bellwether_search::corpus::{exchange::Record, store::Kind};
use std::collections::VecDeque;

/// The size limit per record kind, in bytes. Heuristic.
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
