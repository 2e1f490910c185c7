//! A [`ProjectWarning`] reports an ignored part of a configuration, with its location. Unlike a
//! [`ProjectError`](super::ProjectError), it never stops a project from loading.

use std::{fmt, path::PathBuf};

/// The most warnings for one file.
pub(super) const MAX_WARNINGS: usize = 20;

/// A part of the configuration that could not be used as written. The project works without it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ProjectWarning {
    /// The absolute path of the file that holds it; `None` for settings that an editor sent.
    pub file: Option<PathBuf>,
    /// The line in that file, counted from 1, where one is known.
    pub line: Option<usize>,
    /// The mistake and what to do, in one sentence that names the key.
    pub message: String,
}

/// The first warnings of a file, and one that stands for the rest.
pub(super) fn capped(mut warnings: Vec<ProjectWarning>) -> Vec<ProjectWarning> {
    warnings.truncate(MAX_WARNINGS + 1);
    if let Some(last) = warnings.get_mut(MAX_WARNINGS) {
        last.message = format!("more than {MAX_WARNINGS} keys are ignored; correct those above to see the others");
    }
    warnings
}

/// `file:line: message`, as compilers write it; only the message for an editor's settings.
impl fmt::Display for ProjectWarning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(file) = &self.file {
            write!(f, "{}:", file.display())?;
            if let Some(line) = self.line {
                write!(f, "{line}:")?;
            }
            f.write_str(" ")?;
        }
        f.write_str(&self.message)
    }
}
