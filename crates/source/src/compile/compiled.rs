//! A [`CompiledFile`] is solc's cached output for one source. It refers to other sources by name, since source ids
//! change between compilations.

use super::{build::Diagnostic, deep_json};
use crate::spec::{AnnotationId, Operand};
use alloy_primitives::B256;
use bellwether_syntax::file_semantics::FileSemantics;
use semver::Version;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::{collections::BTreeMap, ops::Range, sync::Arc};

/// The operands or the error of each annotation that a file declares or applies.
pub(super) type Results = Vec<(AnnotationId, Result<Vec<Operand>, String>)>;

/// The compiler's output for one source.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct CompiledFile {
    /// The names of this source and its transitive imports, by their file ids in the source maps.
    pub(super) ids: BTreeMap<u32, String>,
    pub(super) semantics: Arc<FileSemantics>,
    /// The compiler's output for each contract, if code was asked for.
    pub(super) contracts: BTreeMap<String, Value>,
    /// The linked contracts embedded in its bytecode.
    #[serde(default)]
    pub(super) embeddings: Vec<Embedding>,
    /// The annotations that it declares or applies.
    #[serde(default)]
    pub(super) annotations: Results,
    /// Warnings.
    pub(super) warnings: Vec<Diagnostic>,
    /// The compiler.
    pub(super) solc: Version,
    /// The settings that affect the code, as JSON.
    pub(super) settings: Arc<str>,
}

/// The creation code of one contract inside the code of another one, the holder.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Embedding {
    pub(super) holder: String,
    /// Whether it is in the holder's runtime code, and not in its creation code.
    pub(super) in_runtime: bool,
    pub(super) bytes: Range<usize>,
    pub(super) file: String,
    pub(super) name: String,
    pub(super) hash: B256,
    /// Whether another contract had identical code, so that the embedded contract is uncertain.
    pub(super) is_ambiguous: bool,
}

impl Default for CompiledFile {
    fn default() -> Self {
        Self {
            ids: BTreeMap::new(),

            semantics: Arc::default(),
            contracts: BTreeMap::new(),
            warnings: Vec::new(),
            embeddings: Vec::new(),
            annotations: Vec::new(),
            solc: Version::new(0, 0, 0),
            settings: "{}".into(),
        }
    }
}

impl CompiledFile {
    /// Takes a source's part out of the compiler's output.
    pub(super) fn read(output: &mut Value, name: &str, ids: BTreeMap<u32, String>, warnings: Vec<Diagnostic>) -> Self {
        let semantics = Arc::new(FileSemantics::read(&deep_json::tree(&output["sources"][name])));
        let contracts = output.get_mut("contracts").and_then(|contracts| contracts.get_mut(name)).map(Value::take);
        let contracts = match contracts {
            Some(Value::Object(contracts)) => contracts.into_iter().collect(),
            _ => BTreeMap::new(),
        };
        Self { ids, semantics, contracts, warnings, ..Self::default() }
    }

    /// The names of the sources whose libraries its code is linked to.
    pub(super) fn links(&self) -> impl Iterator<Item = &str> {
        self.contracts.values().flat_map(|contract| {
            ["bytecode", "deployedBytecode"]
                .into_iter()
                .filter_map(|code| contract.get("evm")?.get(code)?.get("linkReferences")?.as_object())
                .flat_map(|files| files.keys().map(String::as_str))
        })
    }
}
