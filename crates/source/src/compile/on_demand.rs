//! [`OnDemand`] compiles the contracts that forge has artifacts for and a build has no code for: those of dependencies,
//! scripts and excluded files. The caller waits for solc. The contracts do not join the build, so their code has no
//! coverage.

use super::{
    build::{Build, Contract, MoreContracts, Severity},
    graph::Graph,
};
use crate::project::Project;
use std::{
    collections::BTreeMap,
    path::PathBuf,
    sync::{Arc, OnceLock},
};

type Texts = BTreeMap<PathBuf, Arc<str>>;
/// Compiles one file, with these texts overriding the files on disk.
type Compile = Box<dyn Fn(&Project, PathBuf, &Texts) -> Build + Send + Sync>;

pub(super) struct OnDemand {
    project: Project,
    trusted: bool,
    /// The texts that the build was made from.
    texts: Texts,
    compile: Compile,
    /// Every file that forge compiles, read at the first request.
    files: OnceLock<Vec<LazyFile>>,
}

struct LazyFile {
    name: String,
    path: PathBuf,
    contracts: Vec<String>,
    /// The file's contracts, or why it does not compile.
    compiled: OnceLock<Result<Vec<Arc<Contract>>, String>>,
}

impl OnDemand {
    pub(super) fn new(project: &Project, trusted: bool, graph: &Graph, compile: Compile) -> Self {
        let mut project = project.clone();
        project.config.exclude = None;
        let texts = graph.files.values().map(|file| (file.path.clone(), file.text.clone())).collect();
        Self { project, trusted, texts, compile, files: OnceLock::new() }
    }

    fn read(&self) -> Vec<LazyFile> {
        let roots = [self.project.files_and_tests(), self.project.script_files()].concat();
        let files = Graph::follow(&self.project, self.trusted, roots, &self.texts).files.into_iter();
        let files = files.map(|(name, file)| {
            let contracts = [&file.header.contracts[..], &file.header.libraries].concat();
            LazyFile { name, path: file.path, contracts, compiled: OnceLock::new() }
        });
        files.collect()
    }

    fn compile(&self, file: &LazyFile) -> Result<Vec<Arc<Contract>>, String> {
        let build = (self.compile)(&self.project, file.path.clone(), &self.texts);
        let Some(source) = build.source_at(&file.path).filter(|_| !build.failed.contains(&file.name)) else {
            let error = build.diagnostics.iter().find(|diagnostic| diagnostic.severity == Severity::Error);
            let why = error.and_then(|error| error.message.lines().next()).unwrap_or("solc gave no output");
            return Err(format!("{} does not compile ({why}); fix its errors", file.name));
        };
        Ok(build.contracts_in(source).filter(|contract| !contract.creation.code.is_empty()).cloned().collect())
    }
}

impl MoreContracts for OnDemand {
    fn contracts(
        &self,
        build: &Build,
        is_wanted: &dyn Fn(&str, &str) -> bool,
    ) -> Result<Vec<(&str, &Arc<Contract>)>, String> {
        let mut found = Vec::new();
        for file in self.files.get_or_init(|| self.read()) {
            let name = file.name.as_str();
            if !file.contracts.iter().any(|contract| is_wanted(name, contract)) {
                continue;
            }
            if build.later.contains(name) {
                return Err(format!("{name} is not compiled yet"));
            }
            if build.failed.contains(name) {
                return Err(format!("{name} does not compile; fix its errors"));
            }
            let contracts = file.compiled.get_or_init(|| self.compile(file)).as_ref().map_err(String::clone)?;
            found.extend(
                contracts.iter().filter(|contract| is_wanted(name, &contract.name)).map(|contract| (name, contract)),
            );
        }
        Ok(found)
    }
}
