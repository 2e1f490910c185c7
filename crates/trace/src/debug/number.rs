//! A [`Number`] in a watch has Solidity's arithmetic: literals are exact fractions, and other integers have a type that their
//! results must fit.

use crate::value::Value;
use alloy_primitives::{I256, Signed, U256, U512};
use bellwether_source::compile::IntegerType;
use std::cmp::Ordering;

/// It holds the product of two words, unless both are near the maximum.
pub(super) type Whole = Signed<512, 8>;

const UINT256: IntegerType = IntegerType { signed: false, bits: 256 };
const INT256: IntegerType = IntegerType { signed: true, bits: 256 };

#[derive(Debug, Clone, Copy)]
pub(super) enum Number {
    /// A fraction in lowest terms, with a positive denominator.
    Literal(Whole, Whole),
    Typed(Whole, IntegerType),
    /// An integer of unknown width, with the widest type of its sign.
    Untyped(Whole, IntegerType),
}

/// Why an operation has no result.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum NumberError {
    /// It overflows or divides by zero.
    OutOfRange,
    /// Solidity rejects these types, or the result depends on a width that is not known.
    Types,
}

type Result<T> = std::result::Result<T, NumberError>;

impl Number {
    pub(super) fn literal(value: Whole) -> Self {
        Self::Literal(value, Whole::ONE)
    }

    pub(super) fn word(word: U256) -> Self {
        Self::Typed(unsigned(word), UINT256)
    }

