//! Code actions for a behaviour change: write a test for the old or new behaviour, accept the change, or suppress its
//! warning.

use super::{
    ignore::{WrittenIgnore, ignore_at},
    regression_test::{WrittenTest, shown as open, verified},
};
use crate::lsp::{
    behaviour::{Shown, shown},
    client::{
        command::{Control, IGNORE_CHANGE, PIN_BEHAVIOUR},
        outbox::Outgoing,
    },
    project::results::Results,
    view::View,
};
use bellwether_diff::{Change, Version};
use bellwether_finding::BEHAVIOUR;
use bellwether_source::project::Level;
use serde_json::{Value, json};
use std::path::Path;
use tower_lsp_server::ls_types::{CodeAction, CodeActionKind, CodeActionOrCommand, Command, Range};

/// The actions on the changes at a range. All are commands, so nothing is generated until one is chosen.
pub(super) fn actions(view: &View, results: &Results, path: &Path, range: Range) -> Vec<CodeActionOrCommand> {
    let here = shown(results, &view.documents, path).into_iter().filter(|shown| shown.is_on(range));
    here.flat_map(|shown| of_edit(view, &shown)).collect()
}

fn of_edit(view: &View, shown: &Shown<'_>) -> Vec<CodeActionOrCommand> {
    let (change, edits) = (shown.changes[0], view.capabilities.apply_edit);
    let all = [
        (edits, "Write a test for the old behaviour", PIN_BEHAVIOUR, vec![json!(change.id), json!("before")]),
        (edits, "Write a test for the new behaviour", PIN_BEHAVIOUR, vec![json!(change.id), json!("after")]),
        (true, "Accept the behaviour of all edits", Control::AcceptBehaviour.name(), Vec::new()),
        (edits && change.level == Level::Warning, "Ignore this change…", IGNORE_CHANGE, vec![json!(change.id)]),
    ];
    let offered = all.into_iter().filter(|(is_offered, ..)| *is_offered).map(|(_, title, command, arguments)| {
        let command = Command { title: title.to_owned(), command: command.to_owned(), arguments: Some(arguments) };
        if !view.capabilities.code_action_literals {
            return CodeActionOrCommand::Command(command);
        }
        CodeActionOrCommand::CodeAction(CodeAction {
            title: title.to_owned(),
            kind: Some(CodeActionKind::QUICKFIX),
            diagnostics: Some(vec![shown.diagnostic()]),
            command: Some(command),
            ..CodeAction::default()
        })
    });
    offered.collect()
}

/// The change whose id is the first argument.
fn find<'a>(view: &'a View, arguments: &[Value]) -> Result<(&'a Results, &'a Change), String> {
    let id = arguments.first().and_then(Value::as_str).ok_or("the first argument must be the id of a change")?;
    let found = view.projects.iter().find_map(|results| {
        Some((&**results, &**results.behaviour.as_ref()?.1.changes.iter().find(|change| change.id == id)?))
    });
    found.ok_or_else(|| format!("the current build has no change {id}; ask for the code actions again"))
}

/// Compiles and runs a test for the old or new behaviour, then asks the client to write it.
pub(super) fn pin(view: &View, arguments: &[Value]) -> Result<Outgoing, String> {
    let (results, change) = find(view, arguments)?;
    let version = match arguments.get(1).and_then(Value::as_str) {
        Some("before") => Version::Before,
        Some("after") => Version::After,
        _ => return Err("the second argument must be \"before\" or \"after\"".to_owned()),
    };
    let compiled = results.compiled.as_ref().ok_or("the project is not compiled")?;
    let project = &compiled.project;
    let WrittenTest { edit, uri, function } = verified(
        view,
        &change.test_path(project),
        project,
        |existing| change.pin(version, project, existing),
        |test, existing| change.verify(version, test, project, existing, &mut compiled.verifier.compiler(project)),
    )?;
    Ok(Outgoing::ApplyEdit(Box::new(edit), view.capabilities.show_document.then(|| open(uri, function))))
}

/// Asks the client to write an ignore comment above the edited function.
pub(super) fn ignore(view: &View, arguments: &[Value]) -> Result<Outgoing, String> {
    let (results, Change { edit, .. }) = find(view, arguments)?;
    let WrittenIgnore { edit, uri, reason } =
        ignore_at(&view.documents, view.capabilities, results, (&edit.source, edit.head), BEHAVIOUR)?;
    Ok(Outgoing::ApplyEdit(Box::new(edit), view.capabilities.show_document.then(|| open(uri, reason))))
}
