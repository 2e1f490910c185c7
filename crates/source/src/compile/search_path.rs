//! The [`SearchPath`] is PATH without the folders of untrusted workspaces. Every child process gets it as its PATH,
//! because scripts such as npm find their interpreter through `env`. Nothing is started here.

use parking_lot::{Mutex, MutexGuard};
use std::{
    collections::BTreeMap,
    ffi::OsString,
    path::{Path, PathBuf},
    process::Command,
    sync::Arc,
};

/// The programs that compilation looks up on PATH.
const PROGRAMS: [&str; 3] = ["solc", "node", "npm"];

/// The open workspaces, each with its counts of trusted and untrusted projects.
#[derive(Debug, Clone, Default)]
pub(super) struct Workspaces {
    open: Arc<Mutex<BTreeMap<PathBuf, Count>>>,
}

#[derive(Debug, Default)]
struct Count {
    trusted: usize,
    untrusted: usize,
}

/// Registers a project with its workspaces until it is dropped.
#[derive(Debug)]
pub(super) struct Membership {
    workspaces: Workspaces,
    folders: Vec<PathBuf>,
    trusted: bool,
}

/// The folders in which programs are looked for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct SearchPath {
    folders: Vec<PathBuf>,
    forbidden: Vec<PathBuf>,
}

impl Workspaces {
    /// Registers a project in these folders.
    pub(super) fn join(&self, folders: impl IntoIterator<Item = PathBuf>, trusted: bool) -> Membership {
        let folders: Vec<PathBuf> = folders.into_iter().collect();
        for folder in &folders {
            let mut open = self.open();
            let count = open.entry(folder.clone()).or_default();
            *(if trusted { &mut count.trusted } else { &mut count.untrusted }) += 1;
        }
        Membership { workspaces: self.clone(), folders, trusted }
    }

    /// The search path for trusted or untrusted projects. For untrusted ones it excludes every workspace, since a
    /// trusted workspace's programs are not intended for them.
    pub(super) fn search_path(&self, trusted: bool) -> SearchPath {
        let is_forbidden = |count: &Count| !trusted || count.untrusted > 0 && count.trusted == 0;
        let open = self.open();
        let forbidden: Vec<PathBuf> =
            open.iter().filter(|(_, count)| is_forbidden(count)).map(|(folder, _)| folder.clone()).collect();
        drop(open);
        SearchPath::new(std::env::var_os("PATH").unwrap_or_default(), forbidden, trusted)
    }

    fn open(&self) -> MutexGuard<'_, BTreeMap<PathBuf, Count>> {
        self.open.lock()
    }
}

impl Membership {
    /// Whether the project's workspace is trusted.
    pub(super) fn is_trusted(&self) -> bool {
        self.trusted
    }
}

impl Drop for Membership {
    fn drop(&mut self) {
        let mut open = self.workspaces.open();
        for folder in &self.folders {
            let Some(count) = open.get_mut(folder) else { continue };
            *(if self.trusted { &mut count.trusted } else { &mut count.untrusted }) -= 1;
            if count.trusted + count.untrusted == 0 {
                open.remove(folder);
            }
        }
    }
}

impl SearchPath {
    /// Keeps the folders of `path` that are absolute and not `forbidden`. Relative ones would depend on the working
    /// directory. Without trust, `node_modules/.bin` is dropped too: npm and npx add it to PATH for every ancestor of a
    /// project.
    fn new(path: OsString, forbidden: impl IntoIterator<Item = PathBuf>, trusted: bool) -> Self {
        // Forbid both the given and the canonical path.
        let spelled = |folder: PathBuf| [folder.canonicalize().ok(), Some(folder)].into_iter().flatten();
        let mut search = Self { folders: Vec::new(), forbidden: forbidden.into_iter().flat_map(spelled).collect() };
        let is_of_packages = |folder: &Path| folder.ends_with(Path::new("node_modules").join(".bin"));
        search.folders = std::env::split_paths(&path)
            .filter(|folder| folder.is_absolute() && (trusted || !is_of_packages(folder)) && !search.forbids(folder))
            .collect();
        search
    }

    /// Whether a file or folder is in a forbidden folder, itself or by a link.
    fn forbids(&self, path: &Path) -> bool {
        let real = path.canonicalize();
        let spellings = [Some(path), real.as_deref().ok()];
        spellings.into_iter().flatten().any(|path| self.forbidden.iter().any(|folder| path.starts_with(folder)))
    }

    /// The first program of this name.
    pub(super) fn find(&self, name: &str) -> Option<PathBuf> {
        let file = file_name(name);
        self.folders.iter().map(|folder| folder.join(&file)).find(|path| path.is_file() && !self.forbids(path))
    }

