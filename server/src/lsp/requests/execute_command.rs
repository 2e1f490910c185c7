//! `workspace/executeCommand` for code actions and lenses: asks the client to write a regression test or a suppression
//! comment, or to show a test or a finding. Commands that change the server's state are `Control`s, which are handled
//! as events.

use super::{
    behaviour_actions, facts, finding,
    ignore::{WrittenIgnore, ignore},
    mutant_actions,
    regression_test::{TestKind, draft_test, shown},
    test_check::TestCheck,
};
use crate::lsp::{
    client::{
        command::{
            EXPLAIN, FINISH_TEST, IGNORE_CHANGE, KEEP_FACT, PIN_BEHAVIOUR, PIN_FACT, SHOW_FINDING, SHOW_TEST,
            WRITE_IGNORE, WRITE_MUTANT_TEST,
        },
        outbox::Outgoing,
    },
    project::results::Results,
    uri::path_of,
    view::View,
};
use bellwether_finding::Finding;
use bellwether_source::project::Project;
use serde::Deserialize;
use serde_json::Value;
use tower_lsp_server::ls_types::{ExecuteCommandParams, MessageType, Range, Uri};

/// Returns the message that a command sends to the client.
pub(crate) fn execute_command(view: &View, params: &ExecuteCommandParams) -> Result<Outgoing, String> {
    match params.command.as_str() {
        WRITE_IGNORE => write_ignore(view, &params.arguments),
        PIN_BEHAVIOUR => behaviour_actions::pin(view, &params.arguments),
        WRITE_MUTANT_TEST => mutant_actions::write_test(view, &params.arguments),
        IGNORE_CHANGE => behaviour_actions::accept(view, &params.arguments),
        KEEP_FACT => facts::keep(view, &params.arguments),
        PIN_FACT => facts::pin(view, &params.arguments),
        FINISH_TEST => super::written_test::finish_command(view, &params.arguments),
        EXPLAIN => match &params.arguments[..] {
            [Value::String(text)] => Ok(Outgoing::Show(MessageType::INFO, text.clone())),
            _ => Err("the argument must be one text".to_owned()),
        },
        SHOW_TEST => show(&params.arguments),
        SHOW_FINDING => show_finding(view, &params.arguments),
        command => {
            let offered: Vec<_> = view.capabilities.commands().collect();
            Err(format!("unknown command {command:?}; the commands are {}", offered.join(", ")))
        }
    }
}

/// Asks the client to write the regression test of the finding with this id.
pub(crate) fn write_test(view: &View, arguments: &[Value]) -> Result<(Outgoing, TestCheck), String> {
    let (_, finding, _) = find_for_edit(view, arguments)?;
    let (test, check) = draft_test(view, &finding.id, TestKind::Fixed)?;
    Ok((test.apply(view), check))
}

/// Asks the client to write the comment that ignores the finding with this id.
fn write_ignore(view: &View, arguments: &[Value]) -> Result<Outgoing, String> {
    let (_, finding, _) = find_for_edit(view, arguments)?;
    let WrittenIgnore { edit, uri, reason } = ignore(view, finding)?;
    Ok(Outgoing::ApplyEdit(Box::new(edit), view.capabilities.show_document.then(|| shown(uri, reason))))
}

/// Asks the client to show the finding with this id.
fn show_finding(view: &View, arguments: &[Value]) -> Result<Outgoing, String> {
    let (results, finding, _) = find(view, arguments)?;
    let place = results.locate(finding, &view.documents).map(|place| place.range);
    let uri = view.documents.uri(&finding.path);
    let (Some(range), Some(uri)) = (place, uri) else { return Err("the finding's lines are gone".to_owned()) };
    Ok(Outgoing::ShowDocument(shown(uri, range)))
}

/// Like `find`, but fails if the client cannot apply edits.
fn find_for_edit<'a>(view: &'a View, arguments: &[Value]) -> Result<(&'a Results, &'a Finding, &'a Project), String> {
    if !view.capabilities.apply_edit {
        return Err("the client did not say that it applies edits".to_owned());
    }
    find(view, arguments)
}

/// The finding whose id is the only argument.
fn find<'a>(view: &'a View, arguments: &[Value]) -> Result<(&'a Results, &'a Finding, &'a Project), String> {
    let [Value::String(id)] = arguments else { return Err("the argument must be the id of one finding".to_owned()) };
    finding::find(view, id)
}

/// Asks the client to select newly inserted text: a regression test, or the reason in a suppression comment.
fn show(arguments: &[Value]) -> Result<Outgoing, String> {
    let [uri, function] = arguments else { return Err("the arguments must be a file and a position".to_owned()) };
    let read = |error: serde_json::Error| format!("the arguments must be a file and a position: {error}");
    let uri = Uri::deserialize(uri).map_err(read)?;
    let function = Range::deserialize(function).map_err(read)?;
    if path_of(&uri).is_none() {
        return Err(format!("{} is not a file", uri.as_str()));
    }
    Ok(Outgoing::ShowDocument(shown(uri, function)))
}
