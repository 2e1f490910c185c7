//! Code actions for a behaviour change: write a test for the old or new behaviour, accept the change or the hints of all edits,
//! keep the rule that it breaks as an annotation, or delete an acceptance that covers nothing.

use super::{
    ignore::PLACEHOLDER,
    quick_fix::{quick_fix, source_edit, unedited_range},
    regression_test::{WrittenTest, shown as open, verified},
    suggestions::insertion,
};
use crate::lsp::{
    acceptances::AcceptedEdit,
    behaviour::{Shown, shown, stale},
    client::{
        command::{Control, IGNORE_CHANGE, PIN_BEHAVIOUR},
        outbox::Outgoing,
    },
    project::results::Results,
    view::View,
};
use bellwether_diff::{Change, ChangeKind, Declaration, Version};
use bellwether_rules::Suggestion;
use bellwether_source::{
    compile::{LineIndex, Source, Span},
    project::Level,
};
use serde_json::{Value, json};
use std::{path::Path, time::Instant};
use tower_lsp_server::ls_types::{
    CodeAction, CodeActionKind, CodeActionOrCommand, Command, Diagnostic, Position, Range, TextEdit,
};

/// The argument of [`IGNORE_CHANGE`] that accepts all changes of an edit.
const ALL: &str = "all";

/// The actions on the changes at a range. Tests are commands, so none is generated until it is chosen.
pub(super) fn actions(view: &View, results: &Results, path: &Path, range: Range) -> Vec<CodeActionOrCommand> {
    let mut actions = deletions(view, results, path, range);
    for shown in shown(results, &view.documents, &view.facts, path).iter().filter(|shown| shown.is_on(range)) {
        let marked = shown.marked();
        if marked.len() > 1 && view.capabilities.apply_edit {
            let (title, arguments) =
                ("Accept all changes of this edit…".to_owned(), vec![json!(marked[0].id), json!(ALL)]);
            let command = Command { title, command: IGNORE_CHANGE.to_owned(), arguments: Some(arguments) };
            actions.push(offered(view, command, shown.diagnostics()));
        }
        if marked.is_empty() {
            actions.extend(undo(view, results, path, shown.changes[0]));
        }
        for change in &marked {
            // With several warnings on a line, each action says which one it is for.
            let label = change.name.split_once('/').filter(|_| marked.len() > 1);
            let label = label.map(|(_, what)| format!(" ({what})")).unwrap_or_default();
            actions.extend(of_change(view, shown, change, &label));
        }
    }
    actions
}

fn of_change(view: &View, shown: &Shown<'_>, change: &Change, label: &str) -> Vec<CodeActionOrCommand> {
    let mut commands = Vec::new();
    let mut offer = |title: String, command: &str, arguments: Vec<Value>| {
        commands.push(Command { title, command: command.to_owned(), arguments: Some(arguments) });
    };
    if view.capabilities.apply_edit {
        if change.why_no_test().is_none() {
            let old = if change.kind == ChangeKind::BrokenRule { "the rule" } else { "the old behaviour" };
            for (subject, version) in [(old, "before"), ("the new behaviour", "after")] {
                offer(
                    format!("Write a test for {subject}{label}"),
                    PIN_BEHAVIOUR,
                    vec![json!(change.id), json!(version)],
                );
            }
        }
        offer(format!("Accept this change{label}…"), IGNORE_CHANGE, vec![json!(change.id)]);
    }
    if change.level == Level::Hint {
        offer("Accept the hints of all edits".to_owned(), Control::AcceptBehaviour.name(), Vec::new());
    }
    let actions = commands.into_iter().map(|command| offered(view, command, vec![shown.diagnostic(change)]));
    actions.chain(keep_rule(view, shown, change, label)).collect()
}

/// A command as a quick fix, if the client has those.
fn offered(view: &View, command: Command, diagnostics: Vec<Diagnostic>) -> CodeActionOrCommand {
    if !view.capabilities.code_action_literals {
        return CodeActionOrCommand::Command(command);
    }
    CodeActionOrCommand::CodeAction(CodeAction {
        title: command.title.clone(),
        kind: Some(CodeActionKind::QUICKFIX),
        diagnostics: Some(diagnostics),
        command: Some(command),
        ..CodeAction::default()
    })
}

