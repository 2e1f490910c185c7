//! Whether a finding was replayed on the current sources, with the project's own compiler settings.

use super::model::Finding;
use bellwether_source::{
    compile::{Build, Contract},
    project::Project,
};
use std::collections::BTreeSet;

impl Finding {
    /// Whether the finding comes from a test that failed to compile in `build`, and its sources have since changed.
    pub fn is_outdated(&self, build: &Build) -> bool {
        let old = &self.harness.build;
        let test = old.source(self.harness.suite().unwrap_or(self.harness.compiled()).source);
        let has_changed = || {
            let text = |path| build.source_at(path).map(|now| &build.source(now).text);
            old.sources.iter().any(|source| text(&source.path).is_some_and(|text| *text != source.text))
        };
        old.id != build.id && test.is_test && build.failed.contains(&test.name) && has_changed()
    }

    /// The files that need the project's own build to confirm the finding. Empty unless it was found on a
    /// provisional build: one without the configured via-IR, or with a linked test that measures gas.
    pub fn awaits_via_ir(&self, project: &Project) -> BTreeSet<String> {
        if !project.compiler.via_ir || self.pending().is_some() {
            return self.proof.awaited_files.clone();
        }
        let (harness, place) = (&self.harness, self.violation.place);
        // Older compilers ignore the setting.
        let is_fast = |it: &Contract| {
            !it.is_through_ir() && (it.solc.minor, it.solc.patch) >= (7, 5) && harness.build.wants_via_ir(it, project)
        };
        let fails = |it: &Contract| {
            it.source == place.source || place.is_in_code(&it.runtime) || place.is_in_code(&it.creation)
        };
        let contracts = harness.code().iter().map(|id| harness.build.contract(harness.programs.get(*id).contract));
        let contracts = contracts.filter(|contract| is_fast(contract) && fails(contract));
        contracts.map(|contract| harness.build.source(contract.source).name.clone()).collect()
    }
}
