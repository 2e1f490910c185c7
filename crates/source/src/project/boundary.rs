//! A [`Boundary`] is the set of folders to which a project's configuration may direct regression tests: the workspace,
//! and folders that the user has named. Symbolic links are resolved, because one in a repository can point anywhere.
//! Reading is not restricted.

use super::paths::absolute;
use std::path::{Path, PathBuf};

/// Folders, without symbolic links in their paths.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Boundary(Vec<PathBuf>);

impl Boundary {
    /// The boundary for a project root: the workspace if known, else the enclosing git work tree, else the root itself.
    pub(super) fn around(root: &Path, workspace: Option<&Path>) -> Self {
        let work_tree = || root.ancestors().find(|folder| folder.join(".git").exists());
        let outer = workspace.map(absolute).or_else(|| work_tree().map(Path::to_path_buf));
        let real_root = real(root).unwrap_or_else(|| root.to_path_buf());
        // A root that resolves outside the workspace, or lies above it, is its own boundary.
        let folder = outer.and_then(|outer| real(&outer)).filter(|outer| real_root.starts_with(outer));
        Self(vec![folder.unwrap_or(real_root)])
    }

    /// Adds a folder that the user has named.
    pub(super) fn allow(&mut self, folder: &Path) {
        self.0.extend(real(folder));
    }

    /// Whether a path is inside the boundary after resolving symbolic links. The path need not exist.
    pub(super) fn holds(&self, path: &Path) -> bool {
        real(path).is_some_and(|path| self.0.iter().any(|folder| path.starts_with(folder)))
    }
}

/// Resolves the symbolic links in the existing part of a normalized path. `None` for a dangling link, since a write
/// through it could land anywhere.
fn real(path: &Path) -> Option<PathBuf> {
    for ancestor in path.ancestors() {
        if let Ok(real) = ancestor.canonicalize() {
            return Some(real.join(path.strip_prefix(ancestor).ok()?));
        }
        if ancestor.is_symlink() {
            return None;
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::project::tree::Tree;

    #[test]
    fn the_workspace_is_the_boundary_or_else_the_work_tree_or_else_the_root() {
        let tree = Tree::new("//- w/p/a/\n//- w/q/\n//- other/");
        let inside = |workspace: Option<&str>, path: &str| {
            let workspace = workspace.map(|workspace| tree.path(workspace));
            Boundary::around(&tree.path("w/p"), workspace.as_deref()).holds(&tree.path(path))
        };
        for (workspace, holds, not) in [
            (None, "other/x", "../x"),
            (Some("w"), "w/q/new/x", "other/x"),
            (Some("w/p"), "w/p/new/x", "w/q/x"),
            (Some("w/p/a"), "w/p/x", "w/q/x"),
            (Some("other"), "w/p/x", "other/x"),
            (Some("w/../w"), "w/q", "other"),
        ] {
            assert!(inside(workspace, holds), "{workspace:?} {holds}");
            assert!(!inside(workspace, not), "{workspace:?} {not}");
        }
        let plain = Tree::without_git("//- p/\n//- q/");
        let boundary = Boundary::around(&plain.path("p"), None);
        assert!(boundary.holds(&plain.path("p/test")) && !boundary.holds(&plain.path("q")));
    }

    #[cfg(unix)]
    #[test]
    fn a_link_is_inside_if_its_target_is() {
        let tree =
            Tree::new("//- w/in -> real\n//- w/real/\n//- w/out -> ../other\n//- other/\n//- w/nowhere -> ../absent");
        let mut boundary = Boundary::around(&tree.path("w"), Some(&tree.path("w")));
        for (path, inside) in
            [("w/in/x", true), ("w/out", false), ("w/out/x", false), ("w/nowhere", false), ("w/nowhere/x", false)]
        {
            assert_eq!(boundary.holds(&tree.path(path)), inside, "{path}");
        }
        boundary.allow(&tree.path("other"));
        assert!(boundary.holds(&tree.path("w/out/x")) && !boundary.holds(&tree.path("x")));
    }

    #[cfg(unix)]
    #[test]
    fn a_linked_root_is_its_own_boundary() {
        let tree = Tree::new("//- w/p -> ../elsewhere/p\n//- elsewhere/p/\n//- elsewhere/q/");
        let boundary = Boundary::around(&tree.path("w/p"), Some(&tree.path("w")));
        assert!(boundary.holds(&tree.path("w/p/test")) && !boundary.holds(&tree.path("elsewhere/q")));
    }
}
