//! The [`Publisher`] sends diagnostics to the client. It recomputes them for files that may have changed and sends them
//! only if they differ, which avoids flicker and clears fixed findings.

use super::{
    client::outbox::{Outbox, Outgoing},
    diagnostics::DiagnosticsContext,
    problems::{self, ByFile, ProblemCounts},
    projects::Projects,
    uri::path_of,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};
use tower_lsp_server::ls_types::{Diagnostic, PublishDiagnosticsParams, Uri};

/// The published diagnostics, and the files for which they may be outdated.
#[derive(Debug, Default)]
pub(super) struct Publisher {
    published: Published,
    /// The counts of the files that have diagnostics.
    counts: BTreeMap<PathBuf, ProblemCounts>,
    /// Whether the diagnostics of any file may be outdated.
    all: bool,
    /// The files whose diagnostics may be outdated.
    files: BTreeSet<PathBuf>,
}

impl Publisher {
    /// Marks the diagnostics of this file as possibly outdated.
    pub(super) fn touch(&mut self, path: PathBuf) {
        self.files.insert(path);
    }

    /// Marks the diagnostics of all files as possibly outdated.
    pub(super) fn touch_all(&mut self) {
        self.all = true;
    }

    /// Sends the diagnostics that changed.
    pub(super) fn publish(&mut self, projects: &Projects, context: DiagnosticsContext<'_>, outbox: &Outbox) {
        if !self.all && self.files.is_empty() {
            return;
        }
        let by_file: Vec<ByFile<'_>> = projects.iter().map(ByFile::of).collect();
        let mut files = std::mem::take(&mut self.files);
        if std::mem::take(&mut self.all) {
            files.extend(self.counts.keys().cloned());
            files.extend(by_file.iter().flat_map(ByFile::files));
        }
        let mut has_changed = false;
        for path in files {
            let problems = Vec::from_iter(problems::of_file(&by_file, context, &path).into_iter().map(|(_, it)| it));
            if problems.is_empty() {
                self.counts.remove(&path);
            } else {
                self.counts.insert(path.clone(), ProblemCounts::of(&problems));
            }
            let diagnostics = problems.into_iter().map(|problem| problem.diagnostic).collect();
            let Some(uri) = context.documents.uri(&path) else { continue };
            let version = context.documents.get(&path).map(|document| document.version);
            for params in self.published.update(&path, uri, version, diagnostics) {
                outbox.send(Outgoing::Diagnostics(params));
                has_changed = true;
            }
        }
        if has_changed && context.capabilities.pulls_diagnostics && context.capabilities.diagnostic_refresh {
            outbox.send(Outgoing::RefreshDiagnostics);
        }
    }

    /// The counts of the problems that the client has.
    pub(super) fn counts(&self) -> ProblemCounts {
        self.counts.values().copied().fold(ProblemCounts::default(), ProblemCounts::with)
    }
}

/// The published diagnostics, by file.
#[derive(Debug, Default)]
struct Published {
    files: BTreeMap<PathBuf, (Uri, Vec<Diagnostic>)>,
}

impl Published {
    /// Returns the notifications that replace a file's published diagnostics. `uri` is the client's current spelling of
    /// the file's URI.
    fn update(
        &mut self,
        path: &Path,
        uri: Uri,
        version: Option<i32>,
        diagnostics: Vec<Diagnostic>,
    ) -> Vec<PublishDiagnosticsParams> {
        let mut sending = Vec::new();
        match self.files.get(path) {
            Some((last_uri, last)) if *last == diagnostics && path_of(last_uri) == path_of(&uri) => return sending,
            None if diagnostics.is_empty() => return sending,
            Some((last_uri, last)) if *last_uri != uri && !last.is_empty() => {
                sending.push(PublishDiagnosticsParams::new(last_uri.clone(), Vec::new(), None));
            }
            _ => {}
        }
        if diagnostics.is_empty() {
            self.files.remove(path);
        } else {
            self.files.insert(path.to_owned(), (uri.clone(), diagnostics.clone()));
        }
        sending.push(PublishDiagnosticsParams::new(uri, diagnostics, version));
        sending
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tower_lsp_server::ls_types::{Position, Range};

    fn diagnostic(line: u32, message: &str) -> Diagnostic {
        let range = Range::new(Position::new(line, 0), Position::new(line, 1));
        Diagnostic {
            range,
            message: message.to_owned(),
            source: Some("bellwether".to_owned()),
            ..Diagnostic::default()
        }
    }

    /// The notifications sent for each of `steps`, formatted as `uri: line message, ...`.
    fn sent(steps: &[(&str, &[(u32, &str)])]) -> Vec<Vec<String>> {
        let mut published = Published::default();
        let send = |(uri, shown): &(&str, &[(u32, &str)])| {
            let diagnostics = shown.iter().map(|(line, message)| diagnostic(*line, message)).collect();
            let params = published.update(Path::new("/p/A.sol"), uri.parse().unwrap(), Some(1), diagnostics);
            let describe = |params: &PublishDiagnosticsParams| {
                let words: Vec<_> = params
                    .diagnostics
                    .iter()
                    .map(|diagnostic| format!("{} {}", diagnostic.range.start.line, diagnostic.message))
                    .collect();
                format!("{}: {}", params.uri.as_str(), words.join(", "))
            };
            params.iter().map(describe).collect()
        };
        steps.iter().map(send).collect()
    }

    #[test]
    fn only_changes_are_sent() {
        let uri = "file:///p/A.sol";
        assert_eq!(
            sent(&[
                (uri, &[]),
                (uri, &[(1, "a"), (1, "b"), (3, "c")]),
                (uri, &[(1, "a"), (1, "b"), (3, "c")]),
                (uri, &[(2, "a")]),
                (uri, &[]),
                (uri, &[]),
            ]),
            [
                vec![],
                vec!["file:///p/A.sol: 1 a, 1 b, 3 c".to_owned()],
                vec![],
                vec!["file:///p/A.sol: 2 a".to_owned()],
                vec!["file:///p/A.sol: ".to_owned()],
                vec![],
            ]
        );
    }

    #[test]
    fn respelled_uri_does_not_duplicate_diagnostics() {
        assert_eq!(
            sent(&[("file:///p/A.sol", &[(1, "a")]), ("file:///p/%41.sol", &[(2, "a")]), ("file:///p/%41.sol", &[])]),
            [
                vec!["file:///p/A.sol: 1 a".to_owned()],
                vec!["file:///p/A.sol: ".to_owned(), "file:///p/%41.sol: 2 a".to_owned()],
                vec!["file:///p/%41.sol: ".to_owned()],
            ]
        );
    }
}
