//! Converts between JSON and ABI values by Foundry's rules.

use crate::evm::cheatcodes::{
    error::{CheatError, ensure},
    text, types,
};
use alloy_dyn_abi::{DynSolType, DynSolValue};
use alloy_primitives::{Address, B256, I256, U256, hex};
use bellwether_source::compile::Build;
use serde_json::{Number, Value};

type Converted = Result<DynSolValue, CheatError>;

/// Sorts fields into the declaration order of a struct with the same field names, if the build has such a struct.
fn sort_as_declared<T>(build: Option<&Build>, name: Option<&str>, fields: &mut [(String, T)]) {
    let sources = build.into_iter().flat_map(|build| &build.sources);
    let matching = sources.flat_map(|source| &source.semantics.declarations.structs).filter(|declared| {
        declared.members.len() == fields.len()
            && (name.is_none() || name == declared.name.rsplit('.').next())
            && declared.members.iter().all(|member| fields.iter().any(|(field, _)| *field == member.name))
    });
    if let Some(declared) = matching.min_by_key(|declared| &declared.name) {
        fields.sort_by_key(|(field, _)| declared.members.iter().position(|member| member.name == *field));
    }
}

/// The type that a test describes, with the fields of its structs in their declared order.
pub(super) fn described(description: &str, build: Option<&Build>) -> Result<DynSolType, CheatError> {
    types::parse(description).map(|kind| reordered(kind, build))
}

fn reordered(kind: DynSolType, build: Option<&Build>) -> DynSolType {
    match kind {
        DynSolType::Array(item) => DynSolType::Array(reordered(*item, build).into()),
        DynSolType::FixedArray(item, length) => DynSolType::FixedArray(reordered(*item, build).into(), length),
        DynSolType::CustomStruct { name, prop_names, tuple } => {
            let mut fields: Vec<_> = prop_names.into_iter().zip(tuple).collect();
            sort_as_declared(build, Some(&name), &mut fields);
            let (prop_names, tuple) = fields.into_iter().map(|(field, kind)| (field, reordered(kind, build))).unzip();
            DynSolType::CustomStruct { name, prop_names, tuple }
        }
        other => other,
    }
}

/// Converts a value whose type is not given.
pub(in crate::evm::cheatcodes) fn infer(value: &Value, build: Option<&Build>) -> Converted {
    match value {
        Value::Null => Ok(U256::ZERO.into()),
        Value::Bool(value) => Ok((*value).into()),
        Value::Number(number) => {
            integer(number).ok_or_else(|| CheatError::new(format!("unsupported JSON number: {number}")))
        }
        Value::String(text) => infer_string(text),
        Value::Array(items) => {
            items.iter().map(|item| infer(item, build)).collect::<Result<_, _>>().map(DynSolValue::Array)
        }
        Value::Object(object) => {
            let mut fields: Vec<_> = object.iter().map(|(key, value)| (key.clone(), value)).collect();
            fields.sort_by(|a, b| a.0.cmp(&b.0));
            sort_as_declared(build, None, &mut fields);
            fields.iter().map(|(_, value)| infer(value, build)).collect::<Result<_, _>>().map(DynSolValue::Tuple)
        }
    }
}

fn integer(number: &Number) -> Option<DynSolValue> {
    let text = number.to_string();
    let digits = if text.contains('e') { number.as_f64()?.to_string() } else { text };
    digits.parse::<U256>().ok().or_else(|| I256::from_dec_str(&digits).ok().map(I256::into_raw)).map(Into::into)
}

