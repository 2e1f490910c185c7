//! `textDocument/codeAction`. A finding offers *Generate regression test* and *Ignore this finding…*, plus *Replay and
//! show trace* and *Copy as JSON* if the client supports them. The client writes the files, and opens the new test if
//! it can. A client without code action literals gets a command instead, and receives the edit when it executes the
//! command.

use super::{
    annotation_actions, behaviour_actions, debug, facts,
    ignore::{WrittenIgnore, ignore},
    mutant_actions,
    regression_test::{self, TestKind, WrittenTest, checked_test, preview_test},
    show_run, slot_actions, suggestions,
    test_check::TestCheck,
    upgrade_actions, world_actions,
};
use crate::lsp::{
    client::command::{COPY_FINDING, OPEN_TRACE, SHOW_TEST, WRITE_IGNORE, WRITE_TEST},
    documents::TrackedRange,
    project::results::Results,
    view::View,
};
use bellwether_finding::Finding;
use bellwether_oracle::proof::BaseRevision;
use serde_json::{Value, json};
use std::path::Path;
use tower_lsp_server::ls_types::{
    CodeAction, CodeActionContext, CodeActionDisabled, CodeActionKind, CodeActionOrCommand, CodeActionResponse,
    Command, Diagnostic, Range,
};

/// The actions for findings that overlap `range` or whose diagnostics are in `context`.
pub(crate) fn code_actions(
    view: &View,
    path: &Path,
    range: Range,
    context: &CodeActionContext,
) -> Option<CodeActionResponse> {
    let capabilities = view.capabilities;
    let may_suggest = capabilities.code_action_literals && capabilities.apply_edit;
    let suggestions = (may_suggest && wants(context, &CodeActionKind::REFACTOR_REWRITE))
        .then(|| suggestions::actions(view, path, range));
    let checks = (capabilities.code_action_literals && wants(context, &CodeActionKind::SOURCE))
        .then(|| mutant_actions::checks(view, path, range));
    let runs = (capabilities.code_action_literals
        && capabilities.inlay_hint_refresh
        && wants(context, &CodeActionKind::SOURCE))
    .then(|| show_run::actions(view, path, range));
    let may_debug = view.debug_command && capabilities.code_action_literals;
    let test = (may_debug && context.only.is_none()).then(|| Vec::from_iter(debug::test_action(view, path, range)));
    let [kept, debugged] =
        [(may_suggest, CodeActionKind::REFACTOR_REWRITE), (capabilities.code_action_literals, CodeActionKind::SOURCE)]
            .map(|(is_possible, kind)| {
                (is_possible && wants(context, &kind)).then(|| facts::actions(view, path, range, &kind))
            });
    let others = [test, suggestions, kept, checks, runs, debugged]
        .into_iter()
        .flatten()
        .reduce(|all, more| [all, more].concat());
    if !(capabilities.code_action_literals || capabilities.actions_are_commands())
        || !wants(context, &CodeActionKind::QUICKFIX)
    {
        return others;
    }
    let is_requested = |finding: &Finding| {
        context
            .diagnostics
            .iter()
            .any(|diagnostic| diagnostic.data.as_ref().and_then(|data| data.as_str()) == Some(&finding.id))
    };
    let mut actions = annotation_actions::actions(view, path, range);
    actions.extend(may_suggest.then(|| super::written_test::action(view, path, range)).flatten());
    for results in &view.projects {
        if results.compiled.is_none() {
            continue;
        }
        for finding in results.findings().filter(|finding| finding.path == path) {
            // Match anywhere on the finding's lines: the cursor is often after the semicolon.
            let here = results.locate(finding, &view.documents).is_some_and(|TrackedRange { range: at, .. }| {
                at.start.line <= range.end.line && range.start.line <= at.end.line
            });
            if here || is_requested(finding) {
                let diagnostics = shown(view, results, finding);
                actions.extend(slot_actions::right_constant(view, finding));
                actions.extend(slot_actions::move_to_end(view, finding));
                let mut undeployed = upgrade_actions::nothing_deployed(view, results, finding);
                actions.extend(undeployed.take_if(|_| finding.proof.base == Some(BaseRevision::Assumed)));
                actions.extend(generate_test(view, finding, &diagnostics));
                actions.extend(ignore_finding(view, finding, &diagnostics));
                actions.extend(generate_fuzz_test(view, finding, &diagnostics));
                actions.extend(undeployed);
                if view.finding_commands {
                    actions.extend(own_commands(view, finding, &diagnostics));
                }
                if may_debug && !finding.story.steps.is_empty() {
                    actions.push(debug::finding_action(finding));
                }
            }
        }
        actions.extend(behaviour_actions::actions(view, results, path, range));
        actions.extend(mutant_actions::fixes(view, results, path, range));
        actions.extend(world_actions::actions(view, results, path, range));
    }
    actions.extend(others.into_iter().flatten());
    Some(actions)
}

