//! `serialize*`: cheatcodes that build JSON objects key by key.

use super::values;
use crate::evm::{
    cheatcode_state::MAX_NAMED,
    cheatcodes::{
        arguments::Arguments,
        cheatcode::{Answer, CheatCall, CheatFamily, supported},
        error::CheatError,
        returns, types,
    },
};
use alloy_dyn_abi::DynSolValue;
use alloy_primitives::U256;
use serde_json::Value;
use std::{collections::BTreeMap, sync::Arc};

/// The total size limit of all serialized objects, in bytes.
const MAX_BYTES: usize = 16 << 20;

macro_rules! serializers {
    ($($name:literal $kind:literal),*; $($more:expr,)*) => {&[
        $(
            supported(concat!("serialize", $name, "(string,string,", $kind, ")"), "string",
                |call, a| insert(call, a, one(a, $kind)?), "Sets a key."),
            supported(concat!("serialize", $name, "(string,string,", $kind, "[])"), "string",
                |call, a| insert(call, a, array(a, $kind)?), ""),
        )*
        $($more),*
    ]};
}

pub(in crate::evm::cheatcodes) const FAMILY: CheatFamily = CheatFamily {
    title: "Building JSON",
    about: "The first argument names an object that is kept between calls. Each call returns the whole object.",
    cheatcodes: serializers!(
        "Bool" "bool", "Uint" "uint256", "Int" "int256", "Address" "address", "Bytes32" "bytes32", "String" "string",
        "Bytes" "bytes";
        supported("serializeUintToHex(string,string,uint256)", "string",
            |call, a| insert(call, a, format!("{:#x}", a.word(2)?).into()), "Sets a key to a number in hex."),
        supported("serializeJson(string,string)", "string", replace, "Replaces the object."),
        supported("serializeJsonType(string,bytes)", "string",
            |call, a| Ok(returns::text(&decoded(call, a, 0)?.to_string())), "Converts ABI-encoded data of a type."),
        supported("serializeJsonType(string,string,string,bytes)", "string",
            |call, a| insert(call, a, decoded(call, a, 2)?), "The second form sets a key to the result."),
    ),
};

fn of_word(word: U256, kind: &str) -> Result<Value, CheatError> {
    let value = types::parse(kind)?.abi_decode(&word.to_be_bytes::<32>()).map_err(|_| CheatError::MALFORMED)?;
    Ok(values::to_json(&value))
}

fn of_bytes(bytes: &[u8], kind: &str) -> Value {
    values::to_json(&match kind {
        "string" => DynSolValue::String(String::from_utf8_lossy(bytes).into()),
        _ => DynSolValue::Bytes(bytes.to_vec()),
    })
}

fn one(arguments: Arguments<'_>, kind: &str) -> Result<Value, CheatError> {
    match kind {
        "string" | "bytes" => Ok(of_bytes(arguments.bytes(2)?, kind)),
        _ => of_word(arguments.word(2)?, kind),
    }
}

fn array(arguments: Arguments<'_>, kind: &str) -> Result<Value, CheatError> {
    match kind {
        "string" | "bytes" => Ok(arguments.many(2)?.into_iter().map(|bytes| of_bytes(bytes, kind)).collect()),
        _ => arguments.words(2)?.into_iter().map(|word| of_word(word, kind)).collect(),
    }
}

/// Decodes argument `index + 1` as the type described by argument `index`, and converts the value to JSON.
fn decoded(call: &CheatCall<'_>, arguments: Arguments<'_>, index: usize) -> Result<Value, CheatError> {
    let kind = values::described(&arguments.text(index)?, call.build())?;
    Ok(values::to_json(&types::decode(&kind, arguments.bytes(index + 1)?)?))
}

fn object(text: &str) -> Result<BTreeMap<String, Value>, CheatError> {
    serde_json::from_str(text).map_err(CheatError::context("failed parsing JSON"))
}

fn insert(call: &mut CheatCall<'_>, arguments: Arguments<'_>, value: Value) -> Answer {
    let name = arguments.text(0)?;
    let mut object = object(call.cheats.state().objects.get(name.as_ref()).map_or("{}", String::as_str))?;
    object.insert(arguments.text(1)?.into(), value);
    store(call, &name, &Value::from_iter(object).to_string())
}

fn replace(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let text = arguments.text(1)?;
    object(&text)?;
    store(call, &arguments.text(0)?, &text)
}

fn store(call: &mut CheatCall<'_>, name: &str, text: &str) -> Answer {
    let objects = Arc::make_mut(&mut call.cheats.state_mut().objects);
    objects.insert(name.to_owned(), text.to_owned());
    if objects.len() > MAX_NAMED
        || objects.iter().map(|(name, text)| name.len() + text.len()).sum::<usize>() > MAX_BYTES
    {
        objects.remove(name);
        return Err(CheatError::Unsupported("more than 4,096 objects or 16 MiB of JSON are kept".into()));
    }
    Ok(returns::text(text))
}