    /// The value for PATH, starting with the folder of the program `first`.
    pub(super) fn variable(&self, first: Option<&Path>) -> OsString {
        let first = first.and_then(Path::parent).map(Path::to_path_buf);
        let folders = first.into_iter().chain(self.folders.iter().cloned());
        // Joining cannot fail: these folders came from a PATH.
        std::env::join_paths(folders).unwrap_or_default()
    }

    /// The command that starts a program in a folder, with this path as its PATH.
    pub(super) fn command(&self, program: &Path, folder: &Path) -> Command {
        let mut command = Command::new(program);
        command.current_dir(folder).env("PATH", self.variable(self.find("node").as_deref()));
        command
    }
}

/// A program's file name, with this platform's extension.
fn file_name(name: &str) -> String {
    match name {
        // On Windows, these are batch scripts.
        "npm" | "code" if cfg!(windows) => format!("{name}.cmd"),
        _ => format!("{name}{}", std::env::consts::EXE_SUFFIX),
    }
}

/// A command that runs the program `name` in `folder`, or `None` if it is not on PATH. Both the lookup and the child's
/// PATH exclude relative folders and those inside `untrusted`.
pub fn command(name: &str, folder: &Path, untrusted: Option<&Path>) -> Option<Command> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let search = SearchPath::new(path, untrusted.map(Path::to_path_buf), untrusted.is_none());
    Some(search.command(&search.find(name)?, folder))
}

/// The paths of `solc`, `node` and `npm`, for each that PATH resolves to a file inside these folders.
pub fn programs_in(folders: &[&Path]) -> Vec<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let all = SearchPath::new(path.clone(), [], true);
    let outside = SearchPath::new(path, folders.iter().map(|folder| folder.to_path_buf()), true);
    PROGRAMS.into_iter().filter_map(|name| all.find(name)).filter(|program| outside.forbids(program)).collect()
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;
    use std::os::unix::fs::symlink;

    /// A folder with a workspace `w` and a system folder `bin`, both with a program, and links between them.
    fn folders() -> tempfile::TempDir {
        let folder = tempfile::tempdir().unwrap();
        for (name, program) in [("w/bin", "node"), ("bin", "npm"), ("bin", "node"), ("links", "solc")] {
            std::fs::create_dir_all(folder.path().join(name)).unwrap();
            std::fs::write(folder.path().join(name).join(program), "").unwrap();
        }
        symlink(folder.path().join("w/bin"), folder.path().join("into")).unwrap();
        symlink(folder.path().join("w/bin/node"), folder.path().join("links/node")).unwrap();
        folder
    }

    fn search(folder: &Path, path: &[&str], trusted: bool) -> SearchPath {
        let entries = path.iter().map(|entry| match entry.strip_prefix("./") {
            Some(_) => PathBuf::from(entry),
            None => folder.join(entry),
        });
        SearchPath::new(std::env::join_paths(entries).unwrap(), [folder.join("w")], trusted)
    }

    #[test]
    fn untrusted_folders_are_excluded_even_through_links() {
        let folder = folders();
        let all = ["./bin", "w/bin", "into", "links", "w", "bin", "elsewhere/node_modules/.bin"];
        let left = |trusted| {
            let left = search(folder.path(), &all, trusted).folders;
            left.iter().map(|left| left.strip_prefix(folder.path()).unwrap().to_owned()).collect::<Vec<_>>()
        };
        assert_eq!(left(false), ["links", "bin"].map(PathBuf::from));
        assert_eq!(left(true), ["links", "bin", "elsewhere/node_modules/.bin"].map(PathBuf::from));
    }

    #[test]
    fn a_link_into_the_workspace_is_skipped_for_programs_and_interpreters() {
        let folder = folders();
        let search = search(folder.path(), &["w/bin", "links", "bin"], false);
        let node = search.find("node");
        assert_eq!(node, Some(folder.path().join("bin/node")));
        let path = search.variable(node.as_deref());
        let first = std::env::split_paths(&path).next();
        assert_eq!(first, Some(folder.path().join("bin")));
    }

    #[test]
    fn trust_is_counted_by_workspace_and_ends_with_the_project() {
        let workspaces = Workspaces::default();
        let forbidden = |trusted| workspaces.search_path(trusted).forbidden;
        let (a, b) = (PathBuf::from("/nowhere/a"), PathBuf::from("/nowhere/b"));
        let of_a = workspaces.join([a.clone()], true);
        let of_b = workspaces.join([b.clone()], false);
        assert_eq!(forbidden(true), std::slice::from_ref(&b));
        assert_eq!(forbidden(false), [a, b.clone()], "what is in a trusted workspace is not for others");
        // When a workspace becomes trusted, its projects rejoin one at a time.
        let second = workspaces.join([b], true);
        assert_eq!(forbidden(true), [] as [PathBuf; 0]);
        drop((of_a, of_b, second));
        assert_eq!(forbidden(false), [] as [PathBuf; 0]);
    }
}
