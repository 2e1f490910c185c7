//! Compiles sources that have annotations. The syntax trees, ABIs, layouts and messages are those of the sources as written; the
//! bytecode is that of their instrumented copies, with source maps that point into the originals.

use super::{
    build::{Jump, SourceId},
    compiled::Results,
    deep_json,
    graph::Graph,
    solc::SolcError,
    standard_json::{self, Request, read_source_map},
};
use crate::spec::{
    AFTER, Annotation, AnnotationId, BEFORE, Instrumenter, Kind, Location, Rewritten, SourceFile, Visible, unknown_name,
};
use alloy_primitives::keccak256;
use bellwether_syntax::{Span, SyntaxTree, Tree};
use foundry_compilers::artifacts::Error;
use semver::Version;
use serde_json::{Map, Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// The key under which a contract's output lists the selectors of its `BEFORE` and `AFTER` functions.
pub(super) const ENTRIES: &str = "annotationEntries";
/// solc stops at the first of some errors. After this many runs, an error also rejects the later annotations of its contract.
const MAX_ROUNDS: usize = 24;

/// One run of the compiler.
pub(super) type RunSolc<'a> = dyn Fn(&Value) -> Result<Value, SolcError> + 'a;

/// The compiler's output for `input`, and the results by file. Without annotations this is one plain run.
pub(super) fn compile(
    graph: &Graph,
    (request, input): (&Request<'_>, &Value),
    solc: &Version,
    run: &RunSolc<'_>,
) -> Result<(Value, BTreeMap<String, Results>), SolcError> {
    let ids = || request.sources.iter().filter_map(|name| graph.closures.id(name));
    let annotated = Vec::from_iter(ids().filter(|id| !graph.file(*id).annotations.is_empty()));
    let affected = ids().filter(|id| annotated.iter().any(|it| graph.depends_on(*id, *it)));
    let affected = Vec::from_iter(affected.map(|id| graph.closures.name(id)));
    if !affected.iter().any(|name| request.with_code.contains(*name)) {
        return Ok((run(input)?, BTreeMap::new()));
    }
    let unparsed = annotated.iter().map(|id| {
        let error =
            |it: &Annotation| if let Kind::Invalid(why) = &it.kind { Some((it.id, Err(why.clone()))) } else { None };
        Some((
            graph.closures.name(*id).to_owned(),
            graph.file(*id).annotations.iter().map(error).collect::<Option<Results>>()?,
        ))
    });
    if let Some(results) = unparsed.collect() {
        return Ok((run(input)?, results));
    }
    // An annotation may name the private variables of imported bases.
    let related =
        ids().filter(|id| annotated.iter().any(|it| graph.depends_on(*id, *it) || graph.depends_on(*it, *id)));
    let related = Vec::from_iter(related.map(|id| graph.closures.name(id)));
    let mut analysis = selecting(input, |output| !output.starts_with("evm."));
    related.iter().for_each(|name| analysis["settings"]["outputSelection"][name][""] = json!(["ast"]));
    let mut output = run(&analysis)?;
    if errors(&output).next().is_some() {
        return Ok((output, BTreeMap::new()));
    }
    let trees =
        Vec::from_iter(related.iter().map(|name| SyntaxTree::of_json(&deep_json::tree(&output["sources"][name]))));
    let files = Vec::from_iter(related.iter().zip(&trees).map(|(name, tree)| {
        let file = &graph.files[*name];
        SourceFile { name, text: &file.text, tree: Tree::new(tree), annotations: &file.annotations }
    }));
    let mut instrumenter = Instrumenter::new(&files, solc);
    let (mut code, rewritten) = instrumented(graph, input, &files, &mut instrumenter, run)?;
    if errors(&code).next().is_some() {
        return Ok((code, BTreeMap::new()));
    }
    let results = affected.iter().map(|name| ((*name).to_owned(), instrumenter.results(name))).collect();
    let contracts = code["contracts"].as_object_mut().map(std::mem::take).unwrap_or_default();
    let contracts = Vec::from_iter(SourceMaps::new(&output, &files, &rewritten).applied(contracts));
    for (file, name, evm, entries) in contracts {
        let contract = &mut output["contracts"][&file][&name];
        (contract["evm"], contract[ENTRIES]) = (evm, entries);
    }
    Ok((output, results))
}

/// Returns solc's output with bytecode, and the instrumented files. The output has errors only if the original sources
/// do.
fn instrumented<'a>(
    graph: &Graph,
    input: &Value,
    files: &[SourceFile<'_>],
    instrumenter: &mut Instrumenter<'a>,
    run: &RunSolc<'_>,
) -> Result<(Value, BTreeMap<&'a str, Rewritten>), SolcError> {
    let (mut rounds, mut scopes) = (0, BTreeMap::new());
    loop {
        rounds += 1;
        let rewritten = instrumenter.rewrite();
        let probed = BTreeSet::from_iter(rewritten.iter().filter(|(_, it)| it.has_probes()).map(|(name, _)| *name));
        let mut next = selecting(input, |output| output == "abi" || output.starts_with("evm."));
        rewritten.iter().for_each(|(name, it)| next["sources"][name]["content"] = it.text.as_str().into());
        if !probed.is_empty() {
            let needed = graph.closures.union(probed.iter().filter_map(|name| graph.closures.id(name)));
            let is_needed = |name: &str| graph.closures.id(name).is_some_and(|id| needed.contains(id));
            if let Some(sources) = next["sources"].as_object_mut() {
                sources.retain(|name, _| is_needed(name));
            }
            next["settings"]["outputSelection"] = probed.iter().map(|name| (*name, json!({ "": ["ast"] }))).collect();
        }
        let output = match run(&next) {
            Err(SolcError::Threw { message, .. }) if !rewritten.is_empty() => {
                json!({ "errors": [{ "type": "Exception", "component": "general", "severity": "error", "message": message }] })
            }
            answer => answer?,
        };
        let failures = Vec::from_iter(errors(&output));
        if rewritten.is_empty() || failures.is_empty() && probed.is_empty() {
            return Ok((output, rewritten));
        }
        let mut advances = failures.is_empty();
        for name in probed.into_iter().filter(|_| failures.is_empty()) {
            instrumenter.learn(&rewritten[name], &deep_json::tree(&output["sources"][name]));
        }
        let mut later = Vec::new();
        for (error, id) in
            failures.iter().flat_map(|failure| suspects(failure, &rewritten).into_iter().map(move |id| (failure, id)))
        {
            let found = files
                .iter()
                .find_map(|file| Some((file, file.annotations.iter().position(|annotation| annotation.id == id)?)));
            let Some((file, at)) = found else { continue };
            let visible = scopes.entry(file.name).or_insert_with(|| visible(graph, file));
            let unknown = located(error, &rewritten).and_then(|(copy, span)| {
                unknown_name::describe(&error.message, span.text(&copy.text), &file.annotations[at], visible)
            });
            advances |= instrumenter.reject(id, unknown.unwrap_or_else(|| describe(error)));
            if rounds >= MAX_ROUNDS {
                let end = visible.contract_end(file.annotations[at].anchor as usize);
                later.extend(file.annotations[at..].iter().take_while(|it| (it.anchor as usize) < end));
            }
        }
        for annotation in later {
            instrumenter.reject(annotation.id, "too many annotations above it have errors; fix those first".to_owned());
        }
        if !advances || rounds >= 2 * MAX_ROUNDS {
            let why = failures.first().map_or_else(|| "`let` is nested too deeply".to_owned(), describe);
            for annotation in files.iter().flat_map(|file| file.annotations) {
                instrumenter.reject(annotation.id, format!("the annotated code does not compile: {why}"));
            }
        }
    }
}

/// Restricts the input's `outputSelection` to the outputs that `is_wanted` accepts.
fn selecting(input: &Value, is_wanted: impl Fn(&str) -> bool) -> Value {
    let mut input = input.clone();
    let files = input["settings"]["outputSelection"].as_object_mut().into_iter().flat_map(Map::values_mut);
    let lists = files.filter_map(Value::as_object_mut).flat_map(Map::values_mut).filter_map(Value::as_array_mut);
    lists.for_each(|outputs| outputs.retain(|output| output.as_str().is_some_and(&is_wanted)));
    input
}

fn errors(output: &Value) -> impl Iterator<Item = Error> {
    standard_json::read_errors(output).into_iter().filter(|error| error.severity.is_error())
}

/// The instrumented file and the span that an error marks.
fn located<'a>(error: &Error, rewritten: &'a BTreeMap<&str, Rewritten>) -> Option<(&'a Rewritten, Span)> {
    let at = error.source_location.as_ref()?;
    Some((rewritten.get(at.file.as_str())?, Span::new(at.start.try_into().ok()?, at.end.try_into().ok()?)))
}

fn suspects(error: &Error, rewritten: &BTreeMap<&str, Rewritten>) -> Vec<AnnotationId> {
    located(error, rewritten).map(|(file, span)| file.suspects(span)).unwrap_or_default()
}

fn visible<'a>(graph: &'a Graph, file: &SourceFile<'a>) -> Visible<'a> {
    let imported = graph.closures.of_file(file.name).into_iter().flat_map(|it| graph.closures.names(it));
    Visible::new(file.text, imported.map(|name| &*graph.files[name].text))
}

/// The compiler's message, unless it mentions generated code.
fn describe(error: &Error) -> String {
    let message = error.message.lines().next().unwrap_or_default();
    if message.contains("modifies the state") {
        "it changes state; an annotation may call only `view` and `pure` functions".to_owned()
    } else if message.to_lowercase().contains("too deep") {
        "stack too deep; use fewer variables in it, or turn on `via_ir`".to_owned()
    } else {
        message.trim_end_matches('.').to_owned()
    }
}

/// Moves source maps from rewritten files to the originals.
struct SourceMaps<'a> {
    /// The rewritten files, by solc's source id.
    rewritten: BTreeMap<u32, &'a Rewritten>,
    annotations: BTreeMap<AnnotationId, (u32, Span)>,
    numbers: BTreeMap<u32, SourceId>,
}

