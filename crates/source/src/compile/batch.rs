//! A [`Batch`] compiles the files that share a compiler and its settings. On errors it bisects the files to isolate the
//! cause, and compiles the rest. Failures are cached by content, so the bisection is not repeated for unchanged files.

mod import_order;
mod reuse;

use super::{
    annotated,
    artifacts::Artifacts,
    build::Diagnostic,
    cache::{Cache, hash},
    closures::FileId,
    code_generation::CodeGeneration,
    compiled::CompiledFile,
    deep_json,
    file::File,
    graph::Graph,
    imports::relative_remappings,
    inlining::{Inlining, Inputs},
    link,
    message::Message,
    progress::{CompileStage, StageReporter},
    shifted_maps,
    solc::{Solc, SolcError},
    standard_json::{self, Request},
};
use crate::project::{EvmVersion, FileRole, ProfileId, Project};
use bellwether_syntax::storage_layout;
use fixedbitset::FixedBitSet;
use reuse::Graft;
use serde_json::Value;
use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet, HashMap},
    rc::Rc,
    sync::Arc,
    time::Instant,
};

/// The maximum number of files per solc request. Heuristic: the output for thousands of files takes gigabytes of
/// memory.
const FILES_AT_ONCE: usize = 256;
/// The maximum number of files per via-IR request. Heuristic: each contract takes seconds and is recompiled for each
/// contract that creates it. If a request fails, the output of earlier requests is kept.
const FILES_AT_ONCE_VIA_IR: usize = 8;
/// The maximum number of test files per via-IR request. Each test creates most of a project's contracts.
const TESTS_AT_ONCE_VIA_IR: usize = 1;
/// The maximum number of compilations spent on isolating errors. Heuristic.
const MAX_ATTEMPTS: usize = 512;

/// Compile errors, by the cache key of the failing file.
#[derive(Debug, Clone, Default)]
pub(super) struct Failures {
    known: HashMap<String, Arc<[Message]>>,
    used: RefCell<BTreeSet<String>>,
}

impl Failures {
    fn get(&self, key: &str) -> Option<Arc<[Message]>> {
        let found = self.known.get(key)?;
        self.used.borrow_mut().insert(key.to_owned());
        Some(found.clone())
    }

    fn insert(&mut self, key: String, errors: Arc<[Message]>) {
        self.used.get_mut().insert(key.clone());
        self.known.insert(key, errors);
    }

    pub(super) fn merge(&mut self, other: Self) {
        self.known.extend(other.known);
        self.used.get_mut().extend(other.used.into_inner());
    }

    /// Forgets the errors that the last build did not look up.
    pub(super) fn retain_used(&mut self) {
        let used = std::mem::take(self.used.get_mut());
        self.known.retain(|key, _| used.contains(key));
    }
}

/// The result of a batch for one file.
#[derive(Debug)]
pub(super) struct Output {
    pub(super) key: String,
    pub(super) file: Arc<CompiledFile>,
    pub(super) evm_version: EvmVersion,
    /// Whether the file was requested, rather than only needed by another.
    pub(super) asked_for: bool,
}

/// The result of a batch.
#[derive(Debug, Default)]
pub(super) struct BatchOutcome {
    /// The compiled files, imports included.
    pub(super) compiled: BTreeMap<FileId, Output>,
    /// The requested files that do not compile.
    pub(super) failed: BTreeMap<FileId, Arc<[Message]>>,
    /// The cache misses of a lookup, with their keys.
    pub(super) uncached: BTreeMap<FileId, String>,
    /// The solc failure that left the remaining files uncompiled.
    pub(super) unanswered: Option<SolcError>,
}

impl BatchOutcome {
    /// Whether a file was requested and compiled.
    pub(super) fn has_code(&self, id: FileId) -> bool {
        self.compiled.get(&id).is_some_and(|output| output.asked_for)
    }
}

