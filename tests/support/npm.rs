//! The npm packages that only ignored tests need, each in its own folder in the test cache. No package scripts are run.

use super::{
    cache::{cache, lock},
    tools::{NPM, run},
};
use std::{path::PathBuf, process::Command};

/// Hardhat 3 with the plugins of a usual project, separated by spaces.
pub const HARDHAT_3: &str = "hardhat@3.18.0 viem@2.58.13 @nomicfoundation/hardhat-viem@3.0.9 \
    @nomicfoundation/hardhat-network-helpers@3.0.11 @nomicfoundation/hardhat-node-test-runner@3.1.0 solc@0.8.37";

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
