//! [`Documents`] holds the client's open texts and their recent edits, to map spans in a saved text to the current one.
//! It reads nothing from disk.

pub(super) mod edit;
pub(super) mod position;

use bellwether_source::compile::Span;
use edit::{Anchor, Edit};
use position::{Encoding, is_line_end};
use ropey::Rope;
use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    sync::Arc,
};
use tower_lsp_server::ls_types::{Position, Range, TextDocumentContentChangeEvent, Uri};

/// The maximum number of edits tracked per document. Beyond it, spans are mapped by comparing the texts. Heuristic.
const MAX_EDITS: usize = 1_000;
/// The number of saved texts kept per document. Spans in older ones are mapped less precisely. Heuristic.
const MAX_BASES: usize = 8;

/// The current range of a span from an earlier version of a text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct TrackedRange {
    /// The span's range, or the remainder of its lines if they were edited.
    pub(super) range: Range,
    /// Whether the span's lines were edited, which makes a finding there stale.
    pub(super) edited: bool,
}

impl TrackedRange {
    /// The range, if it was not edited.
    pub(super) fn unedited(self) -> Option<Range> {
        (!self.edited).then_some(self.range)
    }
}

/// An open document.
#[derive(Debug, Clone)]
pub(super) struct Document {
    /// The URI, as the client spells it.
    pub(super) uri: Uri,
    /// The path, as the client spells it.
    opened_as: PathBuf,
    /// The client's document version.
    pub(super) version: i32,
    text: Rope,
    /// Whether the document was edited since it was opened or saved.
    is_unsaved: bool,
    /// All edits, the oldest first.
    edits: Vec<Edit>,
    /// Snapshots of the text that a build may have compiled, oldest first. Each is paired with the number of edits that
    /// precede it.
    bases: Vec<(Arc<str>, usize)>,
}

impl Document {
    fn new(opened_as: PathBuf, uri: Uri, version: i32, text: String) -> Self {
        Self {
            uri,
            opened_as,
            version,
            text: Rope::from_str(&text),
            is_unsaved: false,
            edits: Vec::new(),
            bases: vec![(text.into(), 0)],
        }
    }

    /// The text as the client shows it.
    pub(super) fn text(&self) -> String {
        self.text.to_string()
    }

    fn change(&mut self, encoding: Encoding, change: &TextDocumentContentChangeEvent) {
        let Some(range) = change.range else {
            let edits = Edit::all_between(&self.text.to_string(), &change.text);
            self.text = Rope::from_str(&change.text);
            self.edits.extend(edits);
            return;
        };
        let start = encoding.offset(&self.text, range.start);
        let end = encoding.offset(&self.text, range.end).max(start);
        let line_end_at = |at: usize| is_line_end(char::from(self.text.byte(at)));
        let at_line_start = start == 0 || line_end_at(start - 1);
        let at_line_end = end == self.text.len_bytes() || line_end_at(end);
        let replaces_lines = change.text.contains('\n') && self.text.byte_slice(start..end).len_lines() > 2;
        let before = replaces_lines.then(|| self.text.to_string());

        let (from, to) = (self.text.byte_to_char(start), self.text.byte_to_char(end));
        self.text.remove(from..to);
        self.text.insert(from, &change.text);
        match before {
            Some(before) => self.edits.extend(Edit::all_between(&before, &self.text.to_string())),
            None => self.edits.push(Edit::new(start..end, &change.text, at_line_start, at_line_end)),
        }
    }

    /// Keeps the current text as a base, because it will be compiled.
    fn keep_base(&mut self) {
        self.bases.push((self.text.to_string().into(), self.edits.len()));
        if self.bases.len() > MAX_BASES {
            self.bases.remove(0);
        }
        let unused = self.bases[0].1;
        self.edits.drain(..unused);
        self.bases.iter_mut().for_each(|(_, edits)| *edits -= unused);
    }

    /// Forgets all edits and saved texts.
    fn forget(&mut self) {
        self.edits.clear();
        self.bases = vec![(self.text.to_string().into(), 0)];
    }