/// Files that share a compiler and its settings.
pub(super) struct Batch<'a> {
    project: &'a Project,
    graph: &'a Graph,
    solc: &'a Solc,
    settings: Value,
    evm_version: EvmVersion,
    /// The settings of code generation, as each contract records them.
    code_settings: Arc<str>,
    cache: &'a mut Cache,
    failures: &'a mut Failures,
    keys: HashMap<(FileId, bool), String>,
    /// The cache hits since the last compilation.
    found: HashMap<(FileId, bool), (String, Arc<CompiledFile>)>,
    /// A hash of the compiler and its settings, which enters each cache key.
    stem: String,
    /// The same for an incremental build, without the remappings that depend on which files are in the graph.
    incremental_stem: String,
    artifacts: Option<&'a Artifacts>,
    /// Whether an incremental build accepts the entries of ordinary builds, which the next edit outdates.
    accepts_exact: bool,
    /// Libraries that are linked. They need code, even if they belong to a dependency.
    libraries: BTreeSet<FileId>,
    /// Files that are known to compile on their own.
    sound: BTreeSet<FileId>,
    compiled: Vec<FileId>,
    failed: BTreeMap<FileId, Arc<[Message]>>,
    attempts: usize,
    stages: StageReporter,
    inlining: Option<&'a Inlining>,
    is_cancelled: &'a dyn Fn() -> bool,
}

impl<'a> Batch<'a> {
    pub(super) fn new(
        project: &'a Project,
        graph: &'a Graph,
        solc: &'a Solc,
        profile: ProfileId,
        how: CodeGeneration,
        cache: &'a mut Cache,
        failures: &'a mut Failures,
    ) -> Self {
        let options = project.code_options(profile, solc.version());
        let settings = standard_json::settings(&options, graph, solc.version(), how);
        let stem = |settings: &Value| hash([solc.version().to_string().as_str(), &settings.to_string()]);
        let mut configured = settings.clone();
        configured["remappings"] = relative_remappings(project).iter().map(ToString::to_string).collect();
        Self {
            stem: stem(&settings),
            incremental_stem: stem(&configured),
            found: HashMap::new(),
            artifacts: None,
            accepts_exact: false,
            evm_version: standard_json::evm_version(&options, solc.version()),
            code_settings: standard_json::code_settings(&options, solc.version(), how).to_string().into(),
            project,
            graph,
            solc,
            settings,
            cache,
            failures,
            keys: HashMap::new(),
            libraries: BTreeSet::new(),
            sound: BTreeSet::new(),
            compiled: Vec::new(),
            failed: BTreeMap::new(),
            attempts: 0,
            stages: StageReporter::default(),
            inlining: None,
            is_cancelled: &|| false,
        }
    }

    /// Reports its progress to `stages`.
    pub(super) fn with_progress(mut self, stages: &StageReporter) -> Self {
        self.stages = stages.clone();
        self
    }

    /// Reuses a file's output while its `inlining` inputs are unchanged, and stops solc once `is_cancelled` returns
    /// true.
    pub(super) fn incremental(self, inlining: &'a Inlining, is_cancelled: &'a dyn Fn() -> bool) -> Self {
        Self { inlining: Some(inlining), is_cancelled, ..self }
    }

    pub(super) fn accepting_exact(self, accepts_exact: bool) -> Self {
        Self { accepts_exact, ..self }
    }

    /// Takes bytecode from `artifacts` where they match.
    pub(super) fn reusing(self, artifacts: Option<&'a Artifacts>) -> Self {
        Self { artifacts, ..self }
    }

    /// Whether a file is not cached, but needs no code generation.
    pub(super) fn has_artifact(&mut self, id: FileId) -> bool {
        let key = self.key(id, true);
        self.find(id, true).is_none()
            && self
                .artifacts
                .is_some_and(|artifacts| artifacts.has(self.graph, id, &key, (self.solc.version(), &self.settings)))
    }

    /// The errors that a file had when it was last compiled with the same text and imports.
    fn known_errors(&self, id: FileId) -> Option<Arc<[Message]>> {
        if self.failures.known.is_empty() { None } else { self.failures.get(&self.exact_key(id, true)) }
    }

