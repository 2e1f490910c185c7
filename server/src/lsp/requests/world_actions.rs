//! Quick fixes that scaffold a deployment for a contract that is not fuzzed or has functions that never succeed.

use super::record;
use crate::lsp::client::edit::{self, CheckedEdit};
use crate::lsp::{client::command::SHOW_TEST, lenses::head, project::results::Results, view::View};
use bellwether_evm::code::Programs;
use bellwether_source::writes::FileChange;
use bellwether_source::{
    compile::{Build, ContractId, SourceRange},
    project::{CONFIG_FILE, Project},
};
use bellwether_testgen::{TestFiles, scaffold};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::Setup,
};
use ropey::Rope;
use serde_json::json;
use std::{path::Path, sync::Arc};
use tower_lsp_server::ls_types::{CodeAction, CodeActionKind, CodeActionOrCommand, Command, Range};

/// The actions for the contracts whose name, or whose always reverting function, is on the lines of a range.
pub(super) fn actions(view: &View, results: &Results, path: &Path, range: Range) -> Vec<CodeActionOrCommand> {
    let Some(compiled) = results.compiled.as_ref().filter(|_| view.capabilities.code_action_literals) else {
        return Vec::new();
    };
    let is_here = |build: &Build, (source, span): SourceRange| {
        let source = build.source(source);
        let place = (source.path == path)
            .then(|| view.documents.locate(path, &source.text, head(source, span), None))
            .flatten();
        place.is_some_and(|place| (range.start.line..=range.end.line).contains(&place.range.start.line))
    };
    let left_out = results.not_fuzzed().filter(|it| is_here(&it.build, it.build.shown_at(it.contract)));
    let blocked = results.survey().contracts.iter().filter(|contract| {
        let (build, reverting) =
            (&contract.harness.build, contract.functions.iter().filter(|function| function.always_reverted.is_some()));
        let mut places =
            reverting.map(|function| function.definition).chain([build.shown_at(contract.harness.contract)]);
        !contract.never_succeeded.is_empty() && places.any(|place| is_here(build, place))
    });
    let contracts =
        left_out.map(|it| (&it.build, it.contract)).chain(blocked.map(|it| (&it.harness.build, it.harness.contract)));
    let contracts =
        contracts.filter(|(build, id)| HarnessKind::of(build, *id) == HarnessKind::Contract && !build.is_wrapper(*id));
    let mut contracts = contracts.peekable();
    let recording = contracts.peek().and_then(|_| record::action(compiled));
    let fixes = contracts.flat_map(|(build, id)| {
        [set_up(view, results, &compiled.project, build, id), world_entry(view, &compiled.project, build, id)]
    });
    recording.into_iter().chain(fixes.flatten().filter_map(|(title, changes)| action(view, title, &changes))).collect()
}

/// A title, and the changes. The first changed file is opened.
type Fix = (String, Vec<FileChange>);

fn set_up(view: &View, results: &Results, project: &Project, build: &Arc<Build>, contract: ContractId) -> Option<Fix> {
    let (path, blank) = scaffold::set_up_file(build, contract, project);
    let read = |path: &Path| edit::text(&view.documents, path);
    if !project.may_write_test(&path) || read(&path).ok()?.is_some() {
        return None;
    }
    let inferred = inferred_world(results, project, build, contract)
        .and_then(|(harness, setup)| TestFiles::read(&path, project, read).ok()?.world(&harness, &setup, project));
    let title = format!("Write a setUp() that deploys {}", build.contract(contract).name);
    Some((title, inferred.unwrap_or_else(|| vec![FileChange { path, before: None, after: blank }])))
}

/// The inferred world of a contract's session. It is planned again if the survey does not have it.
fn inferred_world(
    results: &Results,
    project: &Project,
    build: &Arc<Build>,
    contract: ContractId,
) -> Option<(Arc<Harness>, Setup)> {
    let mut known = results.survey().contracts.iter().filter(|contract| Arc::ptr_eq(&contract.harness.build, build));
    let is_inferred = |it: &Harness| it.contract == contract && it.suite().is_none() && it.recorded().is_none();
    if let Some(survey) = known.clone().find(|it| is_inferred(&it.harness)) {
        return Some((survey.harness.clone(), survey.working_setup().unwrap_or_else(|| survey.harness.setup.clone())));
    }
    let programs = known.next().map_or_else(|| Arc::new(Programs::of(build)), |it| it.harness.programs.clone());
    let harness = Arc::new(Harness::with_config(build.clone(), programs, contract, &project.config).ok()?);
    Some((harness.clone(), harness.setup.clone()))
}

fn world_entry(view: &View, project: &Project, build: &Build, contract: ContractId) -> Option<Fix> {
    let (path, name) = (project.root.join(CONFIG_FILE), &build.contract(contract).name);
    let before = edit::text(&view.documents, &path).ok()?;
    let old = before.as_deref().unwrap_or_default();
    let has_entry = project.config.world.contains_key(name)
        || [']', '.'].iter().any(|end| old.contains(&format!("[world.{name}{end}")));
    let gap = if old.is_empty() {
        ""
    } else if old.ends_with('\n') {
        "\n"
    } else {
        "\n\n"
    };
    let entry = format!("{gap}{}", scaffold::world_entry(build, contract));
    let after = old.to_owned() + &if old.contains("\r\n") { entry.replace('\n', "\r\n") } else { entry };
    let is_writable = !path.is_symlink();
    (is_writable && !has_entry)
        .then(|| (format!("Add [world.{name}] to {CONFIG_FILE}"), vec![FileChange { path, before, after }]))
}

/// A quick fix that changes files, and opens the first.
pub(super) fn action(view: &View, title: String, changes: &[FileChange]) -> Option<CodeActionOrCommand> {
    let change = changes.first()?;
    let start = change.before.as_ref().map_or(0, String::len);
    let at = view.documents.encoding.range(&Rope::from_str(&change.after), start..start);
    let arguments = Some(vec![json!(view.documents.uri(&change.path)?), json!(at)]);
    let open = Command { title: "Open the file".to_owned(), command: SHOW_TEST.to_owned(), arguments };
    Some(CodeActionOrCommand::CodeAction(CodeAction {
        title,
        kind: Some(CodeActionKind::QUICKFIX),
        edit: Some(CheckedEdit::of_changes(&view.documents, view.capabilities, changes).ok()?.into()),
        command: view.capabilities.show_document.then_some(open),
        ..CodeAction::default()
    }))
}
