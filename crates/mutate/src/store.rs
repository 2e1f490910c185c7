//! A [`Store`] keeps outcomes between runs. A kill holds while the sources that the killing contract may run are unchanged. Any other
//! outcome holds while those of all contracts that test the mutant's file are. All outcomes go when a recording changes, or a
//! file or a variable that a test has read, or Bellwether itself.

use super::{
    context::{Mutation, visible_sources},
    mutant::Mutant,
    outcome::Outcome,
};
use bellwether_source::{
    compile::{ContractId, SourceId, hash},
    project::{HostAccess, HostInput, read_text},
    writes::write_cache,
};
use bellwether_world::{recording, world::EXECUTABLE};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
    sync::Arc,
    time::{Duration, Instant},
};

/// How much work a killed process may lose.
const SAVE_INTERVAL: Duration = Duration::from_secs(2);

#[derive(Serialize, Deserialize)]
struct Record {
    file: String,
    /// A hash of everything that the outcome depends on.
    basis: String,
    outcome: Outcome,
}

/// The contents of the file.
#[derive(Default, Serialize, Deserialize)]
struct Stored {
    /// By the id of the mutant.
    records: BTreeMap<String, Record>,
    /// The tests that were left out, by the hash of the sources that their contract may run.
    notes: BTreeMap<String, BTreeSet<String>>,
    /// What tests have read outside the build, each with the digest of its content.
    inputs: Vec<(HostInput, Option<String>)>,
}

pub(super) struct Store {
    path: Option<PathBuf>,
    stored: Stored,
    /// For each production file and each file with tests, a hash of the sources that it may run, and their names.
    files: BTreeMap<String, (String, BTreeSet<String>)>,
    suites: BTreeSet<String>,
    /// A hash of all sources.
    all_sources: String,
    has_recordings: bool,
    settings: String,
    /// `None` in an untrusted workspace, where tests read nothing.
    host: Option<Arc<HostAccess>>,
    saved: Instant,
}

impl Store {
    /// A file that is missing or damaged counts as empty.
    pub(super) fn open(request: &Mutation<'_>, suites: &[ContractId]) -> Self {
        let Mutation { project, build, options, .. } = request;
        let text = options.store.as_deref().and_then(|path| read_text(path).ok());
        let host = build.tools().chain.host.clone();
        let is_current = |stored: &Stored| {
            let is_unchanged = |(input, digest): &(HostInput, _)| {
                host.as_ref().is_some_and(|host| input.digest(&host.variables) == *digest)
            };
            stored.inputs.iter().all(is_unchanged)
        };
        let stored = text.and_then(|text| serde_json::from_str(&text).ok()).filter(is_current).unwrap_or_default();
        let suites = BTreeSet::from_iter(suites.iter().map(|id| build.contract(*id).source));
        let hashes = Vec::from_iter((0..).map(SourceId).zip(&build.sources).map(|(id, source)| {
            let compilers = Vec::from_iter(
                build.contracts_in(id).map(|contract| format!("{} {}", contract.solc, contract.settings)),
            );
            hash([source.name.as_str(), &source.text].into_iter().chain(compilers.iter().map(String::as_str)))
        }));
        let own = (0..).map(SourceId).zip(&build.sources).filter(|(id, it)| !it.foreign || suites.contains(id));
        let files = own.map(|(id, source)| {
            let visible = visible_sources(project, build, id);
            let names = visible.iter().map(|it| build.source(*it).name.clone()).collect();
            (source.name.clone(), (hash(visible.iter().map(|it| hashes[it.0 as usize].as_str())), names))
        });
        Self {
            path: options.store.clone(),
            stored,
            files: files.collect(),
            all_sources: hash(hashes.iter().map(String::as_str)),
            has_recordings: !recording::files(&project.root).is_empty(),
            suites: suites.into_iter().map(|id| build.source(id).name.clone()).collect(),
            settings: settings(request),
            host,
            saved: Instant::now(),
        }
    }

    /// The stored outcome of a mutant, if it still holds.
    pub(super) fn get(&self, mutant: &Mutant) -> Option<Outcome> {
        let record = self.stored.records.get(&mutant.id)?;
        (self.basis(&record.file, &record.outcome)? == record.basis).then(|| record.outcome.clone())
    }

