//! Runs OpenZeppelin's `Upgrades` library without FFI and without forge's artifacts. The library reads an artifact for
//! a contract's path, and passes that to `upgrades-core validate`. Its calls are answered from the build, and the
//! validation is recorded as skipped. No file is read and no program is started. Other callers get the usual cheatcodes.

use super::{
    arguments::Arguments,
    call_site,
    cheatcode::{Answer, CheatCall, Implementation},
    error::{CheatError, MissingCheatcode, revert},
    host::FILE_GAS,
    journal, returns,
    unsupported::PROGRAMS,
};
use crate::evm::selectors::ERROR;
use crate::evm::{
    cheatcode_state::{ASSUME, CHEATCODE_ADDRESS, Cheats, FAILED_SLOT, MAX_NAMED, SKIP},
    hooks::Machine,
};
use alloy_dyn_abi::DynSolValue;
use alloy_primitives::{U256, keccak256};
use bellwether_source::compile::Source;
use revm::interpreter::{InstructionResult, InterpreterResult, interpreter::ExtBytecode};
use serde_json::json;
use std::sync::Arc;

/// Text in the library's `Utils.sol`, which makes all its file and FFI calls.
const LIBRARY: [&str; 2] = ["function runAsBashCommand(", "\"OPENZEPPELIN_BASH_PATH\""];
/// Text in each revert message of the validation.
const VALIDATION: &str = "safety validation";
const TRY_FFI: MissingCheatcode = MissingCheatcode { name: "tryFfi", selector: [0xf4, 0x5c, 0x1c, 0xe7] };
/// Why a test that depends on a skipped validation has no verdict.
pub const NEEDS_VALIDATION: &str =
    "the test may expect OpenZeppelin's upgrade validation to fail, which needs FFI; run it with `forge test`";

/// The implementation that replaces a cheatcode, if the library calls it.
pub(super) fn replacement(name: &str, call: &CheatCall<'_>, caller: Option<&ExtBytecode>) -> Option<Implementation> {
    let run: Implementation = match name {
        "projectRoot" => |_, _| Ok(returns::text(".")),
        "readFile" => artifact,
        "tryFfi" => skip_validation,
        _ => return None,
    };
    let (source, _) = call_site::of(caller?, &call.machine.chain.recorder.programs)?;
    let source = call.build()?.sources.get(source.0 as usize)?;
    LIBRARY.iter().all(|text| source.text.contains(text)).then_some(run)
}

/// Follows a skipped validation up the call stack, as each frame resumes. Returns the cheatcode to record as missing if
/// this frame would have continued after a failed validation.
pub(in crate::evm) fn resume(machine: &mut Machine, frame: &ExtBytecode, depth: usize) -> Option<MissingCheatcode> {
    let cheats = machine.chain.cheats.as_mut()?;
    cheats.validation_depth = depth;
    let is_expected = cheats.expected_revert.as_ref().is_some_and(|expected| {
        let reason = expected.revert.reason.as_ref();
        reason.is_none_or(|reason| reason[..] == ERROR || String::from_utf8_lossy(reason).contains(VALIDATION))
    });
    let (build, site) = (cheats.artifacts.as_ref()?.build()?, call_site::of(frame, &machine.chain.recorder.programs));
    let is_handled = is_expected || site.is_some_and(|site| call_site::catches_reverts(build, site));
    cheats.handles_validation |= is_handled;
    is_handled.then_some(TRY_FFI)
}

/// Ends a transaction. If it handles a failed validation, its own failure may come from skipping that, and says so.
pub(super) fn end(machine: &mut Machine, cheats: &Cheats, ended: &mut InterpreterResult) {
    machine.chain.recorder.observation.calls.unvalidated.clone_from(&cheats.state().unvalidated);
    if !cheats.handles_validation || ended.output.starts_with(ASSUME) || ended.output.starts_with(SKIP) {
        return;
    }
    if !ended.result.is_ok() || !journal::load(machine, CHEATCODE_ADDRESS, FAILED_SLOT).is_zero() {
        (ended.result, ended.output) = (InstructionResult::Revert, revert(NEEDS_VALIDATION));
        machine.chain.recorder.observation.calls.failed_assertion = None;
    }
}

/// The fields that the library reads from `OUT/File.sol/Name.json`. If there is no such contract, `getCode` reports it.
fn artifact(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.charge(FILE_GAS)?;
    let path = arguments.text(0)?;
    let (file, name) = path.trim_end_matches(".json").rsplit_once('/').unwrap_or_default();
    let shared = |it: &&Arc<Source>| it.name.rsplit('/').zip(file.rsplit('/')).take_while(|(a, b)| a == b).count();
    let source = call.build().and_then(|build| {
        build
            .contracts
            .iter()
            .filter(|contract| contract.name == name)
            .map(|contract| build.source(contract.source))
            .max_by_key(shared)
    });
    let (file, text) = source.map_or((file, ""), |it| (it.name.as_str(), &*it.text));
    let sources = json!({ file: { "keccak256": keccak256(text).to_string() } });
    Ok(returns::text(&json!({ "ast": { "absolutePath": file }, "metadata": { "sources": sources } }).to_string()))
}

/// Records the contract of a validation command, and lets the library continue.
fn skip_validation(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.charge(FILE_GAS)?;
    let command = String::from_utf8_lossy(arguments.many(0)?.last().copied().unwrap_or_default());
    let contract = validated_contract(&command).ok_or(CheatError::Unsupported(PROGRAMS.into()))?;
    let known = call.cheats.state_mut().unvalidated.get_or_insert_default();
    if known.len() < MAX_NAMED {
        Arc::make_mut(known).insert(contract.to_owned());
    }
    call.cheats.validation_depth = call.depth;
    call.machine.chain.recorder.observation.calls.skips_validation = true;
    let [stdout, stderr] = ["SUCCESS", ""].map(|text| DynSolValue::Bytes(text.into()));
    Ok(DynSolValue::Tuple(vec![U256::ZERO.into(), stdout, stderr]).abi_encode().into())
}

/// The `FILE:NAME` in `npx @openzeppelin/upgrades-core@VERSION validate FOLDER --contract FILE:NAME OPTIONS`.
fn validated_contract(command: &str) -> Option<&str> {
    let (_, options) = command.strip_prefix("npx @openzeppelin/upgrades-core")?.split_once(" validate ")?;
    let (_, contract) = options.split_once("--contract ")?;
    Some(contract.split(" --").next()?.trim_matches('"'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_validation_command_is_answered() {
        let command = "npx @openzeppelin/upgrades-core@^1 validate out --contract src/A B.sol:A --requireReference";
        assert_eq!(validated_contract(command), Some("src/A B.sol:A"));
        assert_eq!(validated_contract(&command.replace("upgrades-core", "defender")), None);
        assert_eq!(keccak256("tryFfi(string[])")[..4], TRY_FFI.selector);
    }
}
