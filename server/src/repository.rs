//! A [`Repository`] reads commits and committed files through git.
//!
//! A repository may be untrusted, and its configuration and attributes can name programs: filters, text conversions,
//! hooks, a file system monitor, diff drivers and transports. `git diff` runs such programs, so only `rev-parse`,
//! `merge-base`, `ls-tree`, `ls-files` and `cat-file` are used.

use anyhow::{Context, Result, anyhow, bail};
use bellwether_source::compile;
use std::{
    collections::BTreeMap,
    io::{Seek, Write},
    path::{Component, Path},
    process::Stdio,
};

/// The variables that git sets for hooks. They would override the folder's own repository.
const HOOK_VARIABLES: [&str; 5] = ["GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_COMMON_DIR", "GIT_PREFIX"];

/// A folder in a git repository.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Repository<'a> {
    folder: &'a Path,
    /// The work tree, if it is untrusted: a git executable inside it is not run.
    untrusted: Option<&'a Path>,
}

/// Selected files of a commit and its submodules' pinned commits, keyed by path relative to the folder.
pub(crate) struct Tree {
    pub(crate) files: BTreeMap<String, Vec<u8>>,
    pub(crate) submodules: BTreeMap<String, String>,
}

impl<'a> Repository<'a> {
    pub(crate) fn at(folder: &'a Path, trusted: bool) -> Self {
        let work_tree = folder.ancestors().find(|folder| folder.join(".git").exists()).unwrap_or(folder);
        Self { folder, untrusted: (!trusted).then_some(work_tree) }
    }

    /// The submodule or enclosing work tree whose top is this folder, if there is one.
    pub(crate) fn checked_out(self, folder: &'a Path) -> Option<Self> {
        folder.join(".git").exists().then_some(Self { folder, ..self })
    }

    pub(crate) fn folder(self) -> &'a Path {
        self.folder
    }

    /// Resolves a revision to a commit hash. The revision must not start with a dash, which git would read as an
    /// option.
    pub(crate) fn commit(self, revision: &str) -> Result<String> {
        self.hash(&["rev-parse", "--verify", "--quiet", &format!("{revision}^{{commit}}")])
    }

    /// The merge base of `HEAD` and a revision. Falls back to the revision's commit, as in a shallow clone.
    pub(crate) fn merge_base(self, revision: &str) -> Result<String> {
        let commit = self.commit(revision)?;
        Ok(if revision == "HEAD" { commit } else { self.hash(&["merge-base", &commit, "HEAD"]).unwrap_or(commit) })
    }

    fn hash(self, arguments: &[&str]) -> Result<String> {
        Ok(String::from_utf8_lossy(&self.ask(arguments)?).trim().to_owned())
    }

    /// A commit's files under the folder that satisfy `is_wanted`. Symlinks are skipped.
    pub(crate) fn tree(self, commit: &str, is_wanted: impl Fn(&str) -> bool) -> Result<Tree> {
        let listed = self.ask(&["ls-tree", "-r", "-z", commit])?;
        let mut blobs = hashes(&listed, &["100644 blob ", "100755 blob "]);
        blobs.retain(|path, _| is_wanted(path));
        let texts = self.texts(blobs.values())?;
        Ok(Tree { files: blobs.into_keys().zip(texts).collect(), submodules: hashes(&listed, &["160000 commit "]) })
    }

    /// Runs git and returns its standard output.
    pub(crate) fn ask(self, arguments: &[&str]) -> Result<Vec<u8>> {
        self.run(arguments, Stdio::null())
    }

    /// The contents of blobs, in this order.
    fn texts<'h>(self, hashes: impl Iterator<Item = &'h String>) -> Result<Vec<Vec<u8>>> {
        let hashes: Vec<&String> = hashes.collect();
        // Use a file: git responds before it has read all input, so a pipe could deadlock.
        let mut list = tempfile::tempfile().context("a temporary file cannot be made")?;
        hashes.iter().try_for_each(|hash| writeln!(list, "{hash}")).and_then(|()| list.rewind())?;
        let output = self.run(&["cat-file", "--batch"], list.into())?;
        let mut rest = output.as_slice();
        let mut next = || {
            let header = rest.split(|byte| *byte == b'\n').next()?;
            let size: usize = std::str::from_utf8(header).ok()?.rsplit_once("blob ")?.1.parse().ok()?;
            let start = header.len() + 1;
            let text = rest.get(start..start + size)?;
            rest = rest.get(start + size + 1..)?;
            Some(text.to_owned())
        };
        let missing = |hash: &String| {
            anyhow!("this repository lacks a committed file (blob {hash}), as after a partial clone; fetch it with git")
        };
        hashes.iter().map(|hash| next().ok_or_else(|| missing(hash))).collect()
    }

    /// Runs git with this input and returns its standard output. Without trust, a git executable inside the repository
    /// is not run.
    fn run(self, arguments: &[&str], input: Stdio) -> Result<Vec<u8>> {
        let Self { folder, untrusted } = self;
        let mut git = compile::command("git", folder, untrusted).context("there is no git on PATH; install it")?;
        let output = HOOK_VARIABLES
            .iter()
            .fold(&mut git, |git, variable| git.env_remove(variable))
            // The file system monitor is the only configured program that listing files would run.
            .args(["--no-pager", "-c", "core.fsmonitor=false"])
            .args(arguments)
            // Disable fetching, which could run configured programs too.
            .env("GIT_NO_LAZY_FETCH", "1")
            .env("GIT_ALLOW_PROTOCOL", "none")
            .stdin(input)
            .output()
            .context("git cannot be started; install it")?;
        if !output.status.success() {
            let stderr = String::from_utf8_lossy(&output.stderr);
            let stderr =
                stderr.lines().next_back().map_or("there is no commit", |line| line.trim_start_matches("fatal: "));
            bail!("{}: {stderr}", folder.display());
        }
        Ok(output.stdout)
    }
}

/// Parses `git ls-tree` output into hashes by path, keeping only entries of the given `kinds`.
fn hashes(tree: &[u8], kinds: &[&str]) -> BTreeMap<String, String> {
    let file = |entry: String| {
        let (facts, path) = entry.split_once('\t')?;
        let hash = kinds.iter().find_map(|kind| facts.strip_prefix(kind))?;
        let is_inside = Path::new(path).components().all(|part| matches!(part, Component::Normal(_)));
        is_inside.then(|| (path.to_owned(), hash.to_owned()))
    };
    names(tree).filter_map(file).collect()
}

/// Splits a NUL-terminated list.
pub(crate) fn names(list: &[u8]) -> impl Iterator<Item = String> {
    list.split(|byte| *byte == 0).filter(|name| !name.is_empty()).map(|name| String::from_utf8_lossy(name).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tree_lists_files_links_and_submodules() {
        let tree = b"100644 blob 1a\tsrc/A.sol\x00100755 blob 2b\ta b\tc.sol\x00120000 blob 3c\tlink.sol\x00160000 commit 4d\tlib.sol\x00\
                     100644 blob 5e\tREADME.md\0";
        let paths = |kinds| Vec::from_iter(hashes(tree, kinds).into_keys());
        assert_eq!(paths(&["100644 blob ", "100755 blob "]), ["README.md", "a b\tc.sol", "src/A.sol"]);
        assert_eq!(paths(&["160000 commit "]), ["lib.sol"]);
    }
}
