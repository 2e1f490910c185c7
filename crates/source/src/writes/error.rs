//! A [`WriteError`] says why a file was left as it is.

use std::{io, path::PathBuf};

#[derive(Debug, thiserror::Error)]
pub enum WriteError {
    #[error("{} has changed meanwhile, so it is left as it is; try again", .0.display())]
    Changed(PathBuf),
    #[error("{} was deleted meanwhile, so it is not written; try again", .0.display())]
    Deleted(PathBuf),
    #[error("{} would contain {label}, so it is not written; use a made-up value in its place", path.display())]
    Secret { path: PathBuf, label: String },
    #[error("{} would not parse after this edit, so it is left as it is; make the edit by hand", .0.display())]
    Syntax(PathBuf),
    #[error("{} cannot be written: {error}; {}", path.display(), remedy(error))]
    Io { path: PathBuf, error: io::Error },
}

fn remedy(error: &io::Error) -> &'static str {
    match error.kind() {
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => "free some space",
        io::ErrorKind::NotFound | io::ErrorKind::IsADirectory => "give a file in an existing folder",
        _ => "make it writable",
    }
}
