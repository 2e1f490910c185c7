//! The one list of a project's problems. The diagnostics, the counts of the status and the rows of the overview are all made from it.

use super::{
    behaviour,
    diagnostics::{DiagnosticsContext, is_wanted, of_failure, place_of_failure},
    edit_marks, mutants,
    project::{FuzzedProject, results::Results, targets::TargetLines},
};
use bellwether_finding::{Finding, Pattern};
use bellwether_source::compile;
use std::{
    collections::{BTreeSet, HashMap},
    path::{Path, PathBuf},
};
use tower_lsp_server::ls_types::{Diagnostic, DiagnosticSeverity};

/// Something that is wrong in a file, at its current place.
#[derive(Debug)]
pub(super) struct Problem<'a> {
    pub(super) subject: Subject<'a>,
    pub(super) diagnostic: Diagnostic,
}

#[derive(Debug, Clone, Copy)]
pub(super) enum Subject<'a> {
    Finding(&'a Finding),
    /// A stored finding whose replay was inconclusive.
    Unreplayed,
    /// An edit that changes behaviour, breaks a rule or always reverts.
    Edit,
    InvalidAnnotation,
    /// A change that the tests miss.
    Mutant,
    /// A message of the compiler, or one about the settings or the search.
    Other,
}

impl Problem<'_> {
    /// Whether the status counts it and the overview has a row for it. Editors list no hints.
    pub(super) fn is_listed(&self) -> bool {
        !matches!(self.subject, Subject::Other) && !self.is_hint()
    }

    /// Whether it is a warning or an error.
    pub(super) fn is_serious(&self) -> bool {
        matches!(self.diagnostic.severity, Some(DiagnosticSeverity::ERROR | DiagnosticSeverity::WARNING))
    }

    fn is_hint(&self) -> bool {
        self.diagnostic.severity == Some(DiagnosticSeverity::HINT)
    }
}

/// The numbers that the status shows.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct ProblemCounts {
    pub(super) listed: usize,
    /// The findings that are only hints, such as stale ones.
    pub(super) hidden_findings: usize,
}

impl ProblemCounts {
    pub(super) fn of(problems: &[Problem<'_>]) -> Self {
        let is_hidden_finding = |it: &&Problem<'_>| matches!(it.subject, Subject::Finding(_)) && it.is_hint();
        Self {
            listed: problems.iter().filter(|problem| problem.is_listed()).count(),
            hidden_findings: problems.iter().filter(is_hidden_finding).count(),
        }
    }

    pub(super) fn with(self, other: Self) -> Self {
        Self { listed: self.listed + other.listed, hidden_findings: self.hidden_findings + other.hidden_findings }
    }
}

/// A project's results, indexed by file.
pub(super) struct ByFile<'a> {
    results: &'a Results,
    targets: Option<&'a TargetLines>,
    findings: HashMap<&'a Path, Vec<Pattern<'a>>>,
    compiler_diagnostics: HashMap<&'a Path, Vec<&'a compile::Diagnostic>>,
}

impl<'a> ByFile<'a> {
    pub(super) fn of(project: &'a FuzzedProject) -> Self {
        Self { targets: project.shown_targets(), ..Self::of_results(project.results()) }
    }

