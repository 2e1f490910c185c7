//! The [`Code`] of a contract in an artifact. It has no checksum, so its parts are checked against each other.

use crate::compile::{
    build::SourceId,
    closures::FileId,
    graph::Graph,
    shifted_maps::fits,
    standard_json::{decode, read_source_map},
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The hex digits of a library's address.
const PLACEHOLDER: usize = 40;

#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Code {
    pub(super) bytecode: Object,
    pub(super) deployed_bytecode: Object,
}

/// Creation or runtime code, in solc's format.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Object {
    object: String,
    #[serde(default)]
    source_map: String,
    #[serde(default)]
    link_references: BTreeMap<String, References>,
    #[serde(default)]
    immutable_references: References,
}

type References = BTreeMap<String, Vec<Reference>>;

#[derive(Debug, Clone, Serialize, Deserialize)]
struct Reference {
    start: u32,
    length: u32,
}

impl Code {
    /// Whether both objects are well formed, and the creation code holds the runtime code.
    pub(super) fn is_intact(&self, graph: &Graph, ids: &BTreeMap<u32, FileId>) -> bool {
        let (creation, runtime) = (self.bytecode.hex(), self.deployed_bytecode.hex());
        creation.is_empty() == runtime.is_empty()
            && memchr::memmem::find(creation.as_bytes(), runtime.as_bytes()).is_some()
            && [&self.bytecode, &self.deployed_bytecode]
                .iter()
                .all(|it| it.is_well_formed() && it.is_mapped(graph, ids))
    }

    /// solc's `evm` output, with our names for the `files` of libraries.
    pub(super) fn to_output(&self, graph: &Graph, files: &BTreeMap<String, FileId>) -> Option<Value> {
        let renamed = |object: &Object| {
            let links = object.link_references.iter();
            let links = links.map(|(file, it)| Some((graph.closures.name(*files.get(file)?).to_owned(), it.clone())));
            Some(Object { link_references: links.collect::<Option<_>>()?, ..object.clone() })
        };
        Some(json!({ "bytecode": renamed(&self.bytecode)?, "deployedBytecode": renamed(&self.deployed_bytecode)? }))
    }
}

impl Object {
    pub(super) fn hex(&self) -> &str {
        self.object.trim_start_matches("0x")
    }

    /// Whether it is hex, with a placeholder at each link and zeros at each immutable.
    fn is_well_formed(&self) -> bool {
        let mut digits = self.hex().as_bytes().to_vec();
        let range = |it: &Reference| 2 * it.start as usize..2 * (it.start as usize + it.length as usize);
        for link in self.link_references.values().flat_map(BTreeMap::values).flatten() {
            match digits.get_mut(range(link)) {
                Some(place) if place.len() == PLACEHOLDER && place.starts_with(b"__") => place.fill(b'0'),
                _ => return false,
            }
        }
        let is_blank = |it| digits.get(range(it)).is_some_and(|place| place.iter().all(|digit| *digit == b'0'));
        digits.len().is_multiple_of(2)
            && digits.iter().all(u8::is_ascii_hexdigit)
            && self.immutable_references.values().flatten().all(is_blank)
    }

    /// Whether the source map fits the code and stays within the texts.
    fn is_mapped(&self, graph: &Graph, ids: &BTreeMap<u32, FileId>) -> bool {
        let lengths = Vec::from_iter(ids.values().map(|id| graph.file(*id).text.len()));
        let map = read_source_map(&self.source_map, &ids.keys().copied().zip((0..).map(SourceId)).collect());
        fits(&map, &decode(&self.object))
            && map.iter().all(|it| it.source.is_none_or(|id| it.span.end as usize <= lengths[id.0 as usize]))
    }
}
