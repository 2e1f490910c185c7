//! The facts of functions in the editor. A [`FactStore`] keeps those of the current build, and a [`FactFinder`] fills it for new and
//! edited functions, on a thread of its own.

use super::{event::ServerEvent, project::results::Results, throttle::are_same};
use crate::seed::random_seed;
use bellwether_diff::DiffReport;
use bellwether_fork::panics::{Activity, contain};
use bellwether_fuzzer::{ContractSurvey, FunctionSurvey};
use bellwether_rules::Facts;
use bellwether_source::compile::{NodeKind, Source, Span};
use parking_lot::Mutex;
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    sync::{Arc, mpsc::Sender},
    time::{Duration, Instant},
};

/// The longest search for an example. Heuristic: the user may be waiting.
const TIME: Duration = Duration::from_secs(3);
/// The most functions of a file that get their facts unasked, and the most whose facts are kept. Heuristics.
const MAX_UNASKED: usize = 12;
const MAX_KEPT: usize = 64;
/// Facts of a function that has had some are found unasked only while a credit of this time lasts, which grows by one second in
/// `REFILL`. Heuristics.
const MOST_CREDIT: Duration = Duration::from_secs(10);
const REFILL: u32 = 120;

/// What a function's facts were made from. They are made again when it changes.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Basis {
    build: String,
    covered_branches: u32,
    has_passed: bool,
    /// The number of its changes in behaviour; `None` unless it is an edit.
    changes: Option<usize>,
}

#[derive(Debug)]
struct Entry {
    basis: Basis,
    /// `None` if it has no world, or after a panic.
    facts: Option<Arc<Facts>>,
    /// Identifies these facts in commands.
    number: u64,
}

#[derive(Debug, Default)]
pub(super) struct FactStore(Mutex<BTreeMap<(PathBuf, Span), Entry>>);

/// A function, in the contract that runs it.
#[derive(Clone, Copy)]
pub(super) struct Subject<'a> {
    results: &'a Results,
    pub(super) source: &'a Source,
    pub(super) span: Span,
    home: &'a ContractSurvey,
    function: &'a FunctionSurvey,
}

impl<'a> Subject<'a> {
    pub(super) fn of(results: &'a Results, source: &'a Source, span: Span) -> Option<Self> {
        let (home, function) = results.survey().home_of(source, span)?;
        Some(Self { results, source, span, home, function })
    }

    /// The new and edited functions of a file. In a new file, those are the external ones.
    pub(super) fn edited(results: &'a Results, path: &'a Path) -> impl Iterator<Item = Self> {
        let edits = results.edits().filter(move |edit| edit.source.path == path);
        let edited = edits.filter_map(|edit| Some((&*edit.source, edit.definition()?.1)));
        let build = results.compiled.as_ref().map(|compiled| &compiled.build);
        let is_new =
            results.new_files.iter().any(|file| file == path) && results.edits().all(|it| it.source.path != path);
        let new_file = build.filter(|_| is_new).and_then(|build| Some(&**build.source(build.source_at(path)?)));
        let new = new_file.into_iter().flat_map(|source| {
            let external =
                source.semantics.nodes.iter().filter(|it| it.kind == NodeKind::Function && it.selector.is_some());
            external.map(move |node| (source, node.span))
        });
        let functions = edited.chain(new).filter(|(source, _)| !source.is_test);
        functions.filter_map(move |(source, span)| Self::of(results, source, span)).take(MAX_UNASKED)
    }

    fn key(self) -> (PathBuf, Span) {
        (self.source.path.clone(), self.span)
    }

    /// Its file and its text up to the body, which identify it across builds.
    fn name(self) -> (PathBuf, String) {
        (self.source.path.clone(), self.text().split('{').next().unwrap_or_default().to_owned())
    }

    fn text(self) -> &'a str {
        self.span.text(&self.source.text)
    }

    fn diff(self) -> Option<&'a DiffReport> {
        self.results.behaviour.as_deref().map(|(_, report)| report)
    }

    fn basis(self) -> Basis {
        let mut edits = self.diff().into_iter().flat_map(|report| &report.edits);
        let edit = edits.find(|it| {
            it.edit.source.path == self.source.path && it.edit.definition().is_some_and(|it| it.1 == self.span)
        });
        Basis {
            build: self.home.harness.build.id.clone(),
            covered_branches: self.function.branches.covered,
            has_passed: self.home.has_passed(self.function),
            changes: edit.map(|report| report.changes.len().min(1)),
        }
    }
}

impl FactStore {
    /// The number and the facts of a function, if this build has had any.
    pub(super) fn known(&self, subject: Subject<'_>) -> Option<(u64, Arc<Facts>)> {
        let entries = self.0.lock();
        let entry = entries.get(&subject.key()).filter(|entry| entry.basis.build == subject.home.harness.build.id)?;
        Some((entry.number, entry.facts.clone()?))
    }

    pub(super) fn numbered(&self, number: u64) -> Option<Arc<Facts>> {
        self.0.lock().values().find(|entry| entry.number == number)?.facts.clone()
    }

    /// Like `known`, but finds them first if they are missing or out of date.
    pub(super) fn current(&self, subject: Subject<'_>) -> Option<(u64, Arc<Facts>)> {
        if self.is_due(subject) {
            self.find(subject);
        }
        self.known(subject)
    }

    fn is_due(&self, subject: Subject<'_>) -> bool {
        self.0.lock().get(&subject.key()).is_none_or(|entry| entry.basis != subject.basis())
    }