    /// Without the hints on changed lines that were not reached.
    pub(super) fn of_results(results: &'a Results) -> Self {
        let (mut findings, mut compiler_diagnostics) =
            (HashMap::<&Path, Vec<Pattern<'_>>>::new(), HashMap::<&Path, Vec<_>>::new());
        for pattern in results.patterns() {
            findings.entry(&pattern.finding.path).or_default().push(pattern);
        }
        for diagnostic in results.compiled.iter().flat_map(|compiled| &compiled.build.diagnostics) {
            compiler_diagnostics.entry(&diagnostic.file).or_default().push(diagnostic);
        }
        Self { results, targets: None, findings, compiler_diagnostics }
    }

    /// The files that may have problems.
    pub(super) fn files(&self) -> BTreeSet<PathBuf> {
        let results = self.results;
        let mut files: BTreeSet<PathBuf> = self.findings.keys().map(|path| path.to_path_buf()).collect();
        if let Some(compiled) = &results.compiled {
            // Messages about no particular file go to the log.
            let placed =
                compiled.build.diagnostics.iter().filter(|diagnostic| diagnostic.file != compiled.project.root);
            files.extend(placed.map(|diagnostic| diagnostic.file.clone()));
            files.extend(
                compiled.build.annotation_errors().iter().map(|((id, _), _)| compiled.build.source(*id).path.clone()),
            );
            files.extend(compiled.project.warnings.iter().filter_map(|warning| warning.file.clone()));
        }
        let edits = results.behaviour.iter().flat_map(|behaviour| &behaviour.1.edits);
        files.extend(edits.map(|compared| compared.edit.source.path.clone()));
        files.extend(results.stale_acceptances.iter().map(|stale| stale.acceptance.path.clone()));
        files.extend(results.mutants.values().map(|(mutant, _)| mutant.source.path.clone()));
        files.extend(results.unused_suppressions().map(|idle| idle.path.clone()));
        files.extend(results.remarks().chain(results.unreplayed()).map(|(remark, _)| remark.path.clone()));
        files.extend(results.not_fuzzed().map(|contract| contract.source().path.clone()));
        files.extend(self.targets.into_iter().flat_map(|targets| targets.files().cloned()));
        files.extend(results.failure.as_deref().and_then(place_of_failure).map(|(file, _)| file.to_owned()));
        files
    }

    fn problems(&self, context: DiagnosticsContext<'_>, path: &Path) -> Vec<Problem<'a>> {
        let (results, documents) = (self.results, context.documents);
        let findings = self.findings.get(path).into_iter().flatten().filter_map(|pattern| {
            Some(Problem {
                subject: Subject::Finding(pattern.finding),
                diagnostic: context.of_finding(results, pattern)?,
            })
        });
        let mut problems = Vec::from_iter(findings);
        let mut add = |subject: Subject<'a>, diagnostics: Vec<Diagnostic>| {
            problems.extend(diagnostics.into_iter().map(|diagnostic| Problem { subject, diagnostic }));
        };

        for edit in behaviour::shown(results, documents, context.facts, path) {
            add(Subject::Edit, edit.diagnostics());
        }
        add(Subject::Edit, edit_marks::of_file(results, documents, path));
        add(Subject::Mutant, mutants::missed(results, documents, path).iter().map(|it| it.diagnostic()).collect());
        add(Subject::Other, behaviour::stale(results, documents, path).into_iter().map(|(_, shown)| shown).collect());
        let targets = self.targets.into_iter().flat_map(|targets| targets.unreached_in(path));
        add(Subject::Other, targets.filter_map(|unreached| context.of_target(results, path, &unreached)).collect());
        let left_out = results.not_fuzzed().filter(|contract| contract.source().path == path);
        add(Subject::Other, left_out.filter_map(|contract| context.of_left_out(results, contract)).collect());
        if let Some(compiled) = &results.compiled {
            let from_compiler = self.compiler_diagnostics.get(path).into_iter().flatten();
            let wanted = from_compiler.filter(|diagnostic| is_wanted(compiled, diagnostic));
            add(Subject::Other, wanted.filter_map(|diagnostic| context.of_compiler(compiled, diagnostic)).collect());
            add(Subject::InvalidAnnotation, context.of_invalid_annotations(compiled, path).collect());
            add(Subject::Unreplayed, context.of_remarks(results.unreplayed(), compiled, path));
            add(Subject::Other, context.of_lines(results, compiled, path));
        }
        add(Subject::Other, Vec::from_iter(results.failure.as_deref().and_then(|failure| of_failure(failure, path))));
        problems
    }
}

/// The problems that some projects have in a file, each with the index of its project, in the order of their places.
pub(super) fn of_file<'a>(
    projects: &[ByFile<'a>],
    context: DiagnosticsContext<'_>,
    path: &Path,
) -> Vec<(usize, Problem<'a>)> {
    let of_project = |(index, project): (usize, &ByFile<'a>)| {
        project.problems(context, path).into_iter().map(move |problem| (index, problem))
    };
    let mut problems = Vec::from_iter(projects.iter().enumerate().flat_map(of_project));
    // That a failing line has changed its behaviour is no news.
    let failures = problems.iter().filter(|(_, it)| matches!(it.subject, Subject::Finding(_)) && it.is_serious());
    let failing_lines = BTreeSet::from_iter(failures.map(|(_, problem)| problem.diagnostic.range.start.line));
    problems.retain(|(_, problem)| {
        let is_on_failure = failing_lines.contains(&problem.diagnostic.range.start.line);
        !(is_on_failure && matches!(problem.subject, Subject::Edit) && problem.is_hint())
    });

    problems.sort_by_cached_key(|(_, Problem { diagnostic, .. })| {
        (diagnostic.range.start, diagnostic.range.end, diagnostic.source.clone(), diagnostic.message.clone())
    });
    // Two projects may have the same problem in a shared file.
    problems.dedup_by(|(_, one), (_, other)| one.diagnostic == other.diagnostic);
    problems
}
