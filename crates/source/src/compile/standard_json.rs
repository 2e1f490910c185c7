//! Solc's standard JSON: makes the input for a set of files, and reads the output. The settings are chosen so that the same
//! sources give the same bytes on every machine, and comments do not affect them.

use super::{
    build::{Bytecode, Contract, Jump, Link, SourceElement, SourceId},
    code_generation::CodeGeneration,
    graph::Graph,
    metadata::{Emitted, Pinned},
};
use crate::project::{CodeOptions, release_of};
use alloy_primitives::Bytes;
use bellwether_syntax::Span;
use foundry_compilers::artifacts::{self, EvmVersion, sourcemap};
use semver::Version;
use serde_json::{Map, Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// The files of an input, by the output that is requested for them.
pub(super) struct Request<'a> {
    /// All sources in the input.
    pub(super) sources: &'a BTreeSet<String>,
    /// The sources with any output. The rest is only imported, and its output is known already.
    pub(super) wanted: &'a BTreeSet<String>,
    /// The sources whose contracts are compiled to code.
    pub(super) with_code: &'a BTreeSet<String>,
    /// Whether that code is left out, because an artifact has it.
    pub(super) only_analysis: bool,
    /// Whether the syntax trees of the other sources are needed, too.
    pub(super) all_trees: bool,
}

/// The configured EVM version, capped to the newest that this solc supports. If unset, solc's default.
pub(super) fn evm_version(options: &CodeOptions, solc: &Version) -> EvmVersion {
    // foundry-compilers does not know which releases have Amsterdam.
    if options.evm_version == Some(EvmVersion::Amsterdam) && release_of(solc) >= Version::new(0, 8, 36) {
        return EvmVersion::Amsterdam;
    }
    options
        .evm_version
        .and_then(|wanted| wanted.normalize_version_solc(&release_of(solc)))
        .unwrap_or_else(|| default_evm_version(solc))
}

/// The default EVM version of a solc release (its release notes).
pub(super) fn default_evm_version(solc: &Version) -> EvmVersion {
    match (solc.minor, solc.patch) {
        (..=4, ..=20) => EvmVersion::Homestead,
        (..=4, _) | (5, ..=4) => EvmVersion::Byzantium,
        (5, ..=13) => EvmVersion::Petersburg,
        (5..=7, _) | (8, ..=4) => EvmVersion::Istanbul,
        (8, ..=6) => EvmVersion::Berlin,
        (8, ..=17) => EvmVersion::London,
        (8, ..=19) => EvmVersion::Paris,
        (8, ..=24) => EvmVersion::Shanghai,
        (8, ..=29) => EvmVersion::Cancun,
        (8, ..=30) => EvmVersion::Prague,
        _ => EvmVersion::Osaka,
    }
}

impl CodeGeneration {
    /// The mode to try after "stack too deep" in this mode.
    pub(super) fn next(self, options: &CodeOptions, solc: &Version) -> Option<Self> {
        let (optimized, ir) = (options.optimizer.unwrap_or(false), options.via_ir == Some(true));
        // Before 0.8.13 the IR is experimental.
        let has_ir = release_of(solc) >= Version::new(0, 8, 13);
        match self {
            Self::Configured if !optimized => Some(Self::Optimized),
            Self::Configured | Self::Optimized if has_ir && !(ir && optimized) => Some(Self::ViaIr),
            _ => None,
        }
    }

    pub(super) fn is_via_ir(self, options: &CodeOptions) -> bool {
        self == Self::ViaIr || (options.via_ir == Some(true) && self != Self::Fast)
    }

    /// A phrase to follow "compiled" in messages.
    pub(super) fn describe(self) -> &'static str {
        match self {
            Self::Fast => "without via-IR",
            Self::Configured => "as configured",
            Self::Optimized => "with the optimizer",
            Self::ViaIr => "with the optimizer, through the IR (`via_ir`)",
        }
    }
}

/// All settings except `outputSelection`. They are part of the build's identity.
pub(super) fn settings(options: &CodeOptions, graph: &Graph, solc: &Version, how: CodeGeneration) -> Value {
    let mut settings = Map::new();
    let remappings: Vec<String> = graph.remappings.iter().map(ToString::to_string).collect();
    settings.insert("remappings".to_owned(), json!(remappings));
    for (key, value) in code_settings(options, solc, how).as_object().into_iter().flatten() {
        settings.insert(key.clone(), value.clone());
    }
    // Before 0.4.21 solc knows no such setting.
    if release_of(solc) >= Version::new(0, 4, 21) {
        settings.insert("evmVersion".to_owned(), json!(evm_version(options, solc).to_string()));
    }
    let mut metadata = options.metadata.clone();
    metadata.retain(|key, _| match key.as_str() {
        "bytecodeHash" => release_of(solc) >= Version::new(0, 6, 0),
        "appendCBOR" => release_of(solc) >= Version::new(0, 8, 18),
        key => key == "useLiteralContent",
    });
    if !metadata.is_empty() {
        settings.insert("metadata".to_owned(), metadata.into());
    }
    Value::Object(settings)
}

