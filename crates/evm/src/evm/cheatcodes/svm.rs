//! Halmos's cheatcodes. Their values are inputs of the fuzzer: a transaction brings words in the storage of the `svm`
//! account, and each cheatcode takes the next ones. Slot 0 counts those that were taken.

use super::{
    arguments::Arguments,
    cheatcode::{Answer, CheatCall, Implementation},
    error::{CheatError, ensure, revert},
    journal, returns,
};
use crate::evm::cheatcode_state::SVM_ADDRESS;
use alloy_dyn_abi::{DynSolType, DynSolValue, Specifier};
use alloy_json_abi::{Function, StateMutability};
use alloy_primitives::{Address, B256, Bytes, I256, U256, keccak256};
use bellwether_source::compile::Contract;
use revm::context_interface::journaled_state::account::JournaledAccountTr;
use std::sync::{Arc, LazyLock};

/// The most words that one `bytes` takes. The rest of it is zeros. Heuristic.
const MAX_WORDS_OF_BYTES: usize = 8;
/// The longest `bytes`, and the most values in calldata.
const MAX_BYTES: usize = 1 << 20;
const MAX_VALUES: usize = 1 << 10;
/// The lengths of `bytes` and of arrays in calldata. Heuristics.
const BYTES_LENGTHS: [usize; 3] = [0, 32, 65];
const ARRAY_LENGTHS: [usize; 3] = [0, 1, 2];

/// Those without an implementation need symbolic execution.
const CHEATCODES: [(&str, Option<Implementation>); 20] = [
    ("createUint(uint256,string)", Some(|call, a| named(call, &a.text(1)?, &DynSolType::Uint(bits(a)?)))),
    ("createUint256(string)", Some(|call, a| named(call, &a.text(0)?, &DynSolType::Uint(256)))),
    ("createUint256(string,uint256,uint256)", Some(uint_between)),
    ("createInt(uint256,string)", Some(|call, a| named(call, &a.text(1)?, &DynSolType::Int(bits(a)?)))),
    ("createInt256(string)", Some(|call, a| named(call, &a.text(0)?, &DynSolType::Int(256)))),
    ("createBytes(uint256,string)", Some(bytes_of_length)),
    ("createString(uint256,string)", Some(bytes_of_length)),
    ("createBytes4(string)", Some(|call, a| named(call, &a.text(0)?, &DynSolType::FixedBytes(4)))),
    ("createBytes32(string)", Some(|call, a| named(call, &a.text(0)?, &DynSolType::FixedBytes(32)))),
    ("createAddress(string)", Some(|call, a| named(call, &a.text(0)?, &DynSolType::Address))),
    ("createBool(string)", Some(|call, a| named(call, &a.text(0)?, &DynSolType::Bool))),
    ("createCalldata(address)", Some(|call, a| calldata_at(call, a.address(0)?, false))),
    ("createCalldata(address,bool)", Some(|call, a| calldata_at(call, a.address(0)?, a.boolean(1)?))),
    ("createCalldata(string)", Some(|call, a| calldata_of(call, "", &a.text(0)?, false))),
    ("createCalldata(string,bool)", Some(|call, a| calldata_of(call, "", &a.text(0)?, a.boolean(1)?))),
    ("createCalldata(string,string)", Some(|call, a| calldata_of(call, &a.text(0)?, &a.text(1)?, false))),
    ("createCalldata(string,string,bool)", Some(|call, a| calldata_of(call, &a.text(0)?, &a.text(1)?, a.boolean(2)?))),
    ("enableSymbolicStorage(address)", None),
    ("snapshotStorage(address)", None),
    ("snapshotState()", None),
];

static HASHES: LazyLock<[B256; 20]> = LazyLock::new(|| CHEATCODES.map(|(signature, _)| keccak256(signature)));

/// Runs a cheatcode. If it cannot run, the error has its name (empty if unknown) and its revert data.
pub(super) fn run(call: &mut CheatCall<'_>, selector: [u8; 4], data: &[u8]) -> Result<Bytes, (&'static str, Bytes)> {
    let Some(index) = HASHES.iter().position(|hash| hash[..4] == selector) else {
        return Err((
            "",
            revert(&format!(
                "unknown svm cheatcode with selector {}; run this test with Halmos",
                Bytes::from(selector)
            )),
        ));
    };
    let (signature, implementation) = CHEATCODES[index];
    let name = signature.split('(').next().unwrap_or_default();
    let refused = |reason: &str| (name, revert(&format!("svm.{name} is not supported: {reason}")));
    let implementation =
        implementation.ok_or_else(|| refused("it needs symbolic execution; run this test with Halmos"))?;
    if !has_inputs(call) {
        return Err(refused("only `check_…` tests and their `setUp()` get its values; use a parameter instead"));
    }
    implementation(call, Arguments::new(data)).map_err(|error| match error {
        CheatError::Message(reason) => refused(&reason),
        other => (name, other.encode(name)),
    })
}

