//! Dynamic test linking. A test holds the creation code of the contracts that it deploys. When it is compiled, each such
//! [`Embedding`] is recorded. When one of the contracts has changed since, a [`Stub`] for the new code takes its place, and
//! the test is not compiled again.

use super::{
    build::{Build, Contract, ContractId},
    closures::FileId,
    compiled::Embedding,
    graph::Graph,
    inlining::Inputs,
    metadata::Pinned,
    standard_json::read_code,
    stub::Stub,
};
use alloy_primitives::{B256, Bytes, keccak256};
use serde_json::Value;
use std::{cmp::Reverse, collections::BTreeMap, sync::Arc};

/// Locates the linked contracts in the bytecode of a file's contracts. An embedding is ambiguous if the same bytecode is
/// pasted into a literal.
pub(super) fn embeddings(output: &Value, graph: &Graph, id: FileId, inputs: &Inputs) -> Vec<Embedding> {
    let file = graph.closures.name(id);
    let linked = inputs.linked.iter().map(|(id, name)| (graph.closures.name(*id), name.as_str()));
    let literals = inputs.inlined.iter().flat_map(|id| &graph.file(*id).header.long_hex);
    let code = |contract: &Value, kind: &str| {
        read_code(contract["evm"][kind]["object"].as_str().unwrap_or_default(), &Pinned::default())
    };
    let created = linked.map(|(file, name)| (file, name, code(&output["contracts"][file][name], "bytecode")));
    let mut created: Vec<_> = created.filter(|(.., code)| !code.is_empty()).collect();
    // A contract embedded in another linked contract is replaced along with the outer one.
    created.sort_by_key(|(.., code)| Reverse(code.len()));
    let Some(holders) = output["contracts"][file].as_object().filter(|_| !created.is_empty()) else {
        return Vec::new();
    };
    let own: Vec<Bytes> = holders.values().map(|holder| code(holder, "bytecode")).collect();
    let pasted: Vec<Bytes> = literals.map(|literal| read_code(literal, &Pinned::default())).collect();
    let mut found: Vec<Embedding> = Vec::new();
    for ((holder, json), creation) in holders.iter().zip(&own) {
        for (in_runtime, haystack) in [(false, creation), (true, &code(json, "deployedBytecode"))] {
            let first = found.len();
            for (file, name, needle) in &created {
                let same = created.iter().map(|(.., code)| code).chain(&own).filter(|code| *code == needle).count();
                let is_pasted = pasted.iter().any(|literal| memchr::memmem::find(literal, needle).is_some());
                for at in memchr::memmem::find_iter(haystack, needle) {
                    if !found[first..].iter().any(|outer| outer.bytes.contains(&at) && outer.bytes.len() > needle.len())
                    {
                        found.push(Embedding {
                            holder: holder.clone(),
                            in_runtime,
                            bytes: at..at + needle.len(),
                            file: (*file).to_owned(),
                            name: (*name).to_owned(),
                            hash: keccak256(needle),
                            is_ambiguous: same > 1 || is_pasted,
                        });
                    }
                }
            }
        }
    }
    found
}

/// Links the contracts of these files to the current bytecode of the contracts that they embed. Returns the files that
/// cannot be linked and must be recompiled.
pub(super) fn link<'a>(build: &mut Build, files: impl Iterator<Item = (&'a str, &'a [Embedding])>) -> Vec<String> {
    let _phase = tracing::trace_span!(target: "phase", "link").entered();
    let mut linker = Linker { build, open: BTreeMap::new(), hashes: BTreeMap::new(), failed: Vec::new() };
    for (file, embeddings) in files {
        for embedding in embeddings {
            if let Some(holder) = linker.build.find_contract(file, &embedding.holder) {
                linker.open.entry(holder).or_default().push(embedding);
            }
        }
    }
    while let Some(holder) = linker.open.keys().next().copied() {
        linker.link(holder);
    }
    linker.failed
}

struct Linker<'a, 'b> {
    build: &'b mut Build,
    open: BTreeMap<ContractId, Vec<&'a Embedding>>,
    hashes: BTreeMap<ContractId, B256>,
    failed: Vec<String>,
}

impl Linker<'_, '_> {
    fn link(&mut self, holder: ContractId) {
        let embeddings = self.open.remove(&holder).unwrap_or_default();
        if embeddings.into_iter().try_for_each(|embedding| self.update(holder, embedding)).is_none() {
            self.failed.push(self.build.qualified_name(holder).0.to_owned());
        }
    }

    fn update(&mut self, holder: ContractId, embedding: &Embedding) -> Option<()> {
        let id = self.build.find_contract(&embedding.file, &embedding.name)?;
        self.link(id);
        let target = self.build.contract(id).clone();
        if *self.hashes.entry(id).or_insert_with(|| keccak256(&target.creation.code)) == embedding.hash {
            return Some(());
        }
        let holder: &mut Contract = Arc::make_mut(&mut self.build.contracts[holder.0 as usize]);
        if embedding.is_ambiguous || !target.is_deployable() || target.solc != holder.solc {
            return None;
        }
        let code = if embedding.in_runtime { &mut holder.runtime } else { &mut holder.creation };
        Stub::write(code, embedding.bytes.start, embedding.bytes.len(), &target.creation)
    }
}
