//! Counts the assertions in real projects that an executable breaks, with one worker and the default oracles.
//!
//! `cargo bench --bench plants -- EXECUTABLE FOLDER [--held-out] [--only NAMES] [--seeds N] [--executions N | --seconds N]`
//!
//! `projects/NAME.json` lists the assertions of `FOLDER/NAME`, and says how to prepare that copy of the project. They are
//! inserted there, and stay. `projects/NAME.t.sol` proves each one breakable; the fuzzer does not get it.

#[path = "../support/mod.rs"]
mod support;

use serde::Deserialize;
use std::{
    collections::BTreeSet,
    error::Error,
    fs,
    path::Path,
    process::{Command, ExitCode},
};
use support::{
    arguments::Arguments,
    report::{exit_code, line},
};

const USAGE: &str = "usage: cargo bench --bench plants -- EXECUTABLE FOLDER [--held-out] [--only NAMES] [--seeds N] [--executions N | --seconds N]";

#[derive(Deserialize)]
struct List {
    held_out: bool,
    plants: Vec<Plant>,
}

#[derive(Deserialize)]
struct Plant {
    file: String,
    line: usize,
    contract: String,
    condition: String,
}

#[derive(Deserialize)]
struct Report {
    findings: Vec<Finding>,
}

#[derive(Deserialize)]
struct Finding {
    oracle: String,
    file: String,
    line: usize,
}

fn main() -> ExitCode {
    exit_code(run(), USAGE)
}

fn run() -> Result<(), Box<dyn Error>> {
    let mut arguments = Arguments::of_process();
    let (held_out, seeds) = (arguments.flag("--held-out"), arguments.seeds()?);
    let only = arguments.list("--only")?;
    let budget = match arguments.number("--seconds", 0)? {
        0 => format!("--executions {}", arguments.number("--executions", 100_000)?),
        seconds => format!("--seconds {seconds}"),
    };
    let [executable, folder] = arguments.paths()?;
    let files = fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("benches/plants/projects"))?;
    let files = BTreeSet::from_iter(files.flatten().map(|entry| entry.path()));

    line("| Project | Seed | Broken | Missed lines |\n|---|---:|---:|---|");
    let (mut broken, mut all) = (0, 0);
    for file in files.iter().filter(|file| file.extension().is_some_and(|extension| extension == "json")) {
        let list: List = serde_json::from_slice(&fs::read(file)?)?;
        let name = file.file_stem().unwrap_or_default();
        let is_chosen = only.is_empty() || only.iter().any(|chosen| name == chosen.as_str());
        if list.held_out != held_out || !is_chosen {
            continue;
        }
        let root = folder.join(name);
        for plant in &list.plants {
            insert(&root, plant).map_err(|error| format!("{}: {error}", root.join(&plant.file).display()))?;
        }
        for seed in seeds.clone() {
            let mut missed = Vec::from_iter(&list.plants);
            for contract in BTreeSet::from_iter(list.plants.iter().map(|plant| &plant.contract)) {
                let found = failing_assertions(&executable, &root, contract, seed, &budget)?;
                missed
                    .retain(|plant| plant.contract != *contract || !found.contains(&(plant.file.clone(), plant.line)));
            }
            let count = list.plants.len() - missed.len();
            (broken, all) = (broken + count, all + list.plants.len());
            let missed = Vec::from_iter(missed.iter().map(|plant| format!("{}:{}", plant.contract, plant.line)));
            line(&format!("| {} | {seed} | {count}/{} | {} |", name.display(), list.plants.len(), missed.join(", ")));
        }
    }
    line(&format!("| All | | {broken}/{all} | |"));
    Ok(())
}

/// Puts the assertion at the start of its line, unless it is there, so that no line moves.
fn insert(root: &Path, plant: &Plant) -> Result<(), Box<dyn Error>> {
    let (path, assertion) = (root.join(&plant.file), format!("assert({}); ", plant.condition));
    let mut lines = Vec::from_iter(fs::read_to_string(&path)?.split_inclusive('\n').map(str::to_owned));
    let line = lines.get_mut(plant.line - 1).ok_or("the file is too short; check out the listed commit")?;
    if !line.contains(&assertion) {
        line.insert_str(0, &assertion);
        fs::write(path, lines.concat())?;
    }
    Ok(())
}

/// The files and lines that one run reports. The contract's worlds share its transactions.
fn failing_assertions(
    executable: &Path,
    root: &Path,
    contract: &str,
    seed: u64,
    budget: &str,
) -> Result<Vec<(String, usize)>, String> {
    let options = format!("--trust --format json --workers 1 --contract {contract} --seed {seed} {budget}");
    let output = Command::new(executable).arg("fuzz").arg(root).args(options.split(' ')).output();
    let output = output.map_err(|error| format!("{}: {error}", executable.display()))?;
    let report: Report = serde_json::from_slice(&output.stdout)
        .map_err(|_| format!("{}: no report\n{}", root.display(), String::from_utf8_lossy(&output.stderr)))?;
    let assertions = report.findings.into_iter().filter(|finding| finding.oracle == "assertion");
    Ok(assertions.map(|finding| (finding.file, finding.line)).collect())
}
