//! Findings that compare storage layouts: a contract with its earlier versions, and a proxy with its implementations. They need no
//! search. A finding is an error only if running the code shows the effect. `worlds.rs` chooses the upgrades that are fuzzed.
//!
//! This is an inner crate of `bellwether`, with no stable API of its own.

mod base;
mod changes;
mod checks;
mod demonstration;
mod facets;
mod getter_kind;
mod getters;
mod harmless;
mod initializer;
mod insertion;
mod last_upgrade;
mod moved;
mod namespaces;
mod old_slot;
mod proxy;
mod renames;
mod report;
mod sharing;
mod stranded;
mod table;
mod versions;
mod worlds;

pub use base::Base;
pub use changes::{LAST_COMMIT, upgrade_findings};
pub use checks::LayoutChecks;
pub use getter_kind::{GetterKind, getter_kind, returned_words};
pub use moved::{ProbeResult, SlotProbe, probes};