    /// Looks these files up in the cache without running solc. The project's own imports are left to their own batches.
    pub(super) fn look_up(mut self, files: Vec<FileId>) -> BatchOutcome {
        let mut uncached = BTreeMap::new();
        for id in files {
            if let Some(errors) = self.known_errors(id) {
                self.failed.insert(id, errors);
            } else if self.is_cached(id) {
                self.compiled.push(id);
            } else {
                uncached.insert(id, self.key(id, true));
            }
        }
        BatchOutcome { uncached, ..self.finish() }
    }

    /// Whether the cache has a file's bytecode and the output that it needs from dependencies.
    fn is_cached(&mut self, id: FileId) -> bool {
        let graph = self.graph;
        let Some((_, file)) = self.find(id, true) else { return false };
        let is_dependency = |id: &FileId| graph.file(*id).foreign;
        let mut libraries = file.links().filter_map(|name| graph.closures.id(name)).filter(is_dependency);
        libraries.all(|library| {
            if self.libraries.insert(library) { self.is_cached(library) } else { self.find(library, true).is_some() }
        }) && graph.closures.of_id(id).ones().filter(is_dependency).all(|id| self.find(id, false).is_some())
    }

    /// Compiles these files. If solc crashes or times out, the files compiled so far are kept.
    pub(super) fn run(mut self, files: Vec<FileId>) -> BatchOutcome {
        let unanswered = self.solve(files.clone()).err();
        if unanswered.is_some() {
            self.compiled = files.into_iter().filter(|id| self.find(*id, true).is_some()).collect();
        }
        BatchOutcome { unanswered, ..self.finish() }
    }

    fn solve(&mut self, files: Vec<FileId>) -> Result<(), SolcError> {
        let mut open = Vec::new();
        for id in files {
            match self.known_errors(id) {
                Some(errors) => drop(self.failed.insert(id, errors)),
                None => open.push(id),
            }
        }
        if open.is_empty() {
            return Ok(());
        }
        let errors = self.attempt(&open, true)?;
        if errors.is_empty() {
            self.compiled.append(&mut open);
            return Ok(());
        }
        if self.attempts >= MAX_ATTEMPTS {
            let message = "was left out: other files have errors that could not be told apart; fix those first";
            let errors: Arc<[Message]> = [Message::without_location(self.project, message.to_owned())].into();
            for id in open {
                if self.inlining.is_some() {
                    // Cache the failure, or the background thread would retry these files forever.
                    self.remember(id, errors.clone());
                } else {
                    self.failed.insert(id, errors.clone());
                }
            }
            return Ok(());
        }
        self.blame(open, &errors)
    }

    /// Isolates the failing files in a set that does not compile together.
    fn blame(&mut self, files: Vec<FileId>, errors: &[Message]) -> Result<(), SolcError> {
        if let [only] = files[..] {
            self.fail(only, errors);
            return Ok(());
        }
        let placed: BTreeSet<FileId> = errors.iter().filter_map(|error| error.at).collect();
        let depends_on_any = |of: &BTreeSet<FileId>, id: &FileId| of.iter().any(|at| self.graph.depends_on(*id, *at));
        let (suspects, others): (Vec<_>, Vec<_>) = files.into_iter().partition(|id| depends_on_any(&placed, id));
        if suspects.is_empty() {
            // An error without a location.
            return self.halve(others);
        }
        let broken = self.broken_by_themselves(&placed, &suspects)?;
        let (lost, open): (Vec<_>, Vec<_>) =
            suspects.into_iter().partition(|id| broken.keys().any(|at| self.graph.depends_on(*id, *at)));
        for id in &lost {
            let inside = broken.iter().filter(|(at, _)| self.graph.depends_on(*id, **at));
            let errors: Vec<Message> = inside.flat_map(|(_, errors)| errors.iter().cloned()).collect();
            self.remember(*id, errors.into());
        }
        if !lost.is_empty() {
            return self.solve(open.into_iter().chain(others).collect());
        }
        // The files with the errors compile on their own, so one of their importers is the cause.
        self.solve(others)?;
        let named: BTreeSet<FileId> = errors.iter().flat_map(|error| &error.also_at).map(|(id, _)| *id).collect();
        let (first, second): (Vec<_>, Vec<_>) = open.into_iter().partition(|id| named.contains(id));
        if first.is_empty() || second.is_empty() {
            return self.halve(if first.is_empty() { second } else { first });
        }
        self.solve(second)?;
        self.solve(first)
    }

