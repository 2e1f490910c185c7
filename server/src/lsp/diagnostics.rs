//! Converts findings, compiler messages and configuration problems to LSP diagnostics. `problems` lists them.

use super::{
    annotation_errors,
    client::capabilities::Capabilities,
    documents::{Documents, TrackedRange},
    facts::FactStore,
    pages,
    project::{
        build::{BuildFailure, Compiled},
        results::{NotFuzzed, Results},
        targets::UnreachedLine,
    },
};
use bellwether_finding::{Finding, Pattern, StoryStep, TurningPoint};
use bellwether_fuzzer::Remark;
use bellwether_oracle::oracle::{UserCheck, traits};
use bellwether_source::{
    compile::{self, Severity, SourceId, Span},
    project::{CompilerDiagnostics, FileRole, Level, ProjectError},
};
use serde_json::Value;
use std::path::Path;
use tower_lsp_server::ls_types::{
    CodeDescription, Diagnostic, DiagnosticRelatedInformation, DiagnosticSeverity, Location, NumberOrString, Position,
    Range,
};

/// The source of our own diagnostics.
const OURS: &str = "bellwether";
/// The source of the compiler's diagnostics.
const SOLC: &str = "solc";

/// The code of diagnostics about target lines.
const TARGET: &str = "target";
/// The code of diagnostics about contracts that are not fuzzed.
const NOT_FUZZED: &str = "not-fuzzed";

/// The suffix for a finding that is still being shrunk.
const NOT_SHRUNK: &str = " (not shrunk yet)";

/// The inputs for building diagnostics.
#[derive(Debug, Clone, Copy)]
pub(super) struct DiagnosticsContext<'a> {
    pub(super) documents: &'a Documents,
    pub(super) capabilities: &'a Capabilities,
    pub(super) facts: &'a FactStore,
    /// Whether the client shows diagnostics inside hovers. If so, the calls are left to the hover.
    pub(super) is_beside_hover: bool,
}

