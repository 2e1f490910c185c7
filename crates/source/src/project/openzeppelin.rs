//! The files that describe a project's upgrades: the network manifests of OpenZeppelin's upgrades plugins, and scripts.
//! No link is followed out of the project, and nothing is executed.

use super::{document::read_unicode, environment::Environment, regular_file::read_bytes, warning::ProjectWarning};
use serde::Deserialize;
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

/// The variable with which the plugins keep their manifests in another folder.
const MANIFEST_FOLDER: &str = "MANIFEST_DEFAULT_DIR";
const LOCAL_CHAINS: [&str; 5] = ["unknown-1337.", "unknown-31337.", "hardhat-", "anvil-", "dev-"];
const SCRIPT_FOLDERS: [&str; 7] = ["script", "scripts", "deploy", "migrations", "tasks", "test", "tests"];
const SOURCE_FOLDERS: [&str; 2] = ["src", "contracts"];
const SCRIPT_TYPES: [&str; 7] = ["sol", "js", "ts", "cjs", "mjs", "cts", "mts"];
/// Levels of folders that are searched for scripts and manifests. A heuristic.
const MAX_DEPTH: usize = 8;

/// The storage layout of a deployed implementation. A manifest does not record the contract's name.
#[derive(Debug, Deserialize)]
pub struct DeployedLayout {
    pub storage: Vec<Item>,
    pub types: Option<BTreeMap<String, ItemType>>,
    #[serde(default)]
    pub namespaces: BTreeMap<String, Vec<Item>>,
}

impl DeployedLayout {
    fn undefined_type(&self) -> Option<&str> {
        let mut used = self.storage.iter().chain(self.namespaces.values().flatten()).map(|item| item.ty.as_str());
        used.find(|ty| self.types.as_ref().is_none_or(|types| !types.contains_key(*ty)))
    }
}

/// A variable or struct member.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Item {
    pub label: String,
    #[serde(rename = "type")]
    pub ty: String,
    /// The contract that declares it.
    #[serde(default)]
    pub contract: String,
    /// Absent in older manifests.
    pub slot: Option<String>,
    pub renamed_from: Option<String>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ItemType {
    pub label: String,
    pub number_of_bytes: Option<String>,
    pub members: Option<Members>,
}

#[derive(Debug, Deserialize)]
#[serde(untagged)]
pub enum Members {
    Enum(Vec<String>),
    Struct(Vec<Item>),
}

/// The manifests of all networks but local ones.
pub fn manifests(root: &Path) -> Vec<PathBuf> {
    let mut found = files(&root.join(".openzeppelin"), &["json"], MAX_DEPTH);
    if let Some(Ok(folder)) = other_manifest_folder(root) {
        found.extend(files(&folder, &["json"], MAX_DEPTH));
        found.sort();
        found.dedup();
    }
    found.retain(|path| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        !name.starts_with('.') && !LOCAL_CHAINS.iter().any(|local| name.starts_with(local))
    });
    found
}

/// The folder that `MANIFEST_DEFAULT_DIR` names. An error if that is not below the root.
fn other_manifest_folder(root: &Path) -> Option<Result<PathBuf, ()>> {
    let variables = Environment::read(root, Environment::of_process(), &mut Vec::new()).literal();
    let folder = root.join(variables.get(MANIFEST_FOLDER).filter(|folder| !folder.is_empty())?);
    let (real_root, real_folder) = (root.canonicalize().ok()?, folder.canonicalize().ok()?);
    let below = real_folder.strip_prefix(&real_root).ok().filter(|below| !below.as_os_str().is_empty());
    Some(below.map(|below| root.join(below)).ok_or(()))
}

/// The layouts in a manifest, in the order of deployment, or a message with the remedy.
pub fn deployed_layouts(manifest: &Path) -> Result<Vec<DeployedLayout>, String> {
    #[derive(Deserialize)]
    struct Manifest {
        #[serde(default)]
        impls: serde_json::Map<String, serde_json::Value>,
    }
    let read = || -> Result<_, Box<dyn std::error::Error>> {
        let Manifest { impls } = serde_json::from_str(&read_unicode(manifest)?)?;
        let layouts = impls.values().map(|it| DeployedLayout::deserialize(&it["layout"]));
        let layouts: Vec<_> = layouts.collect::<Result<_, _>>()?;
        match layouts.iter().find_map(DeployedLayout::undefined_type) {
            Some(ty) => Err(format!("type `{ty}` is not defined").into()),
            None => Ok(layouts),
        }
    };
    read().map_err(|error| format!("cannot read this upgrades manifest ({error}), so storage layouts are not compared with it; restore it from version control"))
}

