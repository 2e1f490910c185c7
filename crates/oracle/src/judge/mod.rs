//! Judges decide whether a call sequence is an exploit, by the assets and the storage that it changes. They do not know how it was
//! found. A judge that is given an exploit's own calls returns them unchanged.

pub mod arithmetic;
pub(crate) mod assumptions;
pub mod attacker;
pub mod block;
pub mod callee;
pub(crate) mod caveats;
pub mod checks;
pub(crate) mod forge_version;
mod free_write;
pub(crate) mod funds;
pub mod gain;
pub(crate) mod growth;
pub mod hijack;
pub(crate) mod holders;
mod interference;
mod invented_token;
mod judgement;
pub mod jump;
pub(crate) mod liveness;
pub(crate) mod loss;
pub(crate) mod lost_variable;
mod ownership;
pub(crate) mod privilege;
pub(crate) mod restrictions;
pub mod reverts;
pub(crate) mod rounding;
mod search;
pub(crate) mod settings;
pub(crate) mod signatures;

pub mod stale;
pub(crate) mod stranded;
mod subject_access;
pub(crate) mod unguarded;

pub use judgement::Judgement;
pub(crate) use judgement::{first_violation, judged};
pub(crate) use search::{Judge, first_exploit, if_succeeds};
pub(crate) mod reinitializer;
pub(crate) mod unset;
pub(crate) mod upgrade;
