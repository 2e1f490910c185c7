//! The options of `bellwether check`.

use crate::{output::Format, search_arguments::SearchArguments};
use std::path::PathBuf;

/// Options of `bellwether check`.
#[derive(Debug, clap::Args)]
#[command(
    after_help = "Exit code: 0 the edits broke nothing that was checked, 1 they did, 2 could not run or check them, 130 interrupted.",
    mut_arg("seed", |seed| seed.help("Make all random choices from this seed [default: a hash of the edits, printed]"))
)]
pub(crate) struct Arguments {
    /// Folders, or the files whose edits count. A folder that holds several projects means all of them
    #[arg(default_value = ".", value_name = "PATH")]
    pub(super) paths: Vec<PathBuf>,
    /// The git revision to compare with [default: the `diff.base` setting, or HEAD]
    #[arg(long, value_name = "REV")]
    pub(super) base: Option<String>,
    /// Check what git would commit, and not the working tree
    #[arg(long)]
    pub(super) staged: bool,
    /// Read the event of a coding agent's hook from standard input, check its repository, and answer in JSON
    #[arg(long, conflicts_with = "format")]
    pub(super) hook: bool,
    /// Search for this many seconds [default: a fixed amount of work, in at most two minutes]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub(super) seconds: Option<u64>,
    /// Also exit with 1 if something was not checked
    #[arg(long)]
    pub(super) strict: bool,
    #[command(flatten)]
    pub(super) search: SearchArguments,
    /// Write the result in this format
    #[arg(long, value_enum, default_value = "text")]
    pub(super) format: Format,
    /// Show traces, information, each contract, and all that was not checked
    #[arg(short, long, visible_alias = "trace", action = clap::ArgAction::Count)]
    pub(super) verbose: u8,
}
