//! [`Capabilities`] resolves the client's capabilities into flags once, and builds the server's capabilities. Nothing
//! else reads the raw client capabilities.

use super::command::{
    Control, EXPLAIN, FINISH_TEST, IGNORE_CHANGE, KEEP_FACT, MUTATE, PIN_BEHAVIOUR, PIN_FACT, RECORD, SHOW_FINDING,
    SHOW_RUN, SHOW_TEST, SUGGEST, WRITE_IGNORE, WRITE_MUTANT_TEST, WRITE_TEST,
};
use crate::lsp::documents::position::Encoding;
use tower_lsp_server::ls_types::{
    ClientCapabilities, CodeActionKind, CodeActionOptions, CodeActionProviderCapability, CodeLensOptions,
    CompletionOptions, DiagnosticOptions, DiagnosticServerCapabilities, ExecuteCommandOptions, HoverProviderCapability,
    InitializeResult, MarkupKind, OneOf, ResourceOperationKind, SaveOptions, ServerCapabilities, ServerInfo,
    TextDocumentSyncKind, TextDocumentSyncOptions, TextDocumentSyncSaveOptions, WorkDoneProgressOptions,
    WorkspaceFoldersServerCapabilities, WorkspaceServerCapabilities,
};

/// The features that the client supports.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Capabilities {
    /// The negotiated position encoding.
    pub(crate) encoding: Encoding,
    /// Shows related information, which holds the call sequence.
    pub(crate) related_information: bool,
    /// Preserves a diagnostic's `data`.
    pub(crate) diagnostic_data: bool,
    /// Links a diagnostic's code to its documentation.
    pub(crate) code_description: bool,
    /// Asks for diagnostics, and is no editor. An editor would show those that it pulls beside the published ones.
    pub(crate) pulls_diagnostics: bool,
    /// Supports `workspace/diagnostic/refresh`.
    pub(crate) diagnostic_refresh: bool,
    /// Renders Markdown in a hover.
    pub(crate) hover_markdown: bool,
    /// Expands snippets in completions.
    pub(crate) snippets: bool,
    /// Supports code action literals, not only commands.
    pub(crate) code_action_literals: bool,
    /// Shows disabled code actions with their reason.
    pub(crate) disabled_actions: bool,
    /// Resolves a code action's edit lazily.
    pub(crate) resolve_edits: bool,
    /// Supports `workspace/applyEdit`.
    pub(crate) apply_edit: bool,
    /// Supports versioned document edits.
    pub(crate) document_changes: bool,
    /// Supports file creation in workspace edits.
    pub(crate) create_file: bool,
    /// Shows lenses.
    pub(crate) code_lens: bool,
    /// Supports `workspace/codeLens/refresh`.
    pub(crate) code_lens_refresh: bool,
    /// Shows inlay hints.
    pub(crate) inlay_hints: bool,
    /// Supports `workspace/inlayHint/refresh`.
    pub(crate) inlay_hint_refresh: bool,
    /// Supports `window/showDocument`.
    pub(crate) show_document: bool,
    /// Supports server-initiated progress.
    pub(crate) progress: bool,
    /// Supports `window/showMessageRequest`.
    pub(crate) questions: bool,
    /// Supports dynamic registration of file watchers.
    pub(crate) watched_files: bool,
    /// Answers `workspace/configuration`.
    pub(crate) configuration: bool,
}

