//! The [`Revisions`] that a check compares follow from its options, the project's settings and pre-commit's variables.

use super::arguments::Arguments;
use crate::{
    baseline, output,
    repository::{Repository, Version},
};
use anyhow::Result;
use bellwether_source::project::Project;

pub(super) struct Revisions {
    /// `None` if everything is checked.
    pub(super) base: Option<String>,
    /// `None` for the working tree.
    pub(super) checked: Option<Version>,
}

impl Revisions {
    pub(super) fn of(arguments: &Arguments, project: &Project) -> Result<Self> {
        let repository = Repository::of(project, arguments.search.trust);
        let has_commit = repository.has_commit()?;
        let named = arguments.base.clone().or_else(|| variable("PRE_COMMIT_FROM_REF"));
        let base = named.or_else(|| project.config.diff_base.clone()).unwrap_or_else(|| "HEAD".to_owned());
        let mut checked = arguments.staged.then_some(Version::Index);
        if base == "HEAD" && !has_commit {
            output::note("note: there is no git commit to compare with, so everything is checked");
            return Ok(Self { base: None, checked });
        }
        let end_name = variable("PRE_COMMIT_TO_REF").filter(|end| !end.starts_with('-'));
        let end = end_name.as_deref().map(|name| repository.commit(name)).transpose()?;
        let commit = baseline::commit_before(project, &base, end.as_deref(), arguments.search.trust)?;
        if let Some(end) = &end {
            checked = Some(Version::Commit(end.clone()));
        } else if repository.commit("MERGE_HEAD").is_ok() {
            output::note(
                "note: a merge is in progress, so all that it brings in counts as edited; resolve its conflicts first",
            );
        }
        if repository.line(&["merge-base", &commit, end.as_deref().unwrap_or("HEAD")]).is_err() {
            let end = end_name.as_deref().unwrap_or("HEAD");
            output::note(&format!(
                "note: this clone has no common ancestor of {base} and {end}, so what {base} has gained since counts as \
                 edited too; in a shallow clone, run `git fetch --unshallow`"
            ));
        }
        Ok(Self { base: Some(base), checked })
    }

    /// The commit at the end of a range.
    pub(super) fn end(&self) -> Option<&str> {
        match &self.checked {
            Some(Version::Commit(end)) => Some(end),
            Some(Version::Index) | None => None,
        }
    }
}

/// Whether pre-commit runs without a commit or a range, as with `--all-files`. Git gives the hooks of a commit its index.
pub(super) fn is_pre_commit_without_range() -> bool {
    variable("PRE_COMMIT").is_some()
        && variable("PRE_COMMIT_FROM_REF").is_none()
        && variable("GIT_INDEX_FILE").is_none()
}

fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}
