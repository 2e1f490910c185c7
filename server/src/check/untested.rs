//! Finds the edited functions whose tests could not run. A check that passed them would vouch for code that it has not tested.

use super::{edits::Edits, subject::Subject};
use crate::fuzz::does_not_compile;
use bellwether_fuzzer::verdict::{Test, Tests};
use bellwether_report::check::CheckOutput;
use bellwether_source::{
    compile::{Build, Callers, Mentions, NodeKind, SourceId, SourceRange},
    project::{FileRole, read_unicode},
};
use bellwether_syntax::{Node, tokens::tokens};
use std::collections::BTreeSet;

pub(super) fn report(subject: &Subject, build: &Build, tests: &Tests, result: &mut CheckOutput) {
    let Some(edits) = &subject.edits else { return };
    // A fuzz test that only lacks some of its runs has run.
    let is_short_of_runs = |test: &Test| test.verdict.is_queued() && test.verdict.runs > 0;
    let not_run = Vec::from_iter(tests.list.iter().filter(|it| it.verdict.gap().is_some() && !is_short_of_runs(it)));
    let not_compiled = test_files_with_errors(subject, build);
    if not_run.is_empty() && not_compiled.is_empty() {
        return;
    }
    let mentions = Mentions::of(build);
    for (id, function) in edited_functions(edits, build) {
        let definition = (id, function.span);
        if tests.list.iter().any(|test| test.has_run(definition)) {
            continue;
        }
        let callers = mentions.callers([definition]);
        let why = why_not_run(build, definition, &callers, &not_run).or_else(|| {
            let calls_it = |text: &str| tokens(text).iter().any(|token| callers.has_name(token.text));
            let (file, _) = not_compiled.iter().find(|(_, text)| calls_it(text))?;
            Some(does_not_compile(file))
        });
        if let Some(why) = why {
            let source = build.source(id);
            let place = format!("{}:{}", source.name, source.lines.line(function.span.start));
            let reason = format!("no test of the edited `{}` could run: {why}", function.name);
            result.add_untested_edit(&subject.name, &place, &reason);
        }
    }
}

/// The reason of the first test that would run a function.
fn why_not_run(build: &Build, (source, _): SourceRange, callers: &Callers, not_run: &[&Test]) -> Option<String> {
    let sees_it = build.dependents_of(source);
    let covers = |test: &&&Test| {
        let file = build.contract(test.contract).source;
        sees_it[file.0 as usize]
            && (test.is_invariant && !build.source(source).is_test || callers.has_name(test.verdict.name()))
    };
    let test = not_run.iter().find(covers)?;
    Some(format!("`{}`: {}", test.verdict.name(), test.verdict.gap()?))
}

fn edited_functions<'a>(edits: &Edits, build: &'a Build) -> Vec<(SourceId, &'a Node)> {
    let mut edited = Vec::new();
    for id in BTreeSet::from_iter(edits.sources.iter().filter_map(|file| build.source_at(file))) {
        let source = build.source(id);
        let changed = edits.changed_lines(&source.path, build);
        for function in source.semantics.nodes_of(NodeKind::Function) {
            let [first, last] = [function.span.start, function.span.end].map(|at| source.lines.line(at) as usize);
            if changed.iter().any(|lines| *lines.start() <= last && first <= *lines.end()) {
                edited.push((id, function));
            }
        }
    }
    edited
}

/// The names and texts of the test files that did not compile on the base either.
fn test_files_with_errors<'a>(subject: &Subject, build: &'a Build) -> Vec<(&'a String, String)> {
    let project = &subject.project;
    let files = build.failed.iter().map(|name| (name, project.root.join(name)));
    let tests = files.filter(|(_, path)| project.role(path) == FileRole::Test);
    tests.filter_map(|(name, path)| Some((name, read_unicode(&path).ok()?))).collect()
}
