//! Mutation testing of functions and files, one request at a time on a thread of the lowest priority. A save stops it, and an
//! unfinished request starts again once the build is done. The finished ones run again too: at once if only tests have changed, and
//! otherwise when the search rests. Until then, the results of unedited functions stay.

use super::build::Compiled;
use crate::{
    baseline::{first_error, without_via_ir},
    mutate::{EXECUTIONS, store_path},
    seed::random_seed,
};
use bellwether_fork::panics::contain;
use bellwether_fuzzer::Lines;
use bellwether_mutate::{self as mutate, Mutant, Mutation, Options, Outcome};
use bellwether_source::compile::{Build, Compiler, Source, Timeouts, Toolchain, cache_folder};
use bellwether_syntax::tokens::without_comments;
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

/// A file, or its functions of one name.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Scope {
    pub(crate) file: PathBuf,
    pub(crate) function: Option<String>,
}

impl Scope {
    fn contains(&self, mutant: &Mutant) -> bool {
        let has_name = |name: &String| mutant.scope().rsplit('.').next() == Some(name);
        mutant.source.path == self.file && self.function.as_ref().is_none_or(has_name)
    }
}

/// The answer to one request.
#[derive(Debug)]
pub(crate) struct Mutated {
    pub(crate) scope: Scope,
    /// Whether the user asked for it, and so waits for a message.
    pub(crate) is_asked: bool,
    pub(crate) results: Result<mutate::Results, String>,
    /// Set once the files have changed.
    stopped: Arc<AtomicBool>,
}

impl Mutated {
    pub(crate) fn is_current(&self) -> bool {
        !self.stopped.load(Ordering::SeqCst)
    }
}

/// A running request. Dropping it stops the thread and its compilers.
#[derive(Debug)]
struct Job {
    scope: Scope,
    is_asked: bool,
    stopped: Arc<AtomicBool>,
    toolchain: Toolchain,
}

impl Drop for Job {
    fn drop(&mut self) {
        self.stopped.store(true, Ordering::SeqCst);
        self.toolchain.stop();
    }
}

/// The requests of one project.
#[derive(Debug, Default)]
pub(super) struct MutationQueue {
    asked: VecDeque<Scope>,
    running: Option<Job>,
    /// The scopes that were started since the files last changed.
    started: BTreeSet<Scope>,
    /// The scopes whose results are shown, and the build that they were started on.
    shown: BTreeSet<Scope>,
    build: Option<Arc<Build>>,
    /// Whether production code has changed since the shown scopes were started.
    waits_for_rest: bool,
}

impl MutationQueue {
    /// Queues the user's request, which goes before work that nobody asked for.
    pub(super) fn ask(&mut self, scope: Scope) {
        if let Some(job) = self.running.take_if(|job| !job.is_asked) {
            self.started.remove(&job.scope);
        }
        if !self.asked.contains(&scope) && self.running.as_ref().is_none_or(|job| job.scope != scope) {
            self.asked.push_back(scope);
        }
    }

    /// Stops the running request, since the files have changed.
    pub(super) fn interrupt(&mut self) {
        self.started.clear();
        if let Some(job) = self.running.take().filter(|job| job.is_asked) {
            self.asked.push_front(job.scope.clone());
        }
    }

    /// Ends the running request.
    pub(super) fn finish(&mut self) {
        self.shown.extend(self.running.take().map(|job| job.scope.clone()));
    }

    /// Takes the current build, and drops the results of the code that was edited.
    pub(super) fn rebase(&mut self, build: &Arc<Build>, results: &mut Arc<BTreeMap<String, (Mutant, Outcome)>>) {
        let Some(earlier) = self.build.replace(build.clone()).filter(|_| !results.is_empty()) else { return };
        let current = |path: &Path| build.source_at(path).map(|id| &build.source(id).text);
        let is_edited = |it: &Arc<Source>| !it.is_test && !it.foreign && current(&it.path) != Some(&it.text);
        if !earlier.sources.iter().any(is_edited) {
            return;
        }
        let mut codes = BTreeMap::new();
        Arc::make_mut(results).retain(|_, (mutant, _)| {
            let Source { path, text, .. } = &*mutant.source;
            // A file that does not compile keeps its results.
            let Some(now) = current(path) else { return path.exists() };
            let code = codes.entry(path.clone()).or_insert_with(|| without_comments(now));
            code.contains(&without_comments(mutant.function.map_or(mutant.source_line(), |span| span.text(text))))
        });
        self.shown.retain(|scope| results.values().any(|(mutant, _)| scope.contains(mutant)));
        self.waits_for_rest = true;
    }

