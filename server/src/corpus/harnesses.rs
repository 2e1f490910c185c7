//! Selects and builds the harnesses for corpus import and export.

use super::{left_out, projects::CorpusProject};
use anyhow::{Result, bail};
use bellwether_evm::code::Programs;
use bellwether_fork::panics::Activity;
use bellwether_fuzzer::Options;
use bellwether_world::harness::Harness;
use std::{path::PathBuf, sync::Arc};

/// The projects and contracts that a corpus belongs to.
#[derive(Debug, clap::Args)]
pub(super) struct Subject {
    /// The project, or a folder of projects [default: the current folder]
    #[arg(value_name = "PATH", default_value = ".", hide_default_value = true)]
    project: PathBuf,
    /// Only these contracts: NAME or path.sol:NAME
    #[arg(long, value_name = "NAME")]
    contract: Vec<String>,
    /// Trust the project: allow its own compiler, cache and artifacts, and its tests' forks, files and environment variables
    #[arg(long)]
    trust: bool,
}

impl Subject {
    /// Compiles the projects and builds their harnesses. Skips projects with no contract to fuzz.
    pub(super) fn harnesses(&self) -> Result<Vec<(CorpusProject, Vec<Harness>)>> {
        let Self { project: given, contract, trust } = self;
        let mut all = Vec::new();
        for project in CorpusProject::all(given, *trust)? {
            let build = project.compile(*trust);
            if let Some(problem) = build.diagnostics.iter().find(|_| build.has_errors()) {
                let message = &problem.message;
                bail!("{}: the project does not compile: {message}; fix that first", project.name);
            }
            let options = Options { contracts: contract.clone(), ..Options::default() };
            let contracts = options.contracts_of(&build);
            if contracts.is_empty() {
                continue;
            }
            let programs = Arc::new(Programs::of(&build));
            let config = &project.project.config;
            let plan = |id| Harness::with_config(build.clone(), programs.clone(), id, config).ok();
            let harness = |id| left_out::on_panic(Activity::Planning, &build.contract(id).name, || plan(id))?;
            let harnesses = contracts.into_iter().filter_map(harness).collect();
            all.push((project, harnesses));
        }
        if all.is_empty() {
            bail!("{}: no contract to fuzz here; check PATH and --contract", given.display());
        }
        Ok(all)
    }
}