    pub(super) fn put(&mut self, mutant: &Mutant, outcome: &Outcome) {
        let file = mutant.source.name.clone();
        match self.basis(&file, outcome).filter(|_| !matches!(outcome, Outcome::LeftOut(_))) {
            Some(basis) => {
                self.stored.records.insert(mutant.id.clone(), Record { file, basis, outcome: outcome.clone() })
            }
            None => self.stored.records.remove(&mutant.id),
        };
        if self.saved.elapsed() >= SAVE_INTERVAL {
            // The last save reports a failure.
            let _ = self.save();
        }
    }

    /// Keeps a note on the tests of a file, for the runs that reuse outcomes and so run no test.
    pub(super) fn add_note(&mut self, file: &str, note: String) {
        self.stored.notes.entry(self.key(file)).or_default().insert(note);
    }

    /// The notes on the current tests.
    pub(super) fn notes(&self) -> impl Iterator<Item = String> {
        self.note_keys().into_iter().filter_map(|key| self.stored.notes.get(&key)).flatten().cloned()
    }

    /// The keys of the current test files, and the one that recordings share.
    fn note_keys(&self) -> BTreeSet<String> {
        self.suites.iter().map(String::as_str).chain([""]).map(|file| self.key(file)).collect()
    }

    fn key(&self, file: &str) -> String {
        hash([self.settings.as_str(), self.files.get(file).map_or("", |it| &it.0)])
    }

    /// Writes the outcomes that still hold.
    pub(super) fn save(&mut self) -> Result<(), String> {
        self.saved = Instant::now();
        let Stored { mut records, mut notes, inputs } = std::mem::take(&mut self.stored);
        records.retain(|_, it| self.basis(&it.file, &it.outcome).as_ref() == Some(&it.basis));
        let keys = self.note_keys();
        notes.retain(|key, _| keys.contains(key));
        let mut inputs = BTreeMap::from_iter(inputs);
        if let Some(host) = &self.host {
            for input in host.reads.all() {
                inputs.entry(input).or_insert_with_key(|input| input.digest(&host.variables));
            }
        }
        self.stored = Stored { records, notes, inputs: inputs.into_iter().collect() };
        let Some(path) = &self.path else { return Ok(()) };
        let text = serde_json::to_string(&self.stored).map_err(|error| error.to_string())?;
        let written = write_cache(path, &text);
        written.map_err(|error| format!("the results cannot be kept in {} ({error}); make it writable", path.display()))
    }

    fn basis(&self, file: &str, outcome: &Outcome) -> Option<String> {
        let mut parts = vec![self.settings.as_str(), &self.files.get(file)?.0];
        match outcome {
            // A recording may deploy any contract.
            Outcome::Killed { file, .. } if recording::is_recording(file.as_ref()) => parts.push(&self.all_sources),
            Outcome::Killed { file, .. } => parts.push(&self.files.get(file)?.0),
            _ => {
                parts.extend(self.has_recordings.then_some(self.all_sources.as_str()));
                let suites = self.suites.iter().filter_map(|suite| self.files.get(suite));
                parts.extend(suites.filter(|(_, visible)| visible.contains(file)).map(|(hash, _)| hash.as_str()));
            }
        }
        Some(hash(parts))
    }
}

/// A hash of what all outcomes depend on.
fn settings(Mutation { project, build, options, .. }: &Mutation<'_>) -> String {
    let seed = options.is_seed_chosen.then_some(options.seed);
    let mut tools = Arc::unwrap_or_clone(build.tools());
    // It holds all environment variables. Those that tests read are among the stored inputs.
    let has_forks = tools.chain.fork_access.take().is_some();
    let (tests, properties, worlds) = (&build.test_config, &build.properties, &project.config.world);
    let mut parts = vec![format!("{} {seed:?} {tools:?} {has_forks} {tests:?} {properties:?} {worlds:?}", *EXECUTABLE)];
    for path in recording::files(&project.root) {
        let read = recording::Recording::read(&path).ok();
        parts.extend(
            read.map(|recording| format!("{:?} {}", recording.changed_files(&project.root), recording.to_text())),
        );
    }
    hash(parts.iter().map(String::as_str))
}