impl Capabilities {
    /// Reads the client's capabilities. A feature that is not mentioned is not supported.
    pub(crate) fn resolve(client: &ClientCapabilities) -> Self {
        let text_document = client.text_document.as_ref();
        let workspace = client.workspace.as_ref();
        let offered = client.general.as_ref().and_then(|general| general.position_encodings.as_deref());
        let publish = text_document.and_then(|text| text.publish_diagnostics.as_ref());
        let hover = text_document.and_then(|text| text.hover.as_ref()?.content_format.as_deref());
        let action = text_document.and_then(|text| text.code_action.as_ref());
        let edit = workspace.and_then(|workspace| workspace.workspace_edit.as_ref());
        let operations = edit.and_then(|edit| edit.resource_operations.as_deref()).unwrap_or_default();
        let watching = workspace.and_then(|workspace| workspace.did_change_watched_files.as_ref());
        Self {
            encoding: Encoding::negotiate(offered.unwrap_or_default()),
            related_information: publish.and_then(|publish| publish.related_information).unwrap_or(false),
            diagnostic_data: publish.and_then(|publish| publish.data_support).unwrap_or(false),
            code_description: publish.and_then(|publish| publish.code_description_support).unwrap_or(false),
            pulls_diagnostics: text_document.is_some_and(|text| text.diagnostic.is_some()) && action.is_none(),
            diagnostic_refresh: workspace
                .and_then(|workspace| workspace.diagnostics.as_ref()?.refresh_support)
                .unwrap_or(false),
            hover_markdown: hover.is_some_and(|formats| formats.contains(&MarkupKind::Markdown)),
            snippets: text_document
                .and_then(|text| text.completion.as_ref()?.completion_item.as_ref()?.snippet_support)
                .unwrap_or(false),
            code_action_literals: action.is_some_and(|action| action.code_action_literal_support.is_some()),
            disabled_actions: action.and_then(|action| action.disabled_support).unwrap_or(false),
            resolve_edits: action
                .filter(|action| action.data_support == Some(true))
                .and_then(|action| action.resolve_support.as_ref())
                .is_some_and(|support| support.properties.iter().any(|property| property == "edit")),
            apply_edit: workspace.and_then(|workspace| workspace.apply_edit).unwrap_or(false),
            document_changes: edit.and_then(|edit| edit.document_changes).unwrap_or(false),
            create_file: operations.contains(&ResourceOperationKind::Create),
            // lsp-mode declares only the workspace capability.
            code_lens: text_document.is_some_and(|text| text.code_lens.is_some())
                || workspace.is_some_and(|workspace| workspace.code_lens.is_some()),
            code_lens_refresh: workspace
                .and_then(|workspace| workspace.code_lens.as_ref()?.refresh_support)
                .unwrap_or(false),
            inlay_hints: text_document.is_some_and(|text| text.inlay_hint.is_some()),
            inlay_hint_refresh: workspace
                .and_then(|workspace| workspace.inlay_hint.as_ref()?.refresh_support)
                .unwrap_or(false),
            show_document: client
                .window
                .as_ref()
                .and_then(|window| window.show_document.as_ref())
                .is_some_and(|it| it.support),
            progress: client.window.as_ref().and_then(|window| window.work_done_progress).unwrap_or(false),
            questions: client.window.as_ref().is_some_and(|window| window.show_message.is_some()),
            watched_files: watching.and_then(|watching| watching.dynamic_registration).unwrap_or(false),
            configuration: workspace.and_then(|workspace| workspace.configuration).unwrap_or(false),
        }
    }

    /// Whether code actions must be sent as commands, which then trigger `workspace/applyEdit`.
    pub(crate) fn actions_are_commands(self) -> bool {
        self.apply_edit && !self.code_action_literals
    }