    /// Whether the user waits for an answer.
    pub(super) fn is_awaited(&self) -> bool {
        !self.asked.is_empty() || self.running.as_ref().is_some_and(|job| job.is_asked)
    }

    /// Starts the next request, or else the first of the shown and the `edited` scopes that has not run on these files. `done` is called on its thread.
    pub(super) fn advance(
        &mut self,
        edited: impl Iterator<Item = Scope>,
        is_resting: bool,
        (compiled, workspace): (&Arc<Compiled>, &Path),
        done: impl FnOnce(Mutated) + Send + 'static,
    ) {
        if self.running.is_some() {
            return;
        }
        let asked = self.asked.pop_front();
        let is_asked = asked.is_some();
        self.waits_for_rest &= !is_resting;
        let shown = self.shown.iter().filter(|_| !self.waits_for_rest);
        let due = shown.cloned().chain(edited).find(|scope| !self.started.contains(scope));
        let Some(scope) = asked.or(due) else { return };
        self.started.insert(scope.clone());
        let (stopped, toolchain) = (Arc::<AtomicBool>::default(), Toolchain::waiting(Timeouts::default()));
        self.running =
            Some(Job { scope: scope.clone(), is_asked, stopped: stopped.clone(), toolchain: toolchain.clone() });
        let (compiled, workspace) = (compiled.clone(), workspace.to_owned());
        let work = move || {
            let results = contain(|| run(&scope, (&compiled, &workspace), &toolchain, &stopped));
            let results = results.unwrap_or_else(|_| Err("internal error; see the log".to_owned()));
            done(Mutated { scope, is_asked, results, stopped });
        };
        if let Err(error) = std::thread::Builder::new().name("mutate".to_owned()).spawn(work) {
            tracing::error!("cannot start the thread for mutation testing: {error}");
            self.running = None;
        }
    }
}

fn run(
    scope: &Scope,
    (compiled, workspace): (&Compiled, &Path),
    toolchain: &Toolchain,
    stopped: &Arc<AtomicBool>,
) -> Result<mutate::Results, String> {
    let (project, stopped) = (&without_via_ir(&compiled.project), stopped.clone());
    let compiler = || Compiler::sharing(toolchain, &cache_folder(project), &project.root, workspace, compiled.trusted);
    let build = &Arc::new(compiler().build_linked(project));
    if build.failed.contains(&project.relative(&scope.file)) {
        return Err(format!("it does not compile: {}; fix that first", first_error(project, build)));
    }
    let options = Options {
        workers: 1,
        seed: project.config.seed.unwrap_or_else(random_seed),
        is_seed_chosen: project.config.seed.is_some(),
        executions: EXECUTIONS,
        lines: Some(lines(scope, build)),
        store: Some(store_path(project)),
        needs_calls: true,
        background: true,
        ..Options::default()
    };
    let stop = Arc::new(move || stopped.load(Ordering::SeqCst));
    let (progress, found) = (&|_, _, _| (), &|_: &Mutant, _: &Outcome, _| ());
    mutate::run(&Mutation { project, build, compiler: &compiler, options, stop, progress, found })
        .map_err(|error| error.to_string())
}

fn lines(Scope { file, function }: &Scope, build: &Build) -> Vec<Lines> {
    let Some((name, source)) = function.as_ref().zip(build.source_at(file).map(|id| build.source(id))) else {
        return vec![Lines { file: file.clone(), lines: 1..=usize::MAX }];
    };
    let line = |offset| source.lines.line(offset) as usize;
    let functions = mutate::functions(source).filter(|(own, _)| own == name);
    functions.map(|(_, span)| Lines { file: file.clone(), lines: line(span.start)..=line(span.end) }).collect()
}