/// A warning for each manifest that cannot be read.
pub(super) fn warnings(root: &Path) -> impl Iterator<Item = ProjectWarning> + use<> {
    let outside = other_manifest_folder(root).filter(Result::is_err).map(|_| {
        let message = format!("`{MANIFEST_FOLDER}` is not a subfolder of the project, so its manifests are not read; copy them to `.openzeppelin`");
        ProjectWarning { file: None, line: None, message }
    });
    let unreadable = manifests(root).into_iter().filter_map(|file| {
        let message = deployed_layouts(&file).err()?;
        Some(ProjectWarning { file: Some(file), line: None, message })
    });
    outside.into_iter().chain(unreadable)
}

/// The tests and scripts that mention an upgrade, with their texts.
pub fn upgrade_scripts(root: &Path) -> impl Iterator<Item = (PathBuf, String)> {
    let paths = SCRIPT_FOLDERS.iter().flat_map(|folder| files(&root.join(folder), &SCRIPT_TYPES, MAX_DEPTH));
    paths.filter_map(|path| {
        let text = String::from_utf8_lossy(&read_bytes(&path).ok()?).into_owned();
        (text.contains("upgrade") || text.contains("Upgrade")).then_some((path, text))
    })
}

/// The JavaScript and TypeScript files below a folder.
pub fn javascript_files(folder: &Path) -> Vec<PathBuf> {
    files(folder, &SCRIPT_TYPES[1..], MAX_DEPTH)
}

/// The wanted scripts and tests, and the sources that they may use: each path from the root, with its text.
pub fn deployment_files(root: &Path, is_wanted: impl Fn(&str) -> bool) -> Vec<(String, String)> {
    let scripts = SCRIPT_FOLDERS.iter().flat_map(|folder| files(&root.join(folder), &SCRIPT_TYPES, MAX_DEPTH));
    let sources = SOURCE_FOLDERS.iter().flat_map(|folder| files(&root.join(folder), &["sol"], MAX_DEPTH));
    let read = |path: PathBuf| {
        let name =
            Some(path.strip_prefix(root).ok()?.to_string_lossy().replace('\\', "/")).filter(|it| is_wanted(it))?;
        Some((name, String::from_utf8_lossy(&read_bytes(&path).ok()?).into_owned()))
    };
    scripts.chain(sources).filter_map(read).collect()
}

/// The Solidity files of installed packages that these import paths may name: each path from the root, with its text.
pub fn package_files<'a>(root: &Path, imports: impl Iterator<Item = &'a str>) -> Vec<(String, String)> {
    let Ok(root) = root.canonicalize() else { return Vec::new() };
    let libraries = root.join("lib").read_dir().into_iter().flatten().flatten();
    let libraries = Vec::from_iter(libraries.filter_map(|library| library.file_name().into_string().ok()));
    let mut names = Vec::new();
    for import in imports {
        names.extend([import.to_owned(), format!("node_modules/{import}")]);
        let Some((_, rest)) = import.split_once('/') else { continue };
        names.extend(
            libraries
                .iter()
                .flat_map(|library| ["", "src/", "contracts/"].map(|folder| format!("lib/{library}/{folder}{rest}"))),
        );
    }
    let read = |name: String| {
        let path = root.join(&name).canonicalize().ok().filter(|it| it.starts_with(&root))?;
        Some((name, String::from_utf8_lossy(&read_bytes(&path).ok()?).into_owned()))
    };
    names.into_iter().filter_map(read).collect()
}

pub(super) fn files(path: &Path, extensions: &[&str], depth: usize) -> Vec<PathBuf> {
    match path.symlink_metadata() {
        Ok(kind) if kind.is_dir() && depth > 0 && !path.ends_with("node_modules") => {
            let entries = path.read_dir().into_iter().flatten().flatten();
            let mut found: Vec<_> = entries.flat_map(|entry| files(&entry.path(), extensions, depth - 1)).collect();
            found.sort();
            found
        }
        Ok(kind)
            if kind.is_file() && extensions.iter().any(|extension| path.extension() == Some(extension.as_ref())) =>
        {
            vec![path.to_owned()]
        }
        _ => Vec::new(),
    }
}
