//! Counts the bugs of public test sets that Bellwether and forge find in the same time, with one thread each. `README.md`
//! beside this file explains the lists and the options.

mod adapter;
mod bellwether;
mod chart;
mod forge;
mod results;
mod set;
#[path = "../support/mod.rs"]
mod support;

use bellwether::Bellwether;
use forge::Forge;
use results::{Results, Row};
use std::{
    error::Error,
    fs,
    path::{Path, PathBuf},
    process::{Command, ExitCode, Stdio},
};
use support::{
    arguments::Arguments,
    report::{exit_code, line},
};

const USAGE: &str = "usage: cargo bench --bench suites -- EXECUTABLE FOLDER [--forge PROGRAM] [--seconds N] [--seeds N] \
                     [--only SET[:TARGET],...] [--json FILE] [--chart FILE.svg]\n       \
                     cargo bench --bench suites -- --from FILE [--chart FILE.svg]";

/// Far more than a build takes. A run that exceeds its time by this much is ended, and is an error.
const GRACE_SECONDS: u64 = 300;

fn main() -> ExitCode {
    exit_code(run(), USAGE)
}

fn run() -> Result<(), Box<dyn Error>> {
    let mut arguments = Arguments::of_process();
    let chart = output_file(&mut arguments, "--chart")?;
    let results: Results = match arguments.path("--from")? {
        Some(stored) => {
            let [] = arguments.paths()?;
            serde_json::from_slice(&fs::read(&stored)?).map_err(|error| format!("{}: {error}", stored.display()))?
        }
        None => measure(arguments)?,
    };
    line(&results.table_of_totals());
    if let Some(chart) = chart {
        fs::write(chart, chart::draw(&results))?;
    }
    match results.rows.iter().filter(|row| row.has_error()).count() {
        0 => Ok(()),
        errors => Err(format!("{errors} rows have an error, so the totals are too low").into()),
    }
}

/// Runs the chosen targets, and prints each row as soon as it is known.
fn measure(mut arguments: Arguments) -> Result<Results, Box<dyn Error>> {
    let sets = set::chosen(&arguments.list("--only")?)?;
    let seeds = arguments.seeds()?;
    let seconds = arguments.number("--seconds", 10)?;
    let json = output_file(&mut arguments, "--json")?;
    let forge = arguments.path("--forge")?.map(|program| Forge { program, seconds });
    let [executable, folder] = arguments.paths()?;
    let bellwether = Bellwether { program: std::path::absolute(executable)?, seconds };
    let mut results = Results {
        bellwether: version(&bellwether.program)?,
        forge: forge.as_ref().map(|forge| version(&forge.program)).transpose()?,
        seconds,
        seeds: seeds.clone().collect(),
        totals: Vec::new(),
        rows: Vec::new(),
    };

    line(Row::HEADER);
    for (name, set) in &sets {
        for target in &set.targets {
            let project = folder.join(name).join(&target.folder);
            if !project.is_dir() {
                return Err(format!("{} is missing; prepare it as sets/{name}.json says", project.display()).into());
            }
            let our_outcomes = bellwether.search(&project, target, &results.seeds);
            let mut forge_outcomes = forge.iter().flat_map(|forge| forge.search(&project, target, &results.seeds));
            for (seed, bellwether) in seeds.clone().zip(our_outcomes) {
                let forge = forge_outcomes.next();
                let row = Row { set: (*name).to_owned(), target: target.name.clone(), seed, bellwether, forge };
                line(&row.to_string());
                results.rows.push(row);
            }
        }
        results.add_total(name, set);
        // After each set, so that an interrupted run leaves its results.
        if let Some(json) = &json {
            fs::write(json, serde_json::to_string_pretty(&results)? + "\n")?;
        }
    }
    line("");
    Ok(results)
}

/// The file that follows an option. Its folder is checked now, so that a long run does not fail at its end.
fn output_file(arguments: &mut Arguments, option: &str) -> Result<Option<PathBuf>, Box<dyn Error>> {
    let parts = arguments.list(option).map_err(|_| format!("{option} needs the path of a file"))?;
    if parts.is_empty() {
        return Ok(None);
    }
    let file = std::path::absolute(parts.join(","))?;
    if file.is_dir() || !file.parent().is_some_and(Path::is_dir) {
        return Err(format!("{option} needs a file in a folder that exists").into());
    }
    Ok(Some(file))
}

fn version(program: &Path) -> Result<String, String> {
    let output = Command::new(program).arg("--version").output();
    let output = output.map_err(|error| format!("{}: {error}", program.display()))?;
    Ok(String::from_utf8_lossy(&output.stdout).lines().next().unwrap_or_default().replace("Version: ", ""))
}

/// A command for a program that should stop by itself after `seconds`. Needs `timeout`.
fn limited(program: &Path, project: &Path, seconds: u64) -> Command {
    let mut command = Command::new("timeout");
    command.args(["--kill-after=5", &(seconds + GRACE_SECONDS).to_string()]).arg(program);
    command.current_dir(project).stdin(Stdio::null());
    command
}
