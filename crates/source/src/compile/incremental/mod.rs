//! An [`IncrementalCompiler`] answers a save as soon as the production contracts are compiled.
//!
//! - A file is recompiled only if it inlines a changed body, or uses a changed declaration (`inlining.rs`).
//! - Tests are linked to the new code of the contracts that they deploy (`link.rs`).
//! - Tests that do need solc are compiled in the background (`jobs.rs`), and join a later build.
//! - So are the production files of a large project that were never compiled, except the open file and its imports (`first.rs`).
//! - Unsaved text is compiled ahead of its save (`draft.rs`).
//! - A via-IR project first gets a fast build without via-IR, where that compiles. Its own build follows in the background.

mod background;
mod backlog;
mod draft;
mod first;
mod jobs;

use super::{
    batch::Batch,
    build::{Build, SourceId},
    closures::FileId,
    code_generation::CodeGeneration,
    compilation::{Compilation, Incremental, PendingFile, Uncached, and_others},
    compiler::Compiler,
    gas_reads::linked_gas_readers,
    graph::Graph,
    inlining::Inlining,
    linked::link_tests,
    names::Names,
    side_by_side::most_compilers,
};
use crate::project::{Project, read_text};
use background::{Finished, Job, Notify};
use backlog::Backlog;
use draft::Draft;
pub use draft::{Unsaved, is_complete};
use jobs::Jobs;
use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    path::PathBuf,
    sync::Arc,
    time::{Duration, Instant},
};

/// An outdated compile is left to finish for this long. Heuristic: restarting solc takes about as long.
const CANCEL_AFTER: Duration = Duration::from_secs(2);
/// solc's warnings about code size, which mean nothing for a fast build.
const SIZE_WARNINGS: [&str; 2] = ["5574", "3860"];

/// An event from an [`IncrementalCompiler`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum CompilerEvent {
    /// A build has started. Holds a description of the changed files.
    Compiling(String),
    /// A background job has finished: build again to get its results.
    Ready,
}

/// Compiles one project after each save. The bytecode of its linked tests runs only in this engine's EVM.
pub struct IncrementalCompiler {
    compiler: Compiler,
    listener: Arc<dyn Fn(CompilerEvent) + Send + Sync>,
    background: Jobs,
    status: Option<String>,
    draft: Draft,
    /// Unsaved contents that override the files on disk.
    unsaved: Unsaved,
    /// The names in each file of the last build, by the file's digest.
    names: HashMap<String, Arc<Names>>,
    /// The files of the last edit.
    changed: BTreeSet<String>,
    /// The file that the user has open.
    open: Option<PathBuf>,
    /// The production files that a build has waited for or contained.
    built: BTreeSet<String>,
    /// The files that the last build left to the background.
    later: BTreeSet<String>,
    /// Files that do not compile without via-IR.
    needs_via_ir: BTreeSet<String>,
    /// Tests that could not be linked. They are recompiled instead.
    unlinkable: BTreeSet<String>,
    /// The tests of the last build that are provisional only because they are linked.
    linked: BTreeSet<String>,
    /// Tests that need the project's own settings to confirm a finding.
    to_confirm: BTreeSet<String>,
    /// The errors of background jobs in which solc did not respond, by cache key. The files are retried after the next
    /// edit.
    unanswered: BTreeMap<String, String>,
}

impl std::fmt::Debug for IncrementalCompiler {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("IncrementalCompiler").field("status", &self.status).finish_non_exhaustive()
    }
}

impl IncrementalCompiler {
    /// Wraps a compiler. `listener` is called on any thread and must not block.
    ///
    /// # Errors
    ///
    /// If the system cannot start a thread.
    pub fn new(compiler: Compiler, listener: impl Fn(CompilerEvent) + Send + Sync + 'static) -> std::io::Result<Self> {
        let listener = Arc::new(listener);
        let ready = listener.clone();
        let notify: Notify = Arc::new(move || ready(CompilerEvent::Ready));
        Ok(Self {
            compiler,
            listener,
            background: Jobs::start(notify.clone())?,
            status: None,
            draft: Draft::start(notify)?,
            unsaved: Unsaved::new(),
            names: HashMap::new(),
            changed: BTreeSet::new(),
            open: None,
            built: BTreeSet::new(),
            later: BTreeSet::new(),
            needs_via_ir: BTreeSet::new(),
            unlinkable: BTreeSet::new(),
            linked: BTreeSet::new(),
            to_confirm: BTreeSet::new(),
            unanswered: BTreeMap::new(),
        })
    }

