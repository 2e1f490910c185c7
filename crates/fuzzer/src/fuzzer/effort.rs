//! An [`Effort`] says how closely a transaction is observed and judged.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Effort {
    /// The caller reads no operands from the observation, so a light run may do.
    Light,
    Usual,
    /// Only the oracle of the token standards samples the call, as far as experiments have room, and without using up its share.
    Conformance,
    /// Every oracle judges the call, without using up its share.
    AllOracles,
}
