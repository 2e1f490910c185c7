//! `parseJson*`, `parseToml*` and `keyExists*`.

use super::{
    tree::{self, Format, select},
    values,
};
use crate::evm::cheatcodes::{
    arguments::Arguments,
    cheatcode::{Answer, CheatCall, CheatFamily, supported},
    error::CheatError,
    returns, types,
};
use alloy_dyn_abi::{DynSolType, DynSolValue};
use alloy_primitives::U256;
use serde_json::Value;

/// The cheatcodes of one format, which are the same for JSON and TOML.
macro_rules! parsers {
    ($name:literal, $read:path $(, $more:expr)*) => {
        parsers!(@ $name, $read, [$($more),*], "Bool" "bool", "Uint" "uint256", "Int" "int256", "Address" "address",
            "Bytes32" "bytes32", "String" "string", "Bytes" "bytes")
    };
    (@ $name:literal, $read:path, [$($more:expr),*], $($suffix:literal $kind:literal),*) => {&[
        supported(concat!("parse", $name, "(string)"), "bytes", |call, a| inferred(call, a, $read, "$"), INFERRED),
        supported(concat!("parse", $name, "(string,string)"), "bytes",
            |call, a| inferred(call, a, $read, &a.text(1)?), ""),
        $(
            supported(concat!("parse", $name, $suffix, "(string,string)"), $kind,
                |_, a| typed(a, $read, &a.text(1)?, &types::parse($kind)?), "The value at a path."),
            supported(concat!("parse", $name, $suffix, "(string,string,", $kind, ")"), $kind,
                |_, a| typed_or_default(a, $read, &types::parse($kind)?), DEFAULT),
            supported(concat!("parse", $name, $suffix, "Array(string,string)"), concat!($kind, "[]"),
                |_, a| typed(a, $read, &a.text(1)?, &types::parse(concat!($kind, "[]"))?), "The array at a path."),
            supported(concat!("parse", $name, $suffix, "Array(string,string,", $kind, "[])"), concat!($kind, "[]"),
                |_, a| typed_or_default(a, $read, &types::parse(concat!($kind, "[]"))?), DEFAULT),
        )*
        supported(concat!("parse", $name, "Type(string,string)"), "bytes",
            |call, a| described::<false, false>(call, a, $read), DESCRIBED),
        supported(concat!("parse", $name, "Type(string,string,string)"), "bytes",
            |call, a| described::<true, false>(call, a, $read), ""),
        supported(concat!("parse", $name, "TypeArray(string,string,string)"), "bytes",
            |call, a| described::<true, true>(call, a, $read), "The same for an array of that type."),
        supported(concat!("parse", $name, "Keys(string,string)"), "string[]",
            |_, a| keys(a, $read), "The keys of the object at a path."),
        supported(concat!("keyExists", $name, "(string,string)"), "bool",
            |_, a| exists(a, $read), "Whether a path selects a value."),
        $($more),*
    ]};
}

const INFERRED: &str = "ABI-encodes the document, or the values at a path, with inferred types.";
const DEFAULT: &str = "A third argument is the default for a missing key.";
const DESCRIBED: &str = "ABI-encodes a value as a Solidity type or as an EIP-712 `encodeType` string describes it.";

pub(in crate::evm::cheatcodes) const JSON: CheatFamily = CheatFamily {
    title: "Parsing JSON",
    about: "Paths are JSONPath, and the leading `$` is optional. An object's fields are encoded in the order of a \
            struct with the same field names, or else alphabetically.",
    cheatcodes: parsers!(
        "Json",
        tree::json,
        supported("keyExists(string,string)", "bool", |_, a| exists(a, tree::json), "Its older name."),
        supported("parseJsonArrayLength(string,string)", "uint256", array_length, "The length of the array at a path.")
    ),
};

pub(in crate::evm::cheatcodes) const TOML: CheatFamily =
    CheatFamily { title: "Parsing TOML", about: "The rules for JSON apply.", cheatcodes: parsers!("Toml", tree::toml) };

fn exists(arguments: Arguments<'_>, read: Format) -> Answer {
    Ok(returns::boolean(!select(&read(&arguments.text(0)?)?, &arguments.text(1)?)?.is_empty()))
}

fn keys(arguments: Arguments<'_>, read: Format) -> Answer {
    let path = arguments.text(1)?;
    match select(&read(&arguments.text(0)?)?, &path)?[..] {
        [Value::Object(object)] => Ok(returns::many(object.keys().map(String::as_bytes))),
        [_] => Err(CheatError::new(format!("JSON value at {path:?} is not an object"))),
        _ => Err(CheatError::new(format!("key {path:?} must return exactly one JSON object"))),
    }
}

fn inferred(call: &CheatCall<'_>, arguments: Arguments<'_>, read: Format, path: &str) -> Answer {
    let infer = |value: &&Value| values::infer(value, call.build());
    let encoded = match &select(&read(&arguments.text(0)?)?, path)?[..] {
        [] => Vec::new(),
        [value] => infer(value)?.abi_encode(),
        several => DynSolValue::Array(several.iter().map(infer).collect::<Result<_, _>>()?).abi_encode(),
    };
    Ok(returns::bytes(&encoded))
}

fn typed(arguments: Arguments<'_>, read: Format, path: &str, kind: &DynSolType) -> Answer {
    match select(&read(&arguments.text(0)?)?, path)?[..] {
        [value] => Ok(values::coerce(value, kind)?.abi_encode().into()),
        _ => Err(CheatError::new(format!("path {path:?} must return exactly one JSON value"))),
    }
}

/// Implements the overloads that take `(document, path, default)`.
fn typed_or_default(arguments: Arguments<'_>, read: Format, kind: &DynSolType) -> Answer {
    let path = arguments.text(1)?;
    if !select(&read(&arguments.text(0)?)?, &path)?.is_empty() {
        return typed(arguments, read, &path, kind);
    }
    Ok(match kind {
        DynSolType::Array(item) if matches!(**item, DynSolType::String | DynSolType::Bytes) => {
            returns::many(arguments.many(2)?)
        }
        DynSolType::Array(_) => returns::list(arguments.words(2)?.into_iter()),
        DynSolType::String | DynSolType::Bytes => returns::bytes(arguments.bytes(2)?),
        _ => returns::word(arguments.word(2)?),
    })
}

fn array_length(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let path = arguments.text(1)?;
    match select(&tree::json(&arguments.text(0)?)?, &path)?[..] {
        [Value::Array(items)] => Ok(returns::word(U256::from(items.len()))),
        [_] => Err(CheatError::new(format!("JSON value at {path:?} is not an array"))),
        _ => Err(CheatError::new(format!("key {path:?} must return exactly one JSON array"))),
    }
}

/// Implements the overloads that take `(document, [path], type)`.
fn described<const PATH: bool, const ARRAY: bool>(
    call: &CheatCall<'_>,
    arguments: Arguments<'_>,
    read: Format,
) -> Answer {
    let path = if PATH { arguments.text(1)? } else { "$".into() };
    let kind = values::described(&arguments.text(1 + usize::from(PATH))?, call.build())?;
    let kind = if ARRAY { DynSolType::Array(kind.into()) } else { kind };
    Ok(returns::bytes(&typed(arguments, read, &path, &kind)?))
}
