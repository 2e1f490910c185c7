//! Puts a planned test into a file: a new one, or one that has tests already.

use super::{
    error::RegressionError,
    existing::Existing,
    layout,
    plan::Plan,
    write::{Suite, Test},
};
use crate::syntax::tokens::renamed;
use std::path::Path;

/// The change that adds a test to a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TestChange {
    /// The file is absent or empty; this is its whole text.
    Create(String),
    /// Insert a text at an offset.
    Insert {
        /// Bytes of the existing text before the insertion.
        offset: usize,
        /// The inserted text.
        text: String,
    },
    /// The file already has an equivalent test.
    Present,
}

impl TestChange {
    /// The file's text with the change made.
    pub fn apply(&self, existing: &str) -> String {
        match self {
            Self::Create(text) => text.clone(),
            Self::Insert { offset, text } => [&existing[..*offset], text, &existing[*offset..]].concat(),
            Self::Present => existing.to_owned(),
        }
    }
}

/// The name of the test, and the change that adds it to the `existing` text.
pub(super) fn add_test(
    path: &Path,
    Plan { suite, mut test }: Plan,
    existing: Option<&str>,
) -> Result<(String, TestChange), RegressionError> {
    let change = match existing.filter(|text| !text.trim().is_empty()) {
        None => TestChange::Create(suite.file(&test)),
        Some(text) => {
            append(text, &suite, &mut test).map_err(|why| RegressionError::Existing { path: path.to_owned(), why })?
        }
    };
    Ok((test.name, change))
}

/// Adds a test to a file, under a name that is still free.
pub(super) fn append(text: &str, suite: &Suite, test: &mut Test) -> Result<TestChange, String> {
    let existing = Existing::read(text, &suite.name)?;
    // Rename a declaration if the file has a different declaration with the same name.
    let (mut renames, mut declarations) = (Vec::new(), String::new());
    let rename = |text: String, renames: &[(String, String)]| {
        renames.iter().fold(text, |text, (from, to)| renamed(&text, from, to))
    };
    for mut declaration in test.abi.declarations() {
        declaration.members = declaration.members.into_iter().map(|member| rename(member, &renames)).collect();
        let name = existing.name_for(&declaration);
        renames.push((std::mem::replace(&mut declaration.name, name.clone()), name));
        if !existing.mentions(&declaration.name) {
            declarations += &format!("\n{}", declaration.text());
        }
    }
    let function = rename(suite.function(test), &renames);
    if let Some(twin) = existing.twin_test(&function) {
        test.name = twin;
        return Ok(TestChange::Present);
    }
    let (interface, vm) = suite.vm();
    if !suite.style.shares_support && !existing.declares(vm) && (suite.parent.is_some() || !existing.inherits()) {
        return Err(format!("has a contract without `{vm}`"));
    }
    if let Some(cheatcode) = test.cheatcodes().find(|cheatcode| existing.lacks(interface, cheatcode)) {
        return Err(format!("has an interface {interface} without `{cheatcode}`"));
    }
    if let Some(import) = &suite.import
        && !existing.knows(&import.alias, &import.path)
    {
        return Err(format!("does not import {} from \"{}\"", import.alias, import.path));
    }
    if let Some(path) = suite.artifacts.iter().find(|path| !existing.mentions(&layout::path_string(path))) {
        return Err(format!("does not import \"{path}\", which `vm.getCode` needs"));
    }
    test.name = existing.free_name(&test.name);
    let mut members = rename(suite.members(test, |name| existing.declares(name)), &renames);
    if let Some(open) = declarations.strip_suffix("}\n") {
        // To need only one insertion, close the contract here. Its old closing brace then closes the last declaration.
        members += &format!("}}\n{open}");
    }
    let (offset, text) = existing.insertion(&members);
    Ok(TestChange::Insert { offset, text })
}
