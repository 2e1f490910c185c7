//! An [`Integer`] is a signed number that is wide enough for the solvers' exact arithmetic.

use alloy_primitives::aliases::I512;

/// A signed number of 512 bits, wide enough for a word times a word.
pub type Integer = I512;
