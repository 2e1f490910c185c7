//! A [`CheckedEdit`] is a workspace edit whose changes have passed the checks of [`FileChange`]. The server gives the client no
//! other edit, and only the client writes files.

use super::capabilities::Capabilities;
use crate::lsp::documents::Documents;
use bellwether_source::{
    compile::Span,
    writes::{self, FileChange},
};
use ropey::Rope;
use std::path::Path;
use tower_lsp_server::ls_types::{
    CreateFile, DocumentChangeOperation, DocumentChanges, OneOf, OptionalVersionedTextDocumentIdentifier, Range,
    ResourceOp, TextDocumentEdit, TextEdit, Uri, WorkspaceEdit,
};

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct CheckedEdit {
    changes: Vec<FileChange>,
    edit: WorkspaceEdit,
}

/// Replacements in the current text of a Solidity source.
pub(in crate::lsp) struct SourceEdits<'a> {
    pub(in crate::lsp) path: &'a Path,
    pub(in crate::lsp) edits: Vec<TextEdit>,
}

/// The edits of one file. `creates` is true if the file does not exist yet.
struct FileEdit {
    uri: Uri,
    version: Option<i32>,
    edits: Vec<TextEdit>,
    creates: bool,
}

impl CheckedEdit {
    /// The edit that replaces the changed lines of each file.
    pub(in crate::lsp) fn of_changes(
        documents: &Documents,
        capabilities: Capabilities,
        changes: &[FileChange],
    ) -> Result<Self, String> {
        let with_edit = |change: &FileChange| {
            let (old, new) = (change.before.as_deref().unwrap_or_default(), &change.after);
            let start = shared(old.split_inclusive('\n'), new.split_inclusive('\n'));
            let end = shared(old[start..].split_inclusive('\n').rev(), new[start..].split_inclusive('\n').rev());
            let range = documents.encoding.range(&Rope::from_str(old), start..old.len() - end);
            (change.clone(), vec![TextEdit::new(range, new[start..new.len() - end].to_owned())])
        };
        Self::new(documents, capabilities, changes.iter().map(with_edit).collect())
    }

    /// The edit that makes replacements in sources, unless one would no longer parse.
    pub(in crate::lsp) fn of_sources<'a>(
        documents: &Documents,
        capabilities: Capabilities,
        sources: impl IntoIterator<Item = SourceEdits<'a>>,
    ) -> Result<Self, String> {
        let mut files = Vec::new();
        for SourceEdits { path, edits } in sources {
            let before = existing_text(documents, path)?;
            let rope = Rope::from_str(&before);
            let offset = |position| documents.encoding.offset(&rope, position) as u32;
            let span = |range: Range| Span::new(offset(range.start), offset(range.end));
            let replacements = Vec::from_iter(edits.iter().map(|edit| (span(edit.range), edit.new_text.clone())));
            let change = FileChange::of_edits(path, &before, &replacements).map_err(|error| error.to_string())?;
            files.push((change, edits));
        }
        Self::new(documents, capabilities, files)
    }

    fn new(
        documents: &Documents,
        capabilities: Capabilities,
        files: Vec<(FileChange, Vec<TextEdit>)>,
    ) -> Result<Self, String> {
        let mut changes = Vec::new();
        let mut file_edits = Vec::new();
        for (change, edits) in files {
            let uri = documents.uri(&change.path).ok_or_else(|| format!("{} has no URI", change.path.display()))?;
            let version = documents.get(&change.path).map(|document| document.version);
            file_edits.push(FileEdit { uri, version, edits, creates: change.before.is_none() });
            changes.push(change);
        }
        let checked = Self { changes, edit: workspace_edit(file_edits, capabilities) };
        checked.check(documents)?;
        Ok(checked)
    }

    /// Checks that the edit can still be applied to these documents, and to the closed files.
    pub(in crate::lsp) fn check(&self, documents: &Documents) -> Result<(), String> {
        for change in &self.changes {
            let current = text(documents, &change.path).map_err(|why| format!("{} {why}", change.path.display()))?;
            change.check(current.as_deref()).map_err(|error| error.to_string())?;
        }
        Ok(())
    }
}

impl From<CheckedEdit> for WorkspaceEdit {
    fn from(checked: CheckedEdit) -> Self {
        checked.edit
    }
}

/// The text of a file, if it exists: the client's if the file is open, otherwise from disk. An error is phrased to
/// follow the file's name.
pub(in crate::lsp) fn text(documents: &Documents, path: &Path) -> Result<Option<String>, String> {
    documents.get(path).map_or_else(|| writes::read(path), |document| Ok(Some(document.text())))
}

/// Like [`text`], for a file that must exist. An error names it.
pub(in crate::lsp) fn existing_text(documents: &Documents, path: &Path) -> Result<String, String> {
    let existing = text(documents, path).and_then(|text| text.ok_or_else(|| "was deleted".to_owned()));
    existing.map_err(|why| format!("{} {why}", path.display()))
}

/// The length in bytes of the common leading lines.
fn shared<'a>(one: impl Iterator<Item = &'a str>, other: impl Iterator<Item = &'a str>) -> usize {
    one.zip(other).take_while(|(one, other)| one == other).map(|(line, _)| line.len()).sum()
}

/// The edits in the richest form that the client supports. A client with neither capability creates missing files by
/// itself. Neovim supports file creation but not versions, although both use `documentChanges`.
fn workspace_edit(
    files: Vec<FileEdit>,
    Capabilities { document_changes, create_file, .. }: Capabilities,
) -> WorkspaceEdit {
    let creates_any = create_file && files.iter().any(|file| file.creates);
    if !document_changes && !creates_any {
        let changes = files.into_iter().map(|file| (file.uri, file.edits)).collect();
        return WorkspaceEdit { changes: Some(changes), ..WorkspaceEdit::default() };
    }
    let edit = |FileEdit { uri, version, edits, .. }: FileEdit| {
        let text_document =
            OptionalVersionedTextDocumentIdentifier { uri, version: version.filter(|_| document_changes) };
        TextDocumentEdit { text_document, edits: edits.into_iter().map(OneOf::Left).collect() }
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

    fn edit(creates: bool, document_changes: bool, create_file: bool) -> Value {
        let edit = TextEdit { range: Range::default(), new_text: "t".to_owned() };
        let capabilities = Capabilities { document_changes, create_file, ..Capabilities::default() };
        let version = (!creates).then_some(3);
        let file = FileEdit { uri: "file:///p/T.t.sol".parse().unwrap(), version, edits: vec![edit], creates };
        serde_json::to_value(workspace_edit(vec![file], capabilities)).unwrap()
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
