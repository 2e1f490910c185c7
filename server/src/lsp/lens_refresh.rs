//! [`LensRefresh`] requests a code lens refresh when the titles in an open file change, at most once a second. After an
//! edit or a save the client refreshes by itself.

use super::{
    documents::Documents,
    lenses,
    project::results::Results,
    throttle::{Throttle, are_same},
};
use bellwether_source::compile::Span;
use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
    sync::Arc,
    time::Instant,
};

type Titles = BTreeMap<PathBuf, BTreeSet<(Span, String)>>;

/// Tracks the lenses that the client has.
#[derive(Debug, Default)]
pub(super) struct LensRefresh {
    /// The titles at the last refresh.
    known: Titles,
    /// The last results examined.
    seen: Vec<Arc<Results>>,
    /// The rate limit.
    throttle: Throttle,
}

impl LensRefresh {
    /// Whether to request a refresh now.
    pub(super) fn poll(&mut self, now: Instant, results: Vec<Arc<Results>>, documents: &Documents) -> bool {
        self.look(results, documents);
        let is_due = self.throttle.poll(now);
        if is_due {
            self.known = titles(&self.seen, documents);
        }
        is_due
    }

    /// The time of the next pending refresh, if any.
    pub(super) fn due(&self) -> Option<Instant> {
        self.throttle.due()
    }

    fn look(&mut self, results: Vec<Arc<Results>>, documents: &Documents) {
        let opened: Vec<&PathBuf> = documents.paths().filter(|path| !self.known.contains_key(*path)).collect();
        if opened.is_empty() && are_same(&self.seen, &results) {
            return;
        }
        self.seen = results;
        let now = titles(&self.seen, documents);
        self.known.retain(|path, _| now.contains_key(path));
        // The client requests lenses for a newly opened file without a refresh.
        for path in opened {
            self.known.extend(now.get(path).map(|titles| (path.clone(), titles.clone())));
        }
        self.throttle.set_pending(self.known != now);
    }
}

fn titles(results: &[Arc<Results>], documents: &Documents) -> Titles {
    let paths = documents.paths().map(PathBuf::as_path);
    let titles = lenses::titles(results.iter().map(|results| &**results), paths);
    titles.into_iter().map(|(path, titles)| (path.to_owned(), titles)).collect()
}
