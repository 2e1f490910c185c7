//! `bellwether dap`: a debug adapter on standard input and output. It moves through the trace of a finding or a test, forwards and
//! back, and changes nothing.

mod breakpoints;
mod launch;
mod navigation;
mod session;
mod variables;
mod wire;

use crate::fork_arguments::ForkArguments;
use anyhow::Result;
use bellwether_finding::TracedRun;
use dapts::{Capabilities, InitializeRequestArguments};
use launch::Launched;
use session::{Origin, Session};
use std::{
    io::{self, BufReader},
    process::ExitCode,
};
use wire::Connection;

/// Options of `bellwether dap`.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// Trust the project: allow its own compiler, cache and artifacts, and its tests' forks, files and environment variables
    #[arg(long)]
    trust: bool,
    #[command(flatten)]
    fork: ForkArguments,
}

/// Serves one debugging session.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    let mut connection = Connection::new(BufReader::new(io::stdin()), io::stdout().lock());
    let mut origin = Origin { line: 1, column: 1 };
    while let Some(request) = connection.receive()? {
        match request.command.as_str() {
            "initialize" => {
                let client =
                    serde_json::from_value::<InitializeRequestArguments>(request.arguments.clone()).unwrap_or_default();
                let first = |starts_at_one| u32::from(starts_at_one != Some(false));
                origin = Origin { line: first(client.lines_start_at1), column: first(client.columns_start_at1) };
                connection.respond(&request, Ok(capabilities()))?;
            }
            "launch" => match Launched::of(&request.arguments, arguments.trust, &arguments.fork) {
                Ok(launched) => {
                    connection.respond(&request, Ok(()))?;
                    let run = TracedRun::of(launched.replay(), 0);
                    Session::new(&launched, &run, origin).serve(&mut connection)?;
                    break;
                }
                Err(error) => connection.respond::<()>(&request, Err(format!("{error:#}")))?,
            },
            "disconnect" => {
                connection.respond(&request, Ok(()))?;
                break;
            }
            other => connection.respond::<()>(&request, Err(format!("`{other}` needs a `launch` before it")))?,
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn capabilities() -> Capabilities {
    Capabilities {
        supports_configuration_done_request: Some(true),
        supports_conditional_breakpoints: Some(true),
        supports_evaluate_for_hovers: Some(true),
        supports_step_back: Some(true),
        ..Capabilities::default()
    }
}
