//! A [`Repository`] reads commits and committed files through git.
//!
//! A repository may be untrusted, and its configuration and attributes can name programs: filters, text conversions,
//! hooks, a file system monitor, diff drivers and transports. `git diff` runs such programs, so only `rev-parse`,
//! `symbolic-ref`, `merge-base`, `ls-tree`, `ls-files`, `cat-file` and `hash-object --no-filters` are used.

use anyhow::{Context, Result, anyhow, bail};
use bellwether_source::{
    compile,
    project::{FileIdentity, Project},
};
use std::{
    collections::BTreeMap,
    io::{Seek, Write},
    path::{Component, Path, PathBuf},
    process::{Command, Stdio},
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

/// A version of a repository's files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Version {
    Commit(String),
    /// What the next commit would hold.
    Index,
}

/// The hashes of a version's entries, keyed by path relative to the folder.
#[derive(Debug, Default)]
pub(crate) struct Listing {
    pub(crate) files: BTreeMap<String, String>,
    pub(crate) links: BTreeMap<String, String>,
    pub(crate) submodules: BTreeMap<String, String>,
}

/// The top of the work tree that holds a folder, without links in its path.
pub(crate) fn top_of(folder: &Path) -> Option<PathBuf> {
    let is_top = |folder: &&Path| folder.join(".git").is_file() || folder.join(".git/HEAD").exists();
    FileIdentity::of(folder).path().ancestors().find(is_top).map(Path::to_owned)
}

impl<'a> Repository<'a> {
    /// The repository of a project, which may be a snapshot.
    pub(crate) fn of(project: &'a Project, trusted: bool) -> Self {
        Self { folder: &project.root, ..Self::at(project.original_root(), trusted) }
    }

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

    /// Whether there is a repository with a commit. A repository that git cannot read is an error.
    pub(crate) fn has_commit(self) -> Result<bool> {
        if top_of(self.folder).is_none() {
            return Ok(false);
        }
        self.git_folder()?;
        if self.commit("HEAD").is_ok() {
            return Ok(true);
        }
        let names_object = self.ask(&["rev-parse", "--verify", "--quiet", "HEAD"]).is_ok();
        if names_object || self.ask(&["symbolic-ref", "--quiet", "HEAD"]).is_err() {
            bail!("{}: git cannot read HEAD; run `git fsck` to find the damage", self.folder.display());
        }
        Ok(false)
    }

    pub(crate) fn git_folder(self) -> Result<String> {
        self.line(&["rev-parse", "--absolute-git-dir"])
    }

    /// Resolves a revision to a commit hash. The revision must not start with a dash, which git would read as an
    /// option.
    pub(crate) fn commit(self, revision: &str) -> Result<String> {
        self.line(&["rev-parse", "--verify", "--quiet", &format!("{revision}^{{commit}}")])
    }

    /// The merge base of a revision and `tip`. Falls back to the revision's commit, as in a shallow clone.
    pub(crate) fn merge_base(self, revision: &str, tip: &str) -> Result<String> {
        let commit = self.commit(revision)?;
        Ok(if revision == tip { commit } else { self.line(&["merge-base", &commit, tip]).unwrap_or(commit) })
    }

    /// The top of the work tree whose index has this folder as a submodule. A linked worktree has none, even if it was added
    /// by accident.
    pub(crate) fn superproject(self) -> Option<PathBuf> {
        if Path::new(&self.git_folder().ok()?).join("commondir").exists() {
            return None;
        }
        let top = top_of(self.folder.parent()?)?;
        let path = self.folder.strip_prefix(&top).ok()?.to_str()?;
        let outer = Repository { folder: &top, untrusted: self.untrusted.map(|_| top.as_path()) };
        let entries = outer.ask(&["ls-files", "--stage", "-z", "--", path]).ok()?;
        entries.starts_with(b"160000 ").then_some(top)
    }

    /// Runs git and returns its one line of output.
    pub(crate) fn line(self, arguments: &[&str]) -> Result<String> {
        Ok(String::from_utf8_lossy(&self.ask(arguments)?).trim().to_owned())
    }

    pub(crate) fn list(self, version: &Version) -> Result<Listing> {
        let Version::Commit(commit) = version else {
            let mut git = self.command(&["ls-files", "--stage", "-z"])?;
            // `git commit --all` gives its hooks another index.
            if let Some(index) = std::env::var_os("GIT_INDEX_FILE").map(|index| FileIdentity::of(Path::new(&index)))
                && index.under(Path::new(&self.git_folder()?)).is_some()
            {
                git.env("GIT_INDEX_FILE", index.path());
            }
            return Listing::parse(&self.output(git)?);
        };
        Listing::parse(&self.ask(&["ls-tree", "-r", "-z", commit])?)
    }

    /// The hashes that these files would have as blobs. The folder must be the top, and no name may have a line break.
    pub(crate) fn hash_files(self, files: &[&String]) -> Result<Vec<String>> {
        let paths = files.iter().map(|file| format!("./{file}"));
        let output = self.ask_with_lines(&["hash-object", "--no-filters", "--stdin-paths"], paths)?;
        Ok(String::from_utf8_lossy(&output).lines().map(str::to_owned).collect())
    }

