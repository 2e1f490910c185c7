//! The npm packages that only ignored tests need, each in its own folder in the test cache. No package scripts are run.

use super::{
    cache::{cache, lock},
    tools::{NPM, run},
};
use std::{path::PathBuf, process::Command};

/// The folder of a package such as `solady@0.1.26`. Fetched the first time.
pub fn package(pin: &str) -> PathBuf {
    let at = pin.rfind('@').filter(|at| *at > 0).unwrap();
    packages(&[pin]).join(&pin[..at])
}

/// A `node_modules` with all these packages. It is cached under the first one's name.
pub fn packages(pins: &[&str]) -> PathBuf {
    let folder = cache().join("npm").join(pins[0].trim_start_matches('@').replace(['/', '@'], "-"));
    let _lock = lock("npm");
    if !folder.is_dir() {
        std::fs::create_dir_all(folder.parent().unwrap()).unwrap();
        let staging = tempfile::tempdir_in(folder.parent().unwrap()).unwrap();
        std::fs::write(staging.path().join("package.json"), "{\"private\":true}").unwrap();
        let mut npm = Command::new(NPM);
        npm.args(["install", "--ignore-scripts", "--no-audit", "--no-fund", "--no-save", "--legacy-peer-deps"])
            .arg("--loglevel=error")
            .args(pins)
            .current_dir(staging.path());
        run(&mut npm, "Install npm, and check the network.").unwrap();
        std::fs::rename(staging.keep(), &folder).unwrap();
    }
    folder.join("node_modules")
}
