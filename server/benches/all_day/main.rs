//! The server's memory over an hour of saves, and its CPU use after the last one, on Linux:
//! `cargo bench --bench all_day -- FOLDER`. Prints each sample as it is taken. The folder itself is not changed.

mod branches;
#[path = "../../tests/client/mod.rs"]
mod client;
mod disruptions;
mod edits;
#[allow(dead_code, reason = "shared with another benchmark")]
#[path = "../edit_loop/process.rs"]
mod process;
mod samples;
#[allow(dead_code, reason = "shared with another benchmark")]
#[path = "../edit_loop/sites.rs"]
mod sites;
#[path = "../../tests/support/mod.rs"]
mod support;

use bellwether_source::compile::{default_cache, project_folder};
use clap::{Parser, value_parser};
use client::Client;
use disruptions::Disruptions;
use edits::{Edits, ROUND};
use samples::Samples;
use serde_json::{Value, json};
use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

/// The time over which the final CPU use is averaged.
const CPU_WINDOW: Duration = Duration::from_secs(30);

#[derive(Parser)]
struct Arguments {
    /// A project with its dependencies in place, and without tests that fork or use FFI.
    folder: PathBuf,
    #[arg(long, default_value_t = 200, value_parser = value_parser!(u32).range(4..))]
    saves: u32,
    /// Seconds between two saves.
    #[arg(long, default_value_t = 18, value_parser = value_parser!(u64).range(1..))]
    interval: u64,
    /// Seconds from the last save until CPU use is measured.
    #[arg(long, default_value_t = 300)]
    rest: u64,
    /// Kills the compilers and switches the git branch once in ten saves, and checks that a finding is kept.
    #[arg(long)]
    disrupt: bool,
    /// Chooses the edits, and seeds the server.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    #[arg(long, default_value = env!("CARGO_BIN_EXE_bellwether"))]
    executable: PathBuf,
    /// Where the folder `all_day` is created, with the edited copy and the server's log.
    #[arg(long, default_value = env!("CARGO_TARGET_TMPDIR"))]
    work: PathBuf,
    /// Passed by cargo.
    #[arg(long, hide = true)]
    bench: bool,
}

fn main() {
    let Arguments { folder, saves, interval, rest, disrupt, seed, executable, work, .. } = Arguments::parse();
    let folder = folder.canonicalize().unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    let work = std::path::absolute(work).unwrap().join("all_day").join(folder.file_name().unwrap());
    let root = work.join("project");
    fresh_copy(&folder, &root);
    let mut disruptions = disrupt.then(|| Disruptions::prepare(&root, seed));
    let mut edits = Edits::of(&root, seed);

    let options = json!({ "workers": 1, "seed": seed });
    let mut client = Client::start_command(Command::new(executable)).initialized(&root, options);
    wait_for_compilers(&mut client);
    let mut open = BTreeSet::new();
    if let Some(disruptions) = &disruptions {
        disruptions.start(&mut client, &mut open);
    }

    let mut samples = Samples::start();
    let interval = Duration::from_secs(interval);
    let mut now = Duration::ZERO;
    for number in 0..saves {
        now += interval;
        samples.take_until(now, number, &mut client);
        let (path, text) = edits.save(number);
        if open.insert(path.clone()) {
            client.open(&path);
        }
        client.change(&path, json!([{ "text": text }]));
        client.save(&path, &text);

        let Some(disruptions) = &mut disruptions else { continue };
        disruptions.after_save(number, &client);
        if (number + 1).is_multiple_of(ROUND) {
            samples.take_until(now + interval, number + 1, &mut client);
            disruptions.switch_branch(&mut client, &open);
            now += 2 * interval;
            samples.take_until(now, number + 1, &mut client);
            disruptions.check_finding(&mut client);
        }
    }
    let rested = now + Duration::from_secs(rest);
    samples.take_until(rested + CPU_WINDOW, saves, &mut client);
    samples.print_summary(now, rested);
    if let Some(disruptions) = &disruptions {
        disruptions.print_summary();
    }

    client.request("shutdown", Value::Null);
    fs::write(work.join("server.log"), client.exit_while_fuzzing()).unwrap();
}

/// Copies a project, and deletes the corpus and findings of an earlier run. Its compiled files stay.
fn fresh_copy(original: &Path, root: &Path) {
    let stored = fs::read_dir(project_folder(&default_cache(), root)).into_iter().flatten().flatten();
    let stored = stored.filter(|entry| entry.file_name() != "build").map(|entry| entry.path());
    for folder in stored.chain([root.to_owned()]).filter(|folder| folder.is_dir()) {
        fs::remove_dir_all(folder).unwrap();
    }
    client::project::copy(original, root);
}

fn wait_for_compilers(client: &mut Client) {
    while client.statuses.last().is_none_or(|status| status.to_string().contains("compiling")) {
        std::thread::sleep(Duration::from_secs(1));
        // Fails if the server has died.
        client.request("bellwether/tests", json!({}));
        client.discard_unread();
    }
}
