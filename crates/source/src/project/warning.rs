//! A [`ProjectWarning`] reports an ignored part of a configuration, with its location. Unlike a
//! [`ProjectError`](super::ProjectError), it never stops a project from loading.

use std::{fmt, path::PathBuf};

/// The maximum number of warnings per file.
pub(super) const MAX_WARNINGS: usize = 20;

/// A part of the configuration that could not be used as written. The project works without it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ProjectWarning {
    /// The absolute path of the configuration file; `None` for editor settings.
    pub file: Option<PathBuf>,
    /// The line in that file, counted from 1, where one is known.
    pub line: Option<usize>,
    /// The mistake and what to do, in one sentence that names the key.
    pub message: String,
}

/// Why a part of a configuration is ignored. A [`ProjectWarning`] has only public fields, so it cannot take one for this.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum WarningKind {
    Mistake,
    /// An unsupported or unknown key of another tool, which need not be a mistake.
    Advisory,
    /// A value that only running the configuration would give.
    ComputedValue,
}

/// Truncates a file's warnings, and summarizes the rest in one warning.
pub(super) fn capped(mut warnings: Vec<ProjectWarning>) -> Vec<ProjectWarning> {
    warnings.truncate(MAX_WARNINGS + 1);
    if let Some(last) = warnings.get_mut(MAX_WARNINGS) {
        last.message = too_many_warnings();
    }
    warnings
}

/// The message of the warning that stands for all beyond [`MAX_WARNINGS`].
pub(super) fn too_many_warnings() -> String {
    format!("more than {MAX_WARNINGS} keys are ignored; correct those above to see the others")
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