    /// The commands that this client may send.
    pub(crate) fn commands(self) -> impl Iterator<Item = &'static str> {
        let write = self.actions_are_commands().then_some([WRITE_TEST, WRITE_IGNORE]).into_iter().flatten();
        let show = self.show_document.then_some([SHOW_TEST, SHOW_FINDING]).into_iter().flatten();
        let changes = self
            .apply_edit
            .then_some([PIN_BEHAVIOUR, IGNORE_CHANGE, SUGGEST, KEEP_FACT, PIN_FACT, FINISH_TEST, WRITE_MUTANT_TEST])
            .into_iter()
            .flatten();
        Control::ALL
            .map(Control::name)
            .into_iter()
            .chain(write)
            .chain(show)
            .chain(changes)
            .chain(self.code_action_literals.then_some(RECORD))
            .chain([MUTATE, SHOW_RUN])
            .chain(self.code_lens.then_some(EXPLAIN))
    }

    /// The answer to `initialize`.
    pub(crate) fn offer(self) -> InitializeResult {
        let sync = TextDocumentSyncOptions {
            open_close: Some(true),
            change: Some(TextDocumentSyncKind::INCREMENTAL),
            save: Some(TextDocumentSyncSaveOptions::SaveOptions(SaveOptions { include_text: Some(false) })),
            ..TextDocumentSyncOptions::default()
        };
        let folders =
            WorkspaceFoldersServerCapabilities { supported: Some(true), change_notifications: Some(OneOf::Left(true)) };
        let capabilities = ServerCapabilities {
            position_encoding: Some(self.encoding.kind()),
            text_document_sync: Some(sync.into()),
            hover_provider: Some(HoverProviderCapability::Simple(true)),
            completion_provider: Some(CompletionOptions {
                trigger_characters: Some(vec!["#".to_owned(), ".".to_owned()]),
                ..CompletionOptions::default()
            }),
            code_action_provider: Some(CodeActionProviderCapability::Options(CodeActionOptions {
                code_action_kinds: Some(vec![
                    CodeActionKind::QUICKFIX,
                    CodeActionKind::REFACTOR_REWRITE,
                    CodeActionKind::SOURCE,
                ]),
                work_done_progress_options: WorkDoneProgressOptions::default(),
                resolve_provider: self.resolve_edits.then_some(true),
            })),
            diagnostic_provider: self.pulls_diagnostics.then(|| {
                DiagnosticServerCapabilities::Options(DiagnosticOptions {
                    inter_file_dependencies: true,
                    ..DiagnosticOptions::default()
                })
            }),
            code_lens_provider: self.code_lens.then_some(CodeLensOptions { resolve_provider: Some(false) }),
            inlay_hint_provider: self.inlay_hints.then_some(OneOf::Left(true)),
            execute_command_provider: Some(ExecuteCommandOptions {
                commands: self.commands().map(str::to_owned).collect(),
                work_done_progress_options: WorkDoneProgressOptions::default(),
            }),
            workspace: Some(WorkspaceServerCapabilities { workspace_folders: Some(folders), file_operations: None }),
            ..ServerCapabilities::default()
        };
        let version = env!("CARGO_PKG_VERSION").to_owned();
        let info = ServerInfo { name: "bellwether".to_owned(), version: Some(version) };
        InitializeResult { capabilities, server_info: Some(info), ..InitializeResult::default() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn resolve(client: Value) -> Capabilities {
        Capabilities::resolve(&serde_json::from_value(client).unwrap())
    }

    #[test]
    fn missing_capabilities_are_unsupported() {
        assert_eq!(resolve(json!({})), Capabilities::default());
        assert_eq!(
            resolve(json!({ "textDocument": {}, "workspace": { "workspaceEdit": {} }, "window": {} })),
            Capabilities::default()
        );
    }

    #[test]
    fn each_capability_sets_its_flag() {
        let full = resolve(json!({
            "general": { "positionEncodings": ["utf-16", "utf-8"] },
            "textDocument": {
                "publishDiagnostics": { "relatedInformation": true, "dataSupport": true, "codeDescriptionSupport": true },
                "hover": { "contentFormat": ["plaintext", "markdown"] },
                "codeLens": {},
                "inlayHint": {},
                "codeAction": { "codeActionLiteralSupport": { "codeActionKind": { "valueSet": ["quickfix"] } }, "disabledSupport": true },
            },
            "workspace": {
                "applyEdit": true,
                "workspaceEdit": { "documentChanges": true, "resourceOperations": ["create"] },
                "didChangeWatchedFiles": { "dynamicRegistration": true },
                "configuration": true,
                "codeLens": { "refreshSupport": true },
                "inlayHint": { "refreshSupport": true },
            },
            "window": { "workDoneProgress": true, "showDocument": { "support": true }, "showMessage": {} },
        }));
        let all = Capabilities {
            encoding: Encoding::Utf16,
            related_information: true,
            diagnostic_data: true,
            code_description: true,
            pulls_diagnostics: false,
            hover_markdown: true,
            snippets: false,
            code_action_literals: true,
            disabled_actions: true,
            resolve_edits: false,
            apply_edit: true,
            document_changes: true,
            create_file: true,
            code_lens: true,
            code_lens_refresh: true,
            inlay_hints: true,
            inlay_hint_refresh: true,
            diagnostic_refresh: false,
            show_document: true,
            progress: true,
            questions: true,
            watched_files: true,
            configuration: true,
        };
        assert_eq!(full, all);
    }
}
