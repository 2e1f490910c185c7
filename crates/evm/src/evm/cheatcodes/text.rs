//! Cheatcodes that format, parse and manipulate strings.

use super::{
    arguments::Arguments,
    cheatcode::{Answer, CheatCall, CheatFamily, supported},
    error::{CheatError, ensure},
    returns,
};
use alloy_dyn_abi::{DynSolType, DynSolValue};
use alloy_primitives::{B256, U256, hex, keccak256};
use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE, Engine};

/// The longest result of `replace`, in bytes. Heuristic.
const MAX_TEXT: usize = 1 << 20;
/// The gas per ENS label: two hashes.
const LABEL_GAS: u64 = 84;
/// The most parts returned by `split`. Heuristic.
const MAX_PARTS: usize = 1 << 14;

pub(super) const FAMILY: CheatFamily = CheatFamily {
    title: "Texts",
    about: "",
    cheatcodes: &[
        supported("toString(address)", "string", of_address, "Converts a value to a string."),
        supported("toString(bytes)", "string", of_bytes, ""),
        supported("toString(bytes32)", "string", of_b256, ""),
        supported("toString(bool)", "string", of_bool, ""),
        supported("toString(uint256)", "string", of_uint, ""),
        supported("toString(int256)", "string", of_int, ""),
        supported("parseBytes(string)", "bytes", parse_bytes, "Parses a string."),
        supported("parseAddress(string)", "address", parse_address, ""),
        supported("parseUint(string)", "uint256", parse_uint, ""),
        supported("parseInt(string)", "int256", parse_int, ""),
        supported("parseBytes32(string)", "bytes32", parse_b256, ""),
        supported("parseBool(string)", "bool", parse_bool, ""),
        supported("toLowercase(string)", "string", lower, "The string in lower case."),
        supported("toUppercase(string)", "string", upper, "The string in upper case."),
        supported("trim(string)", "string", trim, "Trims surrounding white space."),
        supported("replace(string,string,string)", "string", replace, "Replaces every occurrence of a substring."),
        supported("split(string,string)", "string[]", split, "Splits a string at a delimiter."),
        supported(
            "indexOf(string,string)",
            "uint256",
            index_of,
            "The index of a substring, or `type(uint256).max` if it is absent.",
        ),
        supported("contains(string,string)", "bool", contains, "Whether a string contains a substring."),
        supported("toBase64(bytes)", "string", base64, "Bytes in base 64."),
        supported("toBase64(string)", "string", base64, ""),
        supported("toBase64URL(bytes)", "string", base64_url, "The same with the URL-safe alphabet."),
        supported("toBase64URL(string)", "string", base64_url, ""),
        supported("ensNamehash(string)", "bytes32", namehash, "The node of an ENS name."),
        supported("toRlp(bytes[])", "bytes", to_rlp, "Encodes a list in RLP."),
        supported("fromRlp(bytes)", "bytes[]", from_rlp, "Decodes it."),
    ],
};

fn of_address(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    Ok(returns::text(&arguments.address(0)?.to_string()))
}

fn of_bytes(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    Ok(returns::text(&hex::encode_prefixed(arguments.bytes(0)?)))
}

fn of_b256(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    Ok(returns::text(&arguments.b256(0)?.to_string()))
}

fn of_bool(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    Ok(returns::text(if arguments.boolean(0)? { "true" } else { "false" }))
}

fn of_uint(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    Ok(returns::text(&arguments.word(0)?.to_string()))
}

fn of_int(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    Ok(returns::text(&arguments.int(0)?.to_string()))
}

/// Parses a string as a value of type `kind`.
pub(super) fn parse(text: &str, kind: &DynSolType) -> Result<DynSolValue, CheatError> {
    if *kind == DynSolType::Bool {
        match text.to_ascii_lowercase().as_str() {
            "1" | "true" => return Ok(true.into()),
            "0" | "false" => return Ok(false.into()),
            _ => {}
        }
    }
    // Hex digits need no prefix in Foundry.
    let is_hex = matches!(kind, DynSolType::Bytes | DynSolType::FixedBytes(_) | DynSolType::Address);
    let prefixed = is_hex && !text.starts_with("0x") && text.chars().all(|digit| digit.is_ascii_hexdigit());
    let parsed = if prefixed { kind.coerce_str(&format!("0x{text}")) } else { kind.coerce_str(text) };
    parsed.map_err(|error| CheatError::new(format!("failed parsing {text:?} as type `{kind}`: {error}")))
}

