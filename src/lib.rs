//! The engine of Bellwether: a fuzzer for Solidity that knows no editor.
//!
//! Load a [`Project`](project::Project), compile it with a [`Compiler`](compile::Compiler), and give the build to a
//! [`Campaign`](fuzz::Campaign). The campaign sends [`Event`](fuzz::Event)s until it is stopped, and takes a new build after each
//! edit. Each [`Finding`](finding::Finding) has been replayed from a fresh deployment. `ARCHITECTURE.md` maps the modules.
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

mod api;
mod compat;
pub mod corpus;
pub mod diff;
pub mod fuzz;
#[doc(hidden)]
pub mod mutate;
#[doc(hidden)]
pub mod recorder;
pub mod report;
mod search;
#[doc(hidden)]
pub mod suggest;
pub mod tuning;

pub use api::*;
#[doc(hidden)]
pub use bellwether_world::recording;
pub use compat::{archive, subject};
