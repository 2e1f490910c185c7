//! The engine of Bellwether: a fuzzer for Solidity that knows no editor.
//!
//! Load a [`Project`](project::Project), compile it with a [`Compiler`](compile::Compiler), and give the build to a
//! [`Campaign`](fuzz::Campaign). The campaign sends [`Event`](fuzz::Event)s until it is stopped, and takes a new build after each
//! edit. Each [`Finding`](finding::Finding) has been replayed from a fresh deployment.
//!
//! This crate is the stable API. It re-exports names of the inner crates, which `ARCHITECTURE.md` maps.
//!
//! ```
//! use bellwether::{
//!     compile::{Compiler, default_cache},
//!     fuzz::{Campaign, Event, Options},
//!     project::Project,
//! };
//! use std::{path::Path, sync::{Arc, mpsc}};
//!
//! let project = Project::load(&Path::new("fixtures/vault").canonicalize()?)?;
//! let trusted = true;
//! let build = Arc::new(Compiler::new(&default_cache(), &project.root, trusted).build(&project));
//!
//! let options = Options { workers: 1, seed: 1, executions: Some(10_000), until_quiet: true, ..Options::default() };
//! let (sender, events) = mpsc::channel();
//! let campaign = Campaign::start(options, Arc::new(move |event| drop(sender.send(event))))?;
//! campaign.rebase(&build, &project.config, 1);
//! while !matches!(events.recv()?, Event::Quiet { .. }) {}
//!
//! let findings = campaign.findings();
//! assert!(findings.iter().any(|finding| finding.contract == "Vault" && finding.violation.oracle == "assertion"));
//! campaign.stop();
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

pub mod compile;
pub mod project;

/// The analysed bytecode of a build, which a [`Harness`](harness::Harness) needs.
pub mod code {
    pub use bellwether_evm::code::Programs;
}

/// Failures that were replayed from a fresh deployment.
pub mod finding {
    pub use bellwether_finding::Finding;
}

/// A [`Campaign`](fuzz::Campaign) fuzzes a project across its builds. A [`Fuzzer`](fuzz::Fuzzer) is one worker's part of the
/// [`Session`](fuzz::Session) of one contract.
pub mod fuzz {
    pub use bellwether_campaign::Campaign;
    pub use bellwether_fuzzer::{Event, EventSink, Fuzzer, Options, Session};
}

/// A contract and its world, ready to run.
pub mod harness {
    pub use bellwether_world::harness::Harness;
}

/// Calls and sequences of calls, and their generation.
pub mod input {
    pub use bellwether_world::input::{Callback, CallbackAction, Generator, Sequence, Transaction};
}

/// A contract with its deployed dependencies and accounts.
pub mod world {
    pub use bellwether_world::world::World;
}
