//! The tools of the default tests: Node, git, and the npm packages that `tests/tools/package-lock.json` pins. If one is
//! missing, the test executable ends with one message, since nearly all of its tests would fail for that reason.

use super::cache::{cache, lock};
use alloy_primitives::{hex, keccak256};
use bellwether_source::compile::default_cache;
use std::{
    fs,
    io::{self, Write},
    path::{Path, PathBuf},
    process::Command,
    sync::OnceLock,
};

pub const NPM: &str = if cfg!(windows) { "npm.cmd" } else { "npm" };
const MANIFEST: &str = include_str!("../tools/package.json");
const LOCK_FILE: &str = include_str!("../tools/package-lock.json");
const OLDEST_NODE: u32 = 26;

/// Checks the tools and installs the packages, once for each process.
pub fn require() {
    packages();
}

/// The `node_modules` folder with the pinned packages.
pub fn packages() -> &'static Path {
    static PACKAGES: OnceLock<PathBuf> = OnceLock::new();
    PACKAGES.get_or_init(|| {
        prepare().unwrap_or_else(|error| {
            // The test harness would capture the output of `eprintln!`.
            let _ = writeln!(io::stderr(), "\nerror: the tests cannot run: {error}");
            std::process::exit(1)
        })
    })
}

fn prepare() -> Result<PathBuf, String> {
    let install_node = format!("Install Node {OLDEST_NODE} or newer, with npm.");
    let version = run(Command::new("node").arg("--version"), &install_node)?;
    let major = version.trim_start_matches('v').split('.').next().and_then(|major| major.parse().ok());
    if major < Some(OLDEST_NODE) {
        return Err(format!("`node` is {version}.\n{install_node}"));
    }
    run(Command::new("git").arg("--version"), "Install git.")?;

    let folder = cache().join(format!("tools-{}", hex::encode(&keccak256(LOCK_FILE)[..6])));
    let _lock = lock("tools");
    if !folder.is_dir() {
        run(Command::new(NPM).arg("--version"), &install_node)?;
        install(&folder)?;
    }
    let (packages, compilers) = (folder.join("node_modules"), default_cache().join("solc"));
    copy_compilers(&packages, &compilers).map_err(|error| unwritable(&compilers, &error))?;
    Ok(packages)
}

/// Installs the packages beside `folder` and then renames them, so that an interrupted run leaves nothing there.
fn install(folder: &Path) -> Result<(), String> {
    let failure = |error| unwritable(&cache(), &error);
    let staging = tempfile::tempdir_in(cache()).map_err(failure)?;
    fs::write(staging.path().join("package.json"), MANIFEST).map_err(failure)?;
    fs::write(staging.path().join("package-lock.json"), LOCK_FILE).map_err(failure)?;
    let mut npm = Command::new(NPM);
    npm.args(["ci", "--ignore-scripts", "--no-audit", "--no-fund", "--legacy-peer-deps", "--loglevel=error"]);
    // With its defaults, npm tries an unreachable registry for minutes.
    npm.args(["--fetch-retries=1", "--fetch-retry-mintimeout=1000"]).current_dir(&staging);
    run(&mut npm, "The first run downloads solc and forge. Check the network and `npm config get registry`.")?;
    fs::rename(staging.keep(), folder).map_err(failure)
}

/// Copies each package `solc-VERSION` to where the engine would download it.
fn copy_compilers(packages: &Path, compilers: &Path) -> io::Result<()> {
    fs::create_dir_all(compilers)?;
    for entry in fs::read_dir(packages)? {
        let name = entry?.file_name();
        let Some(version) = name.to_str().and_then(|name| name.strip_prefix("solc-")) else { continue };
        if compilers.join(version).is_dir() {
            continue;
        }
        let staging = tempfile::tempdir_in(compilers)?;
        let package = staging.path().join("node_modules/solc");
        fs::create_dir_all(&package)?;
        for file in ["package.json", "soljson.js"] {
            fs::copy(packages.join(&name).join(file), package.join(file))?;
        }
        fs::rename(staging.keep(), compilers.join(version))?;
    }
    Ok(())
}

/// The output of a command, or its error followed by `remedy`.
pub fn run(command: &mut Command, remedy: &str) -> Result<String, String> {
    let program = command.get_program().display().to_string();
    let output = command.output().map_err(|error| format!("`{program}` cannot be started: {error}.\n{remedy}"))?;
    if !output.status.success() {
        let errors = String::from_utf8_lossy(&output.stderr);
        // npm names the cause first, and goes on with a stack trace.
        let cause = Vec::from_iter(errors.lines().take(4)).join("\n");
        return Err(format!("`{program}` failed:\n{cause}\n{remedy}"));
    }
    Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

fn unwritable(folder: &Path, error: &io::Error) -> String {
    format!("{}: {error}.\nMake the folder writable, or free some space.", folder.display())
}