/// The number of words that a transaction brings. Heuristic.
pub const WORDS: usize = 32;

pub(super) fn has_inputs(call: &CheatCall<'_>) -> bool {
    call.machine.chain.recorder.scripted == Some(SVM_ADDRESS)
}

/// The next word of the transaction; `None` if it has no more.
pub(super) fn next_input(call: &mut CheatCall<'_>) -> Option<U256> {
    let is_left = has_inputs(call) && journal::load(call.machine, SVM_ADDRESS, U256::ZERO) < U256::from(WORDS);
    is_left.then(|| next_word(call))
}

/// Zero once all words are taken.
fn next_word(call: &mut CheatCall<'_>) -> U256 {
    let slot = journal::load(call.machine, SVM_ADDRESS, U256::ZERO).wrapping_add(U256::ONE);
    journal::store(call.machine, SVM_ADDRESS, U256::ZERO, slot);
    journal::load(call.machine, SVM_ADDRESS, slot)
}

fn next_index(call: &mut CheatCall<'_>, count: usize) -> usize {
    (next_word(call) % U256::from(count)).to()
}

fn next_bytes(call: &mut CheatCall<'_>, length: usize) -> Vec<u8> {
    let mut bytes = vec![0; length];
    for chunk in bytes.chunks_mut(32).take(MAX_WORDS_OF_BYTES) {
        chunk.copy_from_slice(&next_word(call).to_be_bytes::<32>()[32 - chunk.len()..]);
    }
    bytes
}

/// `room` is the number of values that may still be made.
fn next_value(call: &mut CheatCall<'_>, ty: &DynSolType, room: &mut usize) -> Result<DynSolValue, CheatError> {
    *room = room.checked_sub(1).ok_or(CheatError::new("the calldata is too large; encode the call in the test"))?;
    Ok(match ty {
        DynSolType::Bool => DynSolValue::Bool(next_word(call).bit(0)),
        DynSolType::Uint(bits) => DynSolValue::Uint(next_word(call) & (U256::MAX >> (256 - bits)), 256),
        DynSolType::Int(bits) => {
            DynSolValue::Int(I256::from_raw((next_word(call) << (256 - bits)).arithmetic_shr(256 - bits)), 256)
        }
        DynSolType::Address => DynSolValue::Address(Address::from_word(next_word(call).into())),
        DynSolType::FixedBytes(size) => {
            DynSolValue::FixedBytes(B256::right_padding_from(&next_bytes(call, *size)), *size)
        }
        DynSolType::Bytes | DynSolType::String => {
            let length = BYTES_LENGTHS[next_index(call, BYTES_LENGTHS.len())];
            DynSolValue::Bytes(next_bytes(call, length))
        }
        DynSolType::Array(item) => {
            let length = ARRAY_LENGTHS[next_index(call, ARRAY_LENGTHS.len())];
            DynSolValue::Array((0..length).map(|_| next_value(call, item, room)).collect::<Result<_, _>>()?)
        }
        DynSolType::FixedArray(item, length) => {
            DynSolValue::FixedArray((0..*length).map(|_| next_value(call, item, room)).collect::<Result<_, _>>()?)
        }
        DynSolType::Tuple(members) => {
            DynSolValue::Tuple(members.iter().map(|member| next_value(call, member, room)).collect::<Result<_, _>>()?)
        }
        // A function pointer.
        _ => return next_value(call, &DynSolType::FixedBytes(24), room),
    })
}

fn bits(arguments: Arguments<'_>) -> Result<usize, CheatError> {
    let bits = arguments.word(0)?.saturating_to();
    ensure((1..=256).contains(&bits), "give a size from 1 to 256 bits")?;
    Ok(bits)
}

fn named(call: &mut CheatCall<'_>, name: &str, ty: &DynSolType) -> Answer {
    let value = next_value(call, ty, &mut 1)?;
    Ok(logged(call, name, &value))
}

fn uint_between(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let least = arguments.word(1)?;
    let span =
        arguments.word(2)?.checked_sub(least).ok_or(CheatError::new("give a minimum that is at most the maximum"))?;
    let word = next_word(call);
    let offset = span.checked_add(U256::ONE).map_or(word, |count| word % count);
    Ok(logged(call, &arguments.text(0)?, &DynSolValue::Uint(least + offset, 256)))
}

fn bytes_of_length(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let length = arguments.word(0)?.saturating_to();
    ensure(length <= MAX_BYTES, "give a size of at most 1 MiB")?;
    let bytes = DynSolValue::Bytes(next_bytes(call, length));
    Ok(logged(call, &arguments.text(1)?, &bytes))
}