/// The quick fix that deletes the comments which accept the edit of a change.
fn undo(view: &View, results: &Results, path: &Path, change: &Change) -> Option<CodeActionOrCommand> {
    let declaration = Declaration::of_change(&change.edit.source.text, &change.name)?.name;
    let mut live = results.behaviour.as_ref()?.1.acceptances.live.iter();
    let acceptance = live.find(|it| it.path == path && it.declaration.as_ref() == Some(&declaration))?;
    let edit = AcceptedEdit::of(acceptance, Instant::now()).undo(&view.documents, view.capabilities).ok()?;
    view.capabilities.code_action_literals.then(|| {
        CodeActionOrCommand::CodeAction(CodeAction {
            title: "Undo this acceptance".to_owned(),
            kind: Some(CodeActionKind::QUICKFIX),
            edit: Some(edit.into()),
            ..CodeAction::default()
        })
    })
}

/// The quick fixes that delete the acceptances on the lines of a range which cover nothing.
fn deletions(view: &View, results: &Results, path: &Path, range: Range) -> Vec<CodeActionOrCommand> {
    if !view.capabilities.code_action_literals {
        return Vec::new();
    }
    let mut here = stale(results, &view.documents, path);
    here.retain(|(_, shown)| shown.range.start.line <= range.end.line && range.start.line <= shown.range.end.line);
    let actions = here.into_iter().filter_map(|(acceptance, _)| {
        let range = unedited_range(view, path, &acceptance.text, acceptance.removal?)?;
        let deletion = TextEdit::new(range, String::new());
        quick_fix(view, path, "Delete this acceptance".to_owned(), vec![deletion])
    });
    actions.collect()
}

/// The quick fix that writes a broken rule above its contract.
fn keep_rule(view: &View, shown: &Shown<'_>, change: &Change, label: &str) -> Option<CodeActionOrCommand> {
    let annotation = change.annotation().filter(|_| view.capabilities.code_action_literals)?;
    let (build, contract) = (&change.harness.build, change.harness.compiled());
    let suggestion = Suggestion::new(build, (contract.source, contract.span), "", annotation.to_owned(), 0)?;
    let (path, edit) = insertion(view, build, &suggestion)?;
    Some(CodeActionOrCommand::CodeAction(CodeAction {
        title: format!("Keep the rule as an annotation{label}"),
        kind: Some(CodeActionKind::QUICKFIX),
        diagnostics: Some(vec![shown.diagnostic(change)]),
        edit: Some(source_edit(view, path, vec![edit]).ok()?.into()),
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
    Ok(pinning_test(view, arguments)?.apply(view))
}

/// The edit that writes that test.
pub(super) fn pinning_test(view: &View, arguments: &[Value]) -> Result<WrittenTest, String> {
    let (results, change) = find(view, arguments)?;
    let version = match arguments.get(1).and_then(Value::as_str) {
        Some("before") => Version::Before,
        Some("after") => Version::After,
        _ => return Err("the second argument must be \"before\" or \"after\"".to_owned()),
    };
    let compiled = results.compiled.as_ref().ok_or("the project is not compiled")?;
    let project = &compiled.project;
    verified(
        view,
        &change.test_path(project),
        project,
        |existing| change.pin(version, project, existing),
        |test, existing| change.verify(version, test, project, existing, &mut compiled.verifier.compiler(project)),
    )
}

/// Asks the client to write the comment that accepts a change, and to select the placeholder for its reason.
pub(super) fn accept(view: &View, arguments: &[Value]) -> Result<Outgoing, String> {
    let (_, change) = find(view, arguments)?;
    let Source { path, text, .. } = &*change.edit.source;
    let declaration = Declaration::of_change(text, &change.name).ok_or("the edited code is gone")?;
    let first_letter = Span::new(declaration.start, declaration.start + 1);
    let at =
        unedited_range(view, path, text, first_letter).ok_or("the function was edited: save the file first")?.start;
    let comment = match arguments.get(1).and_then(Value::as_str) {
        Some(ALL) => declaration.acceptance_of_all(text, PLACEHOLDER),
        _ => declaration.acceptance(text, &change.name, PLACEHOLDER),
    };
    let reason = placeholder_range(&comment, at);

    let uri = view.documents.uri(path).ok_or("the edited file has no URI")?;
    let edit = source_edit(view, path, vec![TextEdit::new(Range::new(at, at), comment)])?;
    Ok(Outgoing::ApplyEdit(Box::new(edit), view.capabilities.show_document.then(|| open(uri, reason))))
}

/// Where the placeholder of a comment is once that is inserted at a position. The comment is ASCII.
fn placeholder_range(comment: &str, at: Position) -> Range {
    let mut lines = (0..).zip(LineIndex::split(comment));
    let (line, offset) =
        lines.find_map(|(line, text)| Some((line, text.find(PLACEHOLDER)? as u32))).unwrap_or_default();
    let start = Position::new(at.line + line, if line == 0 { at.character + offset } else { offset });
    Range::new(start, Position::new(start.line, start.character + PLACEHOLDER.len() as u32))
}
