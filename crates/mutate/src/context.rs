//! A [`Mutation`] is the request for a run. Its [`Context`] gives the stages their compilers and threads.

use super::{mutant::Mutant, outcome::Outcome, schema::Texts};
use bellwether_fork::{
    budget::{Budget, Stop},
    panics::{Activity, InternalError},
};
use bellwether_fuzzer::Lines;
use bellwether_source::{
    compile::{Build, Compiler, SourceId, wrapped_file},
    project::{Project, SolcChoice},
};
use parking_lot::Mutex;
use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};

/// The cheatcodes by which a test uses a contract that it does not import.
const ARTIFACT_CHEATCODES: [&str; 3] = ["getCode", "getDeployedCode", "deployCode"];

/// What to mutate, and how hard to try.
#[derive(Debug, Clone, Default)]
pub struct Options {
    pub workers: usize,
    pub seed: u64,
    /// Whether stored results count only if they have the same seed.
    pub is_seed_chosen: bool,
    /// The transactions for the search of each survivor; 0 skips the search.
    pub executions: u64,
    /// The lines to mutate; `None` for all production code.
    pub lines: Option<Vec<Lines>>,
    /// The ids of the mutants to run; empty for all.
    pub ids: Vec<String>,
    /// The file that keeps results between runs.
    pub store: Option<PathBuf>,
    /// Whether stored gaps are searched again, so that [`write_tests`](super::write_tests) has their calls.
    pub needs_calls: bool,
    /// Whether a written test joins the project's own test contract, if that sets up its world.
    pub in_place: bool,
    /// Whether the calling thread and all others get the lowest priority, for good.
    pub background: bool,
}

/// A part of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stage {
    Compile,
    Control,
    Sample,
    Test,
    Alone,
    Explore,
    Search,
}

impl Stage {
    pub fn description(self) -> &'static str {
        match self {
            Self::Compile => "compiling the mutants",
            Self::Control => "running the tests without a mutant",
            Self::Sample => "testing mutants on the first inputs",
            Self::Test => "testing survivors on all inputs",
            Self::Alone => "testing the mutants that are compiled alone",
            Self::Explore => "fuzzing the original code",
            Self::Search => "searching survivors",
        }
    }
}

/// The request for a run.
pub struct Mutation<'a> {
    pub project: &'a Project,
    /// The project's linked build.
    pub build: &'a Arc<Build>,
    pub compiler: &'a (dyn Fn() -> Compiler + Sync),
    pub options: Options,
    pub stop: Stop,
    /// Receives a stage, its finished items and their total.
    pub progress: &'a (dyn Fn(Stage, usize, usize) + Sync),
    /// Receives each survivor as soon as calls are known that tell it from the original. The flag says that a fuzz or
    /// invariant test of its function has inputs left, which may still kill it.
    pub found: &'a (dyn Fn(&Mutant, &Outcome, bool) + Sync),
}

pub(super) struct Context<'a> {
    pub(super) request: &'a Mutation<'a>,
    /// The project with its compiler pinned, so that an invalid mutant is not tried with other releases.
    project: Project,
    idle: Mutex<Vec<Compiler>>,
    /// The first panic in the work on each contract or file, by its name.
    pub(super) panics: Mutex<BTreeMap<String, InternalError>>,
}

impl<'a> Context<'a> {
    pub(super) fn new(request: &'a Mutation<'a>) -> Self {
        let mut project = request.project.clone();
        let compiled = request.build.contracts.iter().filter(|contract| !contract.creation.code.is_empty());
        let mut versions = BTreeSet::from_iter(compiled.map(|it| it.solc.clone()));
        if let Some(mut version) = versions.pop_first().filter(|_| versions.is_empty())
            && !matches!(project.compiler.solc, Some(SolcChoice::Path(_) | SolcChoice::Version(_)))
        {
            version.build = Default::default();
            project.compiler.solc = Some(SolcChoice::Version(version));
        }
        Self { request, project, idle: Mutex::default(), panics: Mutex::default() }
    }