    /// Like `is_due`, for facts that nobody has asked for. Branches are covered one after another while an edit is searched, so
    /// those wait until the search has settled. So does a function that no call gets through.
    fn is_due_unasked(&self, subject: Subject<'_>) -> bool {
        if subject.results.settled().has_contract(subject.home) {
            return self.is_due(subject);
        }
        let basis = subject.basis();
        let has_only_fewer_branches =
            |entry: &Entry| entry.basis == Basis { covered_branches: entry.basis.covered_branches, ..basis.clone() };
        basis.has_passed && !self.0.lock().get(&subject.key()).is_some_and(has_only_fewer_branches)
    }

    fn find(&self, subject: Subject<'_>) {
        let Subject { results, home, function, .. } = subject;
        let seed =
            results.compiled.as_ref().and_then(|compiled| compiled.project.config.seed).unwrap_or_else(random_seed);
        let (start, no_diff) = (Instant::now(), DiffReport::default());
        let explain = || {
            subject
                .diff()
                .unwrap_or(&no_diff)
                .facts(&home.explored(), function.definition, seed, &|| start.elapsed() > TIME)
        };
        let facts = Activity::LearningRules.run(&home.harness.compiled().name, explain);
        let facts =
            facts.inspect_err(|error| tracing::error!("the facts of a function are missing: {error}")).ok().flatten();

        let (mut entries, basis) = (self.0.lock(), subject.basis());
        let number = entries.values().map(|entry| entry.number + 1).max().unwrap_or(1);
        // Facts hold their build in memory.
        entries.retain(|_, entry| entry.basis.build == basis.build && entry.number + MAX_KEPT as u64 > number);
        entries.insert(subject.key(), Entry { basis, facts: facts.map(Arc::new), number });
    }
}

#[derive(Debug, Default)]
pub(super) struct FactFinder {
    pub(super) store: Arc<FactStore>,
    /// The results and the open files that have nothing left to find.
    seen: (Vec<Arc<Results>>, Vec<PathBuf>),
    /// When the thread was started, while it works.
    working_since: Option<Instant>,
    /// The text of each function, by file and name, when it last got its facts.
    explained: BTreeMap<(PathBuf, String), String>,
    credit: Credit,
}

/// The time left for finding facts again.
#[derive(Debug, Default)]
struct Credit {
    /// When it is full again.
    full_at: Option<Instant>,
}

impl Credit {
    fn is_left(&self, now: Instant) -> bool {
        self.full_at.is_none_or(|at| at < now + MOST_CREDIT * REFILL)
    }

    /// Pays for work that ends now. The debt is at most as large as the full credit.
    fn pay(&mut self, started: Instant, now: Instant) {
        let full_at = self.full_at.map_or(started, |at| at.max(started)) + (now - started) * REFILL;
        self.full_at = Some(full_at.min(now + 2 * MOST_CREDIT * REFILL));
    }
}

impl FactFinder {
    /// Starts on the next edited function of an open file whose facts are due.
    pub(super) fn poll(&mut self, all: Vec<Arc<Results>>, open: Vec<PathBuf>, events: &Sender<ServerEvent>) {
        if self.working_since.is_some() || are_same(&self.seen.0, &all) && self.seen.1 == open {
            return;
        }
        let now = Instant::now();
        let has_credit = self.credit.is_left(now);
        let is_new = |subject: &Subject<'_>| self.explained.get(&subject.name()).is_none_or(|it| it != subject.text());
        let due = all.iter().find_map(|results| {
            let edited = open.iter().flat_map(|path| Subject::edited(results, path));
            let affordable = edited.filter(|it| (has_credit || is_new(it)) && self.store.is_due_unasked(*it));
            Some((results.clone(), affordable.min_by_key(|it| !is_new(it))?))
        });
        let Some((results, subject)) = due else { return self.seen = (all.clone(), open.clone()) };
        self.explained.insert(subject.name(), subject.text().to_owned());
        let (path, span) = subject.key();
        let (store, events) = (self.store.clone(), events.clone());
        // At the lowest priority, the thread would get almost no time beside the search of the edit.
        let work = move || {
            let has_panicked = contain(|| find_edited(&store, &results, &path, span)).is_err();
            // The receiver is gone once the server has shut down. After a panic, the finder stays busy for good.
            if !has_panicked {
                drop(events.send(ServerEvent::FactsFound));
            }
        };
        self.working_since = std::thread::Builder::new().name("facts".to_owned()).spawn(work).is_ok().then_some(now);
    }

    /// Takes the end of the thread's work.
    pub(super) fn finish(&mut self) {
        if let Some(started) = self.working_since.take() {
            self.credit.pay(started, Instant::now());
        }
    }
}

fn find_edited(store: &FactStore, results: &Results, path: &Path, span: Span) {
    if let Some(subject) = Subject::edited(results, path).find(|it| it.span == span) {
        store.find(subject);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_credit_runs_out_and_a_long_search_leaves_a_bounded_debt() {
        let mut credit = Credit::default();
        let start = Instant::now();
        let at = |seconds| start + Duration::from_secs(seconds);
        credit.pay(at(0), at(9));
        assert!(credit.is_left(at(9)));
        credit.pay(at(9), at(12));
        assert!(!credit.is_left(at(12)) && credit.is_left(at(241)));
        credit.pay(at(12), at(1_000));
        assert!(!credit.is_left(at(2_200)) && credit.is_left(at(2_201)));
    }
}
