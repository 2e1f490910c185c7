//! The compilers that may be tried for a file, the best first. The list follows from its pragmas, the project's configuration
//! and the list of releases. Installed compilers matter only in a Foundry project, as they do for forge.

use super::{
    native,
    pragma::Pragma,
    releases::{LAST_BUILT_IN, releases},
};
use crate::project::{Layout, Project};
use semver::Version;

/// The releases that a project prefers, the best first. forge takes the newest one that svm has installed.
pub(super) fn preferred(project: &Project) -> Vec<Version> {
    let follows_svm = project.layout == Layout::Foundry && native::is_enabled();
    let mut installed = if follows_svm { svm::installed_versions().unwrap_or_default() } else { Vec::new() };
    installed.retain(|version| version.pre.is_empty());
    installed.sort_by(|one, other| other.cmp(one));
    [installed, project.compiler_hints()].concat()
}

/// The releases that meet every requirement, in the order in which they are tried: those that the project seems to use itself
/// (`hints`), the newest, and then the newest of each older series, since code for an older series often compiles with no other.
/// `published` is asked only if a release after the built-in ones could come first.
pub(super) fn candidates(
    requirements: &[Pragma],
    hints: &[Version],
    published: &dyn Fn() -> Vec<Version>,
) -> Vec<Version> {
    let built_in = among(requirements, hints, &[]);
    let is_open = built_in.first().is_some_and(|first| *first >= LAST_BUILT_IN && !hints.contains(first));
    if is_open { among(requirements, hints, &published()) } else { built_in }
}

fn among(requirements: &[Pragma], hints: &[Version], published: &[Version]) -> Vec<Version> {
    let meets = |version: &Version| requirements.iter().all(|requirement| requirement.matches(version));
    let mut candidates: Vec<Version> = Vec::new();
    let hints = hints.iter().filter(|hint| meets(hint));
    let mut series = None;
    let newest = releases(requirements.iter().flat_map(Pragma::alternatives), published)
        .into_iter()
        .rev()
        .filter(|version| meets(version) && series.replace(version.minor) != Some(version.minor));
    for version in hints.cloned().chain(newest) {
        if !candidates.contains(&version) {
            candidates.push(version);
        }
    }
    candidates
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_comes_first_then_the_newest_of_each_older_series() {
        let tried = |requirements: &[&str], hints: &[&str]| {
            let requirements: Vec<_> = requirements.iter().map(|text| Pragma::parse(text).unwrap()).collect();
            let hints: Vec<_> = hints.iter().map(|text| Version::parse(text).unwrap()).collect();
            let versions = candidates(&requirements, &hints, &Vec::new).into_iter().map(|version| version.to_string());
            versions.collect::<Vec<_>>().join(" ")
        };
        assert_eq!(tried(&[">=0.5.0"], &[]), "0.8.37 0.7.6 0.6.12 0.5.17");
        assert_eq!(tried(&[">=0.5.0", "=0.7.6"], &[]), "0.7.6");
        assert_eq!(tried(&["^0.8.4"], &["0.8.19", "0.6.12"]), "0.8.19 0.8.37");
        assert_eq!(tried(&["^0.4.24"], &[]), "0.4.26");
        assert_eq!(tried(&["0.7.6 || 0.8.30"], &[]), "0.8.30 0.7.6");
        assert_eq!(tried(&["0.8.10 - 0.8.20", ">= 0.8.0<0.9.0", "0.8.x"], &[]), "0.8.20");
        assert_eq!(tried(&["^0.8.38", ">0.8.38 <0.9.0"], &[]), "0.8.39");
        assert_eq!(tried(&["^0.9.1"], &[]), "0.9.1");
        assert_eq!(tried(&["^0.7.0", "^0.8.0"], &[]), "");
        assert_eq!(tried(&[], &["0.5.16"]), "0.5.16 0.8.37 0.7.6 0.6.12 0.5.17 0.4.26");
    }

    #[test]
    fn an_open_pragma_gets_the_newest_published_release() {
        let first = |pragma: &str, published: &dyn Fn() -> Vec<Version>| {
            candidates(&[Pragma::parse(pragma).unwrap()], &[], published)[0].to_string()
        };
        let published = || vec![Version::new(0, 8, 38), Version::new(0, 8, 39), Version::new(0, 9, 0)];
        assert_eq!(first("^0.8.20", &published), "0.8.39");
        assert_eq!(first("^0.8.38", &published), "0.8.39");
        assert_eq!(first(">=0.8.0", &published), "0.9.0");
        assert_eq!(first("0.8.40", &published), "0.8.40");
        assert_eq!(first("^0.7.0", &|| panic!("no later release fits")), "0.7.6");
    }
}
