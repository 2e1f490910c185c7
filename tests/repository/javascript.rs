//! Runs the JavaScript tests: the solc worker, the links in the docs, and the VS Code client. The client is also
//! bundled, type-checked and linted.

use crate::tools;
use std::{path::Path, process::Command};

fn run(folder: &str, program: &str, arguments: &[&str]) {
    let output = Command::new(program)
        .args(arguments)
        .env("BELLWETHER_TEST_PACKAGES", tools::packages())
        .current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join(folder))
        .output()
        .unwrap_or_else(|error| panic!("{program} cannot be started ({error}): install Node 26 or newer"));
    assert!(
        output.status.success(),
        "{program} {arguments:?} in {folder}\n{}\n{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    );
}

#[test]
fn solc_worker_tests_pass() {
    run(".", "node", &["--test", "tests/solc_worker.test.js"]);
}

#[test]
#[ignore = "a sweep over releases of solc"]
fn solc_worker_tests_pass_with_older_releases() {
    run(".", "node", &["tests/solc_worker.test.js", "0.4.11", "0.4.26", "0.5.17", "0.6.12", "0.7.6"]);
}

#[test]
fn doc_links_resolve() {
    run(".", "node", &["--test", "tests/links.test.js"]);
}

#[cfg(unix)]
#[test]
fn a_browser_on_path_is_used_without_ripgrep_and_without_a_download() {
    let folder = tempfile::tempdir().unwrap();
    std::os::unix::fs::symlink("/bin/sh", folder.path().join("chromium")).unwrap();
    let script = "const folder = process.env.PATH = process.argv[1];
        assert.deepEqual(require('./browser').browser(), { chromium: folder + '/chromium', env: {} });";
    run("tests/vscode", "node", &["-e", script, folder.path().to_str().unwrap()]);
}

#[test]
#[ignore = "needs the extension's TypeScript toolchain"]
fn vs_code_client_builds_and_passes_its_tests() {
    run("vscode-extension", "npm", &["ci", "--no-audit", "--no-fund"]);
    for script in ["build", "test"] {
        run("vscode-extension", "npm", &["run", script]);
    }
    // The hook of `bellwether record` is checked with the client's tools.
    let tool = |name: &str| format!("{}/vscode-extension/node_modules/.bin/{name}", env!("CARGO_MANIFEST_DIR"));
    run("server/src/record", &tool("tsc"), &[]);
    let config = "../../../vscode-extension/eslint.config.mjs";
    run("server/src/record", &tool("eslint"), &["--config", config, "--max-warnings", "0", "hook.cjs"]);
}
