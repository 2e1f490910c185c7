//! Everything that a run did not check. The closing line counts it, and `--strict` fails for it.

use super::{ContractResult, Problem, ProblemKind, Report, count::counted, path::path};
use crate::{
    fuzz::{Campaign, verdict::is_blame},
    witness::Skip,
};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The kind of thing that was not checked.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Unchecked {
    File,
    Contract,
    Function,
    Test,
    Annotation,
    Layout,
    Upgrade,
    Finding,
}

impl Unchecked {
    fn noun(self) -> &'static str {
        match self {
            Self::File => "file",
            Self::Contract => "contract",
            Self::Function => "function",
            Self::Test => "test",
            Self::Annotation => "annotation",
            Self::Layout => "layout",
            Self::Upgrade => "upgrade",
            Self::Finding => "finding",
        }
    }
}

/// The reason for each subject that was not checked.
#[derive(Debug, Clone, Default)]
pub(super) struct Gaps(BTreeMap<(Unchecked, String), String>);

impl Gaps {
    /// Adds a subject. The first reason stands.
    pub(super) fn add(&mut self, kind: Unchecked, subject: String, reason: impl ToString) {
        self.0.entry((kind, subject)).or_insert_with(|| reason.to_string());
    }

    /// Adds the subject at a problem's location.
    pub(super) fn add_problem(&mut self, kind: Unchecked, Problem { project, file, line, message, .. }: &Problem) {
        let line = if *line == 0 || kind == Unchecked::File { String::new() } else { format!(":{line}") };
        self.add(kind, path(project, file) + &line, message);
    }

    /// `not checked: 1 contract, 2 tests`; `None` if everything was checked.
    pub(super) fn summary(&self) -> Option<String> {
        let kinds = Vec::from_iter(self.0.keys().map(|(kind, _)| *kind));
        let counts =
            Vec::from_iter(kinds.chunk_by(|a, b| a == b).map(|same| counted(same.len() as u64, same[0].noun())));
        (!counts.is_empty()).then(|| format!("not checked: {}", counts.join(", ")))
    }

    pub(super) fn to_json(&self) -> Value {
        self.0
            .iter()
            .map(|((kind, subject), reason)| json!({ "kind": kind.noun(), "subject": subject, "reason": reason }))
            .collect()
    }
}

impl Report {
    /// Adds a check that did not run, as a note on a line of a source.
    #[doc(hidden)]
    pub fn add_skipped(&mut self, project: &str, kind: Unchecked, (file, line): (&str, u32), skip: &Skip) {
        let (project, file, message) = (project.to_owned(), file.to_owned(), format!("{}: {skip}", skip.label));
        let problem = Problem { kind: ProblemKind::Note, project, file, line, message };
        self.skipped.add_problem(kind, &problem);
        if !self.errors.contains(&problem) {
            self.errors.push(problem);
        }
    }

    /// Adds the layouts, upgrades and stored findings that a campaign did not check.
    pub(super) fn add_skipped_checks(&mut self, project: &str, campaign: &Campaign) {
        for (at, skip) in campaign.skipped_layouts() {
            self.add_skipped(project, Unchecked::Layout, (&at.file, at.line), &skip);
        }
        for (at, skip) in campaign.skipped_validations() {
            self.add_skipped(project, Unchecked::Upgrade, (&at.file, at.line), &skip);
        }
        for finding in campaign.findings().iter().filter(|it| it.ignored.is_none()) {
            if let Some(skip) = finding.pending() {
                self.add_skipped(project, Unchecked::Finding, (&finding.file, finding.lines.line), &skip);
            }
        }
        for it in campaign.unreplayed() {
            self.add_skipped(project, Unchecked::Finding, (&it.file, it.line), &it.skip);
        }
    }

    /// A line that counts what was not checked, and a line for each with the reason. `None` if everything was checked.
    #[doc(hidden)]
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
                ProblemKind::Internal => gaps.add_problem(Unchecked::Contract, problem),
                ProblemKind::NotFuzzed | ProblemKind::Ignore | ProblemKind::Note => {}
            }
        }
        for contract in self.contracts.iter().filter(|it| !self.test_helpers.contains(&it.key())) {
            self.gaps_of(contract).0.into_iter().for_each(|((kind, subject), reason)| gaps.add(kind, subject, reason));
        }
        gaps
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
            for (it, skip) in self.annotations(contract).iter().filter_map(|it| Some((it, it.judged.verdict.skip()?))) {
                let subject = format!("{}:{}", path(&contract.project, &it.file), it.line);
                gaps.add(Unchecked::Annotation, subject, format!("{}: {skip}", skip.label));
            }
        }
        let doubt = || self.doubt(contract).filter(|it| !is_blame(it)).map(ToString::to_string);
        if let Some(reason) = contract.told_not_fuzzed().or_else(doubt).filter(|_| gaps.0.is_empty()) {
            gaps.add(Unchecked::Contract, contract.place(), reason);
        }
        gaps
    }
}