/// Hex strings are addresses, words or bytes by their length. Decimal strings beyond 64 bits are numbers.
fn infer_string(text: &str) -> Converted {
    if let Some(digits) = text.strip_prefix("0x") {
        if digits.len() == 39 {
            return Err(CheatError::new(format!(
                "Cannot parse \"{digits}\" as an address. If you want to specify address, prepend zero to the value."
            )));
        }
        match hex::decode("0".repeat(digits.len() % 2) + digits) {
            Ok(bytes) if bytes.len() == 20 => return Ok(Address::from_slice(&bytes).into()),
            Ok(bytes) if bytes.len() == 32 => return Ok(DynSolValue::FixedBytes(B256::from_slice(&bytes), 32)),
            Ok(bytes) => return Ok(bytes.into()),
            Err(_) => {}
        }
    }
    let large = match text.parse::<I256>() {
        Ok(number) => i64::try_from(number).is_err().then(|| number.into_raw()),
        Err(_) => text.parse::<U256>().ok().filter(|number| number.bit_len() > 64),
    };
    Ok(large.map_or_else(|| text.to_owned().into(), Into::into))
}

/// Converts a value to a given type.
pub(super) fn coerce(value: &Value, kind: &DynSolType) -> Converted {
    let all = |items: &[Value], kind| items.iter().map(|item| coerce(item, kind)).collect::<Result<_, _>>();
    match (kind, value) {
        (DynSolType::Array(item), Value::Array(items)) => all(items, item).map(DynSolValue::Array),
        (DynSolType::FixedArray(item, length), Value::Array(items)) => {
            ensure(items.len() == *length, "array length mismatch")?;
            all(items, item).map(DynSolValue::FixedArray)
        }
        (DynSolType::Tuple(kinds), Value::Array(items)) => {
            ensure(items.len() == kinds.len(), "array length mismatch")?;
            items
                .iter()
                .zip(kinds)
                .map(|(item, kind)| coerce(item, kind))
                .collect::<Result<_, _>>()
                .map(DynSolValue::Tuple)
        }
        (DynSolType::CustomStruct { prop_names, tuple, .. }, Value::Object(object)) => {
            let field = |(name, kind): (&String, _)| match object.get(name) {
                Some(value) => coerce(value, kind),
                None => Err(CheatError::new(format!("field {name:?} not found in JSON object"))),
            };
            prop_names.iter().zip(tuple).map(field).collect::<Result<_, _>>().map(DynSolValue::Tuple)
        }
        (_, Value::Array(_)) => Err(CheatError::new(format!("expected {kind}, found array"))),
        (_, Value::Object(_)) => Err(CheatError::new(format!("expected {kind}, found JSON object"))),
        (DynSolType::String, Value::String(text)) => Ok(text.clone().into()),
        (_, Value::String(string)) => text::parse(string, kind),
        // serde_json writes `1e18` as `1e+18`.
        (_, scalar) => text::parse(&scalar.to_string().replace('+', ""), kind),
    }
}

/// Numbers beyond 64 bits become strings, and a string that holds a JSON object becomes that object.
pub(super) fn to_json(value: &DynSolValue) -> Value {
    let number = match value {
        DynSolValue::Bool(value) => return (*value).into(),
        DynSolValue::String(text) => {
            return serde_json::from_str(text).map_or_else(|_| text.as_str().into(), Value::Object);
        }
        DynSolValue::Array(items) | DynSolValue::FixedArray(items) | DynSolValue::Tuple(items) => {
            return items.iter().map(to_json).collect();
        }
        DynSolValue::CustomStruct { prop_names, tuple, .. } => {
            return prop_names.iter().zip(tuple.iter().map(to_json)).collect();
        }
        DynSolValue::Uint(number, _) => u64::try_from(*number).ok().map(Value::from),
        DynSolValue::Int(number, _) => i64::try_from(*number).ok().map(Value::from),
        _ => None,
    };
    number.unwrap_or_else(|| text::display(value).into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
            #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

            #[test]
            fn serialized_values_parse_back(word: [u8; 32], shift in 0..256_usize, bytes: Vec<u8>, text in "[^{]*") {
                let word = U256::from_be_bytes(word);
                let signed = I256::from_raw(word.arithmetic_shr(shift));
                let value = DynSolValue::Tuple(vec![(word >> shift).into(), signed.into(), bytes.into(), text.into()]);
                let json = serde_json::from_str(&to_json(&value).to_string()).unwrap();
                prop_assert_eq!(coerce(&json, &value.as_type().unwrap()), Ok(value));
            }
    }
}
