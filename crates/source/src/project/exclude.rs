//! [`Globs`] are the compiled patterns of the `exclude` and `include` settings.

use globset::{Glob, GlobBuilder, GlobSet, GlobSetBuilder};

/// Patterns over paths relative to the project's root, with forward slashes.
#[derive(Clone, Debug)]
pub(super) struct Globs(GlobSet);

impl Globs {
    /// Compiles patterns. An invalid one matches nothing; [`check`] reports it.
    pub(super) fn new(patterns: &[String]) -> Self {
        let mut set = GlobSetBuilder::new();
        for pattern in patterns {
            for glob in compile(pattern).ok().into_iter().chain(as_windows_path(pattern)) {
                set.add(glob);
            }
        }
        Self(set.build().unwrap_or_default())
    }

    /// Whether the file, or a folder that it is in, matches one of the patterns.
    pub(super) fn matches(&self, relative: &str) -> bool {
        let ends = relative.match_indices('/').map(|(end, _)| end).chain([relative.len()]);
        !self.0.is_empty() && ends.into_iter().any(|end| self.0.is_match(&relative[..end]))
    }
}

/// Whether the pattern is a glob.
///
/// # Errors
/// A description of the mistake.
pub fn check(pattern: &str) -> Result<(), String> {
    // TOML and JSON read the `\t` of "src\tokens" as a tab.
    if pattern.contains(char::is_control) {
        return Err("a backslash has made a control character; write `/` between folders".to_owned());
    }
    if as_windows_path(pattern).is_some() {
        return Ok(());
    }
    compile(pattern).map(|_| ()).map_err(|error| error.kind().to_string())
}

/// The pattern with its backslashes between folders. `src\*.sol` may also escape its star, so both readings apply.
fn as_windows_path(pattern: &str) -> Option<Glob> {
    // No name of a file starts with a closing bracket.
    let only_escapes = pattern.contains(r"\]") || pattern.contains(r"\}");
    if !pattern.contains('\\') || only_escapes {
        return None;
    }
    compile(&pattern.replace(r"\\", "/").replace('\\', "/")).ok()
}

/// `*` stays within a folder, `**` does not; a pattern without a slash matches at any depth, as in `.gitignore`.
fn compile(pattern: &str) -> Result<Glob, globset::Error> {
    let trimmed = pattern.trim_start_matches("./").trim_matches('/');
    let anywhere = if trimmed.contains('/') { "" } else { "**/" };
    GlobBuilder::new(&format!("{anywhere}{trimmed}")).literal_separator(true).build()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_match_files_and_their_folders() {
        for (pattern, path, matched) in [
            ("src/mocks", "src/mocks/M.sol", true),
            ("src/mocks/", "src/mocks/deep/M.sol", true),
            ("./src/mocks/**", "src/mocks/M.sol", true),
            ("src/*/M.sol", "src/a/M.sol", true),
            ("src/*/M.sol", "src/a/b/M.sol", false),
            ("src/**/M.sol", "src/a/b/M.sol", true),
            ("Mock*.sol", "src/a/MockToken.sol", true),
            ("mocks", "src/mocks/M.sol", true),
            ("mocks", "src/mocksuite/M.sol", false),
            ("src/A.sol", "src/A.sol", true),
            ("src/A.sol", "src/B.sol", false),
            ("/src/A.sol", "src/A.sol", true),
            ("{a,b}/*.sol", "b/C.sol", true),
        ] {
            assert_eq!(Globs::new(&[pattern.to_owned()]).matches(path), matched, "{pattern} on {path}");
        }
    }

    #[test]
    fn backslashes_separate_folders() {
        for pattern in [r"src\old", r"src\old\", r".\src\old\**", r"src\\old", r"src\*\B.sol", r"src\{old,new}/*.sol"] {
            let globs = Globs::new(&[pattern.to_owned()]);
            assert_eq!(check(pattern), Ok(()));
            assert!(globs.matches("src/old/B.sol") && !globs.matches("src/B.sol"), "{pattern}");
        }
        assert!(check("src\tokens").unwrap_err().ends_with("write `/` between folders"));
    }

    #[cfg(unix)]
    #[test]
    fn a_backslash_still_escapes() {
        for (pattern, matched, other) in
            [(r"\[a\].sol", "[a].sol", "a.sol"), (r"src/A\*.sol", "src/A*.sol", "src/AB.sol")]
        {
            let globs = Globs::new(&[pattern.to_owned()]);
            assert!(globs.matches(matched) && !globs.matches(other), "{pattern}");
        }
    }

    #[test]
    fn an_invalid_pattern_does_not_affect_the_others() {
        assert!(check("src/[").is_err());
        assert!(check("src/**").is_ok());
        let globs = Globs::new(&["src/[".to_owned(), "src/A.sol".to_owned()]);
        assert!(globs.matches("src/A.sol") && !globs.matches("src/B.sol"));
    }

    #[test]
    fn an_empty_set_matches_nothing() {
        assert!(!Globs::new(&[]).matches("src/A.sol"));
    }
}
