//! The real forge, with the compilers that the engine runs. Its files are kept between runs in the test cache:
//!
//! ```text
//! <cache>/
//!   home-0.8.37/.svm/0.8.37/         a home folder for forge, with an executable for each compiler
//!   solc-answers/0.8.37/             solc's output for forge, by a hash of the input
//! ```

pub use super::cache::cache;
use super::{cache::provide_script, shared_solc, tools};
use bellwether_source::{
    compile::{Compiler, default_cache},
    project::Project,
};
use std::{
    path::{Path, PathBuf},
    process::Command,
};

/// The results of `forge test`.
#[derive(Debug)]
pub struct ForgeOutcome {
    /// Tests that passed, as `Contract::test`, sorted.
    pub passed: Vec<String>,
    /// Tests that failed, with the reason, sorted.
    pub failed: Vec<(String, String)>,
    /// Standard output followed by standard error.
    pub output: String,
}

/// Runs `forge test` offline with only the given solc versions. The project's configuration is not changed.
pub fn forge_test(root: &Path, solc: &[&str], options: &[&str]) -> ForgeOutcome {
    let mut command = forge_command(root, solc);
    command.envs(shared_solc::environment());
    let output = command.args(["test", "--color", "never"]).args(options).output().unwrap();
    let output = [String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr)].concat();
    let (mut suite, mut passed, mut failed) = (String::new(), Vec::new(), Vec::new());
    for line in output.lines().take_while(|line| *line != "Failing tests:") {
        if let Some((_, contract)) = line.strip_prefix("Ran ").and_then(|line| line.rsplit_once(':')) {
            suite = contract.to_owned();
        }
        let test = |text: &str| format!("{suite}::{}", text.split('(').next().unwrap_or_default());
        if let Some(text) = line.strip_prefix("[PASS] ") {
            passed.push(test(text));
        } else if let Some((reason, text)) = line.strip_prefix("[FAIL").and_then(|line| line.rsplit_once("] ")) {
            failed.push((test(text), reason.trim_start_matches(": ").to_owned()));
        }
    }
    passed.sort();
    failed.sort();
    ForgeOutcome { passed, failed, output }
}

/// The diff of `forge fmt --check`; empty for a formatted file.
pub fn forge_fmt(file: &Path) -> String {
    let mut command = forge_command(file.parent().unwrap(), &[]);
    let output = command.args(["fmt", "--check", "--color", "never"]).arg(file).output().unwrap();
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// The lines of a generated file that `forge fmt` would change, except those that it repeats from the author's `sources`.
pub fn unformatted_lines(file: &Path, sources: &[&str]) -> Vec<String> {
    let diff = forge_fmt(file);
    let changed = diff.lines().filter_map(|line| Some(line.split_once("|-")?.1.trim().to_owned()));
    let changed = Vec::from_iter(changed);
    assert_eq!(changed.is_empty(), diff.is_empty(), "{diff}");
    changed.into_iter().filter(|line| line.is_empty() || !sources.iter().any(|text| text.contains(line))).collect()
}

/// A command that runs forge in a project, offline, with only the given solc versions.
pub fn forge_command(root: &Path, solc: &[&str]) -> Command {
    let home = cache().join(format!("home-{}", solc.join("-")));
    let cached = cache().join("cached_solc.sh");
    provide_script(&cached, include_str!("cached_solc.sh"));
    for version in solc {
        let (answers, solc) = (cache().join("solc-answers").join(version), solc_executable(version));
        let text =
            format!("#!/bin/sh\nexec '{}' '{}' '{}' \"$@\"\n", cached.display(), answers.display(), solc.display());
        provide_script(&home.join(".svm").join(version).join(format!("solc-{version}")), &text);
    }
    let mut command = Command::new(forge());
    command.current_dir(root).env("HOME", &home).env("FOUNDRY_OFFLINE", "true").env_remove("FOUNDRY_PROFILE");
    command
}

/// The executable of forge, from the package for this platform.
pub fn forge() -> PathBuf {
    let packages = std::fs::read_dir(tools::packages().join("@foundry-rs")).unwrap();
    let executable = packages.map(|entry| entry.unwrap().path().join("bin/forge")).find(|path| path.is_file());
    executable.expect("npm has a forge for this platform")
}

/// An executable that runs the npm package of this solc version.
pub fn solc_executable(version: &str) -> PathBuf {
    tools::require();
    let package = default_cache().join("solc").join(version).join("node_modules/solc");
    // The projects of a benchmark need compilers that the tests do not pin.
    if !package.is_dir() {
        fetch(version);
    }
    let script = shared_solc::worker_script();
    let executable = cache().join("solc").join(version);
    provide_script(
        &executable,
        &format!("#!/bin/sh\nexec node '{}' '{}' \"$@\"\n", script.display(), package.display()),
    );
    executable
}

/// Has the engine fetch a compiler.
fn fetch(version: &str) {
    let root = tempfile::tempdir().unwrap();
    std::fs::write(root.path().join("A.sol"), format!("pragma solidity ={version};\n")).unwrap();
    let build = Compiler::new(&default_cache(), root.path(), true).build(&Project::load(root.path()).unwrap());
    assert!(!build.has_errors(), "{:?}", build.diagnostics);
}
