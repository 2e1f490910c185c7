//! The [`Origin`] of an [`Artifact`] is the input from which solc produced it.

use super::code::Code;
use crate::compile::{
    closures::FileId,
    graph::Graph,
    imports::{apply_remappings, source_name},
    standard_json::default_evm_version,
};
use alloy_primitives::B256;
use foundry_compilers::artifacts::remappings::Remapping;
use path_clean::clean;
use semver::Version;
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
    sync::Arc,
};

/// The contracts of one source, not yet checked. Source names are the other tool's.
pub(super) struct Artifact {
    pub(super) origin: Arc<Origin>,
    pub(super) source: String,
    pub(super) contracts: BTreeMap<String, Code>,
}

#[derive(Debug, PartialEq)]
pub(super) struct Origin {
    /// Identifies the run of solc.
    pub(super) run: String,
    pub(super) solc: Version,
    /// As in solc's input or metadata.
    pub(super) settings: Value,
    /// The hash of each source's text.
    pub(super) hashes: BTreeMap<String, B256>,
    /// The id of each source in source maps.
    pub(super) ids: Arc<BTreeMap<String, u32>>,
}

impl Origin {
    pub(super) fn was_compiled_with(&self, solc: &Version, settings: &Value) -> bool {
        self.solc.cmp_precedence(solc).is_eq() && essential(&self.settings, solc) == essential(settings, solc)
    }

    /// Follows the imports of a source and of our file side by side. Returns our file for each source, if every import
    /// leads to the same text on both sides.
    pub(super) fn matching_files(
        &self,
        graph: &Graph,
        (source, file): (&str, FileId),
        hash: &dyn Fn(FileId) -> B256,
    ) -> Option<BTreeMap<String, FileId>> {
        let remappings = self.settings["remappings"].as_array().into_iter().flatten();
        let remappings: Vec<_> = remappings.map(|it| remapping(it.as_str()?)).collect::<Option<_>>()?;
        let (mut files, mut seen, mut open) = (BTreeMap::new(), BTreeSet::new(), vec![(source.to_owned(), file)]);
        while let Some((source, file)) = open.pop() {
            if files.get(&source) == Some(&file) {
                continue;
            }
            if files.contains_key(&source) || !seen.insert(file) || *self.hashes.get(&source)? != hash(file) {
                return None;
            }
            for (_, import) in &graph.file(file).header.imports {
                let ours = graph.closures.id(&resolve(&graph.remappings, graph.closures.name(file), import));
                open.push((resolve(&remappings, &source, import), ours.filter(|id| graph.depends_on(file, *id))?));
            }
            files.insert(source, file);
        }
        Some(files)
    }
}

/// The settings that affect code and differ from solc's defaults, by their paths. An unknown setting counts.
fn essential(settings: &Value, solc: &Version) -> BTreeMap<String, Value> {
    let defaults = json!({
        "evmVersion": default_evm_version(solc).to_string(),
        "viaIR": false,
        "experimental": false,
        "optimizer": { "enabled": false, "runs": 200 },
        "metadata": { "bytecodeHash": "ipfs", "appendCBOR": true },
        "debug": { "revertStrings": "default" },
    });
    let (mut found, mut open) = (BTreeMap::new(), vec![(String::new(), settings)]);
    while let Some((path, value)) = open.pop() {
        match value {
            _ if matches!(&*path, "/remappings" | "/outputSelection" | "/metadata/useLiteralContent") => {}
            Value::Object(entries) => open.extend(entries.iter().map(|(key, value)| (format!("{path}/{key}"), value))),
            _ if defaults.pointer(&path) == Some(value) => {}
            _ => drop(found.insert(path, value.clone())),
        }
    }
    found
}

fn remapping(text: &str) -> Option<Remapping> {
    let (name, path) = text.split_once('=')?;
    let (context, name) = name.split_once(':').unwrap_or(("", name));
    Some(Remapping { context: Some(context.to_owned()), name: name.to_owned(), path: path.to_owned() })
}

/// The source that solc reads for an import.
fn resolve(remappings: &[Remapping], importer: &str, import: &str) -> String {
    let is_relative = import.starts_with("./") || import.starts_with("../");
    let beside = is_relative.then(|| source_name(Path::new(""), &clean(Path::new(importer).with_file_name(import))));
    apply_remappings(remappings, importer, beside.as_deref().unwrap_or(import))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_defaults_and_settings_without_effect_on_code_may_differ() {
        for (settings, is_default) in [
            (json!({ "evmVersion": "prague", "viaIR": false, "libraries": {}, "remappings": ["a=b"] }), true),
            (json!({ "optimizer": { "runs": 200 }, "metadata": { "useLiteralContent": true } }), true),
            (json!({ "evmVersion": "paris" }), false),
            (json!({ "optimizer": { "details": { "yul": false } } }), false),
            (json!({ "libraries": { "L.sol:L": "0x01" } }), false),
            (json!({ "debug": { "revertStrings": "strip" } }), false),
            (json!({ "unknown": false }), false),
        ] {
            assert_eq!(essential(&settings, &Version::new(0, 8, 30)).is_empty(), is_default, "{settings}");
        }
    }
}