    /// The files, among those that contain errors, that do not compile by themselves, each with its errors.
    fn broken_by_themselves(
        &mut self,
        placed: &BTreeSet<FileId>,
        suspects: &[FileId],
    ) -> Result<BTreeMap<FileId, Arc<[Message]>>, SolcError> {
        let mut broken = BTreeMap::new();
        for id in placed {
            if !suspects.iter().any(|suspect| self.graph.depends_on(*suspect, *id)) || self.sound.contains(id) {
                continue;
            }
            let asked_for = suspects.contains(id);
            let key = self.exact_key(*id, asked_for);
            let errors = match self.failures.get(&key) {
                Some(errors) => errors,
                None => self.attempt(&[*id], asked_for)?.into(),
            };
            if errors.is_empty() {
                self.sound.insert(*id);
            } else {
                self.failures.insert(key, errors.clone());
                broken.insert(*id, errors);
            }
        }
        Ok(broken)
    }

    fn halve(&mut self, mut files: Vec<FileId>) -> Result<(), SolcError> {
        let second = files.split_off(files.len() / 2);
        self.solve(files)?;
        self.solve(second)
    }

    /// Records that a file does not compile. If the compiler places an error in a file that compiles by itself, such as a base
    /// contract with a function that is overridden wrongly, the error is reported in the file that causes it.
    fn fail(&mut self, id: FileId, errors: &[Message]) {
        let file = self.graph.file(id);
        let moved = errors.iter().map(|error| {
            let mut error = error.clone();
            let elsewhere = error.at.filter(|at| *at != id && self.sound.contains(at));
            if let Some(at) = elsewhere {
                let line = error.diagnostic.span.map_or(1, |span| line_of(self.graph.file(at), span.start));
                let message =
                    format!("{} (reported at {}:{line})", error.diagnostic.message, self.graph.closures.name(at));
                let span = error.also_at.iter().find(|(also, _)| *also == id).map(|(_, span)| *span);
                error.diagnostic = Diagnostic { file: file.path.clone(), span, message, ..error.diagnostic };
                error.at = Some(id);
            } else if error.at.is_none() {
                error.diagnostic.file.clone_from(&file.path);
                error.at = Some(id);
            }
            error
        });
        let moved = moved.collect();
        self.remember(id, moved);
    }

    fn remember(&mut self, id: FileId, errors: Arc<[Message]>) {
        let key = self.exact_key(id, true);
        self.failures.insert(key, errors.clone());
        self.failed.insert(id, errors);
    }

    /// Compiles files and their imports, skipping cached files. Returns the errors.
    fn attempt(&mut self, files: &[FileId], asked_for: bool) -> Result<Vec<Message>, SolcError> {
        self.attempts += 1;
        let all = self.graph.closures.union(files.iter().copied());
        let mut with_code = FixedBitSet::with_capacity(all.len());
        with_code.extend(files.iter().copied().filter(|_| asked_for));
        loop {
            with_code.extend(self.libraries.iter().copied().filter(|id| all.contains(*id)));
            let wanted = all.ones().map(|id| (id, with_code.contains(id)));
            let mut missing: Vec<_> = wanted.filter(|(id, code)| self.find(*id, *code).is_none()).collect();
            if self.attempts == 1 {
                missing.chunks(FILES_AT_ONCE).try_for_each(|part| self.reuse(part))?;
                missing.retain(|(id, code)| self.find(*id, *code).is_none());
            }
            let (mut errors, mut done) = (Vec::new(), 0);
            let files = missing.len();
            for part in self.parts(missing) {
                self.stages.report(CompileStage::Compiling { done, files });
                errors.extend(deep_json::with_stack(|| self.compile(&part, BTreeMap::new()))?);
                done += part.len();
            }
            let linked = self.libraries_without_code(&with_code);
            if !errors.is_empty() || linked.is_empty() {
                return Ok(errors);
            }
            self.libraries.extend(linked);
        }
    }

