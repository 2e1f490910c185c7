//! The data that a call returns or reverts with, as the values and the error that it stands for.

use super::values::{Expr, number};
use crate::{
    abi::bare,
    assertion::revert_string,
    last_step::Replay,
    model::{Claim, ExpectedEnd, ExpectedError},
    print::std_error,
    source_types::abi_entry,
    write::Writer,
};
use alloy_dyn_abi::JsonAbiExt;
use alloy_primitives::{U256, hex};
use bellwether_evm::evm::selectors::PANIC;
use bellwether_source::spec::Class;
use bellwether_world::input::{
    Type, Value,
    encode::{decode, encode},
    print::{solidity_literal, solidity_string},
};

/// How the last call must end, and the claims that it returns this data. Without `is_typed`, the call is a low-level one.
pub(super) fn returns(
    writer: &Writer<'_>,
    replay: &Replay<'_>,
    data: &[u8],
    is_typed: bool,
) -> (ExpectedEnd, Vec<Claim>) {
    if let Some((ty, claim)) = only_result(writer, replay, data).filter(|_| is_typed) {
        return (ExpectedEnd::Succeeds(Some(ty)), vec![claim]);
    }
    let claim = Claim::SameBytes("output".into(), returned_data(writer, replay, data));
    (ExpectedEnd::Captured { success: false, output: true }, vec![claim])
}

/// The type of a function's only result, and the claim that `result` has this value.
fn only_result(writer: &Writer<'_>, replay: &Replay<'_>, data: &[u8]) -> Option<(String, Claim)> {
    let (harness, call) = (writer.harness, replay.transaction.as_ref()?.call);
    let abi = &harness.build.contract(harness.contract_of(call.target)?).abi;
    let [only] = &abi_entry(abi, harness.calls.function(call))?.outputs[..] else { return None };
    if let [Value::String(text)] = &values(replay, data)?[..] {
        return Some(("string memory".to_owned(), Claim::SameText("result".to_owned(), solidity_string(text))));
    }
    let (Expr { code, class }, word) = (Expr::of_type("result".to_owned(), &only.ty)?, U256::from_be_slice(data));
    let claim = match class {
        Class::Bool if word.is_zero() => Claim::False(code),
        Class::Bool => Claim::True(code),
        Class::Unsigned if word != U256::MAX => Claim::Compare(code, "==", number(word)),
        _ => Claim::Compare(code, "==", writer.literal(class, word).code),
    };
    Some((only.ty.clone(), claim))
}

/// The results of the last call, if the data is their usual encoding.
fn values(replay: &Replay<'_>, data: &[u8]) -> Option<Vec<Value>> {
    let outputs = &replay.harness.calls.function(replay.transaction.as_ref()?.call).outputs;
    let (values, mut again) = (decode(outputs, data), Vec::new());
    encode(&values, &mut again);
    (again == data && !values.is_empty()).then_some(values)
}

/// An expression of type `bytes` for what the last call returns.
pub(super) fn returned_data(writer: &Writer<'_>, replay: &Replay<'_>, data: &[u8]) -> String {
    let literals = values(replay, data).and_then(|values| {
        writer.literals(&values, &replay.harness.calls.function(replay.transaction.as_ref()?.call).outputs)
    });
    match (literals, data.len()) {
        (Some(literals), _) => format!("abi.encode({})", Vec::from_iter(literals.iter().map(|it| bare(it))).join(", ")),
        (None, 32 | 64 | 96 | 128) => {
            let words = data.chunks(32).map(|word| format!("uint256({})", U256::from_be_slice(word)));
            format!("abi.encode({})", Vec::from_iter(words).join(", "))
        }
        _ => format!("hex\"{}\"", hex::encode(data)),
    }
}

/// Revert data by its message, its panic or the name of its error.
pub(crate) fn error(writer: &Writer<'_>, data: &[u8]) -> ExpectedError {
    if let Some(reason) = revert_string(data) {
        let literal = solidity_string(&reason);
        // A short literal would fit the overload for a selector too.
        let argument = if reason.len() <= 4 { format!("bytes({literal})") } else { literal.clone() };
        return ExpectedError { argument, data: format!("abi.encodeWithSignature(\"Error(string)\", {literal})") };
    }
    if let Some(code) = data.strip_prefix(&PANIC).and_then(|code| u64::try_from(U256::try_from_be_slice(code)?).ok()) {
        let known = std_error(code).filter(|_| writer.framework.has("stdError"));
        return ExpectedError::of_data(
            known.unwrap_or_else(|| format!("abi.encodeWithSignature(\"Panic(uint256)\", {code:#04x})")),
        );
    }
    custom_error(writer, data).unwrap_or_else(|| match data.is_empty() {
        true => ExpectedError::of_data("bytes(\"\")".to_owned()),
        false => ExpectedError::of_data(format!("bytes(hex\"{}\")", hex::encode(data))),
    })
}

fn custom_error(writer: &Writer<'_>, data: &[u8]) -> Option<ExpectedError> {
    let (selector, encoded) = data.split_first_chunk::<4>()?;
    let error = writer.harness.build.error(*selector)?;
    let values = error.abi_decode_input(encoded).ok()?;
    let literals = values.iter().map(|value| Some(bare(&solidity_literal(value, &Type::Bool, &|it| writer.name(it))?)));
    let arguments =
        String::from_iter(literals.map(|literal| Some(format!(", {}", literal?))).collect::<Option<Vec<_>>>()?);
    let Some(name) = writer.with_types(|types, _| types.error(error)) else {
        let signature = solidity_string(&error.signature());
        return Some(ExpectedError::of_data(format!("abi.encodeWithSignature({signature}{arguments})")));
    };
    let data = format!("abi.encodeWithSelector({name}.selector{arguments})");
    Some(ExpectedError { argument: if arguments.is_empty() { format!("{name}.selector") } else { data.clone() }, data })
}
