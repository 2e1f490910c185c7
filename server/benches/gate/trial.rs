//! A [`Trial`] gives one edit to `bellwether check` and to forge.

use super::edits::Edit;
use std::{
    fs,
    process::{Command, Output},
    time::Instant,
};

pub(crate) struct Trial {
    pub(crate) check: Output,
    pub(crate) forge: Output,
    /// The time of the check, divided by that of `forge test`.
    pub(crate) time_ratio: f64,
}

impl Trial {
    /// The check runs first, so that it cannot reuse forge's build of the edit. The edit is undone afterwards.
    pub(crate) fn run(edit: &Edit, check: &mut Command, forge: impl Fn() -> Command) -> Self {
        let original = fs::read(&edit.file).unwrap();
        match &edit.text {
            Some(text) => fs::write(&edit.file, text).unwrap(),
            None => fs::remove_file(&edit.file).unwrap(),
        }
        let (check, our_seconds) = timed(check);
        let (mut result, their_seconds) = timed(forge().args(["test", "--fuzz-seed", "1"]));
        if result.status.success() {
            // Its linter is no part of the build's verdict.
            result = forge().arg("build").env("FOUNDRY_LINT_LINT_ON_BUILD", "false").output().unwrap();
        }
        fs::write(&edit.file, original).unwrap();
        Self { check, forge: result, time_ratio: our_seconds / their_seconds }
    }

    /// How the check breaks the law: it must fail if forge does, and otherwise pass a harmless edit.
    pub(crate) fn breach(&self, edit: &Edit) -> Option<&'static str> {
        match (self.forge.status.success(), self.check.status.code()) {
            (false, Some(0)) => Some("forge fails, and the check passes"),
            (true, Some(1)) if edit.is_harmless => Some("the check fails a harmless edit"),
            (_, Some(0 | 1)) => None,
            _ => Some("the check could not run"),
        }
    }

    pub(crate) fn outputs(&self) -> String {
        let streams = [&self.check.stderr, &self.check.stdout, &self.forge.stderr, &self.forge.stdout];
        streams.map(|stream| String::from_utf8_lossy(stream)).concat()
    }
}

fn timed(command: &mut Command) -> (Output, f64) {
    let started = Instant::now();
    (command.output().unwrap(), started.elapsed().as_secs_f64())
}
