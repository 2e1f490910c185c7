//! Checks a project without tests: the mistakes of its list in `projects/`, and its tagged commits.

use crate::{
    checkout::{Checkout, Verdict},
    long_attack::LongAttack,
};
use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use std::{fs, path::Path};

#[derive(Deserialize)]
struct List {
    mistakes: Vec<Mistake>,
}

#[derive(Deserialize)]
struct Mistake {
    name: String,
    file: String,
    new_function: bool,
    edits: Vec<Edit>,
}

#[derive(Deserialize)]
struct Edit {
    /// In the unedited file, from 1.
    line: usize,
    #[serde(flatten)]
    operation: Operation,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Operation {
    /// This many lines.
    Remove(usize),
    Replace([String; 2]),
    /// Before the line.
    Insert(String),
}

/// Each mistake starts without a corpus. The first in a file learns the rules of the base, and the later ones find them cached.
pub(crate) fn mistakes(checkout: &Checkout<'_>, project: &str) -> Result<Vec<Verdict>> {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("benches/check/projects/{project}.json"));
    let list: List = serde_json::from_slice(&fs::read(&file).with_context(|| file.display().to_string())?)?;
    checkout.git(&["checkout", "--quiet", "base"])?;
    checkout.warm_up(false)?;

    let mut verdicts = Vec::new();
    for mistake in &list.mistakes {
        mistake.plant(checkout)?;
        checkout.restore_cache_with_rules()?;
        let label = format!("{}{}", mistake.name, if mistake.new_function { " (new function)" } else { "" });
        verdicts.push(checkout.check(&label, &[])?);
        checkout.git(&["checkout", "--quiet", "--", "."])?;
    }
    if let Some(mut attack) = LongAttack::start(checkout) {
        for (mistake, verdict) in list.mistakes.iter().zip(&verdicts) {
            mistake.plant(checkout)?;
            checkout.restore_cache_with_rules()?;
            attack.judge(&verdict.broken_rules, &[])?;
            checkout.git(&["checkout", "--quiet", "--", "."])?;
        }
    }
    Ok(verdicts)
}

/// The commits keep one cache, as on a developer's machine.
pub(crate) fn tagged(checkout: &Checkout<'_>, pattern: &str) -> Result<Vec<Verdict>> {
    let mut verdicts = Vec::new();
    for tag in checkout.git(&["tag", "--list", pattern])?.lines() {
        checkout.git(&["checkout", "--quiet", tag])?;
        let verdict = checkout.check(tag, &["--base", "HEAD~1"])?;
        if !verdict.broken_rules.is_empty()
            && let Some(mut attack) = LongAttack::start(checkout)
        {
            attack.judge(&verdict.broken_rules, &["--base", "HEAD~1"])?;
            checkout.forget_rules();
        }
        verdicts.push(verdict);
    }
    Ok(verdicts)
}

impl Mistake {
    fn plant(&self, checkout: &Checkout<'_>) -> Result<()> {
        let path = checkout.root().join(&self.file);
        let mut lines = Vec::from_iter(fs::read_to_string(&path)?.split('\n').map(str::to_owned));
        let mut edits = Vec::from_iter(&self.edits);
        edits.sort_by_key(|edit| edit.line);
        for Edit { line, operation } in edits.into_iter().rev() {
            let at = line - 1;
            ensure!(at < lines.len(), "{}: {} has no line {line}", self.name, self.file);
            match operation {
                Operation::Remove(count) => drop(lines.drain(at..at + count)),
                Operation::Insert(text) => lines.insert(at, text.clone()),
                Operation::Replace([old, new]) => {
                    ensure!(lines[at].contains(old), "{}: line {line} lacks `{old}`", self.name);
                    lines[at] = lines[at].replacen(old, new, 1);
                }
            }
        }
        Ok(fs::write(path, lines.join("\n"))?)
    }
}
