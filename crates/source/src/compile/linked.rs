//! One complete build that shares its cache entries with the incremental builds of the editor. Comparisons with a
//! baseline use it on both sides, so that an edit recompiles neither the tests nor the baseline.

use super::{
    build::Build,
    closures::FileId,
    compilation::{Compilation, Incremental, PendingFile},
    compiler::Compiler,
    gas_reads::linked_gas_readers,
    graph::{Graph, read_source},
    header::Header,
    inlining::Inlining,
    link,
    names::Names,
    wrappers::is_wrapper,
};
use crate::project::{FileRole, Project};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
    sync::Arc,
};

impl Compiler {
    /// Like [`build`](Self::build), but links tests to the contracts that they deploy.
    pub fn build_linked(&mut self, project: &Project) -> Build {
        let graph = self.graph(project, &BTreeMap::new());
        self.link_graph(project, &graph)
    }

    /// Like [`build_linked`](Self::build_linked), for some files and their imports. If those name an artifact, as in `deployCode`, all
    /// production files are added.
    pub fn build_part(&mut self, project: &Project, mut files: Vec<PathBuf>) -> Build {
        let own = BTreeSet::from_iter(project.files_and_tests());
        let mut graph = self.overlaid_graph(project, files.clone(), &BTreeMap::new());
        if graph.files.values().any(|file| own.contains(&file.path) && !file.header.artifacts.is_empty()) {
            files.extend(project.files());
            graph = self.overlaid_graph(project, files, &BTreeMap::new());
        }
        for (_, file) in graph.files.iter_mut().filter(|(name, _)| !is_wrapper(name)) {
            file.foreign = !own.contains(&file.path);
        }
        self.link_graph(project, &graph)
    }

    /// The project's own files that define a contract of this name. Nothing is compiled.
    pub fn files_defining(&self, project: &Project, contract: &str) -> Vec<PathBuf> {
        let bounds = (!self.trusted).then(|| project.own_folders());
        let mut files = project.files_and_tests();
        files.retain(|file| {
            let Ok(text) = read_source(file, bounds.as_deref()) else { return false };
            text.contains(contract)
                && Header::read(&text).is_ok_and(|header| header.contracts.iter().any(|name| name == contract))
        });
        files
    }

    /// Like [`build_overlaid`](Self::build_overlaid), but links tests to the contracts that they deploy.
    pub fn build_baseline(
        &mut self,
        project: &Project,
        files: Vec<PathBuf>,
        texts: &BTreeMap<PathBuf, Arc<str>>,
    ) -> Build {
        let graph = self.overlaid_graph(project, files, texts);
        self.link_graph(project, &graph)
    }

    fn link_graph(&mut self, project: &Project, graph: &Graph) -> Build {
        let names = Vec::from_iter(graph.files.iter().map(|(name, file)| Arc::new(Names::of(name, file))));
        let mut unlinkable = BTreeSet::new();
        loop {
            let (mut compilation, units) = self.begin(project, graph);
            let (inlining, tests) =
                link_tests(graph, names.clone(), &units, &|test| !unlinkable.contains(graph.closures.name(test)));
            let incremental =
                Incremental { inlining: &inlining, is_cancelled: &|| false, only_cached: false, is_last: true };
            self.compile(&mut compilation, units, Some(incremental));
            let (build, mut failed) = self.finish_linked(compilation);
            // No later build could confirm the gas that a linked test measures.
            let gas_readers = linked_gas_readers(&build, graph, &inlining, &tests);
            failed.extend(gas_readers.into_iter().map(|test| build.source(test).name.clone()));
            if failed.iter().all(|file| unlinkable.contains(file)) {
                return build;
            }
            unlinkable.extend(failed);
        }
    }

    /// The build, and the tests in it that could not be linked.
    pub(super) fn finish_linked(&mut self, compilation: Compilation<'_>) -> (Build, Vec<String>) {
        let graph = compilation.graph;
        let files = Vec::from_iter(compilation.compiled.iter().map(|(id, output)| (*id, output.file.clone())));
        let mut build = self.finish(compilation);
        let embeddings = files.iter().map(|(id, file)| (graph.closures.name(*id), &file.embeddings[..]));
        let unlinkable = link::link(&mut build, embeddings);
        (build, unlinkable)
    }
}

/// The inputs of each file, and the [`tests`]. Those that `may_link` accepts are linked.
pub(super) fn link_tests(
    graph: &Graph,
    names: Vec<Arc<Names>>,
    units: &[PendingFile],
    may_link: &dyn Fn(FileId) -> bool,
) -> (Arc<Inlining>, BTreeSet<FileId>) {
    let mut inlining = Inlining::of(graph, names);
    let tests = tests(graph, &inlining, units);
    let versions = BTreeMap::from_iter(units.iter().map(|unit| (unit.id, (unit.candidates.front(), unit.profile))));
    for test in &tests {
        if may_link(*test) {
            inlining.link(graph, *test, |file| versions.get(&file) == versions.get(test));
        }
    }
    (Arc::new(inlining), tests)
}

/// The files that a save does not wait for: tests, their handlers, scripts and optional files. Plain mocks are not among them,
/// since worlds deploy them.
fn tests(graph: &Graph, inlining: &Inlining, units: &[PendingFile]) -> BTreeSet<FileId> {
    let is_test = |id: &FileId| {
        graph.file(*id).role == FileRole::Test && inlining.has_tests(*id)
            || graph.file(*id).role == FileRole::Script
            || graph.optional.contains(graph.closures.name(*id))
    };
    let (tests, others): (Vec<_>, Vec<_>) = units.iter().map(|unit| unit.id).partition(is_test);
    let needed = graph.closures.union(others);
    tests.into_iter().filter(|id| !needed.contains(*id)).collect()
}