    /// A commit's files under the folder that satisfy `is_wanted`. Symlinks are skipped.
    pub(crate) fn tree(self, commit: &str, is_wanted: impl Fn(&str) -> bool) -> Result<Tree> {
        let Listing { files: mut blobs, submodules, .. } = self.list(&Version::Commit(commit.to_owned()))?;
        blobs.retain(|path, _| is_wanted(path));
        let texts = self.texts(blobs.values())?;
        Ok(Tree { files: blobs.into_keys().zip(texts).collect(), submodules })
    }

    /// Runs git and returns its standard output.
    pub(crate) fn ask(self, arguments: &[&str]) -> Result<Vec<u8>> {
        self.output(self.command(arguments)?)
    }

    /// The contents of blobs, in this order.
    pub(crate) fn texts<'h>(self, hashes: impl Iterator<Item = &'h String>) -> Result<Vec<Vec<u8>>> {
        let hashes: Vec<&String> = hashes.collect();
        if hashes.is_empty() {
            return Ok(Vec::new());
        }
        let output = self.ask_with_lines(&["cat-file", "--batch"], hashes.iter().copied().cloned())?;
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

    fn ask_with_lines(self, arguments: &[&str], lines: impl Iterator<Item = String>) -> Result<Vec<u8>> {
        // Use a file: git responds before it has read all input, so a pipe could deadlock.
        let mut input = tempfile::tempfile().context("a temporary file cannot be made")?;
        input.write_all(String::from_iter(lines.map(|line| line + "\n")).as_bytes())?;
        input.rewind()?;
        let mut git = self.command(arguments)?;
        git.stdin(input);
        self.output(git)
    }

    /// Without trust, a git executable inside the repository is not run.
    fn command(self, arguments: &[&str]) -> Result<Command> {
        let mut git =
            compile::command("git", self.folder, self.untrusted).context("there is no git on PATH; install it")?;
        for variable in HOOK_VARIABLES {
            git.env_remove(variable);
        }
        // A submodule's configuration names its work tree, which is not that of a snapshot.
        if let Some(top) = top_of(self.folder).filter(|top| top.join(".git").is_file()) {
            git.env("GIT_WORK_TREE", top);
        }
        // The file system monitor is the only configured program that listing files would run.
        git.args(["--no-pager", "--literal-pathspecs", "-c", "core.fsmonitor=false"])
            .args(arguments)
            .stdin(Stdio::null());
        // Disable fetching, which could run configured programs too.
        git.env("GIT_NO_LAZY_FETCH", "1").env("GIT_ALLOW_PROTOCOL", "none");
        Ok(git)
    }

    fn output(self, mut git: Command) -> Result<Vec<u8>> {
        let output = git.output().context("git cannot be started; install it")?;
        if output.status.success() {
            return Ok(output.stdout);
        }
        // Git's remedy follows its error, on lines of its own.
        let stderr = String::from_utf8_lossy(&output.stderr);
        let lines =
            stderr.lines().map(|line| line.trim().trim_start_matches("fatal: ")).filter(|line| !line.is_empty());
        let message = Vec::from_iter(lines).join("; ").replace(":;", ":");
        bail!("{}: {}", self.folder.display(), if message.is_empty() { "there is no commit" } else { &message })
    }
}

impl Listing {
    /// Parses the output of `git ls-tree` or `git ls-files --stage`.
    fn parse(output: &[u8]) -> Result<Self> {
        let mut listing = Self::default();
        for entry in names(output) {
            let Some((facts, path)) = entry.split_once('\t').filter(|(_, path)| is_inside(path)) else { continue };
            let ([mode, "blob" | "commit", hash] | [mode, hash, "0"]) = Vec::from_iter(facts.split(' '))[..] else {
                bail!("{path} has a merge conflict; resolve it and run `git add`");
            };
            let entries = match mode {
                "120000" => &mut listing.links,
                "160000" => &mut listing.submodules,
                _ => &mut listing.files,
            };
            entries.insert(path.to_owned(), hash.to_owned());
        }
        Ok(listing)
    }
}

/// Whether a listed path stays in the work tree. A crafted commit can hold any path.
pub(crate) fn is_inside(path: &str) -> bool {
    Path::new(path)
        .components()
        .all(|part| matches!(part, Component::Normal(name) if !name.eq_ignore_ascii_case(".git")))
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
        let Listing { files, links, submodules } = Listing::parse(tree).unwrap();
        assert_eq!(Vec::from_iter(files.into_keys()), ["README.md", "a b\tc.sol", "src/A.sol"]);
        assert_eq!(links["link.sol"], "3c");
        assert_eq!(submodules["lib.sol"], "4d");
    }

    #[test]
    fn paths_that_leave_the_work_tree_are_dropped() {
        let index = b"100644 1a 0\t../A.sol\x00100644 2b 0\t.Git/config\x00100644 3c 0\t/A.sol\x00100644 4d 0\tA.sol\0";
        assert_eq!(Vec::from_iter(Listing::parse(index).unwrap().files.into_values()), ["4d"]);
    }
}
