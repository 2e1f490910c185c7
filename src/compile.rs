//! Compiler selection, builds and their cache.
//!
//! ```
//! use bellwether::{compile::{Compiler, default_cache}, project::Project};
//!
//! let project = Project::load(&std::path::Path::new("fixtures/vault").canonicalize()?)?;
//! let build = Compiler::new(&default_cache(), &project.root, false).build(&project);
//! assert!(!build.has_errors());
//!
//! let vault = build.find_contract("src/Vault.sol", "Vault").ok_or("no such contract")?;
//! assert!(build.contract(vault).abi.function("deposit").is_some());
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

pub use bellwether_source::compile::{Build, Compiler, Contract, ContractId, Diagnostic, Severity, default_cache};
