//! Runs Bellwether on a folder of real projects and prints a row for each: `cargo bench --bench ecosystem -- FOLDER`.
//! It needs no labels. Exits with 1 if a goal is missed. `docs/ecosystem.md` has the method.

#![allow(clippy::disallowed_macros, reason = "a benchmark's output is not the protocol")]

mod believable;
#[path = "../../tests/client/mod.rs"]
mod client;
#[path = "../verdicts/commands.rs"]
mod commands;
#[path = "../verdicts/compare.rs"]
mod compare;
#[allow(dead_code, reason = "shared with another benchmark")]
#[path = "../edit_loop/copy.rs"]
mod copy;
mod editor;
mod forge_coverage;
mod forge_results;
#[path = "../../tests/support/mod.rs"]
mod support;

mod fuzz;
mod lcov;
#[path = "../../tests/metamorphic/mod.rs"]
mod metamorphic;
#[allow(dead_code, reason = "shared with another benchmark")]
#[path = "../edit_loop/process.rs"]
mod process;
mod progress;
mod reach;
mod results;
mod table;
mod verdicts;
mod watch;

use anyhow::{Context, Result, ensure};
use bellwether_source::project::Project;
use clap::{Parser, ValueEnum};
use copy::ProjectCopy;
use results::{Column, Measured, Run};
use serde::{Deserialize, Serialize};
use std::{
    fs,
    panic::{AssertUnwindSafe, catch_unwind},
    path::{Path, PathBuf},
    process::ExitCode,
    time::Duration,
};
use support::forge;

#[derive(Parser)]
struct Arguments {
    /// A folder of trusted projects with their dependencies in place. Without it, prints the run that `--save` names.
    folder: Option<PathBuf>,
    /// Runs only these projects, in this order.
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    only: Vec<String>,
    /// Leaves out these parts.
    #[arg(long, value_name = "PART", value_delimiter = ',')]
    skip: Vec<Part>,
    /// The executable to measure.
    #[arg(long, value_name = "PATH", default_value = env!("CARGO_BIN_EXE_bellwether"))]
    binary: PathBuf,
    /// Seconds of fuzzing per project, and the most CPU seconds for a verdict after a sabotage or an indifferent change.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..))]
    seconds: u64,
    /// Seconds after which one part of one project is stopped.
    #[arg(long, default_value_t = 900)]
    timeout: u64,
    /// CPU seconds per project that forge gets for the test files without stored results, and again for their coverage.
    #[arg(long, default_value_t = 180)]
    forge_seconds: u64,
    /// Leaves out the run of `reach` with the tests deleted.
    #[arg(long)]
    keep_tests: bool,
    /// Sabotages per project.
    #[arg(long, default_value_t = 30)]
    sabotages: usize,
    /// Indifferent changes per project.
    #[arg(long, default_value_t = 10)]
    changes: usize,
    /// The number of rewrites for each project
    #[arg(long, default_value_t = 7)]
    rewrites: usize,
    /// Seeds both fuzzers, and the choice of sabotages and changes.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Keeps the copies, reports, logs and forge's results here.
    #[arg(long, value_name = "DIR", default_value = concat!(env!("CARGO_TARGET_TMPDIR"), "/ecosystem"))]
    work: PathBuf,
    /// Saves the run as JSON. The file keeps the projects and parts that are not run.
    #[arg(long, value_name = "FILE")]
    save: Option<PathBuf>,
    /// Prints what differs from this saved run, in place of the notes.
    #[arg(long, value_name = "FILE")]
    compare: Option<PathBuf>,
    /// Passed by cargo.
    #[arg(long, hide = true)]
    bench: bool,
}

impl Arguments {
    fn timeout(&self) -> Duration {
        Duration::from_secs(self.timeout)
    }
}

/// One measurement of a project, with a table of its own. They run in this order, because tests may write files under forge.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Part {
    /// `bellwether fuzz`.
    Fuzz,
    /// The coverage of the fuzzer against that of the tests.
    Reach,
    /// The language server.
    Editor,
    /// Edits that must change a verdict.
    Sabotage,
    /// Changes that must change no verdict.
    Indifference,
    /// Rewrites of the code that must change no finding.
    Rewrites,
    /// Test verdicts against forge's.
    Forge,
}

