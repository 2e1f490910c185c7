//! The engine of Bellwether: a fuzzer for Solidity that knows no editor.
//!
//! Load a [`Project`](project::Project), compile it with a [`Compiler`](compile::Compiler), and give the build to a
//! [`Campaign`](fuzz::Campaign). The campaign sends [`Event`](fuzz::Event)s until it is stopped, and takes a new build after each
//! edit. Each [`Finding`](finding::Finding) has been replayed from a fresh deployment.
//!
//! This crate is the stable API. It re-exports or adapts the inner crates, which `ARCHITECTURE.md` maps.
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

pub mod code;
mod compat;
pub mod compile;
mod convert;
pub mod corpus;
pub mod diff;
pub mod evm;
pub mod finding;
pub mod fuzz;
pub mod harness;
pub mod input;
pub mod lookahead;
pub mod oracle;
pub mod project;
pub mod report;
pub mod solve;
pub mod tuning;
pub mod world;

pub use compat::{archive, subject};