/// The code generation settings, except the EVM version.
pub(super) fn code_settings(options: &CodeOptions, solc: &Version, how: CodeGeneration) -> Value {
    let mut settings = Map::new();
    let optimizer = options.optimizer.unwrap_or(false) || how >= CodeGeneration::Optimized;
    let via_ir = how.is_via_ir(options);
    settings.insert(
        "optimizer".to_owned(),
        json!({
            "enabled": optimizer,
            "runs": options.optimizer_runs.unwrap_or(200),
        }),
    );
    if let Some(details) = options
        .optimizer_details
        .as_ref()
        .filter(|_| options.optimizer == Some(true) && release_of(solc) >= Version::new(0, 5, 5))
    {
        settings["optimizer"]["details"] = details.clone();
    }
    if let Some(strings) = options.revert_strings.as_ref().filter(|_| release_of(solc) >= Version::new(0, 6, 3)) {
        settings.insert("debug".to_owned(), json!({ "revertStrings": strings }));
    }
    if via_ir && release_of(solc) >= Version::new(0, 7, 5) {
        settings.insert("viaIR".to_owned(), json!(true));
    }
    if options.experimental == Some(true) && release_of(solc) >= Version::new(0, 8, 35) {
        settings.insert("experimental".to_owned(), json!(true));
    }
    Value::Object(settings)
}

impl Contract {
    /// Whether it was compiled with the optimizer.
    pub fn is_optimized(&self) -> bool {
        self.settings.contains("\"enabled\":true")
    }
}

/// Builds the standard JSON input.
pub(super) fn input(graph: &Graph, settings: &Value, request: &Request<'_>) -> Value {
    let sources: Map<String, Value> = request
        .sources
        .iter()
        .filter_map(|name| graph.files.get(name).map(|file| (name.clone(), json!({ "content": &*file.text }))))
        .collect();
    let code = [
        "abi",
        "storageLayout",
        "evm.bytecode.object",
        "evm.bytecode.sourceMap",
        "evm.bytecode.linkReferences",
        "evm.deployedBytecode.object",
        "evm.deployedBytecode.sourceMap",
        "evm.deployedBytecode.linkReferences",
        "evm.deployedBytecode.immutableReferences",
    ];
    let code = if request.only_analysis { &code[..2] } else { &code[..] };
    let wanted = request.wanted.iter().map(|name| {
        // Dependencies need only their ABI.
        let of_contracts = if request.with_code.contains(name) { code } else { &code[..1] };
        (name.clone(), json!({ "": ["ast"], "*": of_contracts }))
    });
    let others = request.sources.iter().filter(|name| request.all_trees && !request.wanted.contains(*name));
    let others = others.map(|name| (name.clone(), json!({ "": ["ast"] })));
    let selection: Map<String, Value> = others.chain(wanted).collect();
    let mut settings = settings.clone();
    settings["outputSelection"] = Value::Object(selection);
    json!({ "language": "Solidity", "sources": sources, "settings": settings })
}

/// Reads `evm.bytecode` or `evm.deployedBytecode`. `sources` translates the compilation's file ids.
pub(super) fn read_bytecode(json: &Value, sources: &BTreeMap<u32, SourceId>, pinned: &Pinned) -> Bytecode {
    let mut links = Vec::new();
    for (file, libraries) in json.get("linkReferences").and_then(Value::as_object).into_iter().flatten() {
        for (library, places) in libraries.as_object().into_iter().flatten() {
            for place in places.as_array().into_iter().flatten() {
                if let Some(offset) = place.get("start").and_then(Value::as_u64) {
                    links.push(Link { file: file.clone(), library: library.clone(), offset: offset as usize });
                }
            }
        }
    }
    let object = json.get("object").and_then(Value::as_str).unwrap_or("");
    let map = json.get("sourceMap").and_then(Value::as_str).unwrap_or("");
    Bytecode { code: read_code(object, pinned), links, map: read_source_map(map, sources).into_iter().collect() }
}

/// The creation and runtime code of a contract, before any hash is zeroed.
pub(super) fn read_emitted(contract: &Value) -> impl Iterator<Item = Emitted> {
    let objects =
        ["bytecode", "deployedBytecode"].into_iter().filter_map(|kind| contract["evm"][kind]["object"].as_str());
    objects.map(|object| Emitted::of(&decode(object)))
}

/// Decodes bytecode and zeroes its metadata hashes, except the `pinned` ones.
pub(super) fn read_code(object: &str, pinned: &Pinned) -> Bytes {
    let mut code = decode(object);
    pinned.zero_others(&mut code);
    code.into()
}

