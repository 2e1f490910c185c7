//! An [`Operand`] is the value of a part of a watch, with Solidity's conversions between types.

use super::number::{Number, NumberError, integer_type, low_word, unsigned};
use crate::{data::Data, value::Value};
use alloy_primitives::{Address, U256, hex};
use bellwether_source::compile::IntegerType;

/// Why a watch has no value.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum WatchError {
    #[error("{0}")]
    Syntax(String),
    #[error("`{0}` is not visible here")]
    UnknownName(String),
    #[error("`{0}` is unknown here")]
    UnknownValue(String),
    #[error("`{0}` is not {1}")]
    WrongType(String, &'static str),
    #[error("`{0}` is out of range")]
    OutOfRange(String),
    #[error("the types in `{0}` do not fit together; add a conversion")]
    Types(String),
    #[error("`{0}` reverts")]
    Reverts(String),
    #[error("`{0}` cannot be watched")]
    Unsupported(String),
    #[error("the watch takes too many steps; give its loops a smaller range")]
    TooLong,
}

impl WatchError {
    pub(super) fn of_number(error: NumberError, expression: &impl ToString) -> Self {
        match error {
            NumberError::OutOfRange => Self::OutOfRange(expression.to_string()),
            NumberError::Types => Self::Types(expression.to_string()),
        }
    }
}

#[derive(Debug, Clone)]
pub(super) enum Operand {
    Number(Number),
    /// A hexadecimal literal with its bytes, which is a number or a `bytesN`.
    Hex(Number, Vec<u8>),
    /// Never an integer.
    Value(Value),
    /// A struct, an array or a mapping, or a variable that has not been read yet.
    Data(Data),
}

impl Operand {
    /// `ty` is the name of the declared type, or empty.
    pub(super) fn of(value: Value, ty: &str) -> Self {
        Number::of(&value, ty).map_or(Self::Value(value), Self::Number)
    }

    pub(super) fn of_literal(text: &str) -> Option<Self> {
        if let Ok(truth) = text.parse() {
            return Some(Self::Value(Value::Bool(truth)));
        }
        if let Some(quoted) = text.strip_suffix(['"', '\'']) {
            let (prefix, content) = quoted.split_once(['"', '\'']).filter(|(_, content)| !content.contains('\\'))?;
            let start = if prefix == "hex" { hex::decode(content).ok()? } else { content.as_bytes().to_vec() };
            return Some(Self::Value(Value::Bytes {
                length: U256::from(start.len()),
                start,
                is_text: prefix != "hex",
            }));
        }
        if let Ok(address) = Address::parse_checksummed(text, None) {
            return Some(Self::Value(Value::Address(address)));
        }
        let number = Number::parse(text)?;
        let bytes = text.strip_prefix("0x").and_then(|digits| hex::decode(digits.replace('_', "")).ok());
        Some(bytes.map_or(Self::Number(number), |bytes| Self::Hex(number, bytes)))
    }

    pub(super) fn number(&self) -> Option<Number> {
        match self {
            Self::Number(number) | Self::Hex(number, _) => Some(*number),
            Self::Value(_) | Self::Data(_) => None,
        }
    }

    /// The implicit conversion to the type with this name.
    pub(super) fn to(self, ty: &str) -> Result<Self, NumberError> {
        if let Some(integer) = integer_type(ty) {
            return self.number().ok_or(NumberError::Types)?.to(integer).map(Self::Number);
        }
        let is_zero = matches!(self.number(), Some(Number::Literal(number, _)) if number.is_zero());
        match (self, fixed_size(ty)) {
            (_, Some(size)) if is_zero => Ok(fixed_bytes(Vec::new(), size)),
            (Self::Hex(_, bytes), Some(size)) if bytes.len() == size => Ok(fixed_bytes(bytes, size)),
            (Self::Value(Value::FixedBytes(bytes) | Value::Bytes { start: bytes, .. }), Some(size))
                if bytes.len() <= size =>
            {
                Ok(fixed_bytes(bytes, size))
            }
            (Self::Value(value), None) if has_type(&value, ty) => Ok(Self::Value(value)),
            _ => Err(NumberError::Types),
        }
    }

