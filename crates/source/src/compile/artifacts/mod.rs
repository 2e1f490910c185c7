//! [`Artifacts`] are the build output of forge and Hardhat. They spare solc the code generation, which is most of its
//! time; syntax trees, ABIs, layouts and messages still come from solc.
//!
//! Bytecode is taken only if the compiler, its settings and the text of every import match (`origin.rs`), and if it shows
//! no damage (`code.rs`). Only compiling it again could expose a forgery, so an untrusted workspace has no artifacts.

mod code;
mod files;
mod forge;
mod hardhat;
mod origin;

use super::{closures::FileId, graph::Graph};
use crate::project::Project;
use alloy_primitives::{B256, keccak256};
use parking_lot::Mutex;
use semver::Version;
use serde_json::Value;
use std::{
    collections::{BTreeMap, HashMap},
    path::PathBuf,
    sync::OnceLock,
};

/// The build output of one project, read when a file is first missing from the cache.
#[derive(Debug)]
pub(super) struct Artifacts {
    root: PathBuf,
    folders: Vec<PathBuf>,
    /// The hash of each text of the first build, by the file's digest. A save need not look for later texts.
    hashes: HashMap<String, OnceLock<B256>>,
    tools: OnceLock<(Vec<forge::Index>, Vec<hardhat::BuildInfo>)>,
    /// The results of `has`, by cache key.
    known: Mutex<HashMap<String, bool>>,
}

/// Another tool's code for one file, with our source names.
pub(super) struct Reused {
    /// Identifies the run of solc that produced it.
    pub(super) run: String,
    /// The files by their ids in its source maps.
    pub(super) ids: BTreeMap<u32, FileId>,
    /// solc's `evm` output for each contract.
    pub(super) contracts: BTreeMap<String, Value>,
}

/// A compiler's version and its settings.
type Wanted<'a> = (&'a Version, &'a Value);

/// Whether forge's last build used `dynamic_test_linking`. It then compiles a rewritten text of each test that deploys a
/// contract, and does not keep that text. Such code cannot be mapped to lines, so it is not reused.
pub fn has_rewritten_tests(project: &Project) -> bool {
    forge::Index::all(&project.outputs).iter().any(|index| index.preprocessed)
}

impl Artifacts {
    pub(super) fn new(project: &Project, graph: &Graph) -> Self {
        let plain = graph.files.values().filter(|file| file.annotations.is_empty());
        Self {
            root: project.root.clone(),
            folders: project.outputs.clone(),
            hashes: plain.map(|file| (file.digest.clone(), OnceLock::new())).collect(),
            tools: OnceLock::new(),
            known: Mutex::default(),
        }
    }

    /// Whether [`find`](Self::find) has code for the file with this cache key.
    pub(super) fn has(&self, graph: &Graph, id: FileId, key: &str, wanted: Wanted<'_>) -> bool {
        let mut known = self.known.lock();
        self.is_unedited(graph, id)
            && *known.entry(key.to_owned()).or_insert_with(|| self.find(graph, id, wanted).is_some())
    }

    pub(super) fn find(&self, graph: &Graph, id: FileId, (solc, settings): Wanted<'_>) -> Option<Reused> {
        if !self.is_unedited(graph, id) {
            return None;
        }
        let (forge, hardhat) =
            self.tools.get_or_init(|| (forge::Index::all(&self.folders), hardhat::BuildInfo::all(&self.folders)));
        let name = graph.closures.name(id);
        let of_forge = forge.iter().flat_map(|index| index.artifacts(&self.root, name));
        let hash = |id| {
            let file = graph.file(id);
            *self.hashes[&file.digest].get_or_init(|| keccak256(file.text.as_bytes()))
        };
        of_forge.chain(hardhat.iter().filter_map(|info| info.artifact(name))).find_map(|artifact| {
            let origin = Some(&artifact.origin).filter(|it| it.was_compiled_with(solc, settings))?;
            let files = origin.matching_files(graph, (&artifact.source, id), &hash)?;
            let ids = files.iter().map(|(name, id)| Some((*origin.ids.get(name)?, *id))).collect::<Option<_>>()?;
            let contracts = artifact.contracts.iter().map(|(name, code)| {
                Some((name.clone(), code.is_intact(graph, &ids).then(|| code.to_output(graph, &files))??))
            });
            Some(Reused { run: origin.run.clone(), contracts: contracts.collect::<Option<_>>()?, ids })
        })
    }

    fn is_unedited(&self, graph: &Graph, id: FileId) -> bool {
        graph.closures.of_id(id).ones().all(|id| self.hashes.contains_key(&graph.file(id).digest))
    }
}
