//! Assembles compiled files into a [`Build`], and assigns source and contract ids. A file's output is parsed again only
//! if it changed.

use super::{
    annotations::Annotations,
    batch::Output,
    build::{Build, Contract, Diagnostic, LeftOut, Severity, Source, SourceId},
    closures::FileId,
    graph::Graph,
    metadata::{Emitted, Pinned},
    standard_json,
};
use crate::project::{FileRole, Project};
use bellwether_syntax::{ContractKind, LineIndex};
use semver::Version;
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::Arc,
};

/// The results of compiling a project's files.
pub(super) struct CompiledProject {
    /// A hash over all compiled files.
    pub(super) id: String,
    pub(super) compiled: BTreeMap<FileId, Output>,
    pub(super) diagnostics: Vec<Diagnostic>,
    pub(super) failed: BTreeSet<String>,
    pub(super) left_out: Vec<LeftOut>,
    pub(super) notes: Vec<String>,
    pub(super) pending: BTreeMap<Version, BTreeSet<String>>,
    pub(super) later: BTreeSet<String>,
}

/// Reads compiled files, and keeps the results for the next build.
#[derive(Debug, Default)]
pub(super) struct Assembler {
    read: HashMap<String, ReadFile>,
    emitted: HashMap<String, Vec<Emitted>>,
    pinned: Pinned,
}

/// The parsed contracts of a file, with the source ids that they were parsed for.
#[derive(Debug)]
struct ReadFile {
    source: SourceId,
    sources: BTreeMap<u32, SourceId>,
    contracts: Result<Vec<Arc<Contract>>, String>,
}

impl ReadFile {
    /// Source ids shift whenever a file joins or leaves the build.
    fn renumbered(mut self, source: SourceId, sources: BTreeMap<u32, SourceId>) -> Self {
        if (self.source, &self.sources) != (source, &sources) {
            let moved = BTreeMap::from_iter(self.sources.values().copied().zip(sources.values().copied()));
            for contract in self.contracts.iter_mut().flatten().map(Arc::make_mut) {
                contract.source = source;
                for code in [&mut contract.creation, &mut contract.runtime] {
                    code.map.renumber(|id| moved.get(&id).copied());
                }
            }
        }
        Self { source, sources, ..self }
    }
}

impl Assembler {
    pub(super) fn assemble(
        &mut self,
        project: &Project,
        graph: &Graph,
        parts: CompiledProject,
    ) -> (Build, Annotations) {
        let CompiledProject { id, compiled, mut diagnostics, failed, left_out, notes, pending, later } = parts;
        let numbers: HashMap<&str, SourceId> =
            compiled.keys().map(|id| graph.closures.name(*id)).zip((0..).map(SourceId)).collect();
        let mut build = Build {
            id,
            root: project.root.clone(),
            test_config: project.test_config,
            properties: project.properties.clone(),
            failed,
            left_out,
            notes,
            pending,
            later,
            ..Build::default()
        };
        self.pin_metadata(graph, &compiled);
        let mut kept = HashMap::new();
        for (id, output) in &compiled {
            let (file, name) = (graph.file(*id), graph.closures.name(*id));
            let role = file.role;
            build.sources.push(Arc::new(Source {
                path: file.path.clone(),
                name: name.to_owned(),
                text: file.text.clone(),
                lines: LineIndex::new(&file.text),
                imports: file.imports.iter().filter_map(|name| numbers.get(name.as_str()).copied()).collect(),
                semantics: output.file.semantics.clone(),
                foreign: file.foreign || role != FileRole::Contract,
                is_test: role == FileRole::Test || role == FileRole::Script && graph.optional.contains(name),
            }));
            let read = self.read(output, numbers[name], &numbers);
            match &read.contracts {
                Ok(contracts) => build.contracts.extend(contracts.iter().cloned()),
                Err(message) => diagnostics.push(Diagnostic {
                    file: file.path.clone(),
                    span: None,
                    severity: Severity::Error,
                    code: None,
                    message: message.clone(),
                }),
            }
            kept.insert(output.key.clone(), read);
        }
        self.read = kept;
        diagnostics
            .sort_by(|a, b| (&a.file, a.span, a.severity, &a.message).cmp(&(&b.file, b.span, b.severity, &b.message)));
        diagnostics.dedup();
        build.diagnostics = diagnostics;
        let annotations = Annotations::of(&build, graph, &compiled);
        (build, annotations)
    }

    /// Finds the metadata hashes that the sources depend on. If they have changed, all files are read again.
    fn pin_metadata(&mut self, graph: &Graph, compiled: &BTreeMap<FileId, Output>) {
        let mut known = std::mem::take(&mut self.emitted);
        for Output { key, file, .. } in compiled.values() {
            let read = || file.contracts.values().flat_map(standard_json::read_emitted).collect();
            self.emitted.insert(key.clone(), known.remove(key).unwrap_or_else(read));
        }
        let literals = graph.files.values().flat_map(|file| &file.header.long_hex).collect();
        let pinned = Pinned::by(&literals, self.emitted.values().flatten());
        if pinned != self.pinned {
            self.pinned = pinned;
            self.read.clear();
        }
    }

    fn read(&mut self, output: &Output, source: SourceId, numbers: &HashMap<&str, SourceId>) -> ReadFile {
        let file = &output.file;
        let sources: BTreeMap<_, _> =
            file.ids.iter().filter_map(|(id, name)| Some((*id, *numbers.get(name.as_str())?))).collect();
        if let Some(known) = self.read.remove(&output.key).filter(|it| it.sources.keys().eq(sources.keys())) {
            return known.renumbered(source, sources);
        }
        let contracts = file.contracts.iter().map(|(name, json)| {
            let read = contract(&self.pinned, name, source, output, json, &sources);
            read.map(Arc::new).map_err(|error| format!("the ABI of {name} cannot be read: {error}"))
        });
        ReadFile { source, contracts: contracts.collect(), sources }
    }
}

fn contract(
    pinned: &Pinned,
    name: &str,
    source: SourceId,
    Output { file: compiled, evm_version, .. }: &Output,
    json: &Value,
    sources: &BTreeMap<u32, SourceId>,
) -> Result<Contract, serde_json::Error> {
    let empty = Value::Null;
    let part = |path: &str| json.pointer(path).unwrap_or(&empty);
    let deployed = part("/evm/deployedBytecode");
    let declared = compiled.semantics.contract(name);
    Ok(Contract {
        name: name.to_owned(),
        source,
        span: declared.map(|contract| contract.span).unwrap_or_default(),
        kind: declared.map_or(ContractKind::Contract, |contract| contract.kind),
        abi: serde_json::from_value(part("/abi").clone())?,
        creation: standard_json::read_bytecode(part("/evm/bytecode"), sources, pinned),
        runtime: standard_json::read_bytecode(deployed, sources, pinned),
        immutables: standard_json::read_immutables(deployed),
        storage: serde_json::from_value(part("/storageLayout").clone()).ok().map(Arc::new),
        solc: compiled.solc.clone(),
        evm_version: *evm_version,
        settings: compiled.settings.clone(),
    })
}
