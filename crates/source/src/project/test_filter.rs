//! A [`TestFilter`] selects tests as forge's `match_*` and `no_match_*` keys do.

use globset::{Glob, GlobMatcher};
use regex::Regex;
use std::fmt;

/// The tests that run.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TestFilter {
    pub(super) test: Selection,
    pub(super) contract: Selection,
    pub(super) path: Selection,
}

impl TestFilter {
    /// Whether a test contract runs, given its source name and its name.
    pub fn runs_contract(&self, file: &str, name: &str) -> bool {
        self.path.selects(file) && self.contract.selects(name)
    }

    /// Whether a test runs, given its signature.
    pub fn runs_test(&self, signature: &str) -> bool {
        self.test.selects(signature)
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Selection {
    pub(super) only: Option<Pattern>,
    pub(super) except: Option<Pattern>,
}

impl Selection {
    fn selects(&self, text: &str) -> bool {
        self.only.iter().all(|it| it.matches(text)) && !self.except.iter().any(|it| it.matches(text))
    }
}

/// A pattern of `foundry.toml`.
#[derive(Clone)]
pub(super) enum Pattern {
    Regex(Regex),
    /// Matches a path relative to the root, or its file name. `*` also matches `/`.
    Glob(GlobMatcher),
}

impl Pattern {
    pub(super) fn regex(text: &str) -> Option<Self> {
        Regex::new(text).ok().map(Self::Regex)
    }

    pub(super) fn glob(text: &str) -> Option<Self> {
        // Compiling a glob panics if its automaton is too large or too deep.
        let is_small = text.len() <= 4096 && text.matches('{').count() <= 32;
        is_small.then(|| Glob::new(text).ok()).flatten().map(|glob| Self::Glob(glob.compile_matcher()))
    }

    pub(super) fn matches(&self, text: &str) -> bool {
        match self {
            Self::Regex(regex) => regex.is_match(text),
            Self::Glob(glob) => {
                let name = text.rsplit('/').next().unwrap_or(text);
                glob.is_match(text) || glob.is_match(format!("./{text}")) || name.contains(self.as_str())
            }
        }
    }

    fn as_str(&self) -> &str {
        match self {
            Self::Regex(regex) => regex.as_str(),
            Self::Glob(glob) => glob.glob().glob(),
        }
    }
}

impl fmt::Debug for Pattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.as_str().fmt(f)
    }
}

impl PartialEq for Pattern {
    fn eq(&self, other: &Self) -> bool {
        self.as_str() == other.as_str()
    }
}

impl Eq for Pattern {}