/// `codeAction/resolve`: adds the edit that writes the test of a finding, or that of the old behaviour of a change.
pub(crate) fn resolve(view: &View, action: CodeAction) -> Result<(CodeAction, Option<TestCheck>), String> {
    let Some(change) = action.data.as_ref().and_then(|data| data.get("change")) else {
        return regression_test::resolve(view, action);
    };
    let test = behaviour_actions::pinning_test(view, &[change.clone(), json!("before")])?;
    Ok((CodeAction { edit: Some(test.edit.into()), ..action }, None))
}

fn wants(context: &CodeActionContext, kind: &CodeActionKind) -> bool {
    let Some(only) = &context.only else { return true };
    // A kind matches all of its subkinds, and the empty kind matches everything.
    only.iter().any(|it| {
        *it == CodeActionKind::EMPTY || format!("{}.", kind.as_str()).starts_with(&format!("{}.", it.as_str()))
    })
}

/// The action that writes a regression test. If the test exists or cannot be written, the action is disabled with a
/// reason.
fn generate_test(view: &View, finding: &Finding, diagnostics: &Option<Vec<Diagnostic>>) -> Option<CodeActionOrCommand> {
    let capabilities = view.capabilities;
    let (title, kind) = ("Generate regression test".to_owned(), TestKind::Fixed);
    // If the client supports it, the test is compiled and run after the action was chosen.
    let is_lazy = capabilities.resolve_edits || capabilities.actions_are_commands();
    let written = if is_lazy { preview_test(view, &finding.id, kind) } else { checked_test(view, &finding.id, kind) };
    let (written, disabled) = match written {
        Ok(_) if capabilities.actions_are_commands() => {
            let arguments = Some(vec![Value::String(finding.id.clone())]);
            let command = WRITE_TEST.to_owned();
            return Some(CodeActionOrCommand::Command(Command { title, command, arguments }));
        }
        Ok(written) => (Some(written), None),
        Err(reason) if capabilities.disabled_actions => (None, Some(CodeActionDisabled { reason })),
        Err(_) => return None,
    };
    let command = written.as_ref().filter(|_| capabilities.show_document).map(WrittenTest::show);
    Some(CodeActionOrCommand::CodeAction(CodeAction {
        title,
        kind: Some(CodeActionKind::QUICKFIX),
        diagnostics: diagnostics.clone(),
        data: written.as_ref().filter(|_| is_lazy).map(|_| json!({ "regressionTest": finding.id })),
        edit: written.filter(|_| !is_lazy).map(|written| written.edit.into()),
        command,
        disabled,
        ..CodeAction::default()
    }))
}

