//! A [`Pragma`] is the version range of `pragma solidity`. Unlike Cargo's ranges it has `a || b` and `a - b`, and a bare
//! version is exact.

use regex::Regex;
use semver::{Version, VersionReq};
use std::sync::LazyLock;

static COMPARATOR: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"([<>]=?|[=^~]|)[ \t\r\n"']*([0-9][0-9.xX*]*)"#).expect("the pattern is valid"));

/// Alternatives; there is at least one.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Pragma(Vec<VersionReq>);

impl Pragma {
    pub(super) fn parse(text: &str) -> Option<Self> {
        text.split("||").map(alternative).collect::<Option<_>>().map(Self)
    }

    pub(super) fn alternatives(&self) -> &[VersionReq] {
        &self.0
    }

    pub(super) fn matches(&self, version: &Version) -> bool {
        self.0.iter().any(|alternative| alternative.matches(version))
    }

    /// The alternative that a release meets, or else the first.
    pub(super) fn around(&self, release: Option<&Version>) -> VersionReq {
        self.0.iter().find(|it| release.is_some_and(|release| it.matches(release))).unwrap_or(&self.0[0]).clone()
    }
}

impl From<VersionReq> for Pragma {
    fn from(requirement: VersionReq) -> Self {
        Self(vec![requirement])
    }
}

fn alternative(text: &str) -> Option<VersionReq> {
    let text = text.split_once('-').map_or_else(|| text.to_owned(), |(least, most)| format!(">={least} <={most}"));
    let comparators = COMPARATOR.captures_iter(&text).map(|found| {
        let (_, [operator, version]) = found.extract();
        format!("{}{version}", if operator.is_empty() { "=" } else { operator }).parse().ok()
    });
    Some(VersionReq { comparators: comparators.collect::<Option<_>>()? })
}