    /// A literal such as `1_000`, `0xff`, `1.5e18` or `2 days`.
    pub(super) fn parse(text: &str) -> Option<Self> {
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
            return Some(Self::literal(unsigned(digits.parse().ok()?)));
        }
        let (mantissa, exponent) = digits.split_once(['e', 'E']).unwrap_or((digits, "0"));
        let (whole, decimals) = mantissa.split_once('.').unwrap_or((mantissa, ""));
        let exponent = exponent.parse::<i64>().ok()?.checked_sub(decimals.len() as i64)?;
        let scale = Whole::try_from(10).ok()?.checked_pow(U512::from(exponent.unsigned_abs()))?;
        let digits = Whole::from_dec_str(&format!("{whole}{decimals}")).ok()?.checked_mul(unit.try_into().ok()?)?;
        if exponent < 0 { fraction(digits, scale).ok() } else { Some(Self::literal(digits.checked_mul(scale)?)) }
    }

    /// The number that a value is. `ty` is the name of its declared type.
    pub(super) fn of(value: &Value, ty: &str) -> Option<Self> {
        let (number, widest) = match value {
            Value::Unsigned(word) => (unsigned(*word), UINT256),
            Value::Signed(number) if number.is_negative() => (-unsigned(number.unsigned_abs()), INT256),
            Value::Signed(number) => (unsigned(number.unsigned_abs()), INT256),
            _ => return None,
        };
        Some(integer_type(ty).map_or(Self::Untyped(number, widest), |ty| Self::Typed(number, ty)))
    }

    /// `None` for a fraction.
    pub(super) fn whole(self) -> Option<Whole> {
        let (numerator, denominator) = self.ratio();
        (denominator == Whole::ONE).then_some(numerator)
    }

    /// `None` for a fraction, and for a literal of more than 256 bits.
    pub(super) fn value(self) -> Option<Value> {
        let (number, ty) = (self.whole()?, self.ty()?);
        Some(if ty.signed {
            Value::Signed(I256::from_raw(low_word(number)))
        } else {
            Value::Unsigned(low_word(number))
        })
    }

    /// Its type. That of a literal is the smallest that holds it.
    pub(super) fn ty(self) -> Option<IntegerType> {
        match self {
            Self::Typed(_, ty) | Self::Untyped(_, ty) => Some(ty),
            Self::Literal(..) => {
                let number = self.whole()?;
                let mut types = (8..=256).step_by(8).map(|bits| IntegerType { signed: number.is_negative(), bits });
                types.find(|ty| fits(number, *ty))
            }
        }
    }

    /// The implicit conversion to a type, which keeps the value.
    pub(super) fn to(self, ty: IntegerType) -> Result<Self> {
        let number = self.whole().ok_or(NumberError::Types)?;
        if fits(number, ty) { Ok(Self::Typed(number, ty)) } else { Err(NumberError::OutOfRange) }
    }

    /// The explicit conversion to a type, which drops the bits that do not fit.
    pub(super) fn cast(self, ty: IntegerType) -> Result<Self> {
        match self {
            Self::Literal(..) => self.to(ty),
            Self::Typed(number, _) | Self::Untyped(number, _) => Ok(Self::Typed(truncated(number, ty), ty)),
        }
    }

    /// With the type that it has in common with another number, as a branch of a conditional has.
    pub(super) fn beside(self, other: Self) -> Result<Self> {
        let [own, other] = [self, other].map(|it| it.ty().ok_or(NumberError::Types).and_then(|ty| it.fixed(ty)));
        let (own, other) = (own?, other?);
        own.result(own.whole(), own.common_type(other)?, other)
    }

    /// The same value with an unknown width.
    pub(super) fn untyped(self) -> Result<Self> {
        let (number, ty) = self.whole().zip(self.ty()).ok_or(NumberError::Types)?;
        Ok(Self::Untyped(number, IntegerType { bits: 256, ..ty }))
    }

    pub(super) fn compare(self, other: Self) -> Option<Ordering> {
        let ((a, b), (c, d)) = (self.ratio(), other.ratio());
        Some(a.checked_mul(d)?.cmp(&c.checked_mul(b)?))
    }

    pub(super) fn unary(self, operator: &str) -> Result<Self> {
        match (operator, self) {
            ("-", Self::Literal(numerator, denominator)) => Ok(Self::Literal(-numerator, denominator)),
            ("-", Self::Typed(number, ty) | Self::Untyped(number, ty)) if ty.signed => {
                self.result(Some(-number), ty, self)
            }
            ("~", Self::Literal(..)) => Ok(Self::literal(!self.whole().ok_or(NumberError::Types)?)),
            ("~", Self::Typed(number, ty)) => Ok(Self::Typed(truncated(!number, ty), ty)),
            _ => Err(NumberError::Types),
        }
    }

    pub(super) fn binary(self, operator: &str, right: Self) -> Result<Self> {
        if let (Self::Literal(a, b), Self::Literal(c, d)) = (self, right) {
            return exactly(operator, (a, b), (c, d));
        }
        let (left_value, right_value) = self.whole().zip(right.whole()).ok_or(NumberError::Types)?;
        if !matches!(operator, "**" | "<<" | ">>") {
            return self.result(calculate(operator, left_value, right_value), self.common_type(right)?, right);
        }
        if right.ty().is_none_or(|ty| ty.signed) {
            return Err(NumberError::Types);
        }
        let left = self.fixed(if left_value.is_negative() { INT256 } else { UINT256 })?;
        let (Self::Typed(_, ty) | Self::Untyped(_, ty)) = left else { return Err(NumberError::Types) };
        match (operator, left) {
            ("<<", Self::Typed(..)) => {
                let amount = right_value.unsigned_abs().saturating_to::<usize>().min(256);
                Ok(Self::Typed(truncated(Whole::from_raw(left_value.into_raw() << amount), ty), ty))
            }
            ("<<", _) => Err(NumberError::Types),
            _ => left.result(calculate(operator, left_value, right_value), ty, left),
        }
    }

    /// Gives a literal this type.
    fn fixed(self, ty: IntegerType) -> Result<Self> {
        if let Self::Literal(..) = self { self.to(ty) } else { Ok(self) }
    }

    fn common_type(self, other: Self) -> Result<IntegerType> {
        let (own_type, other_type) = self.ty().zip(other.ty()).ok_or(NumberError::Types)?;
        match (self, other) {
            (Self::Literal(number, _), _) if fits(number, other_type) => Ok(other_type),
            (_, Self::Literal(number, _)) if fits(number, own_type) => Ok(own_type),
            _ if own_type.signed == other_type.signed => Ok(std::cmp::max_by_key(own_type, other_type, |ty| ty.bits)),
            _ => Err(NumberError::Types),
        }
    }

    /// The checked result of an operation on this number and another.
    fn result(self, value: Option<Whole>, ty: IntegerType, other: Self) -> Result<Self> {
        let value = value.filter(|value| fits(*value, ty)).ok_or(NumberError::OutOfRange)?;
        let is_untyped = [self, other].iter().any(|it| matches!(it, Self::Untyped(..)));
        Ok(if is_untyped { Self::Untyped(value, ty) } else { Self::Typed(value, ty) })
    }

    fn ratio(self) -> (Whole, Whole) {
        match self {
            Self::Literal(numerator, denominator) => (numerator, denominator),
            Self::Typed(number, _) | Self::Untyped(number, _) => (number, Whole::ONE),
        }
    }
}