    /// The explicit conversion to the type with this name.
    pub(super) fn cast(self, ty: &str) -> Result<Self, NumberError> {
        let as_integer = |word: U256, bytes: usize| {
            Number::Typed(unsigned(word), IntegerType { signed: false, bits: 8 * bytes as u16 })
        };
        let number = match &self {
            Self::Value(Value::Address(address)) => Some(as_integer(address.into_word().into(), 20)),
            Self::Value(Value::FixedBytes(bytes)) => Some(as_integer(U256::from_be_slice(bytes), bytes.len())),
            Self::Value(Value::Member(_, number)) => Some(as_integer(U256::from(*number), 1)),
            other => other.number(),
        };
        if let Some(integer) = integer_type(ty) {
            return number.ok_or(NumberError::Types)?.cast(integer).map(Self::Number);
        }
        let word = number.and_then(Number::whole).map(low_word);
        match (self, fixed_size(ty), number.zip(word)) {
            (_, None, Some((number, word))) if matches!(ty, "address" | "payable") => {
                number.to(IntegerType { signed: false, bits: 160 })?;
                Ok(Self::Value(Value::Address(Address::from_word(word.into()))))
            }
            (Self::Value(Value::FixedBytes(bytes) | Value::Bytes { start: bytes, .. }), Some(size), _) => {
                Ok(fixed_bytes(bytes, size))
            }
            (_, Some(size), Some((Number::Typed(_, from), word))) if usize::from(from.bits) == 8 * size => {
                Ok(fixed_bytes(word.to_be_bytes::<32>()[32 - size..].to_vec(), size))
            }
            (operand, ..) => operand.to(ty),
        }
    }
}

/// Cuts or pads bytes on the right.
fn fixed_bytes(mut bytes: Vec<u8>, size: usize) -> Operand {
    bytes.resize(size, 0);
    Operand::Value(Value::FixedBytes(bytes))
}

fn fixed_size(ty: &str) -> Option<usize> {
    ty.strip_prefix("bytes")?.parse().ok().filter(|size| (1..=32).contains(size))
}

fn has_type(value: &Value, ty: &str) -> bool {
    let kind = ty.split(' ').next().unwrap_or_default();
    match value {
        Value::Bool(_) => kind == "bool",
        Value::Address(_) => matches!(kind, "address" | "contract"),
        Value::Member(..) => kind == "enum",
        Value::Bytes { .. } => matches!(kind, "bytes" | "string"),
        _ => false,
    }
}

/// The name of a type to which literals can be converted for a comparison with a value.
pub(super) fn type_of(value: &Value) -> String {
    match value {
        Value::Bool(_) => "bool".to_owned(),
        Value::Address(_) => "address".to_owned(),
        Value::Member(..) => "enum".to_owned(),
        Value::FixedBytes(bytes) => format!("bytes{}", bytes.len()),
        Value::Bytes { .. } => "bytes".to_owned(),
        _ => String::new(),
    }
}

/// A value type as the ABI encodes it.
pub(super) fn as_word(value: &Value) -> Option<U256> {
    Some(match value {
        Value::Bool(truth) => U256::from(*truth),
        Value::FixedBytes(bytes) => U256::try_from_be_slice(bytes)? << (256 - 8 * bytes.len()),
        Value::Unsigned(word) => *word,
        Value::Signed(number) => number.into_raw(),
        Value::Address(address) => address.into_word().into(),
        Value::Member(_, number) => U256::from(*number),
        _ => return None,
    })
}

/// All bytes of a `bytes` or a `string`; `None` if it is too long to be read.
pub(super) fn as_bytes(value: &Value) -> Option<&[u8]> {
    if let Value::Bytes { start, length, .. } = value {
        (U256::from(start.len()) == *length).then_some(start)
    } else {
        None
    }
}
