//! The commands that run Bellwether and forge on a copy of a project.

use crate::{compare::Tests, copy::ProjectCopy, forge::forge_command};
use serde_json::Value;
use std::{fs, path::Path, process::Command};

pub(crate) fn bellwether(binary: &Path, copy: &ProjectCopy, subcommand: &str) -> Command {
    let mut command = Command::new(binary);
    command.current_dir(&copy.root).args([subcommand, "--trust"]).env_remove("FOUNDRY_PROFILE");
    command
}

/// `forge test` for every test that forge still runs, or why the project cannot be tested offline.
pub(crate) fn forge_tests(copy: &ProjectCopy, seed: u64) -> Result<Command, String> {
    with_runnable_tests(copy.forge(), copy, seed)
}

/// Limits `forge test` or `forge coverage` in the same way.
pub(crate) fn with_runnable_tests(mut forge: Command, copy: &ProjectCopy, seed: u64) -> Result<Command, String> {
    let output = forge_command(&copy.root, &[]).args(["config", "--json", "--root", "."]).output().unwrap();
    let config: Value = serde_json::from_slice(&output.stdout)
        .map_err(|_| format!("forge cannot read the configuration: {}", String::from_utf8_lossy(&output.stderr)))?;
    if config["eth_rpc_url"].is_string() {
        return Err("`eth_rpc_url` makes every test a fork test".to_owned());
    }
    // forge refuses a whole contract that has a `testFail*` function, unless those are filtered out.
    let excluded: Vec<&str> = config["no_match_test"].as_str().into_iter().chain(["^testFail"]).collect();
    forge.args(["--fuzz-seed", &seed.to_string(), "--no-match-test", &excluded.join("|")]);
    Ok(forge)
}

/// Whether the regression test of a finding compiles, is set up, and fails under forge. `run` runs forge's command.
pub(crate) fn is_red(
    binary: &Path,
    copy: &ProjectCopy,
    finding: &Value,
    run: impl FnOnce(Command) -> Result<Tests, String>,
) -> bool {
    copy.write("finding.json", &finding.to_string());
    let beside = copy.root.join(finding["contract_file"].as_str().unwrap());
    let file = beside.with_file_name(format!("Finding{}.t.sol", finding["id"].as_str().unwrap()));
    let mut generate = bellwether(binary, copy, "test");
    let output = generate.args(["finding.json", "--project", ".", "--out"]).arg(&file).output().unwrap();
    if !file.is_file() {
        eprint!("{}", String::from_utf8_lossy(&output.stderr));
        return false;
    }
    let (text, mut forge) = (copy.read(&file), copy.forge());
    // The generated contract also inherits the project's tests.
    let own = text.split("function ").filter_map(|rest| rest.split('(').next().filter(|name| name.starts_with("test")));
    forge
        .arg("--match-path")
        .arg(&file)
        .args(["--match-test", &format!(r"^({})\b", own.collect::<Vec<_>>().join("|"))]);
    let results = run(forge).inspect_err(|output| eprintln!("{}: {output}", file.display()));
    fs::rename(&file, file.with_extension("txt")).unwrap();
    results.iter().flatten().any(|(test, result)| test.contains("::test") && result["status"] == "Failure")
}
