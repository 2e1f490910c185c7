//! Recognises deployed code by Hardhat's artifacts. Bellwether's own build cannot serve: its bytecode may differ.

use alloy_json_abi::{Function, Param};
use alloy_primitives::{Address, Bytes, hex, keccak256};
use bellwether_source::project::{Project, read_text};
use bellwether_world::recording::Code;
use serde::Deserialize;
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};

/// The proxies that OpenZeppelin's upgrades plugin deploys without compiling them.
const PLUGIN_ARTIFACTS: &str = "node_modules/@openzeppelin/upgrades-core/artifacts";

/// The compiled contracts of a project.
#[derive(Debug, Default)]
pub(super) struct Artifacts {
    /// The project's own come first.
    all: Vec<Artifact>,
    signatures: BTreeMap<[u8; 4], String>,
}

/// Creation code, taken apart.
#[derive(Debug)]
pub(super) struct Creation {
    pub(super) key: String,
    pub(super) code: Code,
    pub(super) arguments: Bytes,
    pub(super) libraries: BTreeMap<String, Address>,
}

#[derive(Debug)]
struct Artifact {
    source: String,
    name: String,
    constructor: String,
    is_own: bool,
    creation: Vec<u8>,
    /// The offsets of library addresses in `creation`, with the library's `source:Name`.
    links: BTreeMap<usize, String>,
    runtime: Option<Vec<u8>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ArtifactFile {
    source_name: String,
    contract_name: String,
    /// Parsed item by item: a library's functions have types that are not ABI types.
    abi: Vec<Value>,
    bytecode: String,
    deployed_bytecode: String,
    link_references: BTreeMap<String, BTreeMap<String, Vec<Link>>>,
}

#[derive(Deserialize)]
struct Link {
    start: usize,
}

impl Artifacts {
    pub(super) fn of(project: &Project) -> Self {
        let own = BTreeSet::from_iter(project.files_and_tests());
        let mut artifacts = Self::default();
        for path in artifact_files(&project.root) {
            let file = read_text(&path).ok().and_then(|text| serde_json::from_str::<ArtifactFile>(&text).ok());
            let Some(file) = file else { continue };
            let functions = file.abi.iter().filter(|item| item["type"] == "function");
            let functions = functions.filter_map(|item| Function::deserialize(item).ok());
            artifacts.signatures.extend(functions.map(|function| (function.selector().0, function.signature())));
            let is_own = own.contains(&project.root.join(&file.source_name))
                && !path.starts_with(project.root.join(PLUGIN_ARTIFACTS));
            artifacts.all.extend(Artifact::new(file, is_own));
        }
        artifacts.all.sort_by_key(|artifact| !artifact.is_own);
        artifacts
    }

    /// The signature of the function that calldata selects.
    pub(super) fn signature(&self, data: &[u8]) -> Option<String> {
        self.signatures.get(data.first_chunk::<4>()?).cloned()
    }

    /// The creation of the contract with whose code `data` starts.
    pub(super) fn creation(&self, data: &[u8]) -> Option<Creation> {
        let artifact = self.all.iter().find(|artifact| artifact.starts(data))?;
        let (linked, arguments) = data.split_at(artifact.creation.len());
        let libraries =
            artifact.links.iter().map(|(&at, name)| (name.clone(), Address::from_slice(&data[at..at + 20])));
        let (key, code) = artifact.entry(linked);
        Some(Creation { key, code, arguments: Bytes::copy_from_slice(arguments), libraries: libraries.collect() })
    }

    /// The key and the entry of the project's own contract with this runtime code.
    pub(super) fn runtime(&self, code: &[u8]) -> Option<(String, Code)> {
        let artifact = self.all.iter().find(|it| it.is_own && it.runtime.as_deref() == Some(code))?;
        Some(artifact.entry(&artifact.creation))
    }