    /// The edits that turn this text into the current one.
    fn edits_since(&self, text: &str) -> Vec<Edit> {
        if self.text == *text {
            return Vec::new();
        }
        let known = self.bases.iter().rfind(|(base, _)| **base == *text);
        known.or(self.bases.last()).map_or_else(Vec::new, |(base, edits)| {
            // If `text` matches no snapshot, another program wrote the file, so diff it against the latest snapshot.
            Edit::all_between(text, base).into_iter().chain(self.edits[*edits..].iter().copied()).collect()
        })
    }
}

/// Maps spans of an earlier text to the current one.
#[derive(Debug)]
pub(super) struct Tracker<'a> {
    encoding: Encoding,
    before: &'a str,
    now: Cow<'a, Rope>,
    edits: Vec<Edit>,
}

impl Tracker<'_> {
    /// The current range of a span; `None` if its lines are gone.
    pub(super) fn locate(&self, span: Span) -> Option<TrackedRange> {
        let found = Anchor::new(self.before, span.start as usize..span.end as usize);
        let anchor = self.edits.iter().try_fold(found.clone(), Anchor::after)?;
        place(self.encoding, &self.now, self.before, found, anchor)
    }
}

/// The range of an anchor in the text `now`. `found` is the anchor in `before`, and `anchor` is `found` mapped through
/// the edits.
fn place(encoding: Encoding, now: &Rope, before: &str, found: Anchor, anchor: Anchor) -> Option<TrackedRange> {
    if !anchor.edited {
        return Some(TrackedRange { range: encoding.range(now, anchor.span), edited: false });
    }
    let lines = now.byte_slice(anchor.lines.clone()).to_string();
    let ends = |at: usize| at == now.len_bytes() || is_line_end(char::from(now.byte(at)));
    let is_whole = (anchor.lines.start == 0 || ends(anchor.lines.start - 1)) && ends(anchor.lines.end);
    if is_whole && lines == before[found.lines.clone()] {
        // The edits were undone.
        let start = anchor.lines.start + (found.span.start - found.lines.start);
        return Some(TrackedRange { range: encoding.range(now, start..start + found.span.len()), edited: false });
    }
    // Limit the range to its original line count: one edit may have pasted a whole file.
    let height = before[found.lines].split_inclusive('\n').count().max(1);
    let text = lines.trim_start();
    let start = anchor.lines.start + (lines.len() - text.len());
    let length = text.split_inclusive('\n').take(height).map(str::len).sum::<usize>();
    let length = text[..length].trim_end().len();
    (length > 0).then(|| TrackedRange { range: encoding.range(now, start..start + length), edited: true })
}

/// All open documents. Clones are copy-on-write.
#[derive(Debug, Clone, Default)]
pub(super) struct Documents {
    /// How the client counts columns.
    pub(super) encoding: Encoding,
    open: BTreeMap<PathBuf, Arc<Document>>,
}

impl Documents {
    /// Opens a document under the client's path. Another spelling of the file that was kept there makes way.
    pub(super) fn open(&mut self, path: PathBuf, uri: Uri, version: i32, text: String) {
        self.open.retain(|_, document| document.opened_as != path);
        if let Some(other) = self.open.insert(path.clone(), Arc::new(Document::new(path, uri, version, text))) {
            self.open.insert(other.opened_as.clone(), other);
        }
    }

    /// The path under which the document that the client opened as `path` is kept.
    pub(super) fn key(&self, path: &Path) -> Option<PathBuf> {
        self.open.iter().find(|(_, document)| document.opened_as == path).map(|(key, _)| key.clone())
    }

