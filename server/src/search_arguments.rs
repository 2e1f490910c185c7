//! The options that `diff`, `suggest` and `mutate` share.

use crate::{fork_arguments::ForkArguments, seed::random_seed};
use std::thread::available_parallelism;

#[derive(Debug, clap::Args)]
pub(crate) struct SearchArguments {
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
    pub(crate) fn workers(&self) -> usize {
        self.workers.unwrap_or_else(|| available_parallelism().map_or(1, usize::from))
    }

    pub(crate) fn seed_or_random(&self) -> u64 {
        self.seed.unwrap_or_else(random_seed)
    }
}
