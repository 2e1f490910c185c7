//! forge's build output. Its cache file only locates the artifacts: each states its own origin, in solc's metadata. The
//! build info, which forge writes after them, has the source ids.

use super::{
    code::{Code, Object},
    files::{modified, read, read_untouched},
    origin::{Artifact, Origin},
};
use alloy_primitives::B256;
use parking_lot::Mutex;
use semver::Version;
use serde::Deserialize;
use serde_json::{Map, Value};
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    sync::Arc,
    time::SystemTime,
};

/// forge's cache file.
#[derive(Debug, Deserialize)]
pub(super) struct Index {
    paths: Paths,
    files: BTreeMap<String, Entry>,
    /// Whether `dynamic_test_linking` was on.
    #[serde(default)]
    pub(super) preprocessed: bool,
    /// The build infos that were read, by id.
    #[serde(skip)]
    runs: Mutex<BTreeMap<String, Option<ForgeRun>>>,
}

#[derive(Debug, Deserialize)]
struct Paths {
    artifacts: PathBuf,
    build_infos: PathBuf,
}

#[derive(Debug, Deserialize)]
struct Entry {
    /// By contract, solc version and compiler profile.
    artifacts: BTreeMap<String, BTreeMap<String, BTreeMap<String, Location>>>,
}

#[derive(Debug, Deserialize)]
struct Location {
    path: PathBuf,
    build_id: String,
}

#[derive(Debug, Clone)]
struct ForgeRun {
    finished: SystemTime,
    ids: Arc<BTreeMap<String, u32>>,
}

#[derive(Deserialize)]
struct BuildInfo {
    source_id_to_path: BTreeMap<u32, String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ContractFile {
    bytecode: Object,
    deployed_bytecode: Object,
    raw_metadata: String,
    id: u32,
}

#[derive(Deserialize)]
struct Metadata {
    compiler: Release,
    settings: Map<String, Value>,
    sources: BTreeMap<String, Hashed>,
}

#[derive(Deserialize)]
struct Release {
    version: Version,
}

#[derive(Deserialize)]
struct Hashed {
    keccak256: B256,
}

impl Index {
    pub(super) fn all(folders: &[PathBuf]) -> Vec<Self> {
        folders.iter().filter_map(|folder| read(&folder.join("solidity-files-cache.json"))).collect()
    }

    /// The artifact of each run that compiled a source.
    pub(super) fn artifacts(&self, root: &Path, source: &str) -> Vec<Artifact> {
        let mut runs: BTreeMap<&str, Vec<(&str, &Path)>> = BTreeMap::new();
        for (name, versions) in self.files.get(source).into_iter().flat_map(|entry| &entry.artifacts) {
            for Location { path, build_id } in versions.values().flat_map(BTreeMap::values) {
                runs.entry(build_id).or_default().push((name, path));
            }
        }
        runs.into_iter().filter_map(|(run, contracts)| self.artifact(root, source, run, &contracts)).collect()
    }

    fn artifact(&self, root: &Path, source: &str, run: &str, files: &[(&str, &Path)]) -> Option<Artifact> {
        let ForgeRun { finished, ids } = self.run(root, run)?;
        let (mut origins, mut contracts) = (Vec::new(), BTreeMap::new());
        for &(name, path) in files {
            let ContractFile { bytecode, deployed_bytecode, raw_metadata, id } =
                read_untouched(&root.join(&self.paths.artifacts).join(path), finished)?;
            let Metadata { compiler, mut settings, sources } = serde_json::from_str(&raw_metadata).ok()?;
            if settings.remove("compilationTarget")?[source] != name || ids.get(source) != Some(&id) {
                return None;
            }
            origins.push(Origin {
                run: run.to_owned(),
                solc: compiler.version,
                settings: settings.into(),
                hashes: sources.into_iter().map(|(name, it)| (name, it.keccak256)).collect(),
                ids: ids.clone(),
            });
            contracts.insert(name.to_owned(), Code { bytecode, deployed_bytecode });
        }
        let origin = origins.pop().filter(|last| origins.iter().all(|other| other == last))?;
        Some(Artifact { origin: origin.into(), source: source.to_owned(), contracts })
    }

    fn run(&self, root: &Path, id: &str) -> Option<ForgeRun> {
        let load = || {
            let path = root.join(&self.paths.build_infos).join(format!("{id}.json"));
            let (finished, info) = (modified(&path)?, read::<BuildInfo>(&path)?);
            Some(ForgeRun {
                finished,
                ids: Arc::new(info.source_id_to_path.into_iter().map(|(id, it)| (it, id)).collect()),
            })
        };
        self.runs.lock().entry(id.to_owned()).or_insert_with(load).clone()
    }
}
