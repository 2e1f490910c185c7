//! Runs the scenario of `tests/vscode/` in VS Code's server and a headless Chromium, with a `.vsix` that bundles this
//! build.

#![cfg(target_os = "linux")]

use crate::support::{QUIET_AFTER, forge, npm};
use bellwether_source::compile::default_cache;
use std::{path::Path, process::Command};

#[test]
#[ignore = "needs Chromium, ripgrep, and a C++ compiler, make and Python to build VS Code's server"]
fn the_extension_works_in_vscode() {
    let compilers = default_cache().join("solc");
    std::fs::create_dir_all(&compilers).unwrap();
    let output = Path::new(env!("CARGO_TARGET_TMPDIR")).with_file_name("vscode");
    let day = Command::new("node")
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/vscode/day.test.js"))
        .env("BELLWETHER_QUIET_AFTER", QUIET_AFTER.to_string())
        .env("BELLWETHER_SERVER", env!("CARGO_BIN_EXE_bellwether"))
        .env("BELLWETHER_COMPILERS", compilers)
        .env("BELLWETHER_FORGE", forge::forge())
        .env("BELLWETHER_SOLC", forge::solc_executable("0.8.37"))
        .env("BELLWETHER_HARDHAT", npm::packages(&Vec::from_iter(npm::HARDHAT_3.split(' '))))
        .env("BELLWETHER_TEST_CACHE", forge::cache())
        .env("BELLWETHER_TEST_OUTPUT", &output)
        .output()
        .unwrap_or_else(|error| panic!("node cannot be started ({error}): install Node 26 or newer"));
    let told = [day.stdout, day.stderr].map(|text| String::from_utf8_lossy(&text).into_owned());
    assert!(day.status.success(), "pictures and logs of the steps are in {}:\n{}", output.display(), told.join("\n"));
}
