//! The released [`Event`].

use crate::{
    compile::{Build, ContractId},
    convert::{IntoReleased, ToEngine},
    finding::Finding,
    harness::Harness,
};
use bellwether_fuzzer as engine;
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

impl IntoReleased for engine::Event {
    type Released = Event;

    fn into_released(self) -> Event {
        match self {
            Self::Found { generation, finding } => Event::Found { generation, finding: finding.into_released() },
            Self::Shrunk { generation, finding } => Event::Shrunk { generation, finding: finding.into_released() },
            Self::Fixed { generation, id } => Event::Fixed { generation, id },
            Self::Undeployable { generation, harness, why } => {
                Event::Undeployable { generation, harness: harness.into_released(), why }
            }
            Self::Worldless { generation, build, contract, why } => {
                Event::Worldless { generation, build, contract, why }
            }
            Self::Oversized { generation, harness, what } => {
                Event::Oversized { generation, harness: harness.into_released(), what }
            }
            Self::Panicked { generation, contract, report } => Event::Panicked { generation, contract, report },
            Self::Quiet { generation } => Event::Quiet { generation },
        }
    }
}

impl ToEngine for Event {
    type Engine = engine::Event;

    fn to_engine(&self) -> Self::Engine {
        match self.clone() {
            Self::Found { generation, finding } => engine::Event::Found { generation, finding: finding.to_engine() },
            Self::Shrunk { generation, finding } => engine::Event::Shrunk { generation, finding: finding.to_engine() },
            Self::Fixed { generation, id } => engine::Event::Fixed { generation, id },
            Self::Undeployable { generation, harness, why } => {
                engine::Event::Undeployable { generation, harness: harness.to_engine(), why }
            }
            Self::Worldless { generation, build, contract, why } => {
                engine::Event::Worldless { generation, build, contract, why }
            }
            Self::Oversized { generation, harness, what } => {
                engine::Event::Oversized { generation, harness: harness.to_engine(), what }
            }
            Self::Panicked { generation, contract, report } => engine::Event::Panicked { generation, contract, report },
            Self::Quiet { generation } => engine::Event::Quiet { generation },
        }
    }
}

/// The receiver of a campaign's events. Called from the threads of the pool: it must not block.
pub type EventSink = Arc<dyn Fn(Event) + Send + Sync>;

impl ToEngine for EventSink {
    type Engine = engine::EventSink;

    fn to_engine(&self) -> Self::Engine {
        let listener = self.clone();
        Arc::new(move |event| listener(event.into_released()))
    }
}
