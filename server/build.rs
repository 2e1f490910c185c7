//! Sets `BELLWETHER_LONG_VERSION`, which is the version with the commit that it was built from, if that is known.

use std::{
    env,
    io::{Result, Write, stdout},
    path::Path,
    process::Command,
};

fn main() -> Result<()> {
    writeln!(stdout(), "cargo::rerun-if-env-changed=BELLWETHER_COMMIT")?;
    let commit = match env::var("BELLWETHER_COMMIT") {
        Ok(commit) => Some(commit).filter(|commit| !commit.is_empty()),
        Err(_) => checked_out_commit()?,
    };
    let version = env!("CARGO_PKG_VERSION");
    match commit {
        Some(commit) => writeln!(stdout(), "cargo::rustc-env=BELLWETHER_LONG_VERSION={version} ({commit})"),
        None => writeln!(stdout(), "cargo::rustc-env=BELLWETHER_LONG_VERSION={version}"),
    }
}

fn checked_out_commit() -> Result<Option<String>> {
    // Sources that were unpacked inside of another repository must not get that repository's commit.
    if !Path::new("../.git").exists() {
        return Ok(None);
    }
    // A commit on a branch changes only the log of HEAD. Cargo would run this script on each build for a missing file.
    for name in ["HEAD", "logs/HEAD"] {
        if let Some(file) = git(&["rev-parse", "--git-path", name]).filter(|file| Path::new(file).exists()) {
            writeln!(stdout(), "cargo::rerun-if-changed={file}")?;
        }
    }
    Ok(git(&["rev-parse", "--short=8", "HEAD"]))
}

/// The output of git, or `None` if it is missing or fails.
fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}
