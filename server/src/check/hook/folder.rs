//! Finds the repository that an agent works on from the folder of its shell, which may be in a dependency's submodule.

use crate::repository::{Repository, top_of};
use bellwether_source::project::FileIdentity;
use std::path::{Path, PathBuf};

/// The top of the work tree that holds `cwd`, or of the one that has it as a submodule. `cwd` itself outside of a repository.
pub(super) fn to_check(cwd: &Path, trusted: bool) -> PathBuf {
    let Some(mut top) = top_of(cwd) else { return cwd.to_owned() };
    // A submodule in which the session was started is its project.
    let started_in = std::env::var_os("CLAUDE_PROJECT_DIR").and_then(|folder| top_of(Path::new(&folder)));
    let is_own = |top: &Path| started_in.as_ref().is_some_and(|own| FileIdentity::of(own).is(top));
    while !is_own(&top)
        && let Some(superproject) = Repository::at(&top, trusted).superproject()
    {
        top = superproject;
    }
    top
}
