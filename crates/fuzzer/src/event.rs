//! An [`Event`] is a message that a campaign sends while it runs.

use bellwether_finding::Finding;
use bellwether_source::compile::{Build, ContractId};
use bellwether_world::harness::Harness;
use std::sync::Arc;

/// A message from a running campaign. Each event carries a build generation; events of older generations are stale.
#[derive(Debug, Clone)]
pub enum Event {
    /// A finding was confirmed, or still holds on this build. It may not be shrunk yet.
    Found {
        /// The generation of the build.
        generation: u64,
        /// The finding.
        finding: Arc<Finding>,
    },
    /// A finding that was reported before now has its shrunk sequence. Its id is the same.
    Shrunk {
        /// The generation of the build.
        generation: u64,
        /// The finding.
        finding: Arc<Finding>,
    },
    /// A finding of the last build no longer fails.
    Fixed {
        /// The generation of the build.
        generation: u64,
        /// The finding's id.
        id: String,
    },
    /// A contract cannot be deployed.
    Undeployable {
        /// The generation of the build.
        generation: u64,
        /// The contract's harness.
        harness: Arc<Harness>,
        /// The reason, for display.
        why: String,
    },
    /// A contract cannot be fuzzed because it has no world: a linked library cannot be deployed, or the configured
    /// world cannot be built.
    Worldless {
        /// The generation of the build.
        generation: u64,
        /// The build.
        build: Arc<Build>,
        /// The contract in that build.
        contract: ContractId,
        /// The reason, for display.
        why: String,
    },
    /// A contract is fuzzed, but is larger than a chain accepts.
    Oversized {
        /// The generation of the build.
        generation: u64,
        /// The contract's harness.
        harness: Arc<Harness>,
        /// The code that is too large, with its size.
        what: String,
    },
    /// A fuzzer panicked and was replaced. This is a bug in Bellwether.
    Panicked {
        /// The generation of the build.
        generation: u64,
        /// The name of the contract that was fuzzed.
        contract: String,
        /// The data to reproduce the panic: its message, the seed and the calls.
        report: String,
    },
    /// All sessions are quiet or the budget is spent, and all findings are shrunk: the workers are idle.
    Quiet {
        /// The generation of the build.
        generation: u64,
    },
}

/// The receiver of a campaign's events. Called from the threads of the pool: it must not block.
pub type EventSink = Arc<dyn Fn(Event) + Send + Sync>;
