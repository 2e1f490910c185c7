//! Hardhat's build output. A [`BuildInfo`] holds solc's input and output, in one file for Hardhat 2 and in two for
//! Hardhat 3. Each contract's own file has a second copy of its code, which must agree. The cache file is written last.

use super::{
    code::Code,
    files::{modified, read, read_untouched},
    origin::{Artifact, Origin},
};
use alloy_primitives::keccak256;
use semver::Version;
use serde::Deserialize;
use serde_json::Value;
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    sync::Arc,
    time::SystemTime,
};

const CACHE_FILES: [&str; 2] = ["solidity-files-cache.json", "compile-cache.json"];
const FORMATS: [&str; 2] = ["hh-sol-build-info-1", "hh3-sol-build-info-1"];

/// One run of solc.
#[derive(Debug)]
pub(super) struct BuildInfo {
    /// The folder of the artifacts.
    folder: PathBuf,
    origin: Arc<Origin>,
    /// Hardhat 3's source name for each of the project's files.
    sources: BTreeMap<String, String>,
    contracts: Contracts,
}

type Contracts = BTreeMap<String, BTreeMap<String, Contract>>;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct InfoFile {
    #[serde(rename = "_format")]
    format: String,
    id: String,
    solc_long_version: Version,
    compiler_type: Option<String>,
    #[serde(default)]
    user_source_name_map: BTreeMap<String, String>,
    input: Input,
    output: Option<Output>,
}

#[derive(Deserialize)]
struct OutputFile {
    id: String,
    output: Output,
}

#[derive(Deserialize)]
struct Input {
    settings: Value,
    sources: BTreeMap<String, Text>,
}

#[derive(Deserialize)]
struct Text {
    content: String,
}

#[derive(Deserialize)]
struct Output {
    sources: BTreeMap<String, Numbered>,
    contracts: Contracts,
}

#[derive(Deserialize)]
struct Numbered {
    id: u32,
}

#[derive(Debug, Deserialize)]
struct Contract {
    evm: Code,
}

#[derive(Deserialize)]
struct ContractFile {
    bytecode: String,
}

impl BuildInfo {
    pub(super) fn all(folders: &[PathBuf]) -> Vec<Self> {
        let caches = folders.iter().flat_map(|folder| CACHE_FILES.map(|name| modified(&folder.join(name))));
        let Some(finished) = caches.flatten().max() else { return Vec::new() };
        let entries = folders.iter().flat_map(|folder| folder.join("build-info").read_dir()).flatten().flatten();
        let mut paths = Vec::from_iter(entries.map(|entry| entry.path()));
        paths.retain(|path| !path.to_string_lossy().ends_with(".output.json"));
        paths.sort();
        paths.iter().filter_map(|path| Self::read(path, finished)).collect()
    }

    fn read(path: &Path, finished: SystemTime) -> Option<Self> {
        let info: InfoFile = read_untouched(path, finished)?;
        if !FORMATS.contains(&&*info.format) || info.compiler_type.is_some_and(|compiler_type| compiler_type != "solc")
        {
            return None;
        }
        let output = info.output.or_else(|| {
            let file: OutputFile = read_untouched(&path.with_extension("output.json"), finished)?;
            (file.id == info.id).then_some(file.output)
        })?;
        let origin = Arc::new(Origin {
            run: info.id,
            solc: info.solc_long_version,
            settings: info.input.settings,
            hashes: info.input.sources.into_iter().map(|(name, it)| (name, keccak256(it.content))).collect(),
            ids: Arc::new(output.sources.into_iter().map(|(name, it)| (name, it.id)).collect()),
        });
        let folder = path.ancestors().nth(2)?.to_owned();
        Some(Self { folder, origin, sources: info.user_source_name_map, contracts: output.contracts })
    }

    /// The artifact for one of our source names.
    pub(super) fn artifact(&self, file: &str) -> Option<Artifact> {
        let file = file.rsplit("node_modules/").next()?;
        let source = self.sources.get(file).map_or(file, String::as_str);
        let contracts = self.contracts.get(source)?.iter().map(|(name, Contract { evm })| {
            let copy: ContractFile = read(&self.folder.join(file).join(format!("{name}.json")))?;
            (copy.bytecode.strip_prefix("0x")? == evm.bytecode.hex()).then(|| (name.clone(), evm.clone()))
        });
        let contracts = contracts.collect::<Option<_>>()?;
        Some(Artifact { origin: self.origin.clone(), source: source.to_owned(), contracts })
    }
}