    /// The name of a contract of the project whose creation code is an argument in calldata.
    pub(super) fn embedded(&self, data: &[u8]) -> Option<&str> {
        let mut arguments = (4..data.len()).step_by(32).map(|at| &data[at..]).filter(|rest| rest[0] != 0);
        arguments.find_map(|rest| self.all.iter().find(|it| it.is_own && it.starts(rest))).map(|it| it.name.as_str())
    }
}

impl Creation {
    /// Code without an artifact. The whole words after solc's last metadata are taken for arguments. A wrong split is
    /// harmless, since a replay joins both parts.
    pub(super) fn foreign(data: &[u8]) -> Self {
        // The CBOR key `solc`, a version of three bytes, and the metadata's length.
        let metadata = data.windows(11).rposition(|end| end.starts_with(b"\x64solc\x43"));
        let words = metadata.map_or(0, |at| (data.len() - at - 11) / 32);
        let (bytecode, arguments) = data.split_at(data.len() - 32 * words);
        Self {
            key: hashed_key("", bytecode),
            code: Code { bytecode: Some(Bytes::copy_from_slice(bytecode)), ..Code::default() },
            arguments: Bytes::copy_from_slice(arguments),
            libraries: BTreeMap::new(),
        }
    }
}

impl Artifact {
    /// `None` for a contract without code.
    fn new(file: ArtifactFile, is_own: bool) -> Option<Self> {
        let mut digits = file.bytecode.trim_start_matches("0x").as_bytes().to_vec();
        let mut links = BTreeMap::new();
        for (source, libraries) in &file.link_references {
            for (name, places) in libraries {
                for &Link { start } in places {
                    digits.get_mut(start.checked_mul(2)?..)?.get_mut(..40)?.fill(b'0');
                    links.insert(start, format!("{}:{name}", import_path(source)));
                }
            }
        }
        let inputs = file.abi.iter().find(|item| item["type"] == "constructor").map(|item| &item["inputs"]);
        let inputs = inputs.map_or(Some(Vec::new()), |inputs| Vec::<Param>::deserialize(inputs).ok())?;
        Some(Self {
            source: if is_own { file.source_name } else { import_path(&file.source_name) },
            name: file.contract_name,
            constructor: format!("({})", Vec::from_iter(inputs.iter().map(Param::selector_type)).join(",")),
            is_own,
            creation: hex::decode(digits).ok().filter(|code| !code.is_empty())?,
            links,
            runtime: hex::decode(file.deployed_bytecode).ok(),
        })
    }

    /// Whether `data` starts with the creation code, linked to any addresses.
    fn starts(&self, data: &[u8]) -> bool {
        let starts = [0].into_iter().chain(self.links.keys().map(|at| at + 20));
        let ends = self.links.keys().copied().chain([self.creation.len()]);
        data.len() >= self.creation.len()
            && starts.zip(ends).all(|(start, end)| data.get(start..end) == self.creation.get(start..end))
    }

    fn entry(&self, linked: &[u8]) -> (String, Code) {
        let key = if self.is_own { format!("{}:{}", self.source, self.name) } else { hashed_key(&self.name, linked) };
        let code = Code {
            source: Some(self.source.clone()),
            name: Some(self.name.clone()),
            constructor: Some(self.constructor.clone()),
            bytecode: (!self.is_own).then(|| Bytes::copy_from_slice(linked)),
        };
        (key, code)
    }
}

fn hashed_key(name: &str, bytecode: &[u8]) -> String {
    format!("{name}#{}", hex::encode(&keccak256(bytecode)[..6]))
}

/// Undoes Hardhat 3's source names: `project/contracts/A.sol` and `npm/@scope/package@1.0.0/A.sol`.
fn import_path(source: &str) -> String {
    let in_package = source.strip_prefix("npm/").and_then(|path| {
        let (version, _) = path.match_indices('@').find(|(at, _)| *at > 0)?;
        Some(format!("{}/{}", &path[..version], path[version..].split_once('/')?.1))
    });
    in_package.unwrap_or_else(|| source.strip_prefix("project/").unwrap_or(source).to_owned())
}

/// The JSON files in folders named like a source, since the configuration may compute the path of the artifacts.
fn artifact_files(root: &Path) -> BTreeSet<PathBuf> {
    let mut folders = vec![root.to_owned(), root.join("artifacts"), root.join(PLUGIN_ARTIFACTS)];
    let mut files = BTreeSet::new();
    while let Some(folder) = folders.pop() {
        let is_source = folder.extension().is_some_and(|it| it == "sol" || it == "vy");
        for entry in std::fs::read_dir(&folder).into_iter().flatten().flatten() {
            let name = entry.file_name().to_string_lossy().into_owned();
            if entry.file_type().is_ok_and(|it| it.is_dir()) && name != "node_modules" && name != ".git" {
                folders.push(entry.path());
            } else if is_source && name.ends_with(".json") && !name.ends_with(".dbg.json") {
                files.insert(entry.path());
            }
        }
    }
    files
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::{collection::vec, prelude::*};

    #[test]
    fn source_names_of_hardhat_3_become_import_paths() {
        assert_eq!(import_path("project/contracts/A.sol"), "contracts/A.sol");
        assert_eq!(import_path("npm/@scope/package@1.0.0/a/A.sol"), "@scope/package/a/A.sol");
        assert_eq!(import_path("npm/package@1.0.0/A.sol"), "package/A.sol");
        assert_eq!(import_path("@scope/package/A.sol"), "@scope/package/A.sol");
    }

    proptest! {
        #[test]
        fn splitting_foreign_code_loses_no_byte(head in vec(any::<u8>(), 0..80), tail in vec(any::<u8>(), 0..120)) {
            let data = [&head[..], b"\x64solc\x43", &tail[..]].concat();
            let Creation { code, arguments, .. } = Creation::foreign(&data);
            prop_assert_eq!(arguments.len(), tail.len().saturating_sub(5) / 32 * 32);
            prop_assert_eq!([code.bytecode.unwrap().to_vec(), arguments.to_vec()].concat(), data);
        }
    }
}
