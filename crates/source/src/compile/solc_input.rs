//! The standard JSON that compiles one file and its imports. Benchmarks give it to solc to time the compiler alone.

use super::{code_generation::CodeGeneration, compilation::units, graph::Graph, standard_json::settings};
use crate::project::{Project, release_of};
use serde_json::{Map, Value, json};
use std::{collections::BTreeMap, path::PathBuf};

/// A solc release, and an input for it without `outputSelection`.
#[derive(Debug)]
pub struct SolcInput {
    /// The release, such as `0.8.28`.
    pub version: String,
    /// The file and its imports, with the project's settings.
    pub json: Value,
}

/// The input of each source and test file of a trusted project, except those that no known release compiles.
pub fn solc_inputs(project: &Project) -> BTreeMap<PathBuf, SolcInput> {
    let (graph, files) = (Graph::read(project, true), project.files_and_tests());
    let own = graph.files.iter().filter(|(_, file)| files.contains(&file.path)).map(|(name, _)| name.as_str());
    let inputs = units(project, &graph, own.collect(), &Vec::new).into_iter().filter_map(|unit| {
        let version = release_of(unit.candidates.front()?);
        let names = graph.closures.names(graph.closures.of_id(unit.id));
        let sources: Map<String, Value> =
            names.map(|name| (name.to_owned(), json!({ "content": &*graph.files[name].text }))).collect();
        let options = project.code_options(unit.profile, &version);
        let settings = settings(&options, &graph, &version, CodeGeneration::Configured);
        let json = json!({ "language": "Solidity", "sources": sources, "settings": settings });
        Some((graph.file(unit.id).path.clone(), SolcInput { version: version.to_string(), json }))
    });
    inputs.collect()
}
