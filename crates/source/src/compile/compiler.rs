//! A [`Compiler`] makes the builds of one project: it tries compilers and settings for each file until one accepts it.

use super::{
    artifacts::Artifacts,
    assemble::{Assembler, CompiledProject},
    batch::{Batch, BatchOutcome, Failures},
    build::{Build, Diagnostic},
    cache::{self, Cache, PACKAGES, cache_folder, project_folder},
    closures::FileId,
    code_generation::CodeGeneration,
    compilation::{Compilation, Incremental, PendingFile, Unavailable, Uncached, and_others, units},
    graph::Graph,
    imports::source_name,
    known_files::KnownFiles,
    left_out::Reasons,
    message::Message,
    on_demand::OnDemand,
    progress::{Listener, StageReporter},
    side_by_side::{most_compilers, run_all},
    solc::{Solc, Timeouts},
    toolchain::{CompilerLookup, ProjectToolchain, Toolchain},
    wrapped_files::Wrapped,
    wrappers::{is_wrapper, wrapped_file},
};
use crate::project::{ProfileId, Project, SolcChoice, release_of};
use semver::VersionReq;
use std::{
    collections::{BTreeMap, BTreeSet},
    ops::ControlFlow,
    path::{Path, PathBuf},
    sync::Arc,
};

/// Hashes a build's compiler inputs and test settings.
fn build_id(project: &Project, trusted: bool, keys: &BTreeSet<String>) -> String {
    let configured =
        format!("{:?} {:?} {}", project.test_config, project.properties, project.tool_fingerprint(trusted));
    cache::hash(keys.iter().chain([&configured]).map(String::as_str))
}

/// The files that are tried with one compiler and its settings.
struct Group {
    solc: Arc<Solc>,
    profile: ProfileId,
    how: CodeGeneration,
    units: Vec<PendingFile>,
}

/// Compiles one project repeatedly, and reuses what did not change.
#[derive(Debug)]
pub struct Compiler {
    pub(super) toolchain: ProjectToolchain,
    pub(super) trusted: bool,
    pub(super) cache: Cache,
    /// The folder that all projects share.
    cache_folder: PathBuf,
    /// The folder that `trusted` applies to.
    workspace: PathBuf,
    pub(super) failures: Failures,
    /// The build output of forge or Hardhat, if the workspace is trusted.
    pub(super) artifacts: Option<Arc<Artifacts>>,
    /// The sources as they were last read.
    sources: Arc<Graph>,
    assembler: Assembler,
    stages: StageReporter,
    /// The files of the last build that left out no tests.
    last: KnownFiles,
    /// The one file that is compiled with its imports, in place of the whole project.
    only: Option<PathBuf>,
    /// The files that are compared with a baseline.
    edited: BTreeSet<PathBuf>,
    /// The last mode that is tried after "stack too deep".
    last_resort: CodeGeneration,
}

impl Compiler {
    /// A compiler for the project at `root` with a toolchain of its own. It stores its files below `cache` and waits for
    /// compilers that have to be fetched. Unless the workspace is `trusted`, nothing in it is executed.
    pub fn new(cache: &Path, root: &Path, trusted: bool) -> Self {
        Self::sharing(&Toolchain::waiting(Timeouts::default()), cache, root, root, trusted)
    }

    /// A compiler for a project that is its own workspace, with the cache that its settings name.
    pub fn of_project(toolchain: &Toolchain, project: &Project, trusted: bool) -> Self {
        Self::sharing(toolchain, &cache_folder(project), project.original_root(), project.original_root(), trusted)
    }

    /// A compiler for one of several projects that share a toolchain. `trusted` applies to `workspace`, which is the
    /// root or one of its ancestors.
    pub fn sharing(toolchain: &Toolchain, cache: &Path, root: &Path, workspace: &Path, trusted: bool) -> Self {
        let folders = BTreeSet::from([root.to_owned(), workspace.to_owned()]);
        Self {
            toolchain: toolchain.of_project(cache.join(PACKAGES), folders, trusted),
            trusted,
            cache: Cache::new(&project_folder(cache, root)),
            cache_folder: cache.to_owned(),
            workspace: workspace.to_owned(),
            failures: Failures::default(),
            artifacts: None,
            sources: Arc::default(),
            assembler: Assembler::default(),
            stages: StageReporter::default(),
            last: KnownFiles::default(),
            only: None,
            edited: BTreeSet::new(),
            last_resort: CodeGeneration::ViaIr,
        }
    }