    /// Keeps each document under the path that `spelling` gives for the client's. If a file is open under two spellings, only one
    /// gets that path, since their texts can differ. Returns the paths that documents have left.
    pub(super) fn respell(&mut self, spelling: impl Fn(&Path) -> PathBuf) -> Vec<PathBuf> {
        let mut taken = BTreeSet::from_iter(self.open.values().map(|it| it.opened_as.clone()));
        let mut documents = Vec::from_iter(std::mem::take(&mut self.open));
        // A document that has its project's path keeps it.
        documents.sort_by_key(|(key, document)| *key == document.opened_as);
        let mut left = Vec::new();
        for (old, document) in documents {
            let wanted = spelling(&document.opened_as);
            let new = if taken.insert(wanted.clone()) { wanted } else { document.opened_as.clone() };
            left.extend((old != new).then_some(old));
            self.open.insert(new, document);
        }
        left
    }

    /// Applies the client's changes. Returns false if the document is not open.
    pub(super) fn change(&mut self, path: &Path, version: i32, changes: &[TextDocumentContentChangeEvent]) -> bool {
        let Some(document) = self.open.get_mut(path).map(Arc::make_mut) else { return false };
        for change in changes {
            document.change(self.encoding, change);
        }
        (document.version, document.is_unsaved) = (version, true);
        if document.edits.len() > MAX_EDITS {
            document.forget();
        }
        true
    }

    /// Records that the client saved a document.
    pub(super) fn save(&mut self, path: &Path) {
        if let Some(document) = self.open.get_mut(path).map(Arc::make_mut) {
            document.keep_base();
            document.is_unsaved = false;
        }
    }

    /// Keeps the unsaved texts as bases, because they will be compiled.
    pub(super) fn keep_unsaved(&mut self) {
        self.open.values_mut().filter(|it| it.is_unsaved).for_each(|document| Arc::make_mut(document).keep_base());
    }

    /// The documents that were edited since they were opened or saved.
    pub(super) fn unsaved(&self) -> impl Iterator<Item = (&PathBuf, &Document)> {
        self.open.iter().filter(|(_, document)| document.is_unsaved).map(|(path, document)| (path, &**document))
    }

    /// Closes a document.
    pub(super) fn close(&mut self, path: &Path) {
        self.open.remove(path);
    }

    /// The open document at this path, if any.
    pub(super) fn get(&self, path: &Path) -> Option<&Document> {
        self.open.get(path).map(|document| &**document)
    }

    /// The text of an open document, and the offset of a position in it.
    pub(super) fn text_at(&self, path: &Path, at: Position) -> Option<(String, usize)> {
        let document = self.get(path)?;
        Some((document.text(), self.encoding.offset(&document.text, at)))
    }

    /// The URI of a file, as the client spells it if the file is open.
    pub(super) fn uri(&self, path: &Path) -> Option<Uri> {
        self.get(path).map(|document| document.uri.clone()).or_else(|| super::uri::uri_of(path))
    }

    /// The paths of the open documents.
    pub(super) fn paths(&self) -> impl Iterator<Item = &PathBuf> {
        self.open.keys()
    }

    /// The current range of a span in the compiled `text`; `None` if its lines were deleted. For a closed file, the
    /// current text is `on_disk`, if given.
    pub(super) fn locate(&self, path: &Path, text: &str, span: Span, on_disk: Option<&str>) -> Option<TrackedRange> {
        self.tracker(path, text, on_disk).locate(span)
    }

    /// Like `locate`, for many spans of one text.
    pub(super) fn tracker<'a>(&'a self, path: &Path, text: &'a str, on_disk: Option<&str>) -> Tracker<'a> {
        let (now, edits) = match self.open.get(path) {
            Some(document) => (Cow::Borrowed(&document.text), document.edits_since(text)),
            None => {
                let now = on_disk.unwrap_or(text);
                (Cow::Owned(Rope::from_str(now)), Edit::all_between(text, now))
            }
        };
        Tracker { encoding: self.encoding, before: text, now, edits }
    }

    /// The range of a span, regardless of open documents.
    pub(super) fn range(&self, text: &str, span: Span) -> Range {
        self.encoding.range(&Rope::from_str(text), span.start as usize..span.end as usize)
    }
}

#[cfg(test)]
mod tests;
