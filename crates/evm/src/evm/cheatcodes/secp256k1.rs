//! Cheatcodes for point arithmetic on secp256k1.

use super::{
    arguments::Arguments,
    cheatcode::{Answer, CheatCall, CheatFamily, supported},
    error::{CheatError, ensure},
    keys::CURVE_GAS,
    returns,
};
use crate::evm::ecdsa::{self, ORDER};
use alloy_primitives::{Bytes, U256};
use secp256k1::{PublicKey, Scalar, constants::FIELD_SIZE};

/// `None` is the point at infinity, which the library reports as an error.
type Point = Option<PublicKey>;

/// The order of the field.
const P: U256 = U256::from_be_bytes(FIELD_SIZE);
const INVALID: &str = "invalid secp256k1 point";

pub(super) const FAMILY: CheatFamily = CheatFamily {
    title: "Points on secp256k1",
    about: "The point at infinity is `(0, 0)`, or `(0, 1, 0)` in projective coordinates. Other projective results have `z = 1`.",
    cheatcodes: &[
        supported("ecAddAffine(uint256,uint256,uint256,uint256)", "uint256,uint256", add::<2>, "Adds two points."),
        supported("ecMulAffine(uint256,uint256,uint256)", "uint256,uint256", multiply::<2>, "Multiplies by a scalar."),
        supported(
            "ecAddProjective(uint256,uint256,uint256,uint256,uint256,uint256)",
            "uint256,uint256,uint256",
            add::<3>,
            "Adds two points.",
        ),
        supported(
            "ecMulProjective(uint256,uint256,uint256,uint256)",
            "uint256,uint256,uint256",
            multiply::<3>,
            "Multiplies by a scalar.",
        ),
    ],
};

fn add<const COORDINATES: usize>(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.charge(CURVE_GAS)?;
    let sum = match (read(arguments, 0, COORDINATES)?, read(arguments, COORDINATES, COORDINATES)?) {
        (Some(one), Some(other)) => one.combine(&other).ok(),
        (one, other) => one.or(other),
    };
    Ok(write(sum, COORDINATES))
}

fn multiply<const COORDINATES: usize>(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.charge(CURVE_GAS)?;
    let scalar = Scalar::from_be_bytes((arguments.word(COORDINATES)? % ORDER).to_be_bytes()).ok();
    let product = read(arguments, 0, COORDINATES)?.and_then(|point| point.mul_tweak(&scalar?).ok());
    Ok(write(product, COORDINATES))
}

/// The point whose two or three coordinates start at argument `first`.
fn read(arguments: Arguments<'_>, first: usize, coordinates: usize) -> Result<Point, CheatError> {
    let (mut x, mut y) = (arguments.word(first)?, arguments.word(first + 1)?);
    if coordinates == 3 {
        let z = arguments.word(first + 2)?;
        ensure(x.max(y).max(z) < P, INVALID)?;
        let Some(inverse) = z.inv_mod(P) else {
            return ensure(x.is_zero() && !y.is_zero(), INVALID).map(|()| None);
        };
        (x, y) = (x.mul_mod(inverse, P), y.mul_mod(inverse, P));
    }
    if x.is_zero() && y.is_zero() {
        return Ok(None);
    }
    let uncompressed = [&[4], &returns::words(&[x, y])[..]].concat();
    PublicKey::from_slice(&uncompressed).map(Some).map_err(|_| CheatError::new(INVALID))
}

fn write(point: Point, coordinates: usize) -> Bytes {
    let words = match point.map(ecdsa::coordinates) {
        Some([x, y]) => [x, y, U256::ONE],
        None => [U256::ZERO, U256::from(coordinates == 3), U256::ZERO],
    };
    returns::words(&words[..coordinates])
}
