//! Judges decide whether a call sequence is an [`Exploit`], by the assets and the storage that it changes. They do not know how it was
//! found. A judge that is given an exploit's own calls returns them unchanged.

pub(crate) mod claims;
mod exploit;
pub(crate) mod gain;
pub(crate) mod growth;
mod interference;
pub(crate) mod liveness;
pub(crate) mod loss;
pub(crate) mod privilege;
pub(crate) mod settings;
pub(crate) mod signatures;
pub(crate) mod solvency;
pub(crate) mod stranded;
pub(crate) mod unguarded;

pub(crate) use exploit::{Exploit, Judge, first_exploit, if_succeeds};
