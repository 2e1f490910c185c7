//! An [`Operand`] is the value of a part of a watch. As in annotations, arithmetic is on whole numbers and does not overflow.

use crate::{data::Data, value::Value};
use alloy_primitives::{Address, I256, Signed, U256, U512, hex};

/// A whole number. It holds the product of two words, unless both are near the maximum.
pub(super) type Whole = Signed<512, 8>;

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
    #[error("`{0}` reverts")]
    Reverts(String),
    #[error("`{0}` cannot be watched")]
    Unsupported(String),
    #[error("the watch takes too many steps; give its loops a smaller range")]
    TooLong,
}

#[derive(Debug, Clone)]
pub(super) enum Operand {
    Number(Whole),
    Value(Value),
    /// A struct, an array or a mapping, or a variable that has not been read yet.
    Data(Data),
}

impl Operand {
    pub(super) fn of_literal(text: &str) -> Option<Self> {
        if let Ok(truth) = text.parse() {
            return Some(Self::Value(Value::Bool(truth)));
        }
        if let Some(quoted) = text.strip_suffix(['"', '\'']) {
            let (prefix, content) = quoted.split_once(['"', '\''])?;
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
        number(text).map(Self::Number)
    }
}

/// A literal such as `1_000`, `0xff`, `1.5e18` or `2 days`.
fn number(text: &str) -> Option<Whole> {
    let text = text.replace('_', "");
    let (digits, unit) = text.split_once(' ').unwrap_or((&text, "wei"));
    let unit: u64 = match unit {
        "wei" | "seconds" => 1,
        "gwei" => 1_000_000_000,
        "ether" => 1_000_000_000_000_000_000,
        "minutes" => 60,
        "hours" => 3_600,
        "days" => 86_400,
        "weeks" => 604_800,
        _ => return None,
    };
    if digits.starts_with("0x") {
        return Some(unsigned(digits.parse().ok()?));
    }
    let (mantissa, exponent) = digits.split_once(['e', 'E']).unwrap_or((digits, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let power = |exponent: usize| U512::from(10).checked_pow(U512::from(exponent));
    let scaled = U512::from_str_radix(&format!("{whole}{fraction}"), 10).ok()?;
    let scaled = scaled.checked_mul(power(exponent.parse().ok()?)?)?.checked_mul(U512::from(unit))?;
    let (quotient, rest) = scaled.div_rem(power(fraction.len())?);
    Whole::try_from(quotient).ok().filter(|_| rest.is_zero())
}

pub(super) fn unsigned(word: U256) -> Whole {
    Whole::from_raw(U512::from(word))
}

/// The number that a value is, or that a conversion would make of it.
pub(super) fn as_number(value: &Value) -> Option<Whole> {
    match value {
        Value::Unsigned(word) => Some(unsigned(*word)),
        Value::Signed(number) if number.is_negative() => Some(-unsigned(number.unsigned_abs())),
        Value::Signed(number) => Some(unsigned(number.unsigned_abs())),
        Value::Address(address) => Some(unsigned(address.into_word().into())),
        Value::FixedBytes(bytes) => U256::try_from_be_slice(bytes).map(unsigned),
        Value::Member(_, number) => Some(unsigned(U256::from(*number))),
        _ => None,
    }
}

/// `None` if the number needs more than 256 bits.
pub(super) fn as_value(number: Whole) -> Option<Value> {
    let magnitude = U256::checked_from_limbs_slice(number.unsigned_abs().as_limbs())?;
    if number.is_negative() {
        return I256::checked_from_sign_and_abs(alloy_primitives::Sign::Negative, magnitude).map(Value::Signed);
    }
    Some(Value::Unsigned(magnitude))
}

/// A value type as the ABI encodes it.
pub(super) fn as_word(value: &Value) -> Option<U256> {
    match value {
        Value::Bool(truth) => Some(U256::from(*truth)),
        Value::FixedBytes(bytes) => Some(U256::try_from_be_slice(bytes)? << (256 - 8 * bytes.len())),
        other => Some(low_word(as_number(other)?)),
    }
}

/// The lowest 256 bits of a number's two's complement.
pub(super) fn low_word(number: Whole) -> U256 {
    U256::from_limbs_slice(&number.into_raw().as_limbs()[..4])
}

/// `None` for a division by zero, or if the result is too large.
pub(super) fn calculate(operator: &str, left: Whole, right: Whole) -> Option<Whole> {
    let amount = || right.is_positive().then(|| right.unsigned_abs()).or(right.is_zero().then_some(U512::ZERO));
    let power_of_two = || unsigned(U256::from(2)).checked_pow(amount()?);
    match operator {
        "+" => left.checked_add(right),
        "-" => left.checked_sub(right),
        "*" => left.checked_mul(right),
        "/" => left.checked_div(right),
        "%" => left.checked_rem(right),
        "**" => left.checked_pow(amount()?),
        "<<" => left.checked_mul(power_of_two()?),
        ">>" => Some(left.asr(amount()?.saturating_to())),
        "&" => Some(left & right),
        "|" => Some(left | right),
        "^" => Some(left ^ right),
        _ => None,
    }
}
