//! The options that `check`, `diff`, `suggest` and `mutate` share.

use crate::{fork_arguments::ForkArguments, seed::random_seed, trust};
use anyhow::{Result, bail};
use bellwether_source::{
    compile::Build,
    project::{Config, Project},
};
use std::{path::Path, thread::available_parallelism};

#[derive(Debug, clap::Args)]
pub(crate) struct SearchArguments {
    /// Only these contracts
    #[arg(long, value_name = "NAME|FILE.sol:NAME")]
    pub(crate) contract: Vec<String>,
    /// Use this many threads [default: all cores]
    #[arg(long, value_name = "N")]
    workers: Option<usize>,
    /// Make all random choices from this seed [default: random, printed]
    #[arg(long, value_name = "N")]
    pub(crate) seed: Option<u64>,
    /// Compile with this compiler: an executable or a version
    #[arg(long, value_name = "PATH|VERSION")]
    pub(crate) solc: Option<String>,
    /// Trust the project: allow its own compiler, cache and artifacts, and its tests' forks, files and environment variables
    #[arg(long)]
    pub(crate) trust: bool,
    #[command(flatten)]
    pub(crate) fork: ForkArguments,
}

impl SearchArguments {
    /// Opens the project of a file or folder, with these options.
    pub(crate) fn open(&self, path: &Path) -> Result<Project> {
        let mut project = trust::open(path, self.trust)?;
        self.fork.configure(&mut project);
        project.configure(Config { solc: self.solc.clone(), ..Config::default() });
        Ok(project)
    }

    pub(crate) fn workers(&self) -> usize {
        self.workers.unwrap_or_else(|| available_parallelism().map_or(1, usize::from))
    }

    /// Whether `--contract` is absent, or names a contract of a file that is relative to its project.
    pub(crate) fn selects(&self, file: &str, contract: &str) -> bool {
        self.contract.is_empty() || self.contract.iter().any(|wanted| names(wanted, file, contract))
    }

    /// Checks that each `--contract` names one. A file that does not compile may have it.
    pub(crate) fn check_contracts(&self, build: &Build) -> Result<()> {
        let exists = |wanted: &&String| {
            build.contract_ids().map(|id| build.shown_name(id)).any(|(file, name)| names(wanted, file, name))
        };
        match self.contract.iter().find(|wanted| !exists(wanted)).filter(|_| build.failed.is_empty()) {
            Some(wanted) => bail!("--contract {wanted}: no contract has this name; check the spelling and `exclude`"),
            None => Ok(()),
        }
    }

    pub(crate) fn seed_or_random(&self) -> u64 {
        self.seed.unwrap_or_else(random_seed)
    }
}

fn names(wanted: &str, file: &str, contract: &str) -> bool {
    match wanted.rsplit_once(':') {
        Some((path, name)) => (name == "*" || name == contract) && Path::new(file).ends_with(path),
        None => wanted == contract,
    }
}