    /// Describes the files being compiled in the background. If this is `Some`, [`CompilerEvent::Ready`] will follow.
    pub fn in_background(&self) -> Option<&str> {
        self.status.as_deref()
    }

    /// Sets the files whose fast build has findings. From the next build on, tests among them get the via-IR build too,
    /// and those that measure gas are no longer linked.
    pub fn confirm(&mut self, files: BTreeSet<String>) {
        self.unlinkable.extend(&self.linked & &files);
        self.to_confirm = files;
    }

    /// Sets the open file. From the next build on, it and its imports are compiled before the rest of a large project.
    pub fn focus(&mut self, open: Option<PathBuf>) {
        self.open = open;
    }

    /// Overrides the files on disk with these contents in later builds.
    pub fn overlay(&mut self, unsaved: Unsaved) {
        self.unsaved = unsaved;
    }

    /// Starts compiling the files that a save of these texts would block on, or else any unsaved tests.
    pub fn draft(&mut self, project: &Project, unsaved: &Unsaved) {
        let finished = self.draft.finished();
        self.keep(finished);
        let graph = self.compiler.graph(project, unsaved);
        let names = graph.files.iter().map(|(name, file)| {
            self.names.get(&file.digest).cloned().unwrap_or_else(|| Arc::new(Names::of(name, file)))
        });
        let names = names.collect();
        let (mut compilation, mut units) = self.compiler.begin(project, &graph);
        let (inlining, tests) = self.inlining(&graph, names, &units);
        if project.compiler.via_ir {
            self.choose_fast(&mut compilation, &inlining, &mut units, &tests);
        }
        let is_awaited = |id: FileId| !tests.contains(&id) && self.built.contains(graph.closures.name(id));
        units.retain(|unit| is_awaited(unit.id) || unsaved.contains_key(&graph.file(unit.id).path));
        let look_up = Incremental { inlining: &inlining, is_cancelled: &|| false, only_cached: true, is_last: false };
        self.compiler.compile(&mut compilation, units, Some(look_up));
        let is_test = |file: &Uncached| tests.contains(&file.id);
        let Some(first) = compilation.uncached.iter().min_by_key(|file| is_test(file)) else { return };
        let fits = |file: &&Uncached| {
            Arc::ptr_eq(&file.solc, &first.solc)
                && (file.profile, file.how, is_test(file)) == (first.profile, first.how, is_test(first))
        };
        let job = self.job(project, &graph, inlining, &Vec::from_iter(compilation.uncached.iter().filter(fits)));
        self.draft.run(job, is_test(first));
    }

    /// Compiles the production contracts and adds the up-to-date tests. [`Build::later`] lists the other tests, and the
    /// production files of a large project that still await their first background compilation.
    ///
    /// If `was_saved` returns true and a source has changed on disk, a long compilation is cancelled and the build is
    /// incomplete.
    pub fn build(&mut self, project: &Project, was_saved: &dyn Fn() -> bool) -> Build {
        let (started, graph) = (Instant::now(), self.compiler.graph(project, &self.unsaved));
        let is_edited = || {
            let mut own = graph.files.values().filter(|file| !file.foreign);
            own.any(|file| !read_text(&file.path).is_ok_and(|text| *text == *file.text))
        };
        let is_cancelled = || started.elapsed() > CANCEL_AFTER && was_saved() && is_edited();
        self.collect();
        let (names, changed) = self.read_names(&graph);
        let drafted = self.draft.take(&graph, &changed, &mut self.background, &is_cancelled);
        self.keep(drafted);
        // A draft may have finished just before it became a background job.
        self.collect();
        loop {
            let (build, unlinkable) = self.attempt(project, &graph, names.clone(), &is_cancelled);
            if unlinkable.iter().all(|file| self.unlinkable.contains(file)) {
                self.compiler.toolchain.keep_warm();
                return build;
            }
            self.unlinkable.extend(unlinkable);
        }
    }

    /// Caches the results of a draft. If solc did not respond, the build retries.
    fn keep(&mut self, drafted: Option<Finished>) {
        if let Some(Finished { cache, failures, .. }) = drafted {
            self.compiler.cache.merge(cache);
            self.compiler.failures.merge(failures);
        }
    }

    /// Collects the results of the background jobs that have finished.
    fn collect(&mut self) {
        for finished in self.background.finished() {
            self.compiler.cache.merge(finished.cache);
            self.compiler.failures.merge(finished.failures);
            if let Some((keys, why)) = finished.unanswered {
                self.unanswered.extend(keys.into_iter().map(|key| (key, why.clone())));
            }
        }
    }

