//! A [`ProjectError`] is the reason why a project could not be loaded. It names the file, the line and what to do. Problems
//! that can be worked around are [`ProjectWarning`](super::ProjectWarning)s instead.

use std::{io, path::PathBuf};

/// The reason why a project could not be loaded.
#[derive(Debug, thiserror::Error)]
pub enum ProjectError {
    /// The path does not exist.
    #[error("{}: no such file or folder; give the path of a project, of a folder with contracts, or of a .sol file", path.display())]
    Missing {
        /// The absolute path.
        path: PathBuf,
    },
    /// A project's root must be a folder.
    #[error("{}: is not a folder; give the folder that holds the project's configuration", path.display())]
    NotAFolder {
        /// The absolute path.
        path: PathBuf,
    },
    /// A configuration file is there, but cannot be read as text.
    #[error("{}: cannot be read: {source}; fix it, or remove it", file.display())]
    Unreadable {
        /// The file, absolute.
        file: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// `foundry.toml` is not TOML.
    #[error("{}:{line}: is not valid TOML: {message}; correct this line (`forge config` rejects it too)", file.display())]
    Syntax {
        /// The file, absolute.
        file: PathBuf,
        /// The line of the first mistake, counted from 1.
        line: usize,
        /// The parser's message, without the location.
        message: String,
    },
    /// A key of `foundry.toml` has a value of the wrong kind.
    #[error("{}:{line}: `{key}` must be {expected}, not {found}; correct it, or remove the line for the default", file.display())]
    Value {
        /// The file, absolute.
        file: PathBuf,
        /// The line of the key, counted from 1.
        line: usize,
        /// The key, without its profile.
        key: String,
        /// A description of the accepted values.
        expected: &'static str,
        /// A description of the value.
        found: String,
    },
}
