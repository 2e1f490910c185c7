//! `bellwether check`: judges the working tree or the index against a git revision, and fails for what the edits have broken.
//! It needs no options, and ends by itself.

mod affected;
mod arguments;
mod breakage;
mod compile;
mod edits;
mod finished;
mod hook;
mod project;
mod revisions;
mod search;
mod subject;
mod unseen;

pub(crate) use arguments::Arguments;

use crate::output::{self, Format};
use anyhow::Result;
use std::process::ExitCode;
use subject::Subject;

/// Runs the command.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    if arguments.hook {
        return Ok(hook::run(arguments));
    }
    let subjects = Subject::all(arguments)?;
    let result = project::check_all(arguments, &subjects)?;
    match arguments.format {
        Format::Text => output::verbatim(result.to_text(output::has_colors()).trim_matches('\n')),
        Format::Json => output::verbatim(&format!("{:#}", result.to_json())),
    }
    Ok(ExitCode::from(match () {
        () if result.report.interrupted => 130,
        () if result.has_failed() => 1,
        () if result.report.nothing_ran() && !result.has_edits => 2,
        () => 0,
    }))
}
