//! Checks that a project loads, that its settings are valid, and whether it needs trust.

use super::check::Check;
use crate::{lsp::remembered_trust, trust::REMEDY};
use bellwether_source::{
    compile::{has_rewritten_tests, programs_in},
    project::{Layout, Project, ProjectError},
};
use std::path::Path;

/// Opens the project of a file or folder.
pub(super) fn open(path: &Path) -> Result<Project, ProjectError> {
    Project::open(path, None)
}

/// Checks a project and returns it. Unless `trusted`, the settings that need trust are removed.
pub(super) fn checks(mut project: Project, trusted: bool, checks: &mut Vec<Check>) -> Project {
    let layout = match project.layout {
        Layout::Foundry => "Foundry",
        Layout::Hardhat => "Hardhat",
        Layout::Plain => "a plain folder",
    };
    let root = project.root.display().to_string();
    let files = project.files().len();
    checks.push(match files {
        0 => Check::problem(
            "project",
            format!("{root} ({layout}) has no Solidity file"),
            "name the folder of a project, or look at `src` in foundry.toml and `exclude` in bellwether.toml",
        ),
        1 => Check::ok("project", format!("{root} ({layout}), 1 file")),
        files => Check::ok("project", format!("{root} ({layout}), {files} files")),
    });
    for warning in &project.warnings {
        checks.push(if project.is_advisory(warning) {
            Check::warning("settings", warning.to_string(), "")
        } else {
            Check::problem("settings", warning.to_string(), "correct it; until then the default is used")
        });
    }
    if has_rewritten_tests(&project) {
        checks.push(Check::note(
            "artifacts",
            "forge built with `dynamic_test_linking`, so tests that deploy a contract are compiled again here, once",
            "to reuse forge's code for them, run `FOUNDRY_DYNAMIC_TEST_LINKING=false forge build`",
        ));
    }
    trust(&mut project, trusted, checks);
    project
}

fn trust(project: &mut Project, trusted: bool, checks: &mut Vec<Check>) {
    let programs = programs_in(&[&project.root]);
    if !project.needs_trust() && programs.is_empty() {
        checks.push(Check::ok("trust", "not needed: the project supplies no executables"));
        return;
    }
    if trusted {
        checks.push(Check::ok("trust", "granted by --trust: the project's executables may run"));
        return;
    }
    let before = project.warnings.len();
    project.distrust("");
    for warning in &project.warnings[before..] {
        checks.push(Check::warning("trust", warning.to_string().trim_end().to_owned(), REMEDY));
    }
    for program in programs {
        let message = format!("{} is on PATH and in the project, so it is not run", program.display());
        checks.push(Check::warning("trust", message, REMEDY));
    }
    match remembered_trust(&project.root) {
        Some(true) => checks.push(Check::note("trust", "this folder is trusted in editors", "")),
        Some(false) => checks.push(Check::note("trust", "this folder is not trusted in editors", "")),
        None => {}
    }
}
