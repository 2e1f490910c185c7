//! Python tools for tests: those on PATH, or else pinned packages, each in a virtual environment in the test cache.

use super::{
    cache::{cache, lock},
    search_path::on_path,
    tools::run,
};
use std::{path::PathBuf, process::Command};

/// The program `name` on PATH, or else that of the package `pin`.
pub fn program(pin: &str, name: &str) -> PathBuf {
    on_path(name).unwrap_or_else(|| executables(pin).join(name))
}

/// A Python that can import `module` of the package `pin`. The one on PATH must have that version or a later one.
pub fn python(pin: &str, module: &str) -> PathBuf {
    let check = r"import importlib.metadata, re, sys
_, pin, module = sys.argv
numbers = lambda version: [int(number) for number in re.findall(r'\d+', version)]
package, oldest = pin.split('==')
assert numbers(importlib.metadata.version(package.split('[')[0])) >= numbers(oldest)
importlib.import_module(module)";
    let import = Command::new("python3").args(["-c", check, pin, module]).output();
    if import.is_ok_and(|output| output.status.success()) { "python3".into() } else { executables(pin).join("python") }
}

/// The folder of executables of a package such as `moto[server]==5.2.5`. Fetched the first time.
fn executables(pin: &str) -> PathBuf {
    let folder = cache().join("pypi").join(pin.replace("==", "-").replace(['[', ']'], "-"));
    let _lock = lock("pypi");
    // A virtual environment cannot be renamed into place, so a file marks it as complete.
    let complete = folder.join("complete");
    if !complete.exists() {
        let _ = std::fs::remove_dir_all(&folder);
        std::fs::create_dir_all(folder.parent().unwrap()).unwrap();
        run(Command::new("python3").args(["-m", "venv"]).arg(&folder), "Install Python 3.").unwrap();
        run(Command::new(folder.join("bin/pip")).args(["install", "--quiet", pin]), "Check the network.").unwrap();
        std::fs::write(complete, "").unwrap();
    }
    folder.join("bin")
}
