//! Medusa's format: a list of messages, each with calldata and a block and time delay. Import reads the calldata and
//! ignores the decoded arguments.

use super::{
    argument::Argument,
    foreign_call::ForeignCall,
    json::{address, bytes, count, each, field, optional, word},
};
use alloy_primitives::hex;
use bellwether_source::project::crytic::CALL_GAS;
use bellwether_world::input::Type;
use serde_json::{Value, json};

pub(super) fn read(calls: &[Value]) -> Result<Vec<ForeignCall>, String> {
    each(calls, |element| {
        let call = field(element, "call", "object", |call| call.is_object().then_some(call))?;
        Ok(ForeignCall {
            sender: field(call, "from", "address", address)?,
            target: field(call, "to", "address", address)?,
            calldata: field(call, "data", "hexadecimal text", bytes)?,
            value: optional(call, "value", "number", word)?,
            seconds: optional(element, "blockTimestampDelay", "number of seconds", count)?,
            blocks: optional(element, "blockNumberDelay", "number of blocks", count)?,
        })
    })
}

/// A call as a sequence element. `signature` is empty for `fallback` and `receive`.
pub(super) fn write(call: &ForeignCall, signature: &str, arguments: &[Argument<'_>]) -> Value {
    let ForeignCall { sender, target, calldata, value, seconds, blocks } = call;
    let inputs: Vec<Value> = arguments.iter().map(|argument| readable(argument.value, argument.ty)).collect();
    // Medusa looks the signature up, so `fallback` and `receive` have only calldata.
    let values = (!signature.is_empty()).then(|| json!({ "methodSignature": signature, "inputValues": inputs }));
    json!({
        "call": {
            "from": format!("{sender:#x}"),
            "to": format!("{target:#x}"),
            "nonce": 0,
            "value": format!("{value:#x}"),
            "gasLimit": CALL_GAS,
            "gasPrice": "0x1",
            "gasFeeCap": "0x0",
            "gasTipCap": "0x0",
            "data": hex::encode_prefixed(calldata),
            "dataAbiValues": values,
            "AccessList": null,
            // Medusa replays the stored nonce. Earlier releases have the first key, later ones the other two.
            "SkipAccountChecks": true,
            "SkipNonceChecks": true,
            "SkipFromEOACheck": true,
        },
        "blockNumberDelay": blocks,
        "blockTimestampDelay": seconds,
    })
}

/// A value as Medusa writes it.
fn readable(value: &bellwether_world::input::Value, ty: &Type) -> Value {
    use bellwether_world::input::Value as Abi;
    match value {
        Abi::Bool(value) => json!(value),
        Abi::Uint(number, _) => json!(number.to_string()),
        Abi::Int(number, _) => json!(number.to_string()),
        Abi::Address(address) => json!(format!("{address:#x}")),
        Abi::FixedBytes(word, length) => json!(hex::encode(&word[..*length])),
        Abi::Function(pointer) => json!(hex::encode(pointer)),
        Abi::Bytes(bytes) => json!(hex::encode(bytes)),
        Abi::String(text) => json!(text),
        Abi::Array(items) | Abi::FixedArray(items) | Abi::Tuple(items) => match ty {
            Type::Tuple { fields, .. } => {
                fields.iter().zip(items).map(|(field, item)| (field.name.clone(), readable(item, &field.ty))).collect()
            }
            Type::Array(inner) | Type::FixedArray(inner, _) => items.iter().map(|item| readable(item, inner)).collect(),
            _ => Value::Null,
        },
        _ => Value::Null,
    }
}
