//! solc analyses files in the order of a depth-first search from those whose output is requested. Whether an import
//! cycle compiles depends on its *entry*, the file at which that search meets it. A generated source that sorts first
//! imports the entry of each cycle, so that the result does not depend on how files are split into requests.

use crate::compile::{annotated::RunSolc, closures::FileId, graph::Graph, solc::SolcError, wrappers::is_wrapper};
use serde_json::{Value, json};
use std::{cmp::Reverse, collections::BTreeSet};

/// The name of the generated source.
const ENTRIES: &str = "!entries.sol";
/// The start of solc's error for a contract that is analysed before its base.
const MISORDERED: &str = "Definition of base has to precede";
/// The maximum number of other entries that are tried. Heuristic: each costs a parse.
const MAX_RETRIES: usize = 16;

/// Runs solc, and enters each cycle where a build of the whole graph does. The project's own tool may start from files
/// outside the graph, such as scripts, so other entries are tried while a contract precedes its base.
pub(super) fn compile(graph: &Graph, input: &Value, run: &RunSolc<'_>) -> Result<Value, SolcError> {
    let names = input["sources"].as_object().into_iter().flat_map(|sources| sources.keys());
    let mut entries = entries(graph, names.filter_map(|name| graph.closures.id(name)));
    if entries.is_empty() {
        return run(input);
    }
    let mut tried = BTreeSet::from_iter(entries.clone());
    let mut output = run(&with_entries(graph, input, &entries))?;
    let mut misordered = misordered_file(graph, &output);
    for _ in 0..MAX_RETRIES {
        let Some(file) = misordered else { break };
        let Some(entry) = entries.iter_mut().find(|entry| share_cycle(graph, **entry, file)) else { break };
        // An entry is analysed after the rest of its cycle.
        let mut members = std::iter::once(file).chain(graph.closures.of_id(file).ones());
        let Some(next) = members.find(|id| share_cycle(graph, *id, file) && tried.insert(*id)) else { break };
        *entry = next;
        let retried = run(&with_entries(graph, input, &entries))?;
        misordered = misordered_file(graph, &retried);
        if misordered.is_none() {
            output = retried;
        }
    }
    Ok(output)
}

fn share_cycle(graph: &Graph, one: FileId, other: FileId) -> bool {
    graph.depends_on(one, other) && graph.depends_on(other, one)
}

/// The entry of each cycle among `files`. A cycle comes before those that import it.
fn entries(graph: &Graph, files: impl Iterator<Item = FileId>) -> Vec<FileId> {
    let mut entries = Vec::new();
    for file in files {
        let mut imports = graph.file(file).imports.iter().filter_map(|name| graph.closures.id(name));
        if imports.any(|id| graph.depends_on(id, file)) && !entries.iter().any(|entry| share_cycle(graph, *entry, file))
        {
            entries.push(entry(graph, file));
        }
    }
    entries.sort_by_key(|id| graph.closures.of_id(*id).count_ones(..));
    entries
}

/// The first file of `member`'s cycle that a search from all files meets.
fn entry(graph: &Graph, member: FileId) -> FileId {
    let roots = (0..graph.files.len()).rev().filter(|id| !is_wrapper(graph.closures.name(*id)));
    let (mut open, mut seen) = (Vec::from_iter(roots), BTreeSet::new());
    while let Some(id) = open.pop() {
        if share_cycle(graph, id, member) {
            return id;
        }
        if graph.depends_on(id, member) && seen.insert(id) {
            let file = graph.file(id);
            let statement = |name: &str| {
                file.header.imports.iter().position(|(_, path)| path.rsplit('/').next() == name.rsplit('/').next())
            };
            let mut imports = Vec::from_iter(&file.imports);
            imports.sort_by_key(|name| Reverse(statement(name)));
            open.extend(imports.into_iter().filter_map(|name| graph.closures.id(name)));
        }
    }
    member
}

fn with_entries(graph: &Graph, input: &Value, entries: &[FileId]) -> Value {
    let (mut input, mut text) = (input.clone(), String::new());
    for (index, name) in entries.iter().map(|id| graph.closures.name(*id)).enumerate() {
        text += &format!("import \"{}\" as Entry{index};\n", name.as_bytes().escape_ascii());
        // The name is resolved already, and must not be remapped again.
        if graph
            .remappings
            .iter()
            .any(|remapping| name.starts_with(&remapping.name) && remapping.name != remapping.path)
            && let Some(remappings) = input["settings"]["remappings"].as_array_mut()
        {
            remappings.push(json!(format!("{ENTRIES}:{name}={name}")));
        }
    }
    input["sources"][ENTRIES] = json!({ "content": text });
    input["settings"]["outputSelection"][ENTRIES] = json!({ "": ["ast"] });
    input
}

fn misordered_file(graph: &Graph, output: &Value) -> Option<FileId> {
    let mut errors = output["errors"].as_array()?.iter();
    let error = errors.find(|error| error["message"].as_str().is_some_and(|it| it.starts_with(MISORDERED)))?;
    graph.closures.id(error["sourceLocation"]["file"].as_str()?)
}