/// Prints a value as `console.log` would, so that a finding shows it. Returns its encoding.
fn logged(call: &mut CheatCall<'_>, name: &str, value: &DynSolValue) -> Bytes {
    call.machine.chain.recorder.log_console(format!("{name} = {}", text(value)));
    value.abi_encode().into()
}

fn text(value: &DynSolValue) -> String {
    match value {
        DynSolValue::Bool(bit) => bit.to_string(),
        DynSolValue::Uint(number, _) => number.to_string(),
        DynSolValue::Int(number, _) => number.to_string(),
        DynSolValue::Array(items) | DynSolValue::FixedArray(items) => {
            format!("[{}]", Vec::from_iter(items.iter().map(text)).join(", "))
        }
        DynSolValue::Tuple(members) => format!("({})", Vec::from_iter(members.iter().map(text)).join(", ")),
        _ => Bytes::from(value.abi_encode_packed()).to_string(),
    }
}

fn calldata_of(call: &mut CheatCall<'_>, file: &str, name: &str, includes_views: bool) -> Answer {
    let contract = call.build().and_then(|build| {
        build
            .contracts
            .iter()
            .find(|contract| contract.name == name && build.source(contract.source).name.ends_with(file))
    });
    let contract =
        contract.cloned().ok_or_else(|| CheatError::new(format!("`{name}` is unknown; import it in the test")))?;
    calldata(call, &contract, includes_views)
}

fn calldata_at(call: &mut CheatCall<'_>, account: Address, includes_views: bool) -> Answer {
    let code =
        journal::account(call.machine, account).load_code().map(|code| code.original_bytes()).unwrap_or_default();
    // The compiled code has zeros for immutables and for the addresses of libraries.
    let has_code = |contract: &Contract| {
        let compiled = &contract.runtime.code;
        !code.is_empty()
            && compiled.len() == code.len()
            && compiled.iter().zip(code.iter()).all(|(own, other)| own == other || *own == 0)
    };
    let contract = call.build().and_then(|build| build.contracts.iter().find(|contract| has_code(contract)));
    let contract = contract
        .cloned()
        .ok_or_else(|| CheatError::new(format!("the code at {account} is unknown; pass the name of its contract")))?;
    calldata(call, &contract, includes_views)
}

/// A call of one of a contract's functions, or else of its `fallback` or `receive`.
fn calldata(call: &mut CheatCall<'_>, contract: &Contract, includes_views: bool) -> Answer {
    let functions = Vec::from_iter(contract.abi.functions().filter(|function| includes_views || !is_view(function)));
    if let Some(function) = functions.get(next_index(call, functions.len() + 1)) {
        return encoded_call(call, function);
    }
    match unlisted_function(call, contract) {
        Some(function) => encoded_call(call, &function),
        None => {
            let length = BYTES_LENGTHS[next_index(call, BYTES_LENGTHS.len())];
            Ok(logged(call, "calldata", &DynSolValue::Bytes(vec![0; length])))
        }
    }
}

/// Halmos calls the fallback with every selector that `listed` lacks, and so reaches functions that an interface leaves
/// out. This picks a function of a contract in the build for that. `None` stands for all other selectors.
fn unlisted_function(call: &mut CheatCall<'_>, listed: &Contract) -> Option<Function> {
    let is_callee = |contract: &&Arc<Contract>| contract.is_deployable() && contract.abi.function("IS_TEST").is_none();
    let contracts = Vec::from_iter(call.build()?.contracts.iter().filter(is_callee).cloned());
    let contract = contracts.get(next_index(call, contracts.len() + 1).checked_sub(1)?)?;

    let is_listed = |function: &Function| {
        let mut overloads = listed.abi.function(&function.name).into_iter().flatten();
        overloads.any(|overload| overload.selector() == function.selector())
    };
    let functions = Vec::from_iter(contract.abi.functions().filter(|it| !is_view(it) && !is_listed(it)));
    functions.get(next_index(call, functions.len().max(1))).copied().cloned()
}

fn is_view(function: &Function) -> bool {
    matches!(function.state_mutability, StateMutability::View | StateMutability::Pure)
}

fn encoded_call(call: &mut CheatCall<'_>, function: &Function) -> Answer {
    let types = function.inputs.iter().map(Specifier::resolve).collect::<Result<_, _>>();
    let types = types.map_err(|_| {
        CheatError::new(format!("`{}` has no ABI encoding; encode the call in the test", function.name))
    })?;
    let mut room = MAX_VALUES;
    let arguments = next_value(call, &DynSolType::Tuple(types), &mut room)?;
    call.machine.chain.recorder.log_console(format!("calldata = {}{}", function.name, text(&arguments)));
    Ok(returns::bytes(&[&function.selector()[..], &arguments.abi_encode_params()].concat()))
}
