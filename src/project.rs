//! A project's layout and settings, and the configuration of its other tools.
//!
//! ```
//! use bellwether::project::{Config, Level, Project};
//!
//! let mut project = Project::load(&std::path::Path::new("fixtures/vault").canonicalize()?)?;
//! project.configure(Config { oracles: [("overflow".to_owned(), Level::Off)].into(), ..Config::default() });
//! assert!(project.config.looks_for("assertion") && !project.config.looks_for("overflow"));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

pub use bellwether_source::project::{Config, Level, Project, ProjectError};
