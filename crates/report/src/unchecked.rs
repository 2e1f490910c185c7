//! Collects everything that a run did not check. The closing line counts it, and `--strict` fails for it.

use super::{
    ContractResult, Problem, ProblemKind, Report,
    gaps::{Gaps, Unchecked},
    path::path,
};
use bellwether_campaign::Campaign;
use bellwether_oracle::proof::{Skip, SkipKind};
use bellwether_source::{
    compile::Build,
    project::{Project, openzeppelin},
};
use serde_json::Value;

impl Report {
    /// Adds a check that did not run, as a note on a line of a source.
    fn add_skipped(&mut self, project: &str, kind: Unchecked, (file, line): (&str, u32), skip: &Skip) {
        let (project, file, message) = (project.to_owned(), file.to_owned(), format!("{}: {skip}", skip.label));
        let problem = Problem { kind: ProblemKind::Note, project, file, line, message };
        self.skipped.add_problem(kind, &problem);
        if !self.errors.contains(&problem) {
            self.errors.push(problem);
        }
    }

    /// Records that a part of the base's storage layouts is not known.
    pub fn add_uncompared_layouts(&mut self, project: &str, reason: &str) {
        self.skipped.add(Unchecked::Layout, project.to_owned(), reason);
    }

    /// Adds the upgrades manifests and the configurations whose checks are lost, because they cannot be read.
    pub(super) fn add_unread_checks(&mut self, name: &str, project: &Project, build: &Build) {
        let manifests = openzeppelin::manifests(&project.root);
        for warning in &project.warnings {
            let Some(file) = &warning.file else { continue };
            let relative = project.relative(file);
            let is_applied = build.tools().crytic.iter().any(|config| config.file == relative);
            if project.is_lost_config(file)
                || manifests.contains(file)
                || Project::is_harness_config(file) && !is_applied
            {
                self.skipped.add(Unchecked::File, path(name, &relative), &warning.message);
            }
        }
    }

    /// Adds the layouts, upgrades, recordings and stored findings that a campaign did not check.
    pub(super) fn add_skipped_checks(&mut self, project: &str, campaign: &Campaign) {
        for (at, skip) in campaign.skipped_layouts() {
            let subject = if skip.kind == SkipKind::Upgrade { Unchecked::Upgrade } else { Unchecked::Layout };
            self.add_skipped(project, subject, (&at.file, at.line), &skip);
        }
        for remark in campaign.recording_gaps() {
            self.skipped.add_problem(Unchecked::Recording, &Problem::of_remark(project, remark));
        }
        for (at, skip) in campaign.skipped_validations() {
            self.add_skipped(project, Unchecked::Upgrade, (&at.file, at.line), &skip);
        }
        for finding in campaign.findings().iter().filter(|finding| finding.ignored.is_none()) {
            if let Some(skip) = finding.pending() {
                self.add_skipped(project, Unchecked::Finding, (&finding.file, finding.lines.line), &skip);
            }
        }
        for it in campaign.unreplayed() {
            self.add_skipped(project, Unchecked::Finding, (&it.file, it.line), &it.skip);
        }
    }

    /// A line that counts what was not checked, and a line for each with the reason. `None` if everything was checked.
    pub fn unchecked(&self) -> Option<Vec<String>> {
        let gaps = self.gaps();
        let lines = gaps.0.iter().map(|((_, subject), reason)| format!("  {subject}: {reason}"));
        Some([gaps.summary()?].into_iter().chain(lines).collect())
    }

    pub(super) fn gaps(&self) -> Gaps {
        let mut gaps = self.skipped.clone();
        for problem in &self.errors {
            match problem.kind {
                ProblemKind::Compiling => gaps.add_problem(Unchecked::File, problem),
                ProblemKind::Internal if !self.panicked_projects.contains(&problem.project) => {
                    gaps.add_problem(Unchecked::Contract, problem);
                }
                ProblemKind::Internal | ProblemKind::NotFuzzed | ProblemKind::Ignore | ProblemKind::Note => {}
            }
        }
        for contract in self.contracts.iter().filter(|it| !self.is_mock(it) && !self.unaffected.contains(&it.key())) {
            self.gaps_of(contract).0.into_iter().for_each(|((kind, subject), reason)| gaps.add(kind, subject, reason));
        }
        gaps
    }

    /// All gaps, and then those of the mocks in files of their own, which do not count.
    pub(super) fn gaps_json(&self) -> Vec<Value> {
        let has_own_file = |contract: &&ContractResult| self.mocks.get(&contract.key()) == Some(&false);
        let mocks = self.contracts.iter().filter(has_own_file).filter(|contract| self.is_mock(contract));
        let mut of_mocks = Vec::from_iter(mocks.flat_map(|contract| self.gaps_of(contract).to_json()));
        of_mocks.iter_mut().for_each(|gap| gap["mock"] = Value::Bool(true));
        [self.gaps().to_json(), of_mocks].concat()
    }

    /// The unchecked tests, functions and annotations of a contract, or else the contract itself.
    fn gaps_of(&self, contract: &ContractResult) -> Gaps {
        let mut gaps = Gaps::default();
        for (test, skip) in self.tests(contract).iter().filter_map(|test| Some((test, test.gap()?))) {
            gaps.add(Unchecked::Test, format!("{}.{}", contract.place(), test.signature), skip);
        }
        if contract.not_fuzzed.is_none() {
            for (name, reason) in self.unchecked_functions.get(&contract.key()).into_iter().flatten() {
                gaps.add(Unchecked::Function, format!("{}:{name}", path(&contract.project, &contract.file)), reason);
            }
            for (it, skip) in self
                .annotations(contract)
                .iter()
                .filter_map(|annotation| Some((annotation, annotation.judged.verdict.skip()?)))
            {
                let subject = format!("{}:{}", path(&contract.project, &it.file), it.line);
                gaps.add(Unchecked::Annotation, subject, format!("{}: {skip}", skip.label));
            }
        }
        let doubt = || self.doubt(contract).filter(|skip| skip.kind != SkipKind::FailingTest).map(ToString::to_string);
        if let Some(reason) = contract.told_not_fuzzed().or_else(doubt).filter(|_| gaps.0.is_empty()) {
            gaps.add(Unchecked::Contract, contract.place(), reason);
        }
        gaps
    }
}
