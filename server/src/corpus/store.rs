//! Opens a corpus folder and prints its warnings to standard error.

use crate::output;
use anyhow::{Context, Result};
use bellwether_search::corpus::store::CorpusStore;
use std::path::Path;

/// Opens a user-supplied corpus folder. `project` is the project root, as recorded in findings.
pub(crate) fn open_store(folder: &Path, project: &str) -> Result<CorpusStore> {
    let warn = Box::new(|words: &str| output::note(&format!("warning: {words}")));
    CorpusStore::in_folder(folder, project, warn).context("cannot start the thread that writes the corpus")
}