impl Part {
    fn columns(self) -> &'static [Column] {
        match self {
            Self::Fuzz => fuzz::COLUMNS,
            Self::Reach => reach::COLUMNS,
            Self::Editor => editor::COLUMNS,
            Self::Sabotage => &believable::SABOTAGE,
            Self::Indifference => &believable::INDIFFERENCE,
            Self::Rewrites => &believable::REWRITES,
            Self::Forge => verdicts::COLUMNS,
        }
    }

    fn measure(self, subject: &Subject, arguments: &Arguments) -> Measured {
        let mut measured = Measured::default();
        let measure = match self {
            Self::Fuzz => fuzz::measure,
            Self::Reach => reach::measure,
            Self::Editor => editor::measure,
            Self::Sabotage => believable::measure_sabotage,
            Self::Indifference => believable::measure_indifference,
            Self::Rewrites => believable::measure_rewrites,
            Self::Forge => verdicts::measure,
        };
        // The editor client panics when the server dies or breaks the protocol.
        if let Err(panic) = catch_unwind(AssertUnwindSafe(|| measure(subject, arguments, &mut measured))) {
            measured.fail("aborted", panic.downcast_ref::<String>().map_or("see the panic above", String::as_str));
        }
        measured
    }
}

/// A copy of one project, and the folder for its reports and logs.
struct Subject {
    name: String,
    copy: ProjectCopy,
    output: PathBuf,
}

impl Subject {
    /// Copies one entry of the folder. A monorepo gives a subject for each of its projects.
    fn all_in(original: &Path, name: &str, work: &Path) -> Vec<Self> {
        let top = ProjectCopy::new(original, work.join("copies").join(name));
        let subject = |name: String, copy| {
            let output = work.join("output").join(&name);
            fs::create_dir_all(&output).unwrap();
            Self { name, copy, output }
        };
        let nested = Project::projects_under(original);
        if nested.is_empty() {
            return vec![subject(name.to_owned(), top)];
        }
        let inner = |root: &PathBuf| {
            let relative = root.strip_prefix(original).unwrap();
            subject(format!("{name}/{}", relative.display()), ProjectCopy::new(root, top.root.join(relative)))
        };
        nested.iter().map(inner).collect()
    }

    /// The report of the last `bellwether fuzz`.
    fn report(&self) -> Option<serde_json::Value> {
        serde_json::from_slice(&fs::read(self.output.join("report.json")).ok()?).ok()
    }
}

fn main() -> Result<ExitCode> {
    let mut arguments = Arguments::parse();
    let earlier = arguments.compare.as_deref().map(Run::read).transpose()?;
    let mut run = arguments.save.as_deref().filter(|file| file.exists()).map_or(Ok(Run::default()), Run::read)?;
    if let Some(folder) = arguments.folder.take() {
        let absolute = |path: &Path| path.canonicalize().with_context(|| path.display().to_string());
        fs::create_dir_all(&arguments.work).context("--work")?;
        (arguments.work, arguments.binary) = (absolute(&arguments.work)?, absolute(&arguments.binary)?);
        measure_all(&absolute(&folder)?, &arguments, &mut run)?;
    }
    ensure!(!run.projects.is_empty(), "no projects: give a folder of projects, or a saved run with --save");
    table::print(&run, earlier.as_ref());
    Ok(ExitCode::from(u8::from(!run.meets_goals())))
}

fn measure_all(folder: &Path, arguments: &Arguments, run: &mut Run) -> Result<()> {
    let entries = fs::read_dir(folder)?.flatten().filter(|entry| entry.path().is_dir());
    let mut names: Vec<String> = entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
    names.sort();
    for name in &arguments.only {
        ensure!(names.contains(name), "--only {name}: no such folder; give one of {}", names.join(", "));
    }
    for name in if arguments.only.is_empty() { &names } else { &arguments.only } {
        for subject in Subject::all_in(&folder.join(name), name, &arguments.work) {
            for part in Part::value_variants().iter().filter(|part| !arguments.skip.contains(part)) {
                let measured = part.measure(&subject, arguments);
                eprintln!("{}: {}", subject.name, table::summary(*part, &measured));
                run.projects.entry(subject.name.clone()).or_default().insert(*part, measured);
                arguments.save.as_deref().map_or(Ok(()), |file| run.write(file))?;
            }
        }
    }
    Ok(())
}
