//! Assertions of approximate equality, with an absolute or a relative tolerance.

use super::{
    arguments::Arguments,
    assert::{decimal, failed},
    cheatcode::{Answer, CheatFamily, Cheatcode, supported},
    error::CheatError,
    returns,
};
use alloy_primitives::{I256, U256, U512};

/// A relative delta of 100 %.
const WHOLE: U256 = U256::from_limbs([1_000_000_000_000_000_000, 0, 0, 0]);
/// The decimals of a relative delta that is formatted as a percentage.
const PERCENT: U256 = U256::from_limbs([16, 0, 0, 0]);

/// The parameters of an overload.
#[derive(Clone, Copy)]
struct Overload {
    is_signed: bool,
    has_decimals: bool,
    message: Option<usize>,
}

/// The absolute difference of the operands, saturating.
fn difference(arguments: Arguments<'_>, is_signed: bool) -> Result<U256, CheatError> {
    let (left, right) = (arguments.word(0)?, arguments.word(1)?);
    if !is_signed {
        return Ok(left.abs_diff(right));
    }
    let ((one, left), (other, right)) =
        (I256::from_raw(left).into_sign_and_abs(), I256::from_raw(right).into_sign_and_abs());
    Ok(if one == other { left.abs_diff(right) } else { left.saturating_add(right) })
}

/// Formats a number for the failure message.
fn format_number(arguments: Arguments<'_>, word: U256, is_signed: bool, form: Overload) -> Result<String, CheatError> {
    Ok(match form.has_decimals {
        true => decimal(word, is_signed, arguments.word(3)?),
        false if is_signed => I256::from_raw(word).to_string(),
        false => word.to_string(),
    })
}

fn approx_eq_abs(arguments: Arguments<'_>, form: Overload) -> Answer {
    let (most, real) = (arguments.word(2)?, difference(arguments, form.is_signed)?);
    if real <= most {
        return Ok(returns::nothing());
    }
    let side = |index| format_number(arguments, arguments.word(index)?, form.is_signed, form);
    let delta = |word| format_number(arguments, word, false, form);
    let why = format!("{} !~= {} (max delta: {}, real delta: {})", side(0)?, side(1)?, delta(most)?, delta(real)?);
    Err(failed(arguments, form.message, Some(&why)))
}

/// The difference relative to the right operand; `None` if only that operand is zero.
fn relative_delta(arguments: Arguments<'_>, is_signed: bool) -> Result<Option<U256>, CheatError> {
    let right = arguments.word(1)?;
    let right = if is_signed { I256::from_raw(right).unsigned_abs() } else { right };
    let difference = difference(arguments, is_signed)?;
    if right.is_zero() {
        return Ok(difference.is_zero().then_some(U256::ZERO));
    }
    let overflow = || CheatError::Assertion("overflow in delta calculation".to_owned());
    let relative_delta = U512::from(difference) * U512::from(WHOLE) / U512::from(right);
    U256::checked_from_limbs_slice(relative_delta.as_limbs()).map(Some).ok_or_else(overflow)
}

fn approx_eq_rel(arguments: Arguments<'_>, form: Overload) -> Answer {
    let most = arguments.word(2)?;
    let real = match relative_delta(arguments, form.is_signed) {
        Ok(Some(real)) if real <= most => return Ok(returns::nothing()),
        Ok(real) => real,
        Err(CheatError::Assertion(why)) => return Err(failed(arguments, form.message, Some(&why))),
        Err(error) => return Err(error),
    };
    let side = |index| format_number(arguments, arguments.word(index)?, form.is_signed, form);
    let percent = |relative_delta: U256| format!("{}%", decimal(relative_delta, false, PERCENT));
    let why = format!(
        "{} !~= {} (max delta: {}, real delta: {})",
        side(0)?,
        side(1)?,
        percent(most),
        real.map_or_else(|| "undefined".to_owned(), percent)
    );
    Err(failed(arguments, form.message, Some(&why)))
}

/// The overloads for one integer type: plain and `*Decimal`, with and without a message.
macro_rules! forms {
    ($name:literal, $compare:ident, $type:literal, $is_signed:literal, $docs:expr, $decimals:expr) => {
        [
            supported(
                concat!($name, "(", $type, ",", $type, ",uint256)"),
                "",
                |_, a| $compare(a, Overload { is_signed: $is_signed, has_decimals: false, message: None }),
                $docs,
            ),
            supported(
                concat!($name, "(", $type, ",", $type, ",uint256,string)"),
                "",
                |_, a| $compare(a, Overload { is_signed: $is_signed, has_decimals: false, message: Some(3) }),
                "",
            ),
            supported(
                concat!($name, "Decimal(", $type, ",", $type, ",uint256,uint256)"),
                "",
                |_, a| $compare(a, Overload { is_signed: $is_signed, has_decimals: true, message: None }),
                $decimals,
            ),
            supported(
                concat!($name, "Decimal(", $type, ",", $type, ",uint256,uint256,string)"),
                "",
                |_, a| $compare(a, Overload { is_signed: $is_signed, has_decimals: true, message: Some(4) }),
                "",
            ),
        ]
    };
}

const ABSOLUTE: &str = "The two differ by no more than the third.";
const RELATIVE: &str = "The two differ by no more than this share of the second one, where 1e18 is 100 %.";
const AS_DECIMALS: &str = "The same for numbers that are shown with this many decimals.";

const NEAR: &[[Cheatcode; 4]] = &[
    forms!("assertApproxEqAbs", approx_eq_abs, "uint256", false, ABSOLUTE, AS_DECIMALS),
    forms!("assertApproxEqAbs", approx_eq_abs, "int256", true, "", ""),
    forms!("assertApproxEqRel", approx_eq_rel, "uint256", false, RELATIVE, AS_DECIMALS),
    forms!("assertApproxEqRel", approx_eq_rel, "int256", true, "", ""),
];

pub(super) const FAMILY: CheatFamily =
    CheatFamily { title: "Assertions of approximate equality", about: "", cheatcodes: NEAR.as_flattened() };