    /// Caches the files whose code is in the artifacts. Errors are left for the ordinary compilation to report.
    fn reuse(&mut self, missing: &[(FileId, bool)]) -> Result<(), SolcError> {
        let (Some(artifacts), graph, mut read) = (self.artifacts, self.graph, HashMap::new()) else { return Ok(()) };
        let wanted = (self.solc.version(), &self.settings);
        let mut find = |id| read.entry(id).or_insert_with(|| artifacts.find(graph, id, wanted).map(Rc::new)).clone();
        let with_code = missing.iter().filter(|(_, code)| *code).map(|(id, _)| *id);
        let graft = |id| Some((id, Graft::of(graph, id, self.inputs(id, true).as_deref(), &mut find)?));
        let grafts = BTreeMap::from_iter(with_code.filter_map(graft));
        if grafts.is_empty() {
            return Ok(());
        }
        tracing::debug!(files = grafts.len(), "bytecode is taken from the project's build output");
        let imported = graph.closures.union(grafts.keys().copied());
        let is_covered = |(id, code): &(FileId, bool)| grafts.contains_key(id) || !code && imported.contains(*id);
        let covered = Vec::from_iter(missing.iter().copied().filter(is_covered));
        self.stages.report(CompileStage::Compiling { done: 0, files: covered.len() });
        deep_json::with_stack(|| self.compile(&covered, grafts)).map(drop)
    }

    /// Splits files into solc requests. With via-IR, tests come last because they take longest.
    fn parts(&self, missing: Vec<(FileId, bool)>) -> Vec<Vec<(FileId, bool)>> {
        let split = |files: Vec<(FileId, bool)>, at_once: usize| -> Vec<_> {
            files.chunks(at_once).map(<[_]>::to_vec).collect()
        };
        if self.settings["viaIR"] != true {
            return split(missing, FILES_AT_ONCE);
        }
        let is_test = |(id, _): &(FileId, bool)| self.graph.file(*id).role == FileRole::Test;
        let (tests, others): (Vec<_>, Vec<_>) = missing.into_iter().partition(is_test);
        let others = split(others, FILES_AT_ONCE_VIA_IR);
        others.into_iter().chain(split(tests, TESTS_AT_ONCE_VIA_IR)).collect()
    }

