//! Before 0.8.8, solc optimises a contract's assembly again when another contract of the same run creates it. The
//! bytecode is fixed by then, but the source maps are not, so they no longer fit it. Such maps are requested again.

use super::{
    annotated::RunSolc,
    build::{Jump, SourceElement},
    solc::SolcError,
    standard_json::{decode, read_source_map},
};
use semver::Version;
use serde_json::{Value, json};
use std::collections::BTreeMap;

const FIXED_IN: Version = Version::new(0, 8, 8);
const OBJECTS: [&str; 2] = ["bytecode", "deployedBytecode"];
const JUMP: u8 = 0x56;

/// Runs solc, and repairs the shifted maps in its output.
pub(super) fn compile(input: &Value, solc: &Version, run: &RunSolc<'_>) -> Result<Value, SolcError> {
    let mut output = run(input)?;
    if *solc >= FIXED_IN {
        return Ok(output);
    }
    let mut shifted = Vec::new();
    for (file, contracts) in output["contracts"].as_object().into_iter().flatten() {
        let found = contracts.as_object().into_iter().flatten().filter(|(_, it)| is_shifted(&it["evm"]));
        shifted.extend(found.map(|(name, _)| (file.clone(), name.clone())));
    }
    let outputs = OBJECTS.map(|kind| ["object", "sourceMap"].map(|part| format!("evm.{kind}.{part}"))).concat();
    // Each round repairs the contracts that no other of that round creates.
    while !shifted.is_empty() {
        let (mut alone, before) = (input.clone(), shifted.len());
        alone["settings"]["outputSelection"] = json!({});
        shifted.iter().for_each(|(file, name)| alone["settings"]["outputSelection"][file][name] = json!(outputs));
        let again = run(&alone)?;
        shifted.retain(|(file, name)| {
            let (old, new) = (&mut output["contracts"][file][name]["evm"], &again["contracts"][file][name]["evm"]);
            if OBJECTS.iter().all(|kind| old[kind]["object"] == new[kind]["object"]) {
                OBJECTS.iter().for_each(|kind| old[kind]["sourceMap"] = new[kind]["sourceMap"].clone());
            }
            is_shifted(old)
        });
        if shifted.len() == before {
            break;
        }
    }
    for (file, name) in shifted {
        tracing::warn!(
            "{file}: solc {solc} gives no exact source map for {name}; if lines are wrong, turn off the optimizer"
        );
    }
    Ok(output)
}

/// Whether a map has its calls and returns on jumps, and ends where the instructions do.
pub(super) fn fits(map: &[SourceElement], code: &[u8]) -> bool {
    let end = map.iter().try_fold(0, |at, element| match *code.get(at)? {
        opcode if opcode != JUMP && element.jump != Jump::Regular => None,
        push @ 0x60..=0x7f => Some(at + usize::from(push - 0x60) + 2),
        _ => Some(at + 1),
    });
    // INVALID, or STOP before solc 0.5, separates the instructions from any data.
    code.is_empty() || end.is_some_and(|end| matches!(code.get(end..), Some([] | [0xfe | 0, ..])))
}

fn is_shifted(evm: &Value) -> bool {
    let mut objects =
        OBJECTS.iter().filter_map(|kind| evm[kind]["sourceMap"].as_str().zip(evm[kind]["object"].as_str()));
    objects.any(|(map, code)| !fits(&read_source_map(map, &BTreeMap::new()), &decode(code)))
}
