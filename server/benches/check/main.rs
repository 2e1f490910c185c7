//! Runs `bellwether check` on real commits, and on mistakes that are planted in them: `cargo bench --bench check -- FOLDER`.
//!
//! ```text
//! NAME/                  a git repository, in which each commit after the first is one edit
//! NAME.json              {"test_folders": [...]}
//! NAME.plants/*.patch    mistakes in the last commit
//! NAME.recordings/       the recordings of the last commit, if the tests are in JavaScript
//! ```
//!
//! A project with a list in `projects/` needs only its repository, with the tags `base`, `good/*` and `faulty/*`.

#![allow(clippy::disallowed_macros, reason = "a benchmark's output is not the protocol")]

mod checkout;
mod listed;
mod long_attack;

use anyhow::{Context, Result};
use checkout::{Checkout, Verdict};
use clap::{Parser, ValueEnum};
use serde_json::Value;
use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
};

#[derive(Parser)]
struct Arguments {
    /// A folder of projects. It is only read.
    folder: PathBuf,
    /// Runs only the projects whose names start with one of these.
    #[arg(long, value_delimiter = ',')]
    only: Vec<String>,
    #[arg(long, value_enum, value_delimiter = ',', default_value = "commits,with-tests,without-tests")]
    parts: Vec<Part>,
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Learns the rules of the base again with this many times the work, and prints each reported rule that is then lost.
    #[arg(long, value_name = "FACTOR")]
    attack_rules: Option<u64>,
    /// Passed to the check.
    #[arg(long)]
    workers: Option<usize>,
    /// A program that takes a project's folder and forge's arguments. With it, `forge test` is timed on each project's first mistakes.
    #[arg(long)]
    forge: Option<PathBuf>,
    /// The executable to measure [default: the one of this build]
    #[arg(long)]
    bellwether: Option<PathBuf>,
    /// Passed by cargo.
    #[arg(long, hide = true)]
    bench: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
enum Part {
    /// Each commit against the one before.
    Commits,
    /// Each mistake, in the whole project.
    WithTests,
    /// Each mistake, once the tests are deleted.
    WithoutTests,
    /// Each mistake of the project's list.
    Listed,
    /// Each commit that is tagged as good, or as faulty, against its parent.
    Good,
    Faulty,
}

/// How many mistakes of a project are also given to forge.
const TIMED_WITH_FORGE: usize = 4;

fn main() -> Result<()> {
    let arguments = Arguments::parse();
    println!(
        "| project | part | checks | failed | by a rule | median when it fails | when it passes | of that, search |"
    );
    println!("|---|---|---|---|---|---|---|---|");
    let mut forms = BTreeMap::<(String, Part), usize>::new();
    for project in entries(&arguments.folder)?.into_iter().filter(|folder| folder.join(".git").exists()) {
        let name = name_of(&project);
        if !arguments.only.is_empty() && !arguments.only.iter().any(|prefix| name.starts_with(prefix)) {
            continue;
        }
        for part in &arguments.parts {
            let checkout = Checkout::copy(&project, &arguments)?;
            let verdicts = match part {
                Part::Commits => commits(&checkout),
                Part::WithTests => with_tests(&checkout, &project),
                Part::WithoutTests => without_tests(&checkout, &project),
                Part::Listed => listed::mistakes(&checkout, &name),
                Part::Good => listed::tagged(&checkout, "good/*"),
                Part::Faulty => listed::tagged(&checkout, "faulty/*"),
            };
            let verdicts = verdicts.with_context(|| name.clone())?;
            print_row(&name, *part, &verdicts);
            for form in verdicts.into_iter().flat_map(|verdict| verdict.forms) {
                *forms.entry((form, *part)).or_default() += 1;
            }
        }
    }
    println!("\n| form of rule | part | checks that report it |\n|---|---|---|");
    for ((form, part), count) in forms {
        println!("| {form} | {part:?} | {count} |");
    }
    Ok(())
}

fn commits(checkout: &Checkout<'_>) -> Result<Vec<Verdict>> {
    let history = checkout.git(&["rev-list", "--reverse", "HEAD"])?;
    let check = |(index, commit): (usize, &str)| {
        checkout.git(&["checkout", "--quiet", commit])?;
        checkout.check(&format!("commit {index}"), &["--base", "HEAD~1"])
    };
    history.lines().enumerate().skip(1).map(check).collect()
}

fn with_tests(checkout: &Checkout<'_>, project: &Path) -> Result<Vec<Verdict>> {
    let recordings = project.with_extension("recordings");
    if recordings.exists() {
        checkout.add(&recordings, "bellwether-recordings")?;
    }
    plant_all(checkout, project, !recordings.exists())
}

fn without_tests(checkout: &Checkout<'_>, project: &Path) -> Result<Vec<Verdict>> {
    let facts: Value = serde_json::from_slice(&fs::read(project.with_extension("json"))?)?;
    for folder in facts["test_folders"].as_array().into_iter().flatten().filter_map(Value::as_str) {
        checkout.git(&["rm", "--quiet", "-r", "--ignore-unmatch", folder])?;
    }
    plant_all(checkout, project, false)
}

/// Each mistake starts from the cache that one run of `fuzz` on the clean commit has left, with no corpus.
fn plant_all(checkout: &Checkout<'_>, project: &Path, runs_forge: bool) -> Result<Vec<Verdict>> {
    checkout.git(&["commit", "--quiet", "--allow-empty", "--message", "Prepare"])?;
    checkout.warm_up(runs_forge)?;
    let mut patches = entries(&project.with_extension("plants"))?;
    patches.retain(|file| file.extension().is_some_and(|extension| extension == "patch"));
    let mut verdicts = Vec::new();
    for (index, patch) in patches.iter().enumerate() {
        checkout.git(&["apply", &patch.to_string_lossy()])?;
        checkout.restore_cache()?;
        let verdict = checkout.check(&name_of(patch), &[])?;
        if runs_forge
            && index < TIMED_WITH_FORGE
            && let Some(seconds) = checkout.time_forge()?
        {
            eprintln!("    forge test: {seconds:.1} s, ratio {:.2}", verdict.seconds / seconds);
        }
        verdicts.push(verdict);
        checkout.git(&["checkout", "--quiet", "--", "."])?;
    }
    Ok(verdicts)
}

fn print_row(project: &str, part: Part, verdicts: &[Verdict]) {
    let (passed, failed): (Vec<_>, Vec<_>) = verdicts.iter().partition(|verdict| verdict.has_passed);
    let times = [
        median(failed.iter().map(|verdict| verdict.seconds)),
        median(passed.iter().map(|verdict| verdict.seconds)),
        median(passed.iter().map(|verdict| verdict.search_seconds)),
    ];
    let by_rule = failed.iter().filter(|verdict| !verdict.broken_rules.is_empty()).count();
    println!("| {project} | {part:?} | {} | {} | {by_rule} | {} |", verdicts.len(), failed.len(), times.join(" | "));
}

fn median(seconds: impl Iterator<Item = f64>) -> String {
    let mut seconds = Vec::from_iter(seconds);
    seconds.sort_by(f64::total_cmp);
    seconds.get(seconds.len() / 2).map_or("-".to_owned(), |median| format!("{median:.1} s"))
}

fn name_of(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

fn entries(folder: &Path) -> Result<Vec<PathBuf>> {
    let entries = fs::read_dir(folder).with_context(|| format!("{} cannot be read", folder.display()))?;
    let mut paths = entries.map(|entry| Ok(entry?.path().canonicalize()?)).collect::<Result<Vec<_>>>()?;
    paths.sort();
    Ok(paths)
}