    /// Reports the stages of each build to `listener`.
    #[must_use]
    pub fn with_listener(mut self, listener: Listener) -> Self {
        self.stages = StageReporter::to(listener);
        self.toolchain.stages = self.stages.clone();
        self
    }

    /// Compiles only this file and its imports. Tests and `[world]` settings can name any contract, so they add all
    /// production files.
    #[must_use]
    pub fn only(self, file: Option<PathBuf>) -> Self {
        Self { only: file, ..self }
    }

    /// Prepares a comparison of these files with a baseline: they get wrappers, and [`only`](Self::only) includes their callers.
    #[must_use]
    pub fn comparing(self, edited: BTreeSet<PathBuf>) -> Self {
        Self { edited, ..self }
    }

    /// After "stack too deep", tries only the settings that `build` needed. Via-IR can take minutes.
    #[must_use]
    pub fn falling_back_like(self, build: &Build) -> Self {
        Self { last_resort: build.fallback, ..self }
    }

    /// Makes "stack too deep" an error, as it is in the project's own build.
    #[must_use]
    pub fn without_fallback(self) -> Self {
        Self { last_resort: CodeGeneration::Configured, ..self }
    }

    /// Compiles what changed. An error becomes a diagnostic of the build, and the rest is still compiled.
    pub fn build(&mut self, project: &Project) -> Build {
        let graph = self.graph(project, &BTreeMap::new());
        self.build_graph(project, &graph, BTreeSet::new())
    }

    /// Like [`build`](Self::build), but defers the affected tests, so that an edited contract does not wait for them.
    /// Nothing is deferred if only tests changed since the last full build. [`Build::later`] lists the deferred tests,
    /// which keep their last good code until the next full build.
    pub fn build_before_tests(&mut self, project: &Project) -> Build {
        let graph = self.graph(project, &BTreeMap::new());
        let later = self.last.outdated_tests(project, &graph);
        self.build_graph(project, &graph, later)
    }

    /// Compiles these project files from `texts`, such as those of a commit. Other imports are read from disk.
    pub fn build_texts(&mut self, project: &Project, texts: &BTreeMap<PathBuf, Arc<str>>) -> Build {
        self.build_overlaid(project, texts.keys().cloned().collect(), texts)
    }

    /// Compiles these files and their imports, with `texts` overriding the files on disk. A wrapper is generated from
    /// the file that it wraps.
    pub fn build_overlaid(
        &mut self,
        project: &Project,
        files: Vec<PathBuf>,
        texts: &BTreeMap<PathBuf, Arc<str>>,
    ) -> Build {
        let graph = self.overlaid_graph(project, files, texts);
        self.build_graph(project, &graph, BTreeSet::new())
    }

    pub(super) fn overlaid_graph(
        &self,
        project: &Project,
        files: Vec<PathBuf>,
        texts: &BTreeMap<PathBuf, Arc<str>>,
    ) -> Graph {
        let names = Vec::from_iter(files.iter().map(|path| source_name(&project.root, path)));
        let written = |(path, name): (PathBuf, &String)| {
            if is_wrapper(name) { project.root.join(wrapped_file(name)) } else { path }
        };
        let files = files.into_iter().zip(&names).map(written).collect();
        let wrapped =
            names.iter().filter(|name| is_wrapper(name)).map(|name| (wrapped_file(name).to_owned(), Wrapped::All));
        Graph::follow(project, self.trusted, files, texts).wrap(project, &wrapped.collect(), &self.sources)
    }

    /// Reads the sources, with `unsaved` texts overriding the files on disk.
    pub(super) fn graph(&mut self, project: &Project, unsaved: &BTreeMap<PathBuf, Arc<str>>) -> Arc<Graph> {
        let graph = match self.only.as_ref().filter(|_| unsaved.is_empty()) {
            Some(file) => Graph::of_file(project, self.trusted, file, self.edited.contains(file)),
            None => Graph::of_project(project, self.trusted, unsaved, &self.sources),
        };
        self.sources = Arc::new(graph.with_wrappers(project, &self.edited, &self.sources));
        self.sources.clone()
    }

