//! A [`Checkout`] is a local clone that moves between commits, so that the original stays untouched.

use bellwether::project::Project;
use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

pub(crate) struct Checkout {
    original: PathBuf,
    pub(crate) root: PathBuf,
}

impl Checkout {
    pub(crate) fn of(original: &Path, work: &Path) -> Self {
        let original = original.canonicalize().unwrap_or_else(|error| panic!("{}: {error}", original.display()));
        fs::create_dir_all(work).unwrap();
        Self { root: work.canonicalize().unwrap().join(original.file_name().unwrap()), original }
    }

    /// Moves to a commit, with each submodule that the original has at the commit that it pins.
    pub(crate) fn switch(&self, commit: &str) {
        switch(&self.original, &self.root, commit).unwrap_or_else(|error| panic!("{commit}: {error}"));
        let [original, copy] = [&self.original, &self.root].map(|root| root.join("node_modules"));
        if original.is_dir() && !copy.exists() {
            // `cp -R` keeps symbolic links, which may dangle or form cycles in `node_modules`.
            assert!(Command::new("cp").arg("-R").args([original, copy]).status().unwrap().success());
        }
    }

    pub(crate) fn project(&self) -> Project {
        Project::load(&self.root).unwrap()
    }

    /// The files that the current commit modifies.
    pub(crate) fn modified(&self) -> Vec<String> {
        let listed = git(&self.root, &["diff", "--name-only", "--diff-filter=MR", "HEAD^", "HEAD"]).unwrap();
        listed.lines().map(str::to_owned).collect()
    }
}

fn switch(original: &Path, clone: &Path, commit: &str) -> Result<(), String> {
    if !clone.join(".git").exists() {
        git(original, &["clone", "--quiet", "--shared", "--no-checkout", ".", &clone.to_string_lossy()])?;
    }
    git(clone, &["checkout", "--quiet", "--force", "--detach", commit])?;
    for line in git(clone, &["ls-tree", "-r", "HEAD"])?.lines() {
        if let Some((pinned, path)) = line.strip_prefix("160000 commit ").and_then(|it| it.split_once('\t'))
            && original.join(path).join(".git").exists()
            && let Err(error) = switch(&original.join(path), &clone.join(path), pinned)
        {
            eprintln!("{path}: {error}");
        }
    }
    Ok(())
}

fn git(folder: &Path, arguments: &[&str]) -> Result<String, String> {
    let output = Command::new("git").current_dir(folder).args(arguments).output().unwrap();
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    if output.status.success() { Ok(text(&output.stdout)) } else { Err(text(&output.stderr)) }
}
