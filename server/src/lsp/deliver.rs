//! The task that sends the outbox's messages to the client. The client's responses come back as events.

use super::{
    client::{
        coverage,
        outbox::{Deliveries, Offer, Outgoing, Question},
        settings::SECTION,
        status, test_item,
    },
    event::ServerEvent,
    trust,
    uri::uri_of,
};
use serde_json::Value;
use std::{collections::HashMap, sync::mpsc::Sender, time::Duration};
use tower_lsp_server::{
    Client,
    ls_types::{
        ConfigurationItem, MessageActionItem, MessageType, ProgressParams, ProgressParamsValue, ProgressToken,
        ShowDocumentParams, Uri, notification,
    },
};

/// How long the first build waits for the client's settings. Heuristic.
const SETTINGS_TIMEOUT: Duration = Duration::from_secs(5);

/// Sends every message to the client, for as long as the server runs.
pub(crate) async fn deliver(deliveries: Deliveries, client: Client, events: Sender<ServerEvent>) {
    loop {
        match deliveries.next().await {
            Outgoing::Diagnostics(params) => client.send_notification::<notification::PublishDiagnostics>(params).await,
            Outgoing::Status(status) => client.send_notification::<status::Notification>(status).await,
            Outgoing::Coverage(coverage) => client.send_notification::<coverage::Notification>(coverage).await,
            Outgoing::Tests(tests) => client.send_notification::<test_item::Notification>(tests).await,
            Outgoing::Log(level, message) => client.log_message(level, message).await,
            Outgoing::Show(level, message) => client.show_message(level, message).await,
            Outgoing::Progress(number, progress) => {
                let params = ProgressParams { token: token(number), value: ProgressParamsValue::WorkDone(progress) };
                client.send_notification::<notification::Progress>(params).await;
            }
            // Send requests on their own tasks, so that a slow response does not delay later messages.
            request => drop(tokio::spawn(ask(request, client.clone(), events.clone()))),
        }
    }
}

/// Sends a request to the client and forwards the response to the state thread.
async fn ask(request: Outgoing, client: Client, events: Sender<ServerEvent>) {
    let answer = match request {
        Outgoing::Register(registrations) => {
            if let Err(error) = client.register_capability(registrations).await {
                tracing::info!("the client does not watch files: {error}");
            }
            return;
        }
        Outgoing::ShowDocument(document) => return show(&client, document).await,
        Outgoing::RefreshLenses => {
            if let Err(error) = client.code_lens_refresh().await {
                tracing::debug!("the client does not refresh lenses: {error}");
            }
            return;
        }
        Outgoing::RefreshHints => {
            if let Err(error) = client.inlay_hint_refresh().await {
                tracing::debug!("the client does not refresh inlay hints: {error}");
            }
            return;
        }
        Outgoing::RefreshDiagnostics => {
            if let Err(error) = client.workspace_diagnostic_refresh().await {
                tracing::debug!("the client does not pull diagnostics again: {error}");
            }
            return;
        }
        Outgoing::ApplyEdit(edit, document) => {
            let refused = match client.apply_edit((*edit).into()).await {
                Ok(answer) if answer.applied => match document {
                    Some(document) => return show(&client, document).await,
                    None => return,
                },
                Ok(answer) => answer.failure_reason.unwrap_or_else(|| "it does not say why".to_owned()),
                Err(error) => error.to_string(),
            };
            tracing::warn!("the client did not write the test: {refused}");
            return;
        }
        Outgoing::PullConfiguration => {
            let answers = settings(&client, vec![None]).await.unwrap_or_else(|| {
                tracing::warn!("the client does not answer the request for settings: work begins without them");
                Vec::new()
            });
            ServerEvent::Pulled(answers.into_iter().next().unwrap_or_default())
        }
        Outgoing::PullFolderSettings(folders) => {
            let answers = settings(&client, folders.iter().map(|folder| uri_of(folder)).collect()).await;
            ServerEvent::PulledFolders(folders.into_iter().zip(answers.unwrap_or_default()).collect())
        }
        Outgoing::CreateProgress(number) => {
            let allowed = client.create_work_done_progress(token(number)).await.is_ok();
            ServerEvent::ProgressAllowed { number, allowed }
        }
        Outgoing::Offer(Offer { words, button, answer }) => {
            let action = MessageActionItem { title: button.to_owned(), properties: HashMap::new() };
            let chosen = client.show_message_request(MessageType::INFO, words, Some(vec![action])).await;
            let _ = answer.send(chosen.is_ok_and(|action| action.is_some()));
            return;
        }
        Outgoing::Ask(Question { workspace, words }) => {
            let actions = [trust::YES, trust::NO]
                .map(|title| MessageActionItem { title: title.to_owned(), properties: HashMap::new() });
            let answer = client.show_message_request(MessageType::WARNING, words, Some(actions.into())).await;
            let chosen = answer
                .inspect_err(|error| {
                    tracing::info!("the client does not ask whether the workspace is trusted: {error}");
                })
                .ok()
                .flatten();
            let answer = chosen.filter(|action| action.title == trust::YES || action.title == trust::NO);
            ServerEvent::TrustAnswered { workspace, answer: answer.map(|action| action.title == trust::YES) }
        }
        _ => return,
    };
    let _ = events.send(answer);
}

/// The client's settings in each scope; `None` if it does not answer in time.
async fn settings(client: &Client, scopes: Vec<Option<Uri>>) -> Option<Vec<Value>> {
    let item = |scope_uri| ConfigurationItem { scope_uri, section: Some(SECTION.to_owned()) };
    let request = client.configuration(scopes.into_iter().map(item).collect());
    let answer = tokio::time::timeout(SETTINGS_TIMEOUT, request).await.ok()?;
    Some(answer.inspect_err(|error| tracing::info!("the client gives no settings: {error}")).unwrap_or_default())
}

/// Asks the client to open a document. A failure is only logged, since the user can open it manually.
async fn show(client: &Client, document: ShowDocumentParams) {
    if let Err(error) = client.show_document(document).await {
        tracing::info!("the client did not open the test: {error}");
    }
}

fn token(number: u32) -> ProgressToken {
    ProgressToken::String(format!("bellwether/{number}"))
}
