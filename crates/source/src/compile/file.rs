//! A [`File`] is a source that was read, with its imports resolved.

use super::{cache::hash, header::Header};
use crate::{
    project::FileRole,
    spec::{self, Annotation, Macros},
};
use bellwether_syntax::Span;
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
    pub(super) header: Arc<Header>,
    pub(super) role: FileRole,
    /// The file's annotations. Empty for a dependency.
    pub(super) annotations: Vec<Annotation>,
    /// Names of the files that it imports.
    pub(super) imports: BTreeSet<String>,
    /// Whether it is outside the set of files whose contracts are fuzzed.
    pub(super) foreign: bool,
}

impl File {
    /// A foreign file without annotations, whose imports are not resolved yet.
    ///
    /// # Errors
    /// If the text starts with a byte-order mark, and as [`Header::read`].
    pub(super) fn new(name: &str, role: FileRole, path: PathBuf, text: String) -> Result<Self, (Span, String)> {
        if text.starts_with('\u{feff}') {
            let message = "starts with a byte-order mark, which solc rejects: save the file as UTF-8 without BOM";
            return Err((Span::new(0, 3), message.to_owned()));
        }
        Ok(Self {
            path,
            digest: hash([name, &text]),
            header: Header::read(&text)?.into(),
            text: text.into(),
            role,
            annotations: Vec::new(),
            imports: BTreeSet::new(),
            foreign: true,
        })
    }

    pub(super) fn annotated(mut self, name: &str, macros: &Macros<'_>) -> Self {
        self.annotations = spec::read(name, &self.text, macros);
        if !self.annotations.is_empty() {
            // Macros come from other files.
            self.digest = hash([self.digest.as_str(), &format!("{:?}", self.annotations)]);
        }
        self
    }
}
