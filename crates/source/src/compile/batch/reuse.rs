//! Fills the cache from another tool's artifacts. solc only analyses those files.

use crate::compile::{
    artifacts::Reused,
    closures::FileId,
    compiled::{CompiledFile, Embedding},
    graph::Graph,
    inlining::Inputs,
    link,
};
use bellwether_syntax::ContractKind;
use serde_json::{Value, json};
use std::{collections::BTreeMap, rc::Rc};

/// The code of one file, ready to join the output of an analysis.
pub(super) struct Graft {
    code: Rc<Reused>,
    ids: BTreeMap<u32, String>,
    embeddings: Vec<Embedding>,
}

impl Graft {
    /// `None` if `find` has no code for the file, or if a contract that it is linked to cannot be located in that code.
    pub(super) fn of(
        graph: &Graph,
        id: FileId,
        inputs: Option<&Inputs>,
        find: &mut dyn FnMut(FileId) -> Option<Rc<Reused>>,
    ) -> Option<Self> {
        let (code, name) = (find(id)?, |id| graph.closures.name(id));
        let mut embeddings = Vec::new();
        if let Some(inputs) = inputs.filter(|input| !input.linked.is_empty()) {
            let (mut output, mut of_other_runs) = (Value::Null, Vec::new());
            for (contract, evm) in &code.contracts {
                output["contracts"][name(id)][contract] = json!({ "evm": evm });
            }
            for (file, contract) in &inputs.linked {
                let target = find(*file)?;
                output["contracts"][name(*file)][contract] = json!({ "evm": target.contracts.get(contract)? });
                of_other_runs.extend((target.run != code.run).then_some((name(*file), contract)));
            }
            embeddings = link::embeddings(&output, graph, id, inputs);
            // Another run of solc can give other bytes for the same source. An undetected copy would never be updated.
            if !of_other_runs
                .iter()
                .all(|target| embeddings.iter().any(|embedding| (&*embedding.file, &embedding.name) == *target))
            {
                return None;
            }
        }
        let fixed = code.ids.iter().filter(|(_, file)| inputs.is_none_or(|inputs| inputs.inlined.contains(file)));
        let ids = fixed.map(|(id, file)| (*id, name(*file).to_owned())).collect();
        Some(Self { code, ids, embeddings })
    }

    /// `None` if the code of a contract is missing.
    pub(super) fn onto(self, mut file: CompiledFile) -> Option<CompiledFile> {
        for (name, contract) in &mut file.contracts {
            let evm = self.code.contracts.get(name)?;
            let needs_code = file
                .semantics
                .contract(name)
                .is_some_and(|it| matches!(it.kind, ContractKind::Contract | ContractKind::Library));
            if needs_code && matches!(evm["bytecode"]["object"].as_str()?, "" | "0x") {
                return None;
            }
            contract.as_object_mut()?.insert("evm".to_owned(), evm.clone());
        }
        Some(CompiledFile { ids: self.ids, embeddings: self.embeddings, ..file })
    }
}