/// Decodes hex. Library placeholders (`__$…$__`, or the older `__Name____`) become zeros.
pub(super) fn decode(object: &str) -> Vec<u8> {
    let text = object.strip_prefix("0x").unwrap_or(object).as_bytes();
    let nibble = |byte: u8| (byte as char).to_digit(16).unwrap_or(0) as u8;
    let mut code = Vec::with_capacity(text.len() / 2);
    let mut at = 0;
    while at + 1 < text.len() {
        if text[at] == b'_' {
            code.extend([0; 20]);
            at += 40;
        } else {
            code.push(nibble(text[at]) << 4 | nibble(text[at + 1]));
            at += 2;
        }
    }
    code
}

/// Parses a source map (`s:l:f:j:m;…`, where an omitted field repeats the previous one) into one element per
/// instruction. `sources` translates the compilation's file ids. A malformed map gives no elements.
pub fn read_source_map(text: &str, sources: &BTreeMap<u32, SourceId>) -> Vec<SourceElement> {
    let elements = sourcemap::parse(text).unwrap_or_default();
    elements
        .iter()
        .map(|element| SourceElement {
            source: element.index().and_then(|index| sources.get(&index).copied()),
            span: Span::new(element.offset(), element.offset().saturating_add(element.length())),
            jump: match element.jump() {
                sourcemap::Jump::In => Jump::In,
                sourcemap::Jump::Out => Jump::Out,
                sourcemap::Jump::Regular => Jump::Regular,
            },
        })
        .collect()
}

/// Byte ranges of immutables.
pub(super) fn read_immutables(deployed: &Value) -> Vec<(usize, usize)> {
    let references = deployed.get("immutableReferences").and_then(Value::as_object);
    let mut ranges: Vec<(usize, usize)> = references
        .into_iter()
        .flat_map(|references| references.values())
        .filter_map(Value::as_array)
        .flatten()
        .filter_map(|place| Some((place.get("start")?.as_u64()? as usize, place.get("length")?.as_u64()? as usize)))
        .collect();
    ranges.sort_unstable();
    ranges
}

/// Reads the `errors` of an output.
pub(super) fn read_errors(output: &Value) -> Vec<artifacts::Error> {
    let errors = output.get("errors").and_then(Value::as_array);
    errors.into_iter().flatten().filter_map(|error| serde_json::from_value(error.clone()).ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn placeholders_of_both_kinds_become_zeros() {
        let modern = format!("6001__${}$__02", "a".repeat(34));
        let old = format!("6001__Lib{}02", "_".repeat(35));
        for object in [modern, old] {
            let code = decode(&object);
            assert_eq!(code.len(), 23, "{object}");
            assert_eq!((code[1], code[2], code[22]), (1, 0, 2));
        }
    }

    #[test]
    fn a_malformed_source_map_is_empty() {
        assert!(read_source_map("1:2:x;;", &BTreeMap::new()).is_empty());
    }

    fn files() -> BTreeMap<u32, SourceId> {
        (0..4).map(|id| (id, SourceId(id))).collect()
    }

    fn any_element() -> impl Strategy<Value = SourceElement> {
        (0..3u32, 0..9u32, prop::option::of(0..4u32), 0..3usize).prop_map(|(start, length, source, jump)| {
            SourceElement {
                source: source.map(SourceId),
                span: Span::new(start, start + length),
                jump: [Jump::In, Jump::Out, Jump::Regular][jump],
            }
        })
    }

    fn fields(element: &SourceElement) -> [String; 4] {
        let jump = match element.jump {
            Jump::In => "i",
            Jump::Out => "o",
            Jump::Regular => "-",
        };
        let file = element.source.map_or("-1".to_owned(), |source| source.0.to_string());
        [element.span.start.to_string(), element.span.len().to_string(), file, jump.to_owned()]
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn omitted_fields_repeat_the_previous_element(elements in prop::collection::vec(any_element(), 1..20)) {
            let mut written = Vec::new();
            for (at, element) in elements.iter().enumerate() {
                let before = at.checked_sub(1).map(|at| fields(&elements[at]));
                let mut fields = fields(element);
                for (field, before) in fields.iter_mut().zip(before.iter().flatten()) {
                    if field == before {
                        field.clear();
                    }
                }
                written.push(fields.join(":").trim_end_matches(':').to_owned());
            }
            prop_assert_eq!(read_source_map(&written.join(";"), &files()), elements);
        }

        #[test]
        fn a_source_map_parses_fully_or_is_empty(text in "([0-9]{0,11}|[-:;io]|.){0,40}") {
            let elements = read_source_map(&text, &files());
            prop_assert!(elements.is_empty() || elements.len() == text.matches(';').count() + 1);
        }
    }
}
