//! The [`Environment`] of a project: the variables of its `.env`, overridden by the process environment.

use super::{dotenv, warning::ProjectWarning};
use std::{collections::BTreeMap, fmt, path::Path};

/// Stands for `$` while `.env` is read without expanding it.
const DOLLAR: &str = "\u{e000}";

/// Variables by name.
pub(super) type Variables = BTreeMap<String, String>;

#[derive(Clone, Default)]
pub(super) struct Environment {
    process: Variables,
    /// The text of `.env`.
    pub(super) dotenv: String,
}

impl Environment {
    pub(super) fn of_process() -> Variables {
        std::env::vars_os().filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok())).collect()
    }

    pub(super) fn read(root: &Path, process: Variables, warnings: &mut Vec<ProjectWarning>) -> Self {
        let file = root.join(".env");
        let mut warn = |message| warnings.push(ProjectWarning { file: Some(file.clone()), line: None, message });
        let text = dotenv::read(&file).inspect_err(|error| warn(format!("cannot be read: {error}; it is ignored")));
        let environment = Self { process, dotenv: text.ok().flatten().unwrap_or_default() };
        let mut place = "the first entry".to_owned();
        for entry in dotenvy::from_read_iter(environment.dotenv.replace('$', DOLLAR).as_bytes()) {
            // The parser's message quotes the line, which may hold a secret.
            let Ok((name, value)) = entry else {
                warn(format!("{place} is not `NAME=value`, so the rest is ignored; quote values that have spaces"));
                break;
            };
            if name.starts_with("FOUNDRY_") && refers_to_variable(&value) {
                warn(format!("`{name}` refers to another variable and is ignored; write out its value, or export it"));
            }
            place = format!("the entry after `{name}`");
        }
        environment
    }

    /// The variables that may configure the project. `.env` is not expanded: an untrusted one could copy a secret into a
    /// setting, and from there into a message.
    pub(super) fn literal(&self) -> Variables {
        let of_file = parse(&self.dotenv.replace('$', DOLLAR)).into_iter().filter(|(_, it)| !refers_to_variable(it));
        of_file.map(|(name, value)| (name, value.replace(DOLLAR, "$"))).chain(self.process.clone()).collect()
    }

    /// The variables that the tests of a trusted workspace see.
    pub(super) fn expanded(&self) -> Variables {
        parse(&self.dotenv).into_iter().chain(self.process.clone()).collect()
    }

    /// The user's home folder, which `.env` cannot change.
    pub(super) fn home(&self) -> Option<&Path> {
        self.process.get(if cfg!(windows) { "USERPROFILE" } else { "HOME" }).map(Path::new)
    }
}

/// Parses entries up to the first malformed one. The first definition of a variable wins, as in forge.
fn parse(text: &str) -> Variables {
    let entries: Vec<_> = dotenvy::from_read_iter(text.as_bytes()).map_while(Result::ok).collect();
    entries.into_iter().rev().collect()
}

fn refers_to_variable(value: &str) -> bool {
    value.split(DOLLAR).skip(1).any(|rest| rest.starts_with(|c: char| c == '{' || c.is_alphanumeric()))
}

/// Shows no variables: they may hold secrets.
impl fmt::Debug for Environment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Environment").finish_non_exhaustive()
    }
}
