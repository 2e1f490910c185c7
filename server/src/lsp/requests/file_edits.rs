//! Turns changes of files into a workspace edit that this client can apply. Only the client writes files.

use crate::{
    lsp::{client::capabilities::Capabilities, documents::Documents},
    user_file,
};
use bellwether_testgen::FileChange;
use ropey::Rope;
use std::path::Path;
use tower_lsp_server::ls_types::{
    CreateFile, DocumentChangeOperation, DocumentChanges, OneOf, OptionalVersionedTextDocumentIdentifier, ResourceOp,
    TextDocumentEdit, TextEdit, Uri, WorkspaceEdit,
};

/// An edit to one file. `creates` is true if the file does not exist yet.
struct FileEdit {
    uri: Uri,
    version: Option<i32>,
    edit: TextEdit,
    creates: bool,
}

/// The text of a file, if it exists: the client's if the file is open, otherwise from disk. An error is phrased to
/// follow the file's name.
pub(super) fn text(documents: &Documents, path: &Path) -> Result<Option<String>, String> {
    documents.get(path).map_or_else(|| user_file::read(path), |document| Ok(Some(document.text())))
}

/// The edit that makes these changes; `None` if a file has no URI.
pub(super) fn of_changes(
    documents: &Documents,
    capabilities: Capabilities,
    changes: &[FileChange],
) -> Option<WorkspaceEdit> {
    let of_change = |FileChange { path, before, after }: &FileChange| {
        let old = before.as_deref().unwrap_or_default();
        let start = shared(old.split_inclusive('\n'), after.split_inclusive('\n'));
        let end = shared(old[start..].split_inclusive('\n').rev(), after[start..].split_inclusive('\n').rev());
        let range = documents.encoding.range(&Rope::from_str(old), start..old.len() - end);
        let edit = TextEdit { range, new_text: after[start..after.len() - end].to_owned() };
        let version = documents.get(path).map(|document| document.version);
        Some(FileEdit { uri: documents.uri(path)?, version, edit, creates: before.is_none() })
    };
    Some(workspace_edit(changes.iter().map(of_change).collect::<Option<_>>()?, capabilities))
}

/// The length in bytes of the common leading lines.
fn shared<'a>(one: impl Iterator<Item = &'a str>, other: impl Iterator<Item = &'a str>) -> usize {
    one.zip(other).take_while(|(one, other)| one == other).map(|(line, _)| line.len()).sum()
}

/// One edit of one file.
pub(super) fn insertion(
    uri: Uri,
    version: Option<i32>,
    edit: TextEdit,
    creates: bool,
    capabilities: Capabilities,
) -> WorkspaceEdit {
    workspace_edit(vec![FileEdit { uri, version, edit, creates }], capabilities)
}

/// The edits in the richest form that the client supports. A client with neither capability creates missing files by
/// itself. Neovim supports file creation but not versions, although both use `documentChanges`.
fn workspace_edit(
    files: Vec<FileEdit>,
    Capabilities { document_changes, create_file, .. }: Capabilities,
) -> WorkspaceEdit {
    let creates_any = create_file && files.iter().any(|file| file.creates);
    if !document_changes && !creates_any {
        let changes = files.into_iter().map(|file| (file.uri, vec![file.edit])).collect();
        return WorkspaceEdit { changes: Some(changes), ..WorkspaceEdit::default() };
    }
    let edit = |FileEdit { uri, version, edit, .. }: FileEdit| {
        let text_document =
            OptionalVersionedTextDocumentIdentifier { uri, version: version.filter(|_| document_changes) };
        TextDocumentEdit { text_document, edits: vec![OneOf::Left(edit)] }
    };
    let operations = |file: FileEdit| {
        // No options: with `ignoreIfExists`, Neovim creates neither the file nor its folder.
        let create = file.creates.then(|| CreateFile { uri: file.uri.clone(), options: None, annotation_id: None });
        let create = create.map(|create| DocumentChangeOperation::Op(ResourceOp::Create(create)));
        create.into_iter().chain([DocumentChangeOperation::Edit(edit(file))])
    };
    let changes = match creates_any {
        true => DocumentChanges::Operations(files.into_iter().flat_map(operations).collect()),
        false => DocumentChanges::Edits(files.into_iter().map(edit).collect()),
    };
    WorkspaceEdit { document_changes: Some(changes), ..WorkspaceEdit::default() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};
    use tower_lsp_server::ls_types::Range;

    fn edit(creates: bool, document_changes: bool, create_file: bool) -> Value {
        let edit = TextEdit { range: Range::default(), new_text: "t".to_owned() };
        let capabilities = Capabilities { document_changes, create_file, ..Capabilities::default() };
        let version = (!creates).then_some(3);
        let edit = insertion("file:///p/T.t.sol".parse().unwrap(), version, edit, creates, capabilities);
        serde_json::to_value(edit).unwrap()
    }

    #[test]
    fn each_client_gets_an_edit_that_it_can_apply() {
        let zero = json!({ "line": 0, "character": 0 });
        let text = json!({ "range": { "start": zero, "end": zero }, "newText": "t" });
        let changed = |version: Option<i32>| json!({ "textDocument": { "uri": "file:///p/T.t.sol", "version": version }, "edits": [text] });
        let create = json!({ "kind": "create", "uri": "file:///p/T.t.sol" });
        let plain = json!({ "changes": { "file:///p/T.t.sol": [text] } });
        assert_eq!(edit(true, true, true), json!({ "documentChanges": [create, changed(None)] }));
        assert_eq!(edit(false, true, true), json!({ "documentChanges": [changed(Some(3))] }));
        assert_eq!(edit(true, true, false), json!({ "documentChanges": [changed(None)] }));
        assert_eq!(edit(true, false, true), json!({ "documentChanges": [create, changed(None)] }));
        assert_eq!(edit(false, false, true), plain);
        assert_eq!(edit(true, false, false), plain);
    }
}
