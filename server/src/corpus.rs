//! `bellwether corpus`: syncs, merges, minimises, exports and imports corpora.

mod export;
mod harnesses;
mod import;
mod left_out;
mod minimise;
mod projects;
mod store;

pub(crate) use store::open_store;

use crate::{
    exchange::{Address, Copied, copy, sync},
    output,
};
use anyhow::{Result, bail};
use bellwether_report::counted;
use clap::Subcommand;
use std::process::ExitCode;

/// Commands about corpora.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Copy missing records in both directions
    Sync {
        /// A folder, s3://BUCKET/PREFIX (gs://, az://), or nats://HOST:PORT/CAMPAIGN
        #[arg(value_name = "URL")]
        one: Address,
        /// The other location
        #[arg(value_name = "URL")]
        other: Address,
    },
    /// Merge one or more corpora into the last one
    Merge {
        /// The locations; the last one is the destination
        #[arg(value_name = "URL", num_args = 2.., required = true)]
        places: Vec<Address>,
    },
    /// Remove sequences that add no coverage
    Minimise(minimise::Arguments),
    /// Write a corpus folder in the format of forge, Echidna or Medusa
    Export(export::Arguments),
    /// Add a corpus of forge, Echidna or Medusa to a corpus folder
    Import(import::Arguments),
}

/// Runs the command.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    match &arguments.command {
        Command::Sync { one, other } => {
            let (sent, fetched) = sync(one, other)?;
            print_copied(one, other, &sent);
            print_copied(other, one, &fetched);
        }
        Command::Merge { places } => {
            let Some((into, from)) = places.split_last() else { bail!("no locations; give two or more") };
            for from in from {
                print_copied(from, into, &copy(from, into)?);
            }
        }
        Command::Minimise(arguments) => minimise::run(arguments)?,
        Command::Export(arguments) => export::run(arguments)?,
        Command::Import(arguments) => import::run(arguments)?,
    }
    Ok(ExitCode::SUCCESS)
}

fn print_copied(from: &Address, into: &Address, copied: &Copied) {
    let Copied { read, new, .. } = copied;
    output::line(&format!("{from}: {}, {new} of them new in {into}", counted(*read, "record")));
    left_out::warn(from, copied);
}