    /// The names in each file, and the files that changed. Records and reports those.
    fn read_names(&mut self, graph: &Graph) -> (Vec<Arc<Names>>, BTreeSet<String>) {
        let known = std::mem::take(&mut self.names);
        let changed = graph.files.iter().filter(|(_, file)| !file.foreign && !known.contains_key(&file.digest));
        let changed: BTreeSet<String> = changed.map(|(name, _)| name.clone()).collect();
        if let Some(first) = changed.first() {
            (self.listener)(CompilerEvent::Compiling(and_others(first, changed.len())));
            self.changed.clone_from(&changed);
            self.unanswered.clear();
        }
        let read = graph.files.iter().map(|(name, file)| {
            let names = known.get(&file.digest).cloned().unwrap_or_else(|| Arc::new(Names::of(name, file)));
            self.names.insert(file.digest.clone(), names.clone());
            names
        });
        (read.collect(), changed)
    }

    /// A build, and the tests in it that could not be linked.
    fn attempt(
        &mut self,
        project: &Project,
        graph: &Arc<Graph>,
        names: Vec<Arc<Names>>,
        is_cancelled: &dyn Fn() -> bool,
    ) -> (Build, Vec<String>) {
        let (mut compilation, mut units) = self.compiler.begin(project, graph);
        let (inlining, tests) = self.inlining(graph, names, &units);
        let mut backlog = Backlog::default();
        if project.compiler.via_ir {
            backlog.via_ir = self.choose_fast(&mut compilation, &inlining, &mut units, &tests);
        }

        let (mut deferred, mut production): (Vec<_>, Vec<_>) =
            units.into_iter().partition(|unit| tests.contains(&unit.id));
        let production_names: Vec<&str> = production.iter().map(|unit| graph.closures.name(unit.id)).collect();
        let rest = first::deferrable(graph, &production, &self.built, &self.later, self.open.as_deref());
        deferred.extend(production.extract_if(.., |unit| rest.contains(&unit.id)));
        let incremental = Incremental { inlining: &inlining, is_cancelled, only_cached: false, is_last: false };
        self.compiler.compile(&mut compilation, production, Some(incremental));
        self.compiler.compile(&mut compilation, deferred, Some(Incremental { only_cached: true, ..incremental }));
        self.needs_via_ir.append(&mut compilation.too_deep);
        (backlog.tests, backlog.production) = compilation.uncached.drain(..).partition(|file| tests.contains(&file.id));
        self.defer(&mut compilation, &mut backlog, &(&tests | &rest));
        let awaits_download = |name: &str| compilation.pending.values().any(|files| files.contains(name));
        let built =
            production_names.into_iter().filter(|name| !compilation.later.contains(*name) && !awaits_download(name));
        self.later.clone_from(&compilation.later);
        self.built.extend(built.map(str::to_owned));

        let fast: BTreeSet<_> = compilation.fast.iter().map(|id| &graph.file(*id).path).collect();
        let (mut build, unlinkable) = self.compiler.finish_linked(compilation);
        build.diagnostics.retain(|diagnostic| {
            !(fast.contains(&diagnostic.file)
                && diagnostic.code.as_deref().is_some_and(|code| SIZE_WARNINGS.contains(&code)))
        });
        self.mark_provisional(&build, &fast, linked_gas_readers(&build, graph, &inlining, &tests));
        // Keep the background jobs while a file has errors: their output is probably needed after the fix.
        if !(build.has_errors() && backlog.urgent().is_empty() && self.background.count() > 0) {
            self.schedule(project, graph, &inlining, &backlog);
        }
        (build, unlinkable)
    }

    /// Marks the `fast` files and the linked tests that measure gas as provisional.
    fn mark_provisional(&mut self, build: &Build, fast: &BTreeSet<&PathBuf>, mut sources: BTreeSet<SourceId>) {
        sources.retain(|id| !fast.contains(&build.source(*id).path));
        self.linked = sources.iter().map(|id| build.source(*id).name.clone()).collect();
        sources.extend(fast.iter().filter_map(|path| build.source_at(path)));
        build.set_provisional(sources);
    }

    /// The inlining dependencies of each file, and the files to defer.
    fn inlining(
        &self,
        graph: &Graph,
        names: Vec<Arc<Names>>,
        units: &[PendingFile],
    ) -> (Arc<Inlining>, BTreeSet<FileId>) {
        link_tests(graph, names, units, &|test| !self.unlinkable.contains(graph.closures.name(test)))
    }