impl<'a> SourceMaps<'a> {
    fn new(output: &Value, files: &[SourceFile<'_>], rewritten: &'a BTreeMap<&str, Rewritten>) -> Self {
        let number = |source: &Value| source["id"].as_u64().map(|id| id as u32);
        let numbered = files.iter().filter_map(|file| Some((number(&output["sources"][file.name])?, file)));
        let all = output["sources"].as_object().into_iter().flat_map(Map::values).filter_map(number);
        Self {
            rewritten: numbered.clone().filter_map(|(at, file)| Some((at, rewritten.get(file.name)?))).collect(),
            annotations: numbered
                .flat_map(|(at, file)| file.annotations.iter().map(move |it| (it.id, (at, it.span))))
                .collect(),
            numbers: all.map(|at| (at, SourceId(at))).collect(),
        }
    }

    /// The file, the name, the `evm` output and the entries of each contract with code.
    fn applied(&self, contracts: Map<String, Value>) -> impl Iterator<Item = (String, String, Value, Value)> {
        let of_file = |(file, all): (String, Value)| {
            let all = if let Value::Object(all) = all { all } else { Map::new() };
            all.into_iter().map(move |(name, contract)| (file.clone(), name, contract))
        };
        contracts.into_iter().flat_map(of_file).filter_map(|(file, name, mut contract)| {
            let mut evm = contract.get_mut("evm")?.take();
            for code in evm.as_object_mut()?.values_mut() {
                if let Some(Value::String(map)) = code.get_mut("sourceMap") {
                    *map = self.moved(map);
                }
            }
            Some((file, name, evm, json!([BEFORE, AFTER].map(|end| selectors(&contract["abi"], end)))))
        })
    }

    fn moved(&self, map: &str) -> String {
        let mut last = None;
        let entries = read_source_map(map, &self.numbers).into_iter().map(|element| {
            let place = element.source.and_then(|SourceId(file)| {
                match self.rewritten.get(&file).map(|it| it.locate(element.span)) {
                    None => Some((file, element.span)),
                    Some(Location::Source(span)) => Some((file, span)),
                    Some(Location::Annotation(id)) => self.annotations.get(&id).copied(),
                    Some(Location::Runtime) => None,
                }
            });
            let jump = match element.jump {
                Jump::In => 'i',
                Jump::Out => 'o',
                Jump::Regular => '-',
            };
            match place {
                _ if last.replace((place, jump)) == Some((place, jump)) => String::new(),
                Some((file, span)) => format!("{}:{}:{file}:{jump}", span.start, span.len()),
                None => format!("0:0:-1:{jump}"),
            }
        });
        Vec::from_iter(entries).join(";")
    }
}

/// The selectors of the parameterless functions whose names end with `end`.
fn selectors(abi: &Value, end: &str) -> Vec<[u8; 4]> {
    let names = abi.as_array().into_iter().flatten().filter_map(|item| item["name"].as_str());
    names
        .filter(|name| name.ends_with(end))
        .filter_map(|name| keccak256(format!("{name}()")).first_chunk().copied())
        .collect()
}