    /// Runs the compiler, and keeps its output; or returns the errors. With `grafts`, it generates no code.
    fn compile(
        &mut self,
        wanted: &[(FileId, bool)],
        mut grafts: BTreeMap<FileId, Graft>,
    ) -> Result<Vec<Message>, SolcError> {
        let (project, graph) = (self.project, self.graph);
        let name = |id: FileId| graph.closures.name(id).to_owned();
        let sources = graph.closures.union(wanted.iter().map(|(id, _)| *id));
        let request = Request {
            sources: &sources.ones().map(name).collect(),
            wanted: &wanted.iter().map(|(id, _)| name(*id)).collect(),
            with_code: &wanted.iter().filter(|(_, code)| *code).map(|(id, _)| name(*id)).collect(),
            only_analysis: !grafts.is_empty(),
            all_trees: !storage_layout::is_emitted_by(self.solc.version()),
        };
        let mut input = standard_json::input(graph, &self.settings, &request);
        let inputs: BTreeMap<_, _> =
            wanted.iter().filter_map(|(id, code)| Some((*id, self.inputs(*id, *code)?))).collect();
        // solc compiles linked contracts anyway, and their bytecode is needed to locate them in the tests.
        let linked = inputs.values().flat_map(|inputs| &inputs.linked).map(|(id, contract)| (name(*id), contract));
        let extra: BTreeSet<_> =
            linked.filter(|(file, _)| grafts.is_empty() && !request.with_code.contains(file)).collect();
        for (file, contract) in &extra {
            input["settings"]["outputSelection"][file][contract] = serde_json::json!(["abi", "evm.bytecode.object"]);
        }
        let started = Instant::now();
        let solc = |input: &Value| self.solc.compile(input, self.is_cancelled);
        let ordered = |input: &Value| import_order::compile(graph, input, &solc);
        let run = |input: &Value| shifted_maps::compile(input, self.solc.version(), &ordered);
        let (mut output, mut annotations) =
            match annotated::compile(graph, (&request, &input), self.solc.version(), &run) {
                Err(SolcError::Threw { message, .. }) => return Ok(vec![Message::without_location(project, message)]),
                answer => answer?,
            };
        tracing::debug!(solc = %self.solc.version(), files = request.sources.len(), changed = wanted.len(), took = ?started.elapsed(), "solc answered");
        let (errors, warnings): (Vec<_>, Vec<_>) =
            Message::all(project, graph, &output).into_iter().partition(Message::is_error);
        if !errors.is_empty() {
            return Ok(errors);
        }
        if request.all_trees {
            deep_json::parse_trees(&mut output);
            storage_layout::add(&mut output);
        }
        let embeddings = inputs.iter().map(|(id, inputs)| (*id, link::embeddings(&output, graph, *id, inputs)));
        let mut embeddings: BTreeMap<_, _> = embeddings.collect();
        for (file, contract) in &extra {
            if let Some(json) =
                output.get_mut("contracts").and_then(|all| all.get_mut(file)?.get_mut(contract)?.as_object_mut())
            {
                json.remove("evm");
            }
        }
        let ids = source_ids(&output);
        let mut warnings_by_file: HashMap<FileId, Vec<Diagnostic>> = HashMap::new();
        for Message { diagnostic, at, .. } in warnings {
            warnings_by_file.entry(at.unwrap_or(usize::MAX)).or_default().push(diagnostic);
        }
        // The draft of a generated test may hold a secret, and then so does its code.
        let has_secret = |id: &FileId| crate::secrets::is_in(&graph.file(*id).text);
        let with_secrets = Vec::from_iter(wanted.iter().map(|(id, _)| *id).filter(has_secret));
        for &(id, code) in wanted {
            // Positions in other files may move while this output is kept.
            let is_fixed = |file: &FileId| inputs.get(&id).is_none_or(|inputs| !code || inputs.inlined.contains(file));
            let inside = graph.closures.of_id(id).ones().filter(is_fixed);
            let ids = inside.filter_map(|id| Some((*ids.get(graph.closures.name(id))?, name(id)))).collect();
            let warnings = warnings_by_file.remove(&id).unwrap_or_default();
            let file = CompiledFile::read(&mut output, graph.closures.name(id), ids, warnings);
            let file = CompiledFile {
                solc: self.solc.version().clone(),
                settings: self.code_settings.clone(),
                embeddings: embeddings.remove(&id).unwrap_or_default(),
                annotations: annotations.remove(graph.closures.name(id)).filter(|_| code).unwrap_or_default(),
                ..file
            };
            let complete = match grafts.remove(&id) {
                Some(graft) => graft.onto(file),
                None => Some(file),
            };
            if let Some(file) = complete {
                let key = self.key(id, code);
                if with_secrets.iter().any(|secret| graph.depends_on(id, *secret)) {
                    self.cache.keep_in_memory(key, file);
                } else {
                    self.cache.insert(key, file);
                }
            }
        }
        self.found.clear();
        Ok(Vec::new())
    }

