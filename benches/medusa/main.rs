//! Compares our verdicts on Medusa's test contracts with those that its `fuzzing/fuzzer_test.go` asserts:
//! `cargo bench --bench medusa -- FOLDER`, where the folder is a checkout of crytic/medusa.

#[path = "../../tests/support/mod.rs"]
mod support;

use serde::Deserialize;
use serde_json::{Value, json};
use std::{
    error::Error,
    fs,
    io::{Write, stdout},
    path::Path,
};
use support::{report::report, sandbox::Sandbox};

/// Transactions where a failure is expected, and where none is.
const EXECUTIONS: [u64; 2] = [20_000, 1_000];

/// Contracts that Medusa's tests run with one configuration.
#[derive(Deserialize)]
struct Case {
    folder: String,
    files: Vec<String>,
    /// Whether a test fails, or how many do.
    fails: Value,
    fuzzing: Value,
}

fn main() -> Result<(), Box<dyn Error>> {
    let Some(checkout) = std::env::args().skip(1).find(|argument| !argument.starts_with('-')) else {
        return Ok(writeln!(stdout(), "skipped: give the folder of a checkout of crytic/medusa")?);
    };
    let (mut agreed, mut all) = (0, 0);
    for line in include_str!("cases.jsonl").lines() {
        let Case { folder, files, fails, fuzzing } = serde_json::from_str(line)?;
        for file in files {
            let path = Path::new(&checkout).join(format!("fuzzing/testdata/contracts/{folder}/{file}.sol"));
            let source = fs::read_to_string(&path).map_err(|error| format!("{}: {error}", path.display()))?;
            let mut sandbox = Sandbox::new("//- bellwether.toml\nsolc = '0.8.30'\n");
            sandbox.write(&format!("{file}.sol"), &source);
            sandbox.write("medusa.json", &json!({ "fuzzing": fuzzing }).to_string());
            let tests = &report(
                &mut sandbox,
                Vec::deserialize(&fuzzing["targetContracts"])?,
                EXECUTIONS[usize::from(fails == false)],
            )["tests"];
            let agrees = tests["failed"].as_u64().is_some_and(|failed| fails == failed || fails == (failed > 0));
            (agreed, all) = (agreed + u32::from(agrees), all + 1);
            writeln!(stdout(), "{} {folder}/{file} {tests}", if agrees { "same   " } else { "DIFFERS" })?;
        }
    }
    Ok(writeln!(stdout(), "{agreed} of {all} verdicts agree")?)
}
