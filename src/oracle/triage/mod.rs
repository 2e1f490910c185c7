//! The experiments that decide whether a violation is a bug. Each is a function of a `Trial`, and none publishes.

pub(super) mod arithmetic;
pub(super) mod attacker;
pub(super) mod block;
pub(super) mod callbacks;
pub(super) mod callee;
pub(super) mod caveats;
pub(super) mod checks;
pub(super) mod flatten;
pub(super) mod hijack;
pub(super) mod isolation;
pub(super) mod jump;
mod profit;
pub(super) mod reentry;
pub(super) mod refused;
pub(super) mod restrictions;
pub(super) mod stale;
pub(super) mod stated;
pub(super) mod theft;
