//! A [`ChosenRun`] is the one run whose values stand beside the code, because the user has asked for a run through a line.

use bellwether_finding::LineValues;
use bellwether_source::compile::{Build, Source};
use std::{path::Path, sync::Arc};

#[derive(Debug)]
pub(crate) struct ChosenRun {
    /// The build that the values refer to.
    pub(crate) build: Arc<Build>,
    pub(crate) values: Vec<LineValues>,
}

impl ChosenRun {
    /// Whether all code with values is still the same in a project's build.
    pub(crate) fn is_current(&self, build: &Build) -> bool {
        let is_unchanged =
            |source: &Source| build.source_at(&source.path).is_some_and(|id| build.source(id).text == source.text);
        self.values
            .chunk_by(|one, next| one.source == next.source)
            .all(|of_file| is_unchanged(self.build.source(of_file[0].source)))
    }

    pub(crate) fn has_values_in(&self, path: &Path) -> bool {
        self.build.source_at(path).is_some_and(|source| self.values.iter().any(|line| line.source == source))
    }
}