impl DiagnosticsContext<'_> {
    /// The diagnostics of whole lines: warnings about settings, unused suppressions and remarks.
    pub(super) fn of_lines(self, results: &Results, compiled: &Compiled, path: &Path) -> Vec<Diagnostic> {
        let mut diagnostics = Vec::new();
        let mut add =
            |line, severity, message| diagnostics.extend(self.on_line(compiled, path, line, severity, message));
        for warning in compiled.project.warnings.iter().filter(|warning| warning.file.as_deref() == Some(path)) {
            add(warning.line, DiagnosticSeverity::WARNING, warning.message.clone());
        }
        for unused in results.unused_suppressions().filter(|unused| unused.path == path) {
            add(Some(unused.line as usize), DiagnosticSeverity::HINT, unused.to_string());
        }
        diagnostics.extend(self.of_remarks(results.remarks(), compiled, path));
        diagnostics
    }

    pub(super) fn of_remarks<'r>(
        self,
        remarks: impl Iterator<Item = &'r (Remark, Level)>,
        compiled: &Compiled,
        path: &Path,
    ) -> Vec<Diagnostic> {
        let here = remarks.filter(|(remark, _)| remark.path == path).filter_map(|(remark, level)| {
            self.on_line(compiled, path, Some(remark.line as usize), severity_of(*level), remark.message.clone())
        });
        here.collect()
    }

    /// The diagnostic of a finding; `None` if its lines are gone. If they were edited, the message marks it as stale.
    pub(super) fn of_finding(self, results: &Results, pattern: &Pattern<'_>) -> Option<Diagnostic> {
        let Pattern { finding, copies } = pattern;
        let place = results.locate(finding, self.documents)?;
        let pending = if finding.shrunk { "" } else { NOT_SHRUNK };
        let more = match copies.len() {
            0 => String::new(),
            1 => " (and in 1 copy)".to_owned(),
            several => format!(" (and in {several} copies)"),
        };
        let is_fast =
            results.compiled.as_ref().is_some_and(|compiled| !finding.awaits_via_ir(&compiled.project).is_empty());
        let fast = match finding.pending() {
            Some(_) => " (pending: the final build may differ)",
            None if is_fast => " (not yet confirmed with via-IR)",
            None => "",
        };
        let what = match failing_setup(finding) {
            Some(why) => format!("all tests of {} fail, since {why}", finding.contract),
            // The calls change many times while they are shrunk.
            None if !finding.shrunk => finding.what.clone(),
            None => finding.headline(" → "),
        };
        let message = format!("{what}{more}{fast}{pending}");
        let page = self.capabilities.code_description.then(|| pages::of_oracle(finding.violation.oracle)).flatten();
        let shared = Diagnostic {
            range: place.range,
            code: Some(NumberOrString::String(finding.violation.oracle.to_owned())),
            code_description: page.map(|href| CodeDescription { href }),
            source: Some(OURS.to_owned()),
            data: self.capabilities.diagnostic_data.then(|| Value::String(finding.id.clone())),
            ..Diagnostic::default()
        };
        if place.edited || results.is_outdated(finding) {
            let when = if place.edited { "before this was edited" } else { "not rechecked until its test compiles" };
            let message = format!("{when}: {message}");
            return Some(Diagnostic { severity: Some(DiagnosticSeverity::HINT), message, ..shared });
        }
        if let Some(edit) = results.edit_behind(finding) {
            let message = format!("follows from the edit of {}: {message}", edit.edit.name());
            return Some(Diagnostic { severity: Some(DiagnosticSeverity::HINT), message, ..shared });
        }
        let related = || {
            let steps = finding.summary().steps.iter().enumerate().filter(|_| !self.is_beside_hover);
            let steps = steps.filter_map(|(index, step)| self.related(finding, index, step));
            let turning_point = finding.turning_point.as_ref().filter(|_| !self.is_beside_hover);
            let steps = steps.chain(turning_point.and_then(|point| self.related_write(finding, point)));
            let causes = finding.related().iter().filter_map(|(range, role)| {
                Some(DiagnosticRelatedInformation {
                    location: self.location(finding, *range)?,
                    message: (*role).to_owned(),
                })
            });
            let check = finding.failing_check.and_then(|range| self.location(finding, range));
            let check =
                check.map(|location| DiagnosticRelatedInformation { location, message: "fails here".to_owned() });
            let steps = check.into_iter().chain(self.related_dependency(finding)).chain(steps).chain(causes);
            steps.chain(copies.iter().filter_map(|copy| self.related_copy(results, copy))).collect()
        };
        Some(Diagnostic {
            severity: Some(severity_of(finding.level)),
            message,
            related_information: self.capabilities.related_information.then(related),
            ..shared
        })
    }

    /// A diagnostic on a 1-based line; `None` if that source line was edited since the build.
    fn on_line(
        self,
        compiled: &Compiled,
        path: &Path,
        line: Option<usize>,
        severity: DiagnosticSeverity,
        message: String,
    ) -> Option<Diagnostic> {
        let shown = ours(line, severity, message);
        let (Some(source), Some(line)) = (compiled.build.source_at(path), line) else { return Some(shown) };
        let text = &compiled.build.source(source).text;
        let start = text.split_inclusive('\n').take(line.saturating_sub(1)).map(str::len).sum::<usize>();
        let written = text[start..].lines().next().unwrap_or_default();
        let indent = written.len() - written.trim_start().len();
        let span = Span::new((start + indent) as u32, (start + written.trim_end().len()) as u32);
        let range = self.documents.locate(path, text, span, None)?.unedited()?;
        Some(Diagnostic { range, ..shown })
    }

    /// A near miss may be an ordinary comment, so it is only a warning.
    pub(super) fn of_invalid_annotations(self, compiled: &Compiled, path: &Path) -> impl Iterator<Item = Diagnostic> {
        annotation_errors::of_file(&compiled.build, self.documents, path).into_iter().map(|error| {
            let severity = if error.is_near_miss { DiagnosticSeverity::WARNING } else { DiagnosticSeverity::ERROR };
            Diagnostic { range: error.range, ..ours(None, severity, error.message) }
        })
    }

    /// The diagnostic of a changed line that was not reached; `None` while the line is being edited.
    pub(super) fn of_target(self, results: &Results, path: &Path, unreached: &UnreachedLine<'_>) -> Option<Diagnostic> {
        let place = self.documents.locate(path, unreached.text, unreached.span, results.text_on_disk(path))?;
        Some(Diagnostic {
            range: place.unedited()?,
            severity: Some(DiagnosticSeverity::HINT),
            code: Some(NumberOrString::String(TARGET.to_owned())),
            source: Some(OURS.to_owned()),
            message: unreached.words.to_owned(),
            ..Diagnostic::default()
        })
    }

    /// The diagnostic on the name of a contract that is not fuzzed, with the reason. `None` while the name is being edited, and if a
    /// finding gives the reason.
    pub(super) fn of_left_out(self, results: &Results, left_out: &NotFuzzed) -> Option<Diagnostic> {
        let qualified_name = left_out.build.qualified_name(left_out.contract);
        let is_its_setup = |finding: &Finding| {
            failing_setup(finding).is_some()
                && finding.harness.build.qualified_name(finding.harness.contract) == qualified_name
        };
        if results.findings().any(|finding| is_its_setup(finding)) {
            return None;
        }
        let source = left_out.source();
        let name = left_out.build.shown_at(left_out.contract).1;
        let place = self.documents.locate(&source.path, &source.text, name, results.text_on_disk(&source.path))?;
        let remedy = "To have it fuzzed, deploy it in a test's `setUp()` or describe it in `[world]`: the quick fixes write a draft. To silence \
                      this note, add its file to `bellwether.exclude`.";
        Some(Diagnostic {
            range: place.unedited()?,
            severity: Some(DiagnosticSeverity::INFORMATION),
            code: Some(NumberOrString::String(NOT_FUZZED.to_owned())),
            source: Some(OURS.to_owned()),
            message: format!("{left_out}. {remedy}"),
            ..Diagnostic::default()
        })
    }

    /// Related information for one call, located at the called function. A deployment, or a call of a built-in mock,
    /// is located at the contract.
    fn related(self, finding: &Finding, index: usize, step: &StoryStep) -> Option<DiagnosticRelatedInformation> {
        let contract = finding.harness.compiled();
        let definition = step.definition.unwrap_or((contract.source, contract.span));
        let location = self.location(finding, finding.harness.build.shown_range(definition))?;
        let wait = if step.wait.is_empty() { String::new() } else { format!("after {}, ", step.wait) };
        let message = format!("{}. {wait}{}: {} → {}", index + 1, step.sender, step.call, step.ending);
        Some(DiagnosticRelatedInformation { location, message })
    }

    /// The failing line, if it is in a dependency.
    fn related_dependency(self, finding: &Finding) -> Option<DiagnosticRelatedInformation> {
        let place = finding.dependency_line().and(Some(finding.violation.place))?;
        let location = self.location(finding, (place.source, place.span))?;
        Some(DiagnosticRelatedInformation { location, message: "fails here, in a dependency".to_owned() })
    }

    /// Related information for the storage write that broke a property.
    fn related_write(self, finding: &Finding, point: &TurningPoint) -> Option<DiagnosticRelatedInformation> {
        let location = self.location(finding, point.write?)?;
        let call = &finding.story.steps.get(point.step)?.call;
        let message = format!("after {call} wrote this, the property no longer holds");
        Some(DiagnosticRelatedInformation { location, message })
    }

    /// Related information for a duplicate of the finding in another contract.
    fn related_copy(self, results: &Results, copy: &Finding) -> Option<DiagnosticRelatedInformation> {
        let range = results.locate(copy, self.documents)?.range;
        let location = Location::new(self.documents.uri(&copy.path)?, range);
        Some(DiagnosticRelatedInformation { location, message: format!("the same in {}", copy.contract) })
    }

    /// The location of a definition's first line, or its compiled location if the line was edited.
    fn location(self, finding: &Finding, (source, span): (SourceId, Span)) -> Option<Location> {
        let source = finding.harness.build.source(source);
        let line = span.text(&source.text).split(['\n', '\r']).next().unwrap_or("").trim_end();
        let span = Span::new(span.start, span.start + line.len() as u32);
        let place = self.documents.locate(&source.path, &source.text, span, None);
        let range = place.and_then(TrackedRange::unedited).unwrap_or_else(|| self.documents.range(&source.text, span));
        Some(Location::new(self.documents.uri(&source.path)?, range))
    }

    pub(super) fn of_compiler(self, compiled: &Compiled, diagnostic: &compile::Diagnostic) -> Option<Diagnostic> {
        let text = match compiled.build.source_at(&diagnostic.file) {
            Some(source) => &compiled.build.source(source).text,
            None => compiled.texts.get(&diagnostic.file).map_or("", String::as_str),
        };
        let range = match diagnostic.span {
            Some(span) => self.documents.locate(&diagnostic.file, text, span, None)?.unedited()?,
            None => Range::default(),
        };
        let severity = match diagnostic.severity {
            Severity::Error => DiagnosticSeverity::ERROR,
            Severity::Warning => DiagnosticSeverity::WARNING,
            Severity::Info => DiagnosticSeverity::INFORMATION,
        };
        Some(Diagnostic {
            range,
            severity: Some(severity),
            code: diagnostic.code.clone().map(NumberOrString::String),
            source: Some(SOLC.to_owned()),
            message: diagnostic.message.clone(),
            ..Diagnostic::default()
        })
    }
}

