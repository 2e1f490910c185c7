//! Runs the command line on the copy, and reads its JSON report.

use crate::{Arguments, copy::ProjectCopy};
use serde_json::Value;
use std::process::Command;

/// A file and a line.
pub(crate) type Place = (String, u64);

pub(crate) fn report(arguments: &Arguments, copy: &ProjectCopy, subcommand: &str, seconds: u64, seed: u64) -> Value {
    let mut command = Command::new(&arguments.executable);
    command.current_dir(&copy.root).args([subcommand, "--workers=1", "--format=json"]);
    let output = command.args([format!("--seconds={seconds}"), format!("--seed={seed}")]).output().unwrap();
    serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{}", String::from_utf8_lossy(&output.stderr)))
}

pub(crate) fn place(item: &Value) -> Place {
    (item["file"].as_str().unwrap().to_owned(), item["line"].as_u64().unwrap())
}

pub(crate) fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}
