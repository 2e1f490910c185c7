//! Debian packages, unpacked into the test cache. This needs neither root nor the system's package lists.

use super::cache::{cache, lock};
use std::{path::PathBuf, process::Command};

/// The root folder of the package `name`, unpacked together with its `dependencies`. Downloaded on first use.
pub fn unpacked(name: &str, dependencies: &[&str]) -> PathBuf {
    let folder = cache().join(name);
    let _lock = lock(name);
    if folder.is_dir() {
        return folder;
    }
    let staging = tempfile::tempdir_in(cache()).unwrap();
    let run = |command: &mut Command| {
        let output = command.current_dir(staging.path()).output();
        let output = output.unwrap_or_else(|error| panic!("{command:?}: {error}; put {name} on PATH"));
        assert!(
            output.status.success(),
            "{command:?}: {}; put {name} on PATH",
            String::from_utf8_lossy(&output.stderr)
        );
    };
    let lists = staging.path().join("lists");
    std::fs::create_dir_all(lists.join("partial")).unwrap();
    let apt = || {
        let mut command = Command::new("apt-get");
        command.args(["--quiet=2", "-o", "Acquire::Languages=none"]);
        command.args(["-o", &format!("Dir::State::lists={}", lists.display())]);
        command.args(["-o", &format!("Dir::Cache={}", staging.path().display())]);
        command
    };
    run(apt().arg("update"));
    run(apt().args(["download", name]).args(dependencies));
    for entry in std::fs::read_dir(staging.path()).unwrap() {
        let file = entry.unwrap().path();
        if file.extension().is_some_and(|extension| extension == "deb") {
            run(Command::new("dpkg-deb").arg("-x").arg(file).arg("root"));
        }
    }
    std::fs::rename(staging.path().join("root"), &folder).unwrap();
    folder
}