/// An operation on the literals `a / b` and `c / d`.
fn exactly(operator: &str, (a, b): (Whole, Whole), (c, d): (Whole, Whole)) -> Result<Number> {
    let product = |left: Whole, right: Whole| left.checked_mul(right).ok_or(NumberError::OutOfRange);
    let whole = |left, right| calculate(operator, left, right).ok_or(NumberError::OutOfRange);
    let power = |base: Whole| base.checked_pow(c.unsigned_abs()).ok_or(NumberError::OutOfRange);
    match operator {
        "+" | "-" | "%" => fraction(whole(product(a, d)?, product(c, b)?)?, product(b, d)?),
        "*" => fraction(product(a, c)?, product(b, d)?),
        "/" => fraction(product(a, d)?, product(b, c)?),
        _ if d != Whole::ONE => Err(NumberError::Types),
        "**" if c.is_negative() => fraction(power(b)?, power(a)?),
        "**" => fraction(power(a)?, power(b)?),
        _ if b != Whole::ONE => Err(NumberError::Types),
        _ => Ok(Number::literal(whole(a, c)?)),
    }
}

fn fraction(numerator: Whole, denominator: Whole) -> Result<Number> {
    if denominator.is_zero() {
        return Err(NumberError::OutOfRange);
    }
    let divisor = Whole::from_raw(numerator.unsigned_abs().gcd(denominator.unsigned_abs()));
    let divisor = if denominator.is_negative() { divisor.saturating_neg() } else { divisor };
    let reduced = numerator.checked_div(divisor).zip(denominator.checked_div(divisor));
    reduced.map(|(numerator, denominator)| Number::Literal(numerator, denominator)).ok_or(NumberError::OutOfRange)
}

/// `None` for a division by zero, or if the result is too large.
fn calculate(operator: &str, left: Whole, right: Whole) -> Option<Whole> {
    let amount = || (!right.is_negative()).then(|| right.unsigned_abs());
    match operator {
        "+" => left.checked_add(right),
        "-" => left.checked_sub(right),
        "*" => left.checked_mul(right),
        "/" => left.checked_div(right),
        "%" => left.checked_rem(right),
        "**" => left.checked_pow(amount()?),
        "<<" => left.checked_mul(unsigned(U256::from(2)).checked_pow(amount()?)?),
        ">>" => Some(left.asr(amount()?.saturating_to::<usize>().min(511))),
        "&" => Some(left & right),
        "|" => Some(left | right),
        "^" => Some(left ^ right),
        _ => None,
    }
}

fn truncated(number: Whole, ty: IntegerType) -> Whole {
    let unused = 512 - usize::from(ty.bits);
    let shifted = number.into_raw() << unused;
    Whole::from_raw(if ty.signed { shifted.arithmetic_shr(unused) } else { shifted >> unused })
}

fn fits(number: Whole, ty: IntegerType) -> bool {
    truncated(number, ty) == number
}

pub(super) fn unsigned(word: U256) -> Whole {
    Whole::from_raw(U512::from(word))
}

/// The lowest 256 bits of a number's two's complement.
pub(super) fn low_word(number: Whole) -> U256 {
    U256::from_limbs_slice(&number.into_raw().as_limbs()[..4])
}

/// The type named `uint8` or `int`.
pub(super) fn integer_type(name: &str) -> Option<IntegerType> {
    let size = name.strip_prefix('u').unwrap_or(name).strip_prefix("int")?;
    let bits = if size.is_empty() { 256 } else { size.parse().ok()? };
    (8..=256).contains(&bits).then_some(IntegerType { signed: !name.starts_with('u'), bits })
}
