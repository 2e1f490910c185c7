//! A [`Subject`] is a project without annotations, and the rules and slips that its `rules.json` lists.

use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
};
use tempfile::TempDir;

pub(crate) const FILE: &str = "rules.json";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Subject {
    #[serde(skip)]
    root: PathBuf,
    pub(crate) rules: Vec<Rule>,
    /// The rules that are not one annotation, each with the reason.
    #[serde(default)]
    pub(crate) unwritten: BTreeMap<String, String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Rule {
    pub(crate) name: String,
    /// The contract to fuzz.
    pub(crate) contract: String,
    pub(crate) file: String,
    /// The start of the annotated declaration, which occurs once in the file.
    before: String,
    /// One line without its `///`. After `@inheritdoc`, solc needs it to start with `@custom:scribble`.
    annotation: String,
    pub(crate) slip: Option<Slip>,
}

/// An edit that breaks a rule. `from` occurs once in the file.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Slip {
    file: String,
    from: String,
    to: String,
}

impl Subject {
    pub(crate) fn read(root: PathBuf) -> Result<Self> {
        let path = root.join(FILE);
        let listed: Self = serde_json::from_slice(&fs::read(&path)?).with_context(|| path.display().to_string())?;
        Ok(Self { root, ..listed })
    }

    pub(crate) fn contracts(&self) -> BTreeSet<&str> {
        self.rules.iter().map(|rule| rule.contract.as_str()).collect()
    }

    /// A copy of the project with these annotations and this slip.
    pub(crate) fn copy(&self, rules: &[Rule], slip: Option<&Slip>) -> Result<TempDir> {
        let copy = TempDir::with_prefix("rules")?;
        copy_folder(&self.root, copy.path())?;
        for Rule { file, before, annotation, .. } in rules {
            replace(&copy.path().join(file), before, &format!("/// {annotation}\n{before}"))?;
        }
        if let Some(Slip { file, from, to }) = slip {
            replace(&copy.path().join(file), from, to)?;
        }
        Ok(copy)
    }
}

impl Rule {
    /// The line of its annotation in a copy, from 1.
    pub(crate) fn line_in(&self, root: &Path) -> Result<usize> {
        let text = fs::read_to_string(root.join(&self.file))?;
        let start = text.find(&self.before).and_then(|end| text[..end].rfind(&self.annotation));
        Ok(text[..start.context("the copy lacks the annotation")?].lines().count())
    }
}

fn replace(path: &Path, from: &str, to: &str) -> Result<()> {
    let text = fs::read_to_string(path).with_context(|| path.display().to_string())?;
    ensure!(text.matches(from).count() == 1, "`{from}` must occur once in {}", path.display());
    Ok(fs::write(path, text.replace(from, to))?)
}

fn copy_folder(from: &Path, to: &Path) -> Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let (entry, to) = entry.map(|it| (it.path(), to.join(it.file_name())))?;
        if entry.is_dir() {
            copy_folder(&entry, &to)?;
        } else {
            fs::copy(entry, to)?;
        }
    }
    Ok(())
}