    pub(super) fn is_stopped(&self) -> bool {
        (self.request.stop)()
    }

    pub(super) fn record_panic(&self, subject: &str, error: InternalError) {
        self.panics.lock().entry(subject.to_owned()).or_insert(error);
    }

    /// Compiles files and their imports, with some texts replaced. `None` if the run was stopped meanwhile, which may have killed solc.
    pub(super) fn compile(&self, files: impl IntoIterator<Item = PathBuf>, texts: &Texts) -> Option<Arc<Build>> {
        let idle = self.idle.lock().pop();
        let mut compiler = idle.unwrap_or_else(|| (self.request.compiler)().falling_back_like(self.request.build));
        let files = Vec::from_iter(files.into_iter().chain(texts.keys().cloned()).collect::<BTreeSet<_>>());
        let build = (!self.is_stopped()).then(|| compiler.build_baseline(&self.project, files, texts));
        self.idle.lock().push(compiler);
        build.filter(|it| it.failed.is_empty() || !self.is_stopped()).map(Arc::new)
    }

    /// Does `work` on each item, in order and on all workers, each of which has its own state. Returns the results by the items'
    /// indices, without those that a stop cut short. A panic costs one item, and is recorded under the name of its `subject`.
    pub(super) fn each<T: Sync, S: Default, R: Send>(
        &self,
        stage: Stage,
        items: &[T],
        subject: impl Fn(&T) -> String + Sync,
        work: impl Fn(&mut S, &T) -> R + Sync,
    ) -> Vec<(usize, R)> {
        let Mutation { options, stop, progress, .. } = self.request;
        let (next, results) = (AtomicUsize::new(0), Mutex::new(Vec::new()));
        let worker = || {
            let mut state = S::default();
            let _ = Budget::until(stop.clone()).run(|| {
                while let Some((at, item)) =
                    Some(next.fetch_add(1, Ordering::Relaxed)).and_then(|at| Some((at, items.get(at)?)))
                    && !stop()
                {
                    let subject = subject(item);
                    match Activity::Mutating.run(&subject, || work(&mut state, item)) {
                        Ok(result) => {
                            let mut results = results.lock();
                            results.push((at, result));
                            progress(stage, results.len(), items.len());
                        }
                        Err(error) => {
                            self.record_panic(&subject, error);
                            state = S::default();
                        }
                    }
                }
            });
        };
        progress(stage, 0, items.len());
        std::thread::scope(|scope| {
            for _ in 1..options.workers.min(items.len()) {
                // The other workers take the items of a thread that cannot start.
                let _ = std::thread::Builder::new().name("mutate".to_owned()).spawn_scoped(scope, worker);
            }
            worker();
        });
        let mut results = results.into_inner();
        results.sort_by_key(|(at, _)| *at);
        results
    }
}

/// The sources that the contracts of a file may run: its imports, and all production code if it may ask for artifacts.
pub(super) fn visible_sources(project: &Project, build: &Build, file: SourceId) -> BTreeSet<SourceId> {
    let (mut found, mut open, mut has_all) = (BTreeSet::new(), vec![file], false);
    while let Some(id) = open.pop() {
        let source = build.source(id);
        if !found.insert(id) {
            continue;
        }
        open.extend(&source.imports);
        // forge-std only defines these helpers.
        let is_library = source.name.contains("forge-std/") || source.name.contains("ds-test/");
        let has_world = id == file && !source.is_test && !project.config.world.is_empty();
        if !has_all && (has_world || !is_library && ARTIFACT_CHEATCODES.iter().any(|it| source.text.contains(it))) {
            has_all = true;
            let all = (0..).map(SourceId).zip(&build.sources);
            let own = all
                .filter(|(_, it)| !it.foreign && wrapped_file(&it.name) == it.name && !build.failed.contains(&it.name));
            open.extend(own.map(|(id, _)| id));
        }
    }
    found
}