    fn build_graph(&mut self, project: &Project, graph: &Graph, later: BTreeSet<String>) -> Build {
        let (mut compilation, mut units) = self.begin(project, graph);
        units.retain(|unit| !later.contains(graph.closures.name(unit.id)));
        if later.is_empty() {
            self.last = KnownFiles::of(graph);
        }
        compilation.failed.extend(later.iter().cloned());
        compilation.later = later;
        self.compile(&mut compilation, units, None);
        self.finish(compilation)
    }

    /// Begins a build. Returns the project's own files that can be compiled.
    pub(super) fn begin<'a>(&mut self, project: &'a Project, graph: &'a Graph) -> (Compilation<'a>, Vec<PendingFile>) {
        self.toolchain.begin(project.offline);
        if self.trusted {
            self.artifacts.get_or_insert_with(|| Arc::new(Artifacts::new(project, graph)));
        }
        let own =
            graph.files.iter().filter(|(name, file)| !file.foreign || is_wrapper(name)).map(|(name, _)| name.as_str());
        let (whole, broken): (Vec<_>, Vec<_>) = own.partition(|name| graph.is_whole(name));
        let mut compilation = Compilation {
            project,
            graph,
            reasons: Reasons::new(project, graph),
            // Files that could not be read keep their last good code, too.
            failed: graph.broken.keys().cloned().chain(broken.into_iter().map(str::to_owned)).collect(),
            later: BTreeSet::new(),
            uncached: Vec::new(),
            fast: BTreeSet::new(),
            too_deep: BTreeSet::new(),
            compiled: BTreeMap::new(),
            notes: BTreeMap::new(),
            fallback: CodeGeneration::Configured,
            pending: BTreeMap::new(),
        };
        let units =
            units(project, graph, [whole, graph.deployed_dependencies()].concat(), &|| self.toolchain.published());
        units.iter().for_each(|unit| compilation.record_ignored_settings(unit));
        (compilation, units)
    }

    pub(super) fn compile(
        &mut self,
        compilation: &mut Compilation<'_>,
        mut units: Vec<PendingFile>,
        incremental: Option<Incremental<'_>>,
    ) {
        while !units.is_empty() {
            units = self.round(units, compilation, incremental);
        }
    }

    pub(super) fn finish(&mut self, compilation: Compilation<'_>) -> Build {
        let Compilation {
            project, graph, reasons, mut failed, mut later, compiled, notes, fallback, mut pending, ..
        } = compilation;
        pending.values_mut().chain([&mut failed, &mut later]).for_each(|files| files.retain(|name| !is_wrapper(name)));
        failed.retain(|name| !graph.optional.contains(name) || later.contains(name));
        self.failures.retain_used();
        let used = self.cache.take_used();
        self.cache.retain(&used);
        let mut diagnostics = reasons.diagnostics();
        let on_disk = compiled.iter().filter(|(id, _)| {
            let name = graph.closures.name(**id);
            !is_wrapper(name) && !graph.optional.contains(name)
        });
        for (id, output) in on_disk {
            // The cache entry may be from a snapshot in another folder.
            let warnings = output.file.warnings.iter().cloned();
            diagnostics.extend(warnings.map(|warning| Diagnostic { file: graph.file(*id).path.clone(), ..warning }));
        }
        let note = |(what, files): (&String, &BTreeSet<FileId>)| {
            let first = files.first().map_or("", |id| graph.closures.name(*id));
            format!("{}: {what}", and_others(first, files.len()))
        };
        let keys = compiled.values().map(|output| output.key.clone()).chain(later.iter().cloned()).collect();

        let parts = CompiledProject {
            id: build_id(project, self.trusted, &keys),
            diagnostics,
            failed,
            left_out: reasons.lines(),
            notes: notes.iter().map(note).chain(reasons.wrapper_notes()).collect(),
            pending,
            later,
            compiled,
        };
        let (build, annotations) = self.assembler.assemble(project, graph, parts);
        let tools = project.with_forks(project.tool_settings(self.trusted), self.trusted, &self.cache_folder);
        Build {
            tools: tools.into(),
            annotations: annotations.into(),

            on_demand: Some(Box::new(self.on_demand(project, graph))),
            slow_compilers: self.toolchain.slow_compilers(),
            fallback,
            ..build
        }
    }

    /// Compiles on demand with a compiler of its own, so that a build keeps no process alive.
    fn on_demand(&self, project: &Project, graph: &Graph) -> OnDemand {
        let (cache, workspace, trusted) = (self.cache_folder.clone(), self.workspace.clone(), self.trusted);
        let compile = move |project: &Project, file: PathBuf, texts: &BTreeMap<PathBuf, Arc<str>>| {
            let toolchain = Toolchain::waiting(Timeouts::default());
            Self::sharing(&toolchain, &cache, project.original_root(), &workspace, trusted).build_overlaid(
                project,
                vec![file],
                texts,
            )
        };
        OnDemand::new(project, trusted, graph, Box::new(compile))
    }

    /// Groups the files by the next compiler to try, omitting files without a compiler.
    pub(super) fn by_compiler(
        &self,
        compilation: &mut Compilation<'_>,
        units: &[PendingFile],
    ) -> Vec<(Arc<Solc>, ProfileId, Vec<FileId>)> {
        self.toolchain.fetch_all(units.iter().filter_map(|unit| unit.candidates.front()));
        let mut groups = BTreeMap::new();
        for unit in units {
            if let Ok(solc) = self.next_compiler(compilation.project, &mut unit.clone(), compilation) {
                groups
                    .entry((solc.version().clone(), unit.profile))
                    .or_insert((solc, unit.profile, Vec::new()))
                    .2
                    .push(unit.id);
            }
        }
        groups.into_values().collect()
    }

    /// Compiles each file with the next compiler to try. Returns the files that have to be tried with another one.
    fn round(
        &mut self,
        units: Vec<PendingFile>,
        compilation: &mut Compilation<'_>,
        incremental: Option<Incremental<'_>>,
    ) -> Vec<PendingFile> {
        let (project, graph) = (compilation.project, compilation.graph);
        self.toolchain.fetch_all(units.iter().filter_map(|unit| unit.candidates.front()));
        let mut batches: BTreeMap<_, (Arc<Solc>, Vec<PendingFile>)> = BTreeMap::new();
        for mut unit in units {
            match self.next_compiler(project, &mut unit, compilation) {
                Ok(solc) => {
                    let key = (solc.version().clone(), unit.profile, unit.how);
                    batches.entry(key).or_insert_with(|| (solc, Vec::new())).1.push(unit);
                }
                Err(why) => {
                    let name = graph.closures.name(unit.id).to_owned();
                    match (unit.first, why) {
                        (_, Unavailable::Pending(version)) => {
                            compilation.pending.entry(version).or_default().insert(name.clone());
                        }
                        (Some(errors), _) => compilation.reasons.does_not_compile(unit.id, errors.errors),
                        (None, Unavailable::Missing(error)) => {
                            self.toolchain.record_failure();
                            compilation.reasons.no_compiler(unit.id, self.toolchain.explain(&error));
                        }
                    }
                    compilation.failed.insert(name);
                }
            }
        }
        let groups = batches.into_iter().map(|((_, profile, how), (solc, units))| Group { solc, profile, how, units });
        let groups = Vec::from_iter(groups);
        let outcomes = self.run_batches(&groups, project, graph, incremental);
        let mut again = Vec::new();
        for (Group { solc, profile, how, units }, mut outcome) in groups.into_iter().zip(outcomes) {
            if how == CodeGeneration::Fast {
                let too_deep =
                    outcome.failed.iter().filter(|(_, errors)| errors.iter().any(Message::is_stack_too_deep));
                compilation.too_deep.extend(too_deep.map(|(id, _)| graph.closures.name(*id).to_owned()));
            }
            for unit in units {
                match outcome.failed.remove(&unit.id) {
                    Some(errors) => match unit.after(project, solc.version(), errors, self.last_resort) {
                        ControlFlow::Continue(unit) => again.push(unit),
                        ControlFlow::Break((id, errors)) => {
                            compilation.failed.insert(graph.closures.name(id).to_owned());
                            compilation.reasons.does_not_compile(id, errors);
                        }
                    },
                    None if outcome.has_code(unit.id) => compilation.record_fallback(&unit, solc.version()),
                    None if outcome.uncached.contains_key(&unit.id) => {}
                    None => drop(compilation.failed.insert(graph.closures.name(unit.id).to_owned())),
                }
            }
            compilation.add(outcome.compiled);
            compilation.uncached.extend(Uncached::all(project, &solc, profile, how, outcome.uncached));
            if let Some(error) = outcome.unanswered {
                self.toolchain.forget(&solc);
                self.toolchain.record_failure();
                compilation.reasons.no_answer(self.toolchain.explain(&error));
            }
        }
        again
    }

    /// Runs a batch for each group. Batches are independent, so they run side by side.
    fn run_batches(
        &mut self,
        groups: &[Group],
        project: &Project,
        graph: &Graph,
        incremental: Option<Incremental<'_>>,
    ) -> Vec<BatchOutcome> {
        let Self { cache, failures, stages, artifacts, .. } = self;
        let (stages, artifacts) = (&*stages, artifacts.as_deref());
        let inlining = incremental.map(|incremental| incremental.inlining);
        let only_cached = incremental.is_some_and(|incremental| incremental.only_cached);
        let is_last = incremental.is_some_and(|incremental| incremental.is_last);
        let run = |group: &Group, cache: &mut Cache, failures: &mut Failures, is_cancelled: &dyn Fn() -> bool| {
            let files = group.units.iter().map(|unit| unit.id).collect();
            let batch = Batch::new(project, graph, &group.solc, group.profile, group.how, cache, failures);
            let batch = batch.with_progress(stages).reusing(artifacts);
            match inlining {
                Some(inlining) if only_cached => batch.incremental(inlining, is_cancelled).look_up(files),
                Some(inlining) => batch.incremental(inlining, is_cancelled).accepting_exact(is_last).run(files),
                None => batch.run(files),
            }
        };
        let is_cancelled = || incremental.is_some_and(|incremental| (incremental.is_cancelled)());
        let threads = most_compilers(project).min(groups.len());
        if only_cached || threads <= 1 {
            return groups.iter().map(|group| run(group, cache, failures, &is_cancelled)).collect();
        }
        let jobs = groups.iter().map(|group| (group, cache.clone(), failures.clone())).collect();
        let finished = run_all(jobs, threads, &is_cancelled, |(group, mut cache, mut failures), is_cancelled| {
            (run(group, &mut cache, &mut failures, is_cancelled), cache, failures)
        });
        let mut outcomes = Vec::new();
        for (outcome, new_cache, new_failures) in finished {
            cache.merge(new_cache);
            failures.merge(new_failures);
            outcomes.push(outcome);
        }
        outcomes
    }

    /// The next compiler to try for a file. If the preferred release is unavailable, a compatible installed one is
    /// used.
    fn next_compiler(
        &self,
        project: &Project,
        unit: &mut PendingFile,
        compilation: &mut Compilation<'_>,
    ) -> Result<Arc<Solc>, Unavailable> {
        let find = |choice: Option<&SolcChoice>, requirements: &[VersionReq]| match self
            .toolchain
            .find(choice, requirements)
        {
            CompilerLookup::Found(solc) => Ok(solc),
            CompilerLookup::Pending(version) => Err(Unavailable::Pending(version)),
            CompilerLookup::Missing(error) => Err(Unavailable::Missing(error)),
        };
        let choice = project.compiler.solc.as_ref();
        let mut refused = None;
        while let Some(version) = unit.candidates.front().cloned() {
            let exactly = SolcChoice::Version(version.clone());
            let error = match find(Some(&exactly), &[]) {
                Err(Unavailable::Missing(error)) => error,
                found => return found,
            };
            let mut requirements = unit.requirements.clone();
            requirements.extend(VersionReq::parse(&format!("~{}.{}", version.major, version.minor)));
            if let Ok(solc) = find(choice, &requirements) {
                let what =
                    format!("solc {version} is not available here, so solc {} is used", release_of(solc.version()));
                compilation.notes.entry(what).or_default().insert(unit.id);
                return Ok(solc);
            }
            refused.get_or_insert(error);
            unit.candidates.pop_front();
        }
        match refused {
            Some(error) => Err(Unavailable::Missing(error)),
            None => find(choice, &unit.requirements),
        }
    }
}