    /// Looks a file up in the cache. An entry with bytecode also satisfies a request without `code`.
    fn find(&mut self, id: FileId, code: bool) -> Option<(String, Arc<CompiledFile>)> {
        if let Some(found) = self.found.get(&(id, code)) {
            return Some(found.clone());
        }
        let found = self.entry(id, true).or_else(|| if code { None } else { self.entry(id, false) })?;
        self.found.insert((id, code), found.clone());
        Some(found)
    }

    fn entry(&mut self, id: FileId, code: bool) -> Option<(String, Arc<CompiledFile>)> {
        let keys = [Some(self.key(id, code)), self.accepts_exact.then(|| self.exact_key(id, code))];
        keys.into_iter().flatten().find_map(|key| self.cache.get(&key).map(|file| (key, file)))
    }

    /// A hash over everything that affects the output for a file.
    fn key(&mut self, id: FileId, code: bool) -> String {
        if !self.keys.contains_key(&(id, code)) {
            let key = self.key_over(id, code, self.inputs(id, code).as_deref());
            self.keys.insert((id, code), key);
        }
        self.keys[&(id, code)].clone()
    }

    /// A hash over the full text of a file and its imports, since an error can be anywhere in them.
    fn exact_key(&self, id: FileId, code: bool) -> String {
        self.key_over(id, code, None)
    }

    fn key_over(&self, id: FileId, code: bool, inputs: Option<&Inputs>) -> String {
        let graph = self.graph;
        let file = [graph.closures.name(id), if code { "code" } else { "ast" }].into_iter();
        let Some((inlining, inputs)) = self.inlining.zip(inputs) else {
            let texts = graph.closures.of_id(id).ones().map(|id| graph.file(id).digest.as_str());
            return hash(file.chain([self.stem.as_str()]).chain(texts));
        };
        let sources = inlining.fingerprint(graph, id, inputs).to_string();
        let linked = inputs.linked.iter().map(|(_, name)| name.as_str());
        hash(file.chain([self.incremental_stem.as_str(), &sources]).chain(linked))
    }

    /// The inputs that determine a file's output in an incremental build.
    fn inputs(&self, id: FileId, code: bool) -> Option<Arc<Inputs>> {
        let only_tree = || Arc::new(Inputs { inlined: [id].into(), ..Inputs::default() });
        self.inlining.map(|inlining| if code { inlining.inputs(id) } else { only_tree() })
    }

    /// The files of the linked libraries that `with_code` needs and that have no bytecode yet.
    fn libraries_without_code(&mut self, with_code: &FixedBitSet) -> BTreeSet<FileId> {
        let graph = self.graph;
        let found: Vec<_> = with_code.ones().filter_map(|id| self.find(id, true)).collect();
        let linked = found.iter().flat_map(|(_, file)| file.links());
        linked.filter_map(|name| graph.closures.id(name)).filter(|id| !with_code.contains(*id)).collect()
    }

    fn finish(mut self) -> BatchOutcome {
        let mut outcome = BatchOutcome::default();
        let asked_for: BTreeSet<FileId> = self.compiled.iter().copied().collect();
        let all = self.graph.closures.union(asked_for.iter().copied());
        for id in all.ones() {
            let is_asked_for = asked_for.contains(&id);
            let code = is_asked_for || self.libraries.contains(&id);
            if let Some((key, file)) = self.find(id, code).or_else(|| self.find(id, false)) {
                outcome
                    .compiled
                    .insert(id, Output { key, file, evm_version: self.evm_version, asked_for: is_asked_for });
            }
        }
        outcome.failed = self.failed;
        outcome
    }
}

/// solc's source ids, by name.
fn source_ids(output: &Value) -> HashMap<String, u32> {
    let sources = output.get("sources").and_then(Value::as_object).into_iter().flatten();
    sources.filter_map(|(name, source)| Some((name.clone(), source.get("id")?.as_u64()? as u32))).collect()
}

fn line_of(file: &File, offset: u32) -> usize {
    bellwether_syntax::LineIndex::new(&file.text).line(offset) as usize
}
