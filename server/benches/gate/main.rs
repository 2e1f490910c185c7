//! Compares the verdicts of `bellwether check` with forge's on seeded edits: `cargo bench --bench gate -- PROJECT --solc VERSION`.
//! `BENCHMARKS.md` has the method.

#![allow(clippy::disallowed_macros, reason = "a benchmark's output is not the protocol")]

mod edits;
#[path = "../../tests/support/mod.rs"]
mod support;
mod trial;

use clap::Parser;
use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};
use support::{forge, shared_solc};
use trial::Trial;

/// forge's outputs, which each edit starts from.
const OUTPUTS: [&str; 2] = ["out", "cache"];

#[derive(Parser)]
struct Arguments {
    /// A trusted Foundry project whose tests pass, with its libraries and without `.git`. It is only read.
    project: PathBuf,
    #[arg(long, default_value_t = 40)]
    edits: usize,
    /// Runs only the edits with these numbers.
    #[arg(long, value_delimiter = ',')]
    only: Vec<usize>,
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// The project's version of solc.
    #[arg(long)]
    solc: String,
    /// The executable to measure.
    #[arg(long, default_value = env!("CARGO_BIN_EXE_bellwether"))]
    binary: PathBuf,
    /// Holds the copy of the project, and the output of each edit.
    #[arg(long, default_value = concat!(env!("CARGO_TARGET_TMPDIR"), "/gate"))]
    work: PathBuf,
    /// Passed by cargo.
    #[arg(long, hide = true)]
    bench: bool,
}

fn main() {
    let arguments = Arguments::parse();
    let work = arguments.work.join(arguments.project.file_name().unwrap());
    let root = work.join("project");
    let command = |program: &Path| {
        let mut command = Command::new(program);
        // Loading solc from npm takes longer than most builds, so both tools use one that stays loaded.
        command.current_dir(&root).envs(shared_solc::environment());
        command
    };
    let forge = || {
        let mut forge = command(&forge::forge());
        forge.env("FOUNDRY_SOLC", forge::solc_executable(&arguments.solc)).env("FOUNDRY_OFFLINE", "true");
        forge
    };
    fs::create_dir_all(&work).unwrap();
    replace_folder(&arguments.project, &root);
    let edits = edits::draw(&root, arguments.seed, arguments.edits);
    // Without a commit, the check compiles everything.
    command(&arguments.binary).args(["check", "--trust", "--seconds", "1"]).output().unwrap();
    for step in ["init", "add --all", "-c user.name=Benchmark -c user.email=benchmark@example.org commit -m Base"] {
        succeed(command(Path::new("git")).args(step.split(' ')));
    }
    succeed(forge().arg("build"));
    succeed(forge().args(["test", "--fuzz-seed", "1"]));
    OUTPUTS.iter().for_each(|name| replace_folder(&root.join(name), &work.join(name)));

    let mut ratios = Vec::new();
    let mut breaches = 0;
    for (number, edit) in edits.iter().enumerate() {
        if !arguments.only.is_empty() && !arguments.only.contains(&number) {
            continue;
        }
        let trial = Trial::run(edit, command(&arguments.binary).args(["check", "--trust"]), forge);
        OUTPUTS.iter().for_each(|name| replace_folder(&work.join(name), &root.join(name)));
        fs::write(work.join(format!("{number}.txt")), trial.outputs()).unwrap();
        let [ours, theirs] =
            [&trial.check, &trial.forge].map(|it| if it.status.success() { "passes" } else { "fails" });
        let file = edit.file.file_name().unwrap().display();
        let breach = trial.breach(edit).unwrap_or_default();
        println!(
            "{number} | {:?} | {file} | {} | forge {theirs} | check {ours} | {:.2} | {breach}",
            edit.kind, edit.name, trial.time_ratio
        );
        ratios.push(trial.time_ratio);
        breaches += usize::from(!breach.is_empty());
    }
    assert!(!ratios.is_empty(), "--only matches no edit; their numbers are below {}", edits.len());
    ratios.sort_by(f64::total_cmp);
    println!("{breaches} breaches in {} edits; median time {:.2} of forge's", ratios.len(), ratios[ratios.len() / 2]);
}

fn replace_folder(from: &Path, to: &Path) {
    if to.exists() {
        fs::remove_dir_all(to).unwrap();
    }
    succeed(Command::new("cp").arg("-pR").arg(from).arg(to));
}

fn succeed(command: &mut Command) {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{command:?}: {output:?}");
}
