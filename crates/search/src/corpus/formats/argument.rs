//! An [`Argument`] is a call argument with its ABI type, which other fuzzers' formats need.

use bellwether_world::input::{Type, Value};

/// A value with its type.
pub(super) struct Argument<'a> {
    pub(super) value: &'a Value,
    pub(super) ty: &'a Type,
}
