//! Checks upgrades that projects have shipped, and slips that are planted in them: `cargo bench --bench upgrades -- FOLDER`.
//!
//! ```text
//! NAME/                 a git repository: the old version in HEAD, the new one in the working tree
//! NAME.slips/KIND/      slip.patch, fix.patch (on top of it), and slip.json with {"upgrades_core": whether that reports it}
//! ```

#![allow(clippy::disallowed_macros, reason = "a benchmark's output is not the protocol")]

mod subject;

use anyhow::{Context, Result};
use clap::Parser;
use serde_json::Value;
use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
};
use subject::{Reported, Subject};

#[derive(Parser)]
struct Arguments {
    /// A folder of upgrades. It is only read.
    folder: PathBuf,
    /// Runs only the upgrades whose names start with one of these.
    #[arg(long, value_delimiter = ',')]
    only: Vec<String>,
    /// The seconds of fuzzing for each upgrade and slip, on one thread.
    #[arg(long, default_value_t = 30)]
    seconds: u64,
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// A program that takes a project's folder and forge's arguments. With it, the test of each slip is run before and after the fix.
    #[arg(long)]
    forge: Option<PathBuf>,
    /// The executable to measure [default: the one of this build]
    #[arg(long)]
    bellwether: Option<PathBuf>,
    /// Passed by cargo.
    #[arg(long, hide = true)]
    bench: bool,
}

/// The counts for the slips of one kind.
#[derive(Default)]
struct Tally {
    planted: usize,
    reported: usize,
    red: usize,
    red_then_green: usize,
    upgrades_core: usize,
}

fn main() -> Result<()> {
    let arguments = Arguments::parse();
    let (mut tallies, mut upgrades, mut alarmed) = (BTreeMap::<String, Tally>::new(), 0, 0);
    for project in entries(&arguments.folder)?.into_iter().filter(|folder| folder.join(".git").exists()) {
        let name = name_of(&project);
        if !arguments.only.is_empty() && !arguments.only.iter().any(|prefix| name.starts_with(prefix)) {
            continue;
        }
        let subject = Subject::copy(&project, &arguments)?;
        let shipped = subject.fuzz_shipped()?;
        upgrades += 1;
        alarmed += usize::from(shipped.findings.iter().any(Reported::is_about_upgrade));
        println!("{name}: {} errors and warnings", shipped.findings.len());
        shipped.print();

        for slip in entries(&project.with_extension("slips")).unwrap_or_default() {
            let tally = tallies.entry(name_of(&slip)).or_default();
            tally.planted += 1;
            tally.upgrades_core += usize::from(read_json(&slip.join("slip.json"))?["upgrades_core"] == true);
            measure(&subject, &slip, tally).with_context(|| slip.display().to_string())?;
        }
    }
    println!("\n{alarmed} of {upgrades} shipped upgrades have an error or a warning about the upgrade\n");
    println!(
        "| slips | planted | reported | test is red | and green after the fix | upgrades-core |\n|---|---|---|---|---|---|"
    );
    for (kind, Tally { planted, reported, red, red_then_green, upgrades_core }) in tallies {
        println!("| {kind} | {planted} | {reported} | {red} | {red_then_green} | {upgrades_core} |");
    }
    Ok(())
}

/// Plants a slip, and takes it out again.
fn measure(subject: &Subject<'_>, slip: &Path, tally: &mut Tally) -> Result<()> {
    let [planted, fix] = ["slip.patch", "fix.patch"].map(|name| slip.join(name));
    subject.apply(&planted, &[])?;
    let run = subject.fuzz_slip()?;
    let is_reported = !run.findings.is_empty();
    println!("  {} slip: {}", name_of(slip), if is_reported { "reported" } else { "missed" });
    run.print();
    tally.reported += usize::from(is_reported);
    if is_reported && subject.has_forge() {
        let is_red = write_first_test(subject, &run.findings)? && subject.test_passes()? == Some(false);
        subject.apply(&fix, &[])?;
        let is_green = is_red && subject.test_passes()? == Some(true);
        subject.apply(&fix, &["--reverse"])?;
        subject.remove_tests()?;
        println!("    test: red {is_red}, then green {is_green}");
        tally.red += usize::from(is_red);
        tally.red_then_green += usize::from(is_green);
    }
    subject.apply(&planted, &["--reverse"])
}

/// Writes the test of the first finding that can have one, as a user would. Those about the upgrade come first.
fn write_first_test(subject: &Subject<'_>, findings: &[Reported]) -> Result<bool> {
    let mut findings = Vec::from_iter(findings);
    findings.sort_by_key(|finding| !finding.is_about_upgrade());
    for finding in findings {
        if subject.write_test(finding)? {
            return Ok(true);
        }
    }
    Ok(false)
}

fn name_of(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

fn read_json(path: &Path) -> Result<Value> {
    Ok(serde_json::from_slice(&fs::read(path).with_context(|| format!("{} cannot be read", path.display()))?)?)
}

fn entries(folder: &Path) -> Result<Vec<PathBuf>> {
    let entries = fs::read_dir(folder).with_context(|| format!("{} cannot be read", folder.display()))?;
    let mut paths = entries.map(|entry| Ok(entry?.path().canonicalize()?)).collect::<Result<Vec<_>>>()?;
    paths.sort();
    Ok(paths)
}
