//! The options that choose a fork, for each command that runs tests.

use bellwether_source::project::{Config, ForkSettings, Project};

#[derive(Clone, clap::Args)]
pub(crate) struct ForkArguments {
    /// Start tests and harnesses on a fork: a node's URL, an alias of `[rpc_endpoints]`, or an anvil state file
    #[arg(long, value_name = "URL", requires = "trust", help_heading = "Forks")]
    fork_url: Option<String>,
    /// Fork this block in place of the latest
    #[arg(long, value_name = "BLOCK", help_heading = "Forks")]
    fork_block_number: Option<u64>,
}

impl ForkArguments {
    pub(crate) fn configure(&self, project: &mut Project) {
        project.configure(Config { fork: self.settings(), ..Config::default() });
    }

    pub(crate) fn has_url(&self) -> bool {
        self.fork_url.is_some()
    }

    fn settings(&self) -> ForkSettings {
        ForkSettings::new(self.fork_url.as_deref(), self.fork_block_number)
    }
}

/// Omits the URL, which may contain an API key.
impl std::fmt::Debug for ForkArguments {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.settings().fmt(f)
    }
}