/// How and where the setup of a test contract fails, if a finding is that failure.
fn failing_setup(finding: &Finding) -> Option<&str> {
    let world = &finding.harness.world;
    let is_failing_test = traits(finding.violation.oracle).user_check == Some(UserCheck::Test);
    if !world.reports_setup || !is_failing_test {
        return None;
    }
    world.setup_failure.as_deref()
}

fn severity_of(level: Level) -> DiagnosticSeverity {
    match level {
        Level::Error => DiagnosticSeverity::ERROR,
        Level::Warning => DiagnosticSeverity::WARNING,
        Level::Information => DiagnosticSeverity::INFORMATION,
        Level::Hint | Level::Off => DiagnosticSeverity::HINT,
    }
}

/// Whether the settings ask for this diagnostic. Errors are shown wherever they are; warnings in dependencies are not.
pub(super) fn is_wanted(compiled: &Compiled, diagnostic: &compile::Diagnostic) -> bool {
    match compiled.project.config.compiler_diagnostics.unwrap_or(CompilerDiagnostics::Errors) {
        CompilerDiagnostics::Off => false,
        CompilerDiagnostics::Errors => diagnostic.severity == Severity::Error,
        CompilerDiagnostics::All => {
            diagnostic.severity == Severity::Error || compiled.project.role(&diagnostic.file) != FileRole::Dependency
        }
    }
}

