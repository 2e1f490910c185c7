//! Code actions for a behaviour change: write a test for the old or new behaviour, accept the change, suppress its
//! warning, or keep the rule that it breaks as an annotation.

use super::{
    ignore::{WrittenIgnore, ignore_at},
    regression_test::{WrittenTest, shown as open, verified},
    suggestions::insertion,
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
use bellwether_diff::{Change, ChangeKind, Version};
use bellwether_finding::BEHAVIOUR;
use bellwether_rules::Suggestion;
use bellwether_source::project::Level;
use serde_json::{Value, json};
use std::path::Path;
use tower_lsp_server::ls_types::{CodeAction, CodeActionKind, CodeActionOrCommand, Command, Range, WorkspaceEdit};

/// The actions on the changes at a range. All are commands, so nothing is generated until one is chosen.
pub(super) fn actions(view: &View, results: &Results, path: &Path, range: Range) -> Vec<CodeActionOrCommand> {
    let here = shown(results, &view.documents, path).into_iter().filter(|shown| shown.is_on(range));
    here.flat_map(|shown| of_edit(view, &shown)).collect()
}

fn of_edit(view: &View, shown: &Shown<'_>) -> Vec<CodeActionOrCommand> {
    let (change, edits) = (shown.changes[0], view.capabilities.apply_edit);
    let old_behaviour = if change.kind == ChangeKind::BrokenRule {
        "Write a test for the rule"
    } else {
        "Write a test for the old behaviour"
    };
    let has_test = edits && change.why_no_test().is_none();
    let all = [
        (has_test, old_behaviour, PIN_BEHAVIOUR, vec![json!(change.id), json!("before")]),
        (has_test, "Write a test for the new behaviour", PIN_BEHAVIOUR, vec![json!(change.id), json!("after")]),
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
    offered.chain(shown.changes.iter().find_map(|change| keep_rule(view, shown, change))).collect()
}

/// The quick fix that writes a broken rule above its contract.
fn keep_rule(view: &View, shown: &Shown<'_>, change: &Change) -> Option<CodeActionOrCommand> {
    let annotation = change.annotation().filter(|_| view.capabilities.code_action_literals)?;
    let (build, contract) = (&change.harness.build, change.harness.compiled());
    let suggestion = Suggestion::new(build, (contract.source, contract.span), "", annotation.to_owned(), 0)?;
    let (uri, edit) = insertion(view, build, &suggestion)?;
    Some(CodeActionOrCommand::CodeAction(CodeAction {
        title: "Keep the rule as an annotation".to_owned(),
        kind: Some(CodeActionKind::QUICKFIX),
        diagnostics: Some(vec![shown.diagnostic()]),
        edit: Some(WorkspaceEdit::new([(uri, vec![edit])].into())),
        ..CodeAction::default()
    }))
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
