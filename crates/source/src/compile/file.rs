//! A [`File`] is a source that was read, with its imports resolved.

use super::header::Header;
use crate::spec::Annotation;
use std::{collections::BTreeSet, path::PathBuf, sync::Arc};

/// One file of the graph.
#[derive(Debug, Clone)]
pub(super) struct File {
    /// Absolute path.
    pub(super) path: PathBuf,
    /// The text.
    pub(super) text: Arc<str>,
    /// A hash over name, text and annotations.
    pub(super) digest: String,
    pub(super) header: Header,
    /// The file's annotations. Empty for a dependency.
    pub(super) annotations: Vec<Annotation>,
    /// Names of the files that it imports.
    pub(super) imports: BTreeSet<String>,
    /// Whether it is outside the set of files whose contracts are fuzzed.
    pub(super) foreign: bool,
}
