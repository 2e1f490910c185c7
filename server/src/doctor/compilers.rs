//! Checks the compilers that a project needs. Also checks npm and Node, which fetch and run missing compilers.

use super::{
    check::Check,
    program::{Programs, number},
};
use bellwether_source::{
    compile::{NeededCompiler, SlowCompiler, WantedCompiler, cache_folder, needed_compilers},
    project::Project,
};
use semver::Version;
use std::path::Path;

/// The oldest Node that runs compilers from npm.
const OLDEST_NODE: u32 = 26;

/// Checks the compilers.
pub(super) fn checks(project: &Project, trusted: bool, programs: &Programs, checks: &mut Vec<Check>) {
    let on_path = programs.version("solc");
    let on_path = on_path.as_ref().and_then(|version| number(version.as_ref().ok()?));
    let needed = needed_compilers(project, trusted, &cache_folder(project));
    let mut lacks_release = false;
    for needed in &needed {
        let subject = Subject { needed, files: files_of(needed) };
        checks.push(match &needed.wanted {
            WantedCompiler::Release(version) => {
                let numbers = [version.major, version.minor, version.patch].map(|number| number as u32);
                let is_on_path = version.pre.is_empty() && on_path.as_deref() == Some(&numbers);
                lacks_release |= needed.kept.is_none() && !is_on_path && version.pre.is_empty();
                subject.of_release(version, is_on_path, SlowCompiler::of(project, version))
            }
            WantedCompiler::Executable(path) => subject.of_executable(path, programs),
            WantedCompiler::Impossible(asked) => Check::problem(
                "solc",
                format!("for {}: no release from 0.4.11 on meets {asked}", subject.files),
                "widen one of the pragmas, or `solc` in the settings",
            ),
        });
    }
    of_node(lacks_release, programs, checks);
}

fn files_of(needed: &NeededCompiler) -> String {
    match &needed.files[..] {
        [] => String::new(),
        [one] => one.clone(),
        [first, rest @ ..] => format!("{first} and {} more", rest.len()),
    }
}

/// A compiler to check, with a short list of the files that need it.
struct Subject<'a> {
    needed: &'a NeededCompiler,
    files: String,
}

impl Subject<'_> {
    fn of_release(&self, version: &Version, is_on_path: bool, failure: Option<SlowCompiler>) -> Check {
        let about = |state: &str| format!("{version} for {}: {state}", self.files);
        let kept = self.needed.kept.as_deref();
        // An npm package is a folder.
        if let Some(path) = kept.filter(|path| path.is_file() || failure.is_none()) {
            return Check::ok("solc", about(&path.display().to_string()));
        }
        if is_on_path {
            return Check::ok("solc", about("on PATH"));
        }
        if !version.pre.is_empty() {
            let remedy = format!("run `svm install {version}`, or name a release");
            return Check::problem("solc", about("not installed, and a pre-release is not downloaded"), remedy);
        }
        let Some(SlowCompiler { cause, remedy, .. }) = failure else {
            let remedy = "it will be downloaded when needed; to work offline, install it with `svm install`, put it on \
                          PATH, or set `solc` in bellwether.toml";
            return Check::warning("solc", about("not installed"), remedy);
        };
        if kept.is_none() {
            return Check::problem("solc", about(&format!("not installed; its download failed: {cause}")), remedy);
        }
        let state = format!("from npm, which is several times slower; its download failed: {cause}");
        Check::warning("solc", about(&state), remedy)
    }

    fn of_executable(&self, path: &Path, programs: &Programs) -> Check {
        let about = format!("{} for {}, as the settings say", path.display(), self.files);
        let is_bare_name = path.components().count() == 1;
        let is_on_path = || is_bare_name && path.to_str().and_then(|name| programs.version(name)).is_some();
        if self.needed.kept.is_some() || is_on_path() {
            return Check::ok("solc", about);
        }
        let remedy = "correct `solc` in bellwether.toml or foundry.toml, or remove it";
        Check::problem("solc", format!("{about}: no such executable"), remedy)
    }
}

/// Checks Node and npm, which are needed for compilers from npm.
fn of_node(is_needed: bool, programs: &Programs, checks: &mut Vec<Check>) {
    let remedy = "install Node 26 or newer, with npm: they fetch and run solc where no native executable is available";
    for name in ["node", "npm"] {
        let check = match programs.version(name) {
            Some(Ok(version)) => {
                let is_old = name == "node" && number(&version).is_some_and(|number| number[0] < OLDEST_NODE);
                if is_old {
                    Check::warning(name, format!("{version} is too old"), remedy)
                } else {
                    Check::ok(name, version)
                }
            }
            Some(Err(error)) => Check::warning(name, format!("does not start: {error}"), remedy),
            None if is_needed => Check::warning(name, "is not on PATH", remedy),
            None => Check::note(name, "is not on PATH; all compilers that this project needs are installed", ""),
        };
        checks.push(check);
    }
}
