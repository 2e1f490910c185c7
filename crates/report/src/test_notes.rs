//! The notes on tests that have no result for a reason that is no news: the project excludes them, or they depend on the
//! version of forge.

use super::{count::counted, support::named};
use bellwether_fuzzer::TestVerdict;
use bellwether_oracle::proof::SkipKind;
use bellwether_source::compile::Build;
use bellwether_world::{harness::HarnessKind, input::PropertyKind};
use std::collections::BTreeMap;

/// Counts the tests that `match_*` and `no_match_*` leave out. `None` if there are none.
pub(super) fn excluded(project: &str, build: &Build) -> Option<String> {
    let filter = &build.tools().filter;
    let mut count = 0;
    for id in build.contract_ids().filter(|id| HarnessKind::of(build, *id) == HarnessKind::Test) {
        let (file, name) = build.qualified_name(id);
        let tests = build.contract(id).abi.functions().filter(|function| PropertyKind::is_name_of_test(&function.name));
        count += tests.filter(|test| !filter.runs_contract(file, name) || !filter.runs_test(&test.signature())).count();
    }
    (count > 0).then(|| {
        format!("{project}: the `match_*` and `no_match_*` settings leave out {}", counted(count as u64, "test"))
    })
}

pub(super) fn depends_on_forge_version(test: &TestVerdict) -> bool {
    test.gap().is_some_and(|skip| skip.kind == SkipKind::ForgeVersion)
}

/// Names the tests whose result depends on the version of forge, in one note for each reason.
pub(super) fn forge_version<'a>(tests: impl Iterator<Item = &'a TestVerdict>) -> Vec<String> {
    let mut names: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for test in tests.filter(|test| depends_on_forge_version(test)) {
        names.entry(test.gap().map_or("", |skip| &skip.reason)).or_default().push(format!("`{}`", test.name()));
    }
    names
        .into_iter()
        .map(|(reason, names)| format!("no result for {}: {reason}", named(&names, "other test")))
        .collect()
}