/// The action that also writes a fuzz test, if the finding shows for many amounts. It needs a client that resolves edits, since each
/// would otherwise be compiled for the list.
fn generate_fuzz_test(
    view: &View,
    finding: &Finding,
    diagnostics: &Option<Vec<Diagnostic>>,
) -> Option<CodeActionOrCommand> {
    if !view.capabilities.resolve_edits || view.capabilities.actions_are_commands() {
        return None;
    }
    let written = preview_test(view, &finding.id, TestKind::WithFuzzTest).ok()?;
    Some(CodeActionOrCommand::CodeAction(CodeAction {
        title: "Generate regression test and fuzz test".to_owned(),
        kind: Some(CodeActionKind::QUICKFIX),
        diagnostics: diagnostics.clone(),
        data: Some(json!({ "regressionTest": finding.id, "fuzz": true })),
        command: view.capabilities.show_document.then(|| written.show()),
        ..CodeAction::default()
    }))
}

/// A finding's diagnostic, unless the finding is grouped under a duplicate.
fn shown(view: &View, results: &Results, finding: &Finding) -> Option<Vec<Diagnostic>> {
    let pattern = results.patterns().into_iter().find(|pattern| pattern.finding.id == finding.id)?;
    Some(vec![view.diagnostics_context().of_finding(results, &pattern)?])
}

/// The action that inserts an ignore comment above the finding, with a placeholder for the reason.
fn ignore_finding(
    view: &View,
    finding: &Finding,
    diagnostics: &Option<Vec<Diagnostic>>,
) -> Option<CodeActionOrCommand> {
    let capabilities = view.capabilities;
    let title = "Ignore this finding…".to_owned();
    let WrittenIgnore { edit, uri, reason } = ignore(view, finding).ok()?;
    if capabilities.actions_are_commands() {
        let arguments = Some(vec![Value::String(finding.id.clone())]);
        return Some(CodeActionOrCommand::Command(Command { title, command: WRITE_IGNORE.to_owned(), arguments }));
    }
    Some(CodeActionOrCommand::CodeAction(CodeAction {
        title,
        kind: Some(CodeActionKind::QUICKFIX),
        diagnostics: diagnostics.clone(),
        edit: Some(edit.into()),
        command: capabilities.show_document.then(|| Command {
            title: "Write the reason".to_owned(),
            command: SHOW_TEST.to_owned(),
            arguments: Some(vec![json!(uri), json!(reason)]),
        }),
        ..CodeAction::default()
    }))
}

/// The actions that run client-side commands.
fn own_commands(view: &View, finding: &Finding, diagnostics: &Option<Vec<Diagnostic>>) -> [CodeActionOrCommand; 2] {
    let actions = [("Replay and show trace", OPEN_TRACE), ("Copy as JSON", COPY_FINDING)];
    actions.map(|(title, command)| {
        let (title, command) = (title.to_owned(), command.to_owned());
        let command = Command { title: title.clone(), command, arguments: Some(vec![json!(finding.id)]) };
        if !view.capabilities.code_action_literals {
            return CodeActionOrCommand::Command(command);
        }
        CodeActionOrCommand::CodeAction(CodeAction {
            title,
            kind: Some(CodeActionKind::QUICKFIX),
            diagnostics: diagnostics.clone(),
            command: Some(command),
            ..CodeAction::default()
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requested_kinds_filter_the_actions() {
        let context = |only: Option<Vec<CodeActionKind>>| CodeActionContext { only, ..CodeActionContext::default() };
        let wants_quick_fixes = |context: &CodeActionContext| wants(context, &CodeActionKind::QUICKFIX);
        assert!(wants(&context(Some(vec![CodeActionKind::REFACTOR])), &CodeActionKind::REFACTOR_REWRITE));
        assert!(wants_quick_fixes(&context(None)));
        assert!(wants_quick_fixes(&context(Some(vec![CodeActionKind::EMPTY]))));
        assert!(wants_quick_fixes(&context(Some(vec![CodeActionKind::REFACTOR, CodeActionKind::QUICKFIX]))));
        assert!(!wants_quick_fixes(&context(Some(vec![CodeActionKind::SOURCE_ORGANIZE_IMPORTS]))));
    }
}
