//! A [`Problem`] is a reason why something could not be fuzzed, or another remark, with its file.

use bellwether_campaign::IdleIgnore;
use bellwether_finding::IgnoreMistake;
use bellwether_fuzzer::{Event, Remark};
use bellwether_source::{
    compile::{Build, ContractId, LeftOut, SourceRange},
    project::Project,
};

/// The subject of a problem.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProblemKind {
    /// A file failed to compile, or its compiler was not found.
    Compiling,
    /// A contract that was not fuzzed. Its [result](super::ContractResult) has the reason as well.
    NotFuzzed,
    /// A bug in Bellwether.
    Internal,
    /// A malformed ignore comment. It does not affect fuzzing.
    Ignore,
    /// A remark that does not affect fuzzing.
    Note,
}

/// A reason why something could not be fuzzed, or another remark.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problem {
    /// The subject.
    pub kind: ProblemKind,
    /// The project's root, as the user gave it.
    pub project: String,
    /// The source's name, relative to the root; empty if it concerns no file.
    pub file: String,
    /// The line, from 1; 0 if it concerns no line.
    pub line: u32,
    /// A description of the problem, and the action to take.
    pub message: String,
}

impl Problem {
    pub(super) fn is_error(&self) -> bool {
        !matches!(self.kind, ProblemKind::Note | ProblemKind::NotFuzzed)
    }

    /// The problem for files that were left out of a build.
    pub(super) fn of_left_out(name: &str, project: &Project, reason: &LeftOut) -> Self {
        let line = reason.line_on_disk().unwrap_or(1);
        let is_root = reason.file == project.root;
        Self {
            kind: ProblemKind::Compiling,
            project: name.to_owned(),
            file: if is_root { String::new() } else { project.relative(&reason.file) },
            line: if is_root { 0 } else { line },
            message: reason.message.clone(),
        }
    }

    /// The problem of an invalid annotation.
    pub(super) fn of_annotation(
        project: &str,
        build: &Build,
        ((source, span), message): (SourceRange, String),
    ) -> Self {
        let source = build.source(source);
        let (file, line) = (source.name.clone(), source.lines.line(span.start));
        Self { kind: ProblemKind::Note, project: project.to_owned(), file, line, message }
    }

    /// The problem of a malformed ignore comment.
    pub(super) fn of_ignore(project: &str, file: &str, mistake: IgnoreMistake) -> Self {
        let IgnoreMistake { line, message } = mistake;
        Self { kind: ProblemKind::Ignore, project: project.to_owned(), file: file.to_owned(), line, message }
    }

    /// A note or hint about a contract.
    pub(super) fn of_remark(project: &str, remark: Remark) -> Self {
        Self {
            kind: ProblemKind::Note,
            project: project.to_owned(),
            file: remark.file,
            line: remark.line,
            message: remark.message,
        }
    }

    /// The problem of an unused suppression.
    pub(super) fn of_unused_suppression(name: &str, project: &Project, idle: &IdleIgnore) -> Self {
        Self {
            kind: ProblemKind::Note,
            project: name.to_owned(),
            file: project.relative(&idle.path),
            line: idle.line,
            message: idle.to_string(),
        }
    }

    /// The problem that an event of a campaign reports, if any.
    pub(super) fn of_event(project: &str, event: &Event) -> Option<Self> {
        match event {
            Event::Undeployable { harness, why, .. } => {
                let detail = format!("cannot be fuzzed: {why}");
                Some(Self::of_contract(project, &harness.build, harness.contract, ProblemKind::NotFuzzed, &detail))
            }
            Event::Worldless { build, contract, why, .. } => {
                let detail = format!("cannot be fuzzed: {why}");
                Some(Self::of_contract(project, build, *contract, ProblemKind::NotFuzzed, &detail))
            }
            Event::Oversized { harness, .. } if harness.build.is_wrapper(harness.contract) => None,
            Event::Oversized { harness, what, .. } => {
                let detail = format!("is fuzzed, but cannot be deployed on a chain: {what}");
                Some(Self::of_contract(project, &harness.build, harness.contract, ProblemKind::Note, &detail))
            }
            Event::Panicked { contract, report, .. } => Some(Self {
                kind: ProblemKind::Internal,
                project: project.to_owned(),
                file: String::new(),
                line: 0,
                message: format!("internal error while fuzzing {contract}: {report}"),
            }),
            Event::Found { .. } | Event::Shrunk { .. } | Event::Fixed { .. } | Event::Quiet { .. } => None,
        }
    }

    /// A problem of a contract, placed at the contract's first line.
    fn of_contract(project: &str, build: &Build, contract: ContractId, kind: ProblemKind, detail: &str) -> Self {
        let (source, span) = build.shown_at(contract);
        let (contract, source) = (build.contract(contract), build.source(source));
        Self {
            kind,
            project: project.to_owned(),
            file: source.name.clone(),
            line: source.lines.line(span.start),
            message: format!("{} {detail}", contract.name),
        }
    }
}
