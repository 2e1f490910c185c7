//! `bellwether`: the language server and the command line. Everything but `main` is in this library, so that its
//! parsers can be tested and fuzzed on their own.

mod accept;
mod baseline;
mod check;
mod completions;
mod corpus;
mod dap;
mod deadline;
mod diff;
mod doctor;
mod exchange;
mod explain;
mod exploration;
mod fleet;
mod fork_arguments;
mod fuzz;
mod lsp;
mod mutate;
mod output;
mod record;
mod replay;
mod reported_changes;
mod reported_findings;
mod repository;
mod roots;
mod run_setup;
mod search_arguments;
mod seed;
mod suggest;
mod trust;
mod write_test;
mod written_tests;

pub use lsp::wire::{Frame, Frames};

use anyhow::{Result, anyhow};
use bellwether_fork::panics::{InternalError, contain};
use clap::{CommandFactory, Parser, Subcommand};
use std::process::ExitCode;

/// Fuzzes Solidity while it is being written.
#[derive(Debug, Parser)]
#[command(name = "bellwether", version = env!("BELLWETHER_LONG_VERSION"), about, propagate_version = true)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run the language server on standard input and output
    Lsp(lsp::Arguments),
    /// Run the debug adapter on standard input and output
    Dap(dap::Arguments),
    /// Check that your edits since the last commit break nothing
    Check(check::Arguments),
    /// Mark a change that fails the check as intended
    Accept(accept::Arguments),
    /// Fuzz a project, or a single file
    Fuzz(Box<fuzz::Arguments>),
    /// Show how a project behaves differently from a git revision
    Diff(diff::Arguments),
    /// Show which changes of the code the tests miss, and write tests that notice them
    Mutate(mutate::Arguments),
    /// Show what a function does: who can call it, its limits, and what it moves and sets
    Explain(explain::Arguments),
    /// Suggest annotations that hold
    Suggest(suggest::Arguments),
    /// Record the transactions of a Hardhat project's tests or deployment, to fuzz from them
    Record(record::Arguments),
    /// Merge, minimise, import and export corpora
    Corpus(corpus::Arguments),
    /// Inspect a distributed fuzzing run
    Fleet(fleet::Arguments),
    /// Run a saved finding again: exit code 0 if it still fails as reported, 1 if it no longer does
    Replay(replay::Arguments),
    /// Write the regression test of a saved finding
    Test(write_test::Arguments),
    /// Check settings, compilers, cache and editors, and suggest fixes
    Doctor(doctor::Arguments),
    /// Print completions for a shell
    Completions(completions::Arguments),
}

/// Parses the command line and runs the subcommand.
pub fn run() -> ExitCode {
    let command = Cli::parse().command;
    output::mask_panics();
    if matches!(command, Command::Check(_) | Command::Fuzz(_) | Command::Test(_)) {
        log_if_asked();
    }
    // The work on a contract contains its own panics. This one belongs to none.
    let result = contain(|| run_command(command))
        .unwrap_or_else(|panic| Err(anyhow!("internal error: {panic}; {}", InternalError::REMEDY)));
    result.unwrap_or_else(|error| {
        output::error(&error);
        ExitCode::from(2)
    })
}

fn run_command(command: Command) -> Result<ExitCode> {
    match command {
        Command::Lsp(arguments) => lsp::run(&arguments),
        Command::Dap(arguments) => dap::run(&arguments),
        Command::Check(arguments) => check::run(&arguments),
        Command::Accept(arguments) => accept::run(&arguments),
        Command::Fuzz(arguments) => fuzz::run(&arguments),
        Command::Diff(arguments) => diff::run(&arguments),
        Command::Mutate(arguments) => mutate::run(&arguments),
        Command::Explain(arguments) => explain::run(&arguments),
        Command::Suggest(arguments) => suggest::run(&arguments),
        Command::Record(arguments) => record::run(&arguments),
        Command::Corpus(arguments) => corpus::run(&arguments),
        Command::Fleet(arguments) => fleet::run(&arguments),
        Command::Replay(arguments) => replay::run(&arguments),
        Command::Test(arguments) => write_test::run(&arguments),
        Command::Doctor(arguments) => doctor::run(&arguments),
        Command::Completions(arguments) => completions::run(&arguments, Cli::command()),
    }
}

/// Logs to standard error by the filter in `BELLWETHER_LOG`, with which contributors trace a search.
fn log_if_asked() {
    if let Ok(filter) = tracing_subscriber::EnvFilter::try_from_env("BELLWETHER_LOG") {
        let _ = tracing_subscriber::fmt().with_env_filter(filter).with_writer(|| output::LogOutput).try_init();
    }
}
