//! `bellwether doctor`: checks the environment and a project. It queries the versions of programs on PATH and, with
//! `--trust`, requests a block from the project's nodes. It does not compile, fuzz or execute anything from the
//! project.

mod cache;
mod check;
mod compilers;
mod editors;
mod forks;
mod program;
mod project;

use crate::{
    fork_arguments::ForkArguments,
    output::{self, Format},
};
use anyhow::Result;
use bellwether_report::counted;
use check::{Check, State};
use program::Programs;
use serde_json::json;
use std::{io::IsTerminal, path::PathBuf, process::ExitCode};

/// Options of `bellwether doctor`.
#[derive(Debug, clap::Args)]
#[command(after_help = "Exit code: 0 no errors (warnings are allowed), 1 at least one error.")]
pub(crate) struct Arguments {
    /// The project: a folder, or a .sol file
    #[arg(value_name = "PATH", default_value = ".")]
    path: PathBuf,
    /// Check the project as trusted, like `bellwether fuzz --trust`
    #[arg(long)]
    trust: bool,
    #[command(flatten)]
    fork: ForkArguments,
    /// Print the checks in this format
    #[arg(long, value_enum, default_value = "text")]
    format: Format,
}

/// Runs the command.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    let project = project::open(&arguments.path);
    let root = project.as_ref().ok().map(|project| project.root.clone());
    let programs = Programs::outside_of(root.filter(|_| !arguments.trust));
    let mut checks = vec![Check::ok("bellwether", format!("version {}", env!("CARGO_PKG_VERSION")))];
    match project {
        Ok(mut project) => {
            arguments.fork.configure(&mut project);
            let project = project::checks(project, arguments.trust, &mut checks);
            compilers::checks(&project, arguments.trust, &programs, &mut checks);
            cache::checks(&project, &mut checks);
            forks::checks(&project, arguments.trust, &mut checks);
        }
        Err(error) => checks.push(Check::problem("project", error.to_string(), "correct it, or name another folder")),
    }
    editors::checks(&programs, &mut checks);
    let is_well = checks.iter().all(|check| check.state != State::Problem);
    match arguments.format {
        Format::Text => output::verbatim(&text(&checks)),
        Format::Json => {
            let checks: Vec<_> = checks.iter().map(Check::to_json).collect();
            output::verbatim(&serde_json::to_string_pretty(&json!({ "ok": is_well, "checks": checks }))?);
        }
    }
    Ok(if is_well { ExitCode::SUCCESS } else { ExitCode::from(1) })
}

/// The checks as text, followed by the number of problems and warnings.
fn text(checks: &[Check]) -> String {
    let colored = std::io::stdout().is_terminal() && std::env::var_os("NO_COLOR").is_none();
    let mut text: String = checks.iter().map(|check| check.to_text(colored)).collect();
    let count = |state| checks.iter().filter(|check| check.state == state).count() as u64;
    let (problems, warnings) = (count(State::Problem), count(State::Warning));
    text += &match (problems, warnings) {
        (0, 0) => "\nAll is well.".to_owned(),
        _ => format!("\n{}, {}", counted(problems, "problem"), counted(warnings, "warning")),
    };
    text
}