    /// The job for some files that share a compiler and its settings.
    fn job(&self, project: &Project, graph: &Arc<Graph>, inlining: Arc<Inlining>, files: &[&Uncached]) -> Job {
        Job {
            project: project.clone(),
            graph: graph.clone(),
            inlining,
            solc: files[0].solc.clone(),
            profile: files[0].profile,
            how: files[0].how,
            files: files.iter().map(|file| (file.id, file.key.clone())).collect(),
            cache: self.compiler.cache.clone(),
            artifacts: self.compiler.artifacts.clone(),
        }
    }

    /// Switches files that have no via-IR build, cached or among the artifacts, to the fast build. Returns the files to
    /// compile with via-IR in the background.
    fn choose_fast(
        &mut self,
        compilation: &mut Compilation<'_>,
        inlining: &Inlining,
        units: &mut [PendingFile],
        tests: &BTreeSet<FileId>,
    ) -> Vec<Uncached> {
        let (project, graph) = (compilation.project, compilation.graph);
        let can_be_fast = |id: FileId| {
            let name = graph.closures.name(id);
            !self.needs_via_ir.contains(name) && !self.unlinkable.contains(name) && !inlining.inputs(id).reads_bytecode
        };
        let mut uncached = Vec::new();
        for (solc, profile, mut files) in self.compiler.by_compiler(compilation, units) {
            let Compiler { cache, failures, artifacts, .. } = &mut self.compiler;
            let batch = Batch::new(project, graph, &solc, profile, CodeGeneration::Configured, cache, failures);
            let mut batch = batch.incremental(inlining, &|| false).reusing(artifacts.as_deref());
            files.retain(|id| !batch.has_artifact(*id));
            let missing = batch.look_up(files).uncached;
            uncached.extend(Uncached::all(project, &solc, profile, CodeGeneration::Configured, missing));
        }
        // A factory and the contracts that it creates need the same settings, or the created code is not recognised.
        let production = uncached.iter().map(|file| file.id).filter(|id| !tests.contains(id) && can_be_fast(*id));
        let embedded = production.flat_map(|id| inlining.embedded(id));
        let fast: BTreeSet<FileId> = uncached.iter().map(|file| file.id).chain(embedded).collect();
        for unit in units.iter_mut().filter(|unit| fast.contains(&unit.id) && can_be_fast(unit.id)) {
            unit.how = CodeGeneration::Fast;
        }
        uncached.retain(|file| !tests.contains(&file.id) || self.to_confirm.contains(graph.closures.name(file.id)));
        uncached
    }

    /// Removes the `deferred` files that lack current bytecode, or import a file that does, from the compilation. Drops
    /// the files that cannot compile from the backlog.
    fn defer(&self, compilation: &mut Compilation<'_>, backlog: &mut Backlog, deferred: &BTreeSet<FileId>) {
        let graph = compilation.graph;
        let name = |id: FileId| graph.closures.name(id).to_owned();
        backlog.via_ir.retain(|file| compilation.fast.contains(&file.id));
        for files in [&mut backlog.production, &mut backlog.tests, &mut backlog.via_ir] {
            for file in files.extract_if(.., |file| self.unanswered.contains_key(&file.key)) {
                compilation.reasons.no_answer(self.unanswered[&file.key].clone());
                if !compilation.fast.contains(&file.id) {
                    compilation.failed.insert(name(file.id));
                }
            }
        }
        let broken: Vec<FileId> = compilation.failed.iter().filter_map(|name| graph.closures.id(name)).collect();
        let is_broken = |id: FileId| broken.iter().any(|file| graph.depends_on(id, *file));
        backlog.production.retain(|file| !is_broken(file.id));
        backlog.tests.retain(|file| !is_broken(file.id));
        for &id in deferred {
            let mut lacking = backlog.production.iter().chain(&backlog.tests);
            let waits = !is_broken(id) && lacking.any(|file| graph.depends_on(id, file.id));
            if waits {
                compilation.later.insert(name(id));
            }
            if waits || is_broken(id) {
                compilation.failed.insert(name(id));
                compilation.compiled.remove(&id);
            }
        }
    }

    /// Cancels the background jobs that are outdated, and starts the next ones while workers are left.
    fn schedule(&mut self, project: &Project, graph: &Arc<Graph>, inlining: &Arc<Inlining>, backlog: &Backlog) {
        self.background.retain(&Vec::from_iter(backlog.urgent().into_iter().map(|file| file.key.as_str())));
        while self.background.count() < most_compilers(project) {
            let next = backlog.next(graph, &self.changed, self.open.as_deref(), &self.background);
            if next.is_empty() || !self.background.run(self.job(project, graph, inlining.clone(), &next)) {
                break;
            }
        }
        self.status = self.background.first_file().map(|name| backlog.describe(name));
    }
}
