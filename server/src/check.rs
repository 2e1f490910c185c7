//! `bellwether check`: judges the working tree or the index against a git revision, and fails for what the edits have broken.
//! It needs no options, and ends by itself.

mod affected;
mod arguments;
mod breakage;
mod compile;
mod edits;
mod facts;
mod finished;
mod hook;
mod project;
mod revisions;
mod search;
mod subject;
mod unseen;
mod untested;

pub(crate) use arguments::Arguments;

use crate::{
    output::{self, Format},
    reported_changes::ReportedChanges,
};
use anyhow::Result;
use clap::{Args, Command, FromArgMatches};
use std::{ffi::OsStr, path::Path, process::ExitCode};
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
        () if result.is_incomplete() => 2,
        () if result.report.nothing_ran() && !result.has_edits => 2,
        () => 0,
    }))
}

/// The changes that `bellwether check FILE` would print.
pub(crate) fn changes_in(file: &Path) -> Result<ReportedChanges> {
    let words = [OsStr::new("check"), OsStr::new("--"), file.as_os_str()];
    let matches = Arguments::augment_args(Command::new("check")).try_get_matches_from(words)?;
    let arguments = Arguments::from_arg_matches(&matches)?;
    let subjects = Subject::all(&arguments)?;
    let result = project::check_all(&arguments, &subjects)?;
    Ok(subjects.first().map(|subject| ReportedChanges::of_check(&result, &subject.name)).unwrap_or_default())
}
