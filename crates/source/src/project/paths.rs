//! Lexical path normalization: absolute, without `.` and `..`. Symbolic links are not resolved, because editors and
//! compiler messages use paths as the user wrote them.

use super::identity::FileIdentity;
use path_clean::clean;
use std::path::{MAIN_SEPARATOR, Path, PathBuf};

/// The normalized absolute path. A relative path starts at the current directory.
pub(super) fn absolute(path: &Path) -> PathBuf {
    clean(std::path::absolute(path).unwrap_or_else(|_| path.to_path_buf()))
}

/// `path` as seen from `base`: absolute paths stay, relative ones are joined; cleaned either way. A leading `..`
/// leaves the target of a linked `base`, as it does for a tool that runs there.
pub(super) fn resolve(base: &Path, path: impl AsRef<Path>) -> PathBuf {
    let path = clean(path);
    let lexical = clean(base.join(&path));
    let real = path.starts_with("..").then(|| clean(FileIdentity::of(base).path().join(&path)));
    real.filter(|real| !FileIdentity::of(real).is(&lexical)).unwrap_or(lexical)
}

/// The way from `base` to `path`, with forward slashes; `None` unless both are in the folder `within`. Either separator is read.
pub(super) fn relative_text(path: &str, base: &str, within: &str) -> Option<String> {
    let [path, base, within] = [path, base, within].map(|it| Vec::from_iter(it.split(['/', '\\'])));
    let (path, base) = (path.strip_prefix(&within[..])?, base.strip_prefix(&within[..])?);
    let shared = path.iter().zip(base).take_while(|(one, other)| one == other).count();
    Some("../".repeat(base.len() - shared) + &path[shared..].join("/"))
}

/// The path with forward slashes on every system.
pub(super) fn slashed(path: &Path) -> String {
    path.to_string_lossy().replace(MAIN_SEPARATOR, "/")
}

/// Whether the path goes through a `node_modules` folder, which belongs to npm wherever it is.
pub(super) fn is_in_node_modules(path: &Path) -> bool {
    path.components().any(|component| component.as_os_str() == "node_modules")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn absolute_targets_stay_and_relative_ones_are_joined() {
        assert_eq!(resolve(Path::new("/p"), "lib/x/../y"), Path::new("/p/lib/y"));
        assert_eq!(resolve(Path::new("/p"), "/q/./x"), Path::new("/q/x"));
    }

    #[test]
    fn a_relative_path_does_not_depend_on_separators() {
        for (path, relative) in [
            ("C:/t/a/b/lib/x/", Some("lib/x/")),
            ("C:/t/a/b/", Some("")),
            ("C:/t/a/bc/X.sol", Some("../bc/X.sol")),
            ("C:/t/", Some("../../")),
            ("C:/tools/x/", None),
            ("lib/x/", None),
        ] {
            assert_eq!(relative_text(path, r"C:\t\a\b", r"C:\t").as_deref(), relative, "{path}");
        }
    }

    #[test]
    fn node_modules_counts_at_any_depth_and_only_by_its_whole_name() {
        assert!(is_in_node_modules(Path::new("/p/node_modules/x/A.sol")));
        assert!(!is_in_node_modules(Path::new("/p/my_node_modules/x/A.sol")));
    }
}