/// The configuration file that could not be read, and the line in it.
pub(super) fn place_of_failure(failure: &BuildFailure) -> Option<(&Path, Option<usize>)> {
    match failure {
        BuildFailure::Project(ProjectError::Syntax { file, line, .. } | ProjectError::Value { file, line, .. }) => {
            Some((file, Some(*line)))
        }
        BuildFailure::Project(ProjectError::Unreadable { file, .. }) => Some((file, None)),
        BuildFailure::Project(ProjectError::Missing { .. } | ProjectError::NotAFolder { .. })
        | BuildFailure::Panic(_)
        | BuildFailure::Superseded => None,
    }
}

/// The diagnostic of a configuration that could not be read, if that is this file.
pub(super) fn of_failure(failure: &BuildFailure, path: &Path) -> Option<Diagnostic> {
    let BuildFailure::Project(error) = failure else { return None };
    let (_, line) = place_of_failure(failure).filter(|(file, _)| *file == path)?;
    Some(ours(line, DiagnosticSeverity::ERROR, error.to_string()))
}

/// A diagnostic on a 1-based line of a configuration file.
fn ours(line: Option<usize>, severity: DiagnosticSeverity, message: String) -> Diagnostic {
    let line = line.map_or(0, |line| line.saturating_sub(1)) as u32;
    let range = Range::new(Position::new(line, 0), Position::new(line + 1, 0));
    Diagnostic { range, severity: Some(severity), source: Some(OURS.to_owned()), message, ..Diagnostic::default() }
}