/// A value of an elementary type, as `toString` writes it.
pub(super) fn display(value: &DynSolValue) -> String {
    match value {
        DynSolValue::Bool(value) => value.to_string(),
        DynSolValue::Uint(number, _) => number.to_string(),
        DynSolValue::Int(number, _) => number.to_string(),
        DynSolValue::Address(address) => address.to_string(),
        bytes => hex::encode_prefixed(bytes.abi_encode_packed()),
    }
}

fn parsed(arguments: Arguments<'_>, kind: &DynSolType) -> Answer {
    parse(&arguments.text(0)?, kind).map(|value| value.abi_encode().into())
}

fn parse_bytes(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    if call.chain().lenient_cheatcodes {
        return Ok(DynSolValue::Bytes(arguments.bytes(0)?.to_vec()).abi_encode().into());
    }
    parsed(arguments, &DynSolType::Bytes)
}

fn parse_address(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    parsed(arguments, &DynSolType::Address)
}

fn parse_uint(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    parsed(arguments, &DynSolType::Uint(256))
}

fn parse_int(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    parsed(arguments, &DynSolType::Int(256))
}

fn parse_b256(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    if call.chain().lenient_cheatcodes {
        return Ok(arguments.bytes(0)?.iter().copied().chain([0; 32]).take(32).collect());
    }
    parsed(arguments, &DynSolType::FixedBytes(32))
}

fn parse_bool(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    parsed(arguments, &DynSolType::Bool)
}

fn lower(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    Ok(returns::text(&arguments.text(0)?.to_lowercase()))
}

fn upper(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    Ok(returns::text(&arguments.text(0)?.to_uppercase()))
}

fn trim(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    Ok(returns::text(arguments.text(0)?.trim()))
}

fn replace(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let (text, from, to) = (arguments.text(0)?, arguments.text(1)?, arguments.text(2)?);
    let count = text.matches(from.as_ref()).count();
    ensure(
        text.len().saturating_add(count.saturating_mul(to.len())) <= MAX_TEXT,
        "the string would be longer than 1 MiB",
    )?;
    Ok(returns::text(&text.replace(from.as_ref(), &to)))
}

fn split(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let (text, delimiter) = (arguments.text(0)?, arguments.text(1)?);
    let parts: Vec<&[u8]> = text.split(delimiter.as_ref()).take(MAX_PARTS + 1).map(str::as_bytes).collect();
    ensure(parts.len() <= MAX_PARTS, "the string has too many parts")?;
    Ok(returns::many(parts))
}

fn index_of(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let (text, part) = (arguments.text(0)?, arguments.text(1)?);
    Ok(returns::word(text.find(part.as_ref()).map_or(U256::MAX, U256::from)))
}

fn contains(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    Ok(returns::boolean(arguments.text(0)?.contains(arguments.text(1)?.as_ref())))
}

fn to_rlp(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    Ok(returns::bytes(&alloy_rlp::encode(arguments.many(0)?)))
}

fn from_rlp(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let items: Vec<alloy_rlp::Bytes> =
        alloy_rlp::Decodable::decode(&mut arguments.bytes(0)?).map_err(CheatError::context("Failed to decode RLP"))?;
    Ok(returns::many(items.iter().map(AsRef::as_ref)))
}

fn base64(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    Ok(returns::text(&BASE64_STANDARD.encode(arguments.bytes(0)?)))
}

fn base64_url(_: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    Ok(returns::text(&BASE64_URL_SAFE.encode(arguments.bytes(0)?)))
}

fn namehash(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let name = arguments.text(0)?;
    call.charge(LABEL_GAS * name.split('.').count() as u64)?;
    let labels = name.rsplit('.').filter(|_| !name.is_empty());
    let node = labels.fold(B256::ZERO, |node, label| keccak256([node, keccak256(label)].concat()));
    Ok(returns::b256(node))
}
