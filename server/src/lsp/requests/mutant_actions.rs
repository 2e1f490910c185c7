//! Code actions of mutation testing: check a function or a file, and write the test that closes a gap.

use super::regression_test;
use crate::lsp::client::edit::{self};
use crate::{
    baseline::without_via_ir,
    lsp::{
        client::{
            command::{MUTATE, WRITE_MUTANT_TEST},
            outbox::Outgoing,
        },
        lenses::head,
        mutants::missed,
        project::{mutation::Scope, results::Results},
        view::View,
    },
};
use bellwether_mutate::{self as mutate, Mutation, Options};
use bellwether_testgen::GeneratedTest;
use serde::Deserialize;
use serde_json::{Value, json};
use std::{path::Path, sync::Arc};
use tower_lsp_server::ls_types::{CodeAction, CodeActionKind, CodeActionOrCommand, Command, Diagnostic, Range, Uri};

fn action(
    title: String,
    kind: CodeActionKind,
    command: &str,
    arguments: Vec<Value>,
    on: Option<Diagnostic>,
) -> CodeActionOrCommand {
    let command = Some(Command { title: title.clone(), command: command.to_owned(), arguments: Some(arguments) });
    let diagnostics = on.map(|it| vec![it]);
    CodeActionOrCommand::CodeAction(CodeAction {
        title,
        kind: Some(kind),
        diagnostics,
        command,
        ..CodeAction::default()
    })
}

/// The actions that check a production function whose first line is in a range, and its file. The project must have tests.
pub(super) fn checks(view: &View, path: &Path, range: Range) -> Vec<CodeActionOrCommand> {
    let found = view.projects.iter().find_map(|results| {
        let compiled =
            results.compiled.as_ref().filter(|compiled| compiled.build.sources.iter().any(|source| source.is_test))?;
        let source = mutate::production_sources(&compiled.project, &compiled.build)
            .into_iter()
            .find(|source| source.path == path)?;
        let tracker = view.documents.tracker(path, &source.text, results.text_on_disk(path));
        let is_here = |span| {
            tracker.locate(span).is_some_and(|it| (range.start.line..=range.end.line).contains(&it.range.start.line))
        };
        mutate::functions(source).find(|(_, span)| is_here(head(source, *span))).map(|(name, _)| name)
    });
    let Some((function, uri)) = found.zip(view.documents.uri(path)) else { return Vec::new() };
    let all = [(function, vec![json!(uri), json!(function)]), ("this file", vec![json!(uri)])];
    let check = |(name, arguments)| {
        action(format!("Show what the tests of {name} miss"), CodeActionKind::SOURCE, MUTATE, arguments, None)
    };
    all.map(check).into()
}

/// The scope that the arguments of [`MUTATE`] name.
pub(crate) fn scope(view: &View, arguments: &[Value]) -> Result<Scope, String> {
    const WRONG: &str = "the arguments must be a file and, if only that is wanted, the name of a function";
    let uri = arguments
        .first()
        .and_then(|argument| Uri::deserialize(argument).ok())
        .filter(|_| arguments.len() <= 2)
        .ok_or(WRONG)?;
    let function = arguments.get(1).map(|argument| argument.as_str().map(str::to_owned).ok_or(WRONG)).transpose()?;
    let file = view.path(&uri).ok_or_else(|| format!("{} is not a file", uri.as_str()))?;
    match view.projects.iter().any(|project| project.has_source(&file)) {
        true => Ok(Scope { file, function }),
        false => Err(format!("{} is not compiled; open and save it, then ask again", file.display())),
    }
}

/// The actions that write a test for each gap on the lines of a range.
pub(super) fn fixes(view: &View, results: &Results, path: &Path, range: Range) -> Vec<CodeActionOrCommand> {
    let mut here = missed(results, &view.documents, path);
    here.retain(|it| (range.start.line..=range.end.line).contains(&it.range.start.line));
    let fixes =
        here.iter().filter(|_| view.capabilities.apply_edit && view.capabilities.code_action_literals).map(|it| {
            let title = format!("Write a test that fails if you {}", it.mutant.description().replace('`', ""));
            action(title, CodeActionKind::QUICKFIX, WRITE_MUTANT_TEST, vec![json!(it.mutant.id)], Some(it.diagnostic()))
        });
    fixes.collect()
}

/// Compiles and runs the test for a gap, then asks the client to write and open it.
pub(super) fn write_test(view: &View, arguments: &[Value]) -> Result<Outgoing, String> {
    let [Value::String(id)] = arguments else { return Err("the argument must be the id of one mutant".to_owned()) };
    let found = view.projects.iter().find_map(|project| project.compiled.as_ref().zip(project.mutants.get(id)));
    let (compiled, gap) =
        found.ok_or_else(|| format!("the current code has no mutant {id}; check the function again"))?;
    let source = &gap.0.source;
    if compiled.build.source_at(&source.path).is_none_or(|id| compiled.build.source(id).text != source.text) {
        return Err(format!("{} was edited since this mutant ran; check the function again", source.name));
    }
    let project = &without_via_ir(&compiled.project);
    let request = Mutation {
        project,
        build: &compiled.build,
        compiler: &|| compiled.verifier.compiler(project),
        options: Options { in_place: true, ..Options::default() },
        stop: Arc::new(|| false),
        progress: &|_, _, _| (),
        found: &|_, _, _| (),
    };
    let mut written =
        mutate::write_tests(&request, std::slice::from_ref(gap), &|path| edit::text(&view.documents, path));
    let test = written.tests.remove(id).unwrap_or_else(|| Err("no calls tell it from the original".to_owned()));
    let name = test.map_err(|why| format!("no test was written: {why}"))?;
    written.changes.sort_by_key(|change| !change.after.contains(&name));
    let test = GeneratedTest { name, changes: written.changes, ..GeneratedTest::default() };
    Ok(regression_test::written(view, &test)?.apply(view))
}
