//! Cheatcodes for point arithmetic on secp256k1.

use super::{
    arguments::Arguments,
    cheatcode::{Answer, CheatCall, CheatFamily, supported},
    error::{CheatError, ensure},
    keys::CURVE_GAS,
    returns,
};
use alloy_primitives::{Bytes, U256, uint};
use k256::{
    AffinePoint, EncodedPoint, FieldBytes, ProjectivePoint, Scalar,
    elliptic_curve::{
        ops::Reduce,
        sec1::{FromEncodedPoint, ToEncodedPoint},
    },
};

/// The order of the field.
const P: U256 = uint!(0xFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFEFFFFFC2F_U256);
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
    let sum = read(arguments, 0, COORDINATES)? + read(arguments, COORDINATES, COORDINATES)?;
    Ok(write(sum, COORDINATES))
}

fn multiply<const COORDINATES: usize>(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.charge(CURVE_GAS)?;
    let scalar = <Scalar as Reduce<k256::U256>>::reduce_bytes(&field_bytes(arguments.word(COORDINATES)?));
    Ok(write(read(arguments, 0, COORDINATES)? * scalar, COORDINATES))
}

fn field_bytes(word: U256) -> FieldBytes {
    word.to_be_bytes::<32>().into()
}

/// The point whose two or three coordinates start at argument `first`.
fn read(arguments: Arguments<'_>, first: usize, coordinates: usize) -> Result<ProjectivePoint, CheatError> {
    let (mut x, mut y) = (arguments.word(first)?, arguments.word(first + 1)?);
    if coordinates == 3 {
        let z = arguments.word(first + 2)?;
        ensure(x.max(y).max(z) < P, INVALID)?;
        let Some(inverse) = z.inv_mod(P) else {
            return ensure(x.is_zero() && !y.is_zero(), INVALID).map(|()| ProjectivePoint::IDENTITY);
        };
        (x, y) = (x.mul_mod(inverse, P), y.mul_mod(inverse, P));
    }
    if x.is_zero() && y.is_zero() {
        return Ok(ProjectivePoint::IDENTITY);
    }
    let encoded = EncodedPoint::from_affine_coordinates(&field_bytes(x), &field_bytes(y), false);
    let point = Option::<AffinePoint>::from(AffinePoint::from_encoded_point(&encoded));
    point.map(ProjectivePoint::from).ok_or(CheatError::new(INVALID))
}

fn write(point: ProjectivePoint, coordinates: usize) -> Bytes {
    let encoded = point.to_affine().to_encoded_point(false);
    let words = match encoded.x().zip(encoded.y()) {
        Some((x, y)) => [U256::from_be_slice(x), U256::from_be_slice(y), U256::ONE],
        None => [U256::ZERO, U256::from(coordinates == 3), U256::ZERO],
    };
    returns::words(&words[..coordinates])
}
