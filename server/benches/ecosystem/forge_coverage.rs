//! The lines that a project's tests reach under `forge coverage`. The result is stored until a test file or its imports change.

use crate::{
    commands,
    forge_results::{Forge, first_error},
    lcov::{Lines, reached},
    watch::watch,
};
use serde::{Deserialize, Serialize};
use std::{fs, time::Duration};

#[derive(Serialize, Deserialize)]
struct Stored {
    /// The hash of each test file with its imports.
    keys: Vec<u64>,
    /// The `--forge-seconds` of the run. A failed run is repeated only with more.
    seconds: u64,
    lines: Result<Lines, String>,
}

/// The lines, or why forge measured none.
pub(crate) fn tested_lines(forge: &Forge) -> Result<Lines, String> {
    if !forge.subject.copy.root.join("foundry.toml").is_file() {
        return Err("there is no foundry.toml".to_owned());
    }
    let (files, store) = (forge.test_files().offline, forge.subject.output.join("forge-coverage.json"));
    let (keys, seconds) = (Vec::from_iter(files.iter().map(|file| forge.key(file))), forge.arguments.forge_seconds);
    let stored = fs::read(&store).ok().and_then(|bytes| serde_json::from_slice::<Stored>(&bytes).ok());
    if let Some(stored) = stored.filter(|it| it.keys == keys && (it.lines.is_ok() || it.seconds >= seconds)) {
        return stored.lines;
    }
    // forge turns the optimizer and via-IR off for coverage, and some projects do not compile that way.
    let lines = run(forge, &files, &[])
        .or_else(|why| if why.contains("too deep") { run(forge, &files, &["--ir-minimum"]) } else { Err(why) });
    let stored = Stored { keys, seconds, lines };
    fs::write(store, serde_json::to_vec(&stored).unwrap()).unwrap();
    stored.lines
}

fn run(forge: &Forge, files: &[&String], options: &[&str]) -> Result<Lines, String> {
    let (copy, arguments, lcov) = (&forge.subject.copy, forge.arguments, forge.subject.output.join("forge.info"));
    if files.is_empty() || arguments.forge_seconds == 0 {
        return Err("there is no test file or no time for forge".to_owned());
    }
    let mut command = copy.forge_with(&["coverage", "--report", "lcov"]);
    command.args(options).arg("--report-file").arg(&lcov);
    let mut command = commands::with_runnable_tests(command, copy, arguments.seed)?;
    forge.select(&mut command, files);
    fs::write(&lcov, "").unwrap();
    let run = watch(&mut command, arguments.timeout(), Duration::from_secs(arguments.forge_seconds));
    let lines = reached(&fs::read_to_string(lcov).unwrap(), "");
    match (run.timed_out, lines.is_empty()) {
        (true, _) => Err("forge did not finish within --forge-seconds".to_owned()),
        (false, true) => Err(first_error(&String::from_utf8_lossy(&run.output.stderr))),
        (false, false) => Ok(lines),
    }
}
