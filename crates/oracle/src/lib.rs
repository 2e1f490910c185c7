//! Decides whether a sequence of calls shows a bug.
//!
//! An [`oracle`] looks at each transaction and names candidates. To triage one, it builds an [`attack`] around the sequence, runs
//! an [`experiment`] with and without an intervention, and lets a [`judge`] compare the effects. The result is a [`proof`].
//!
//! This is an inner crate of `bellwether`, with no stable API of its own.

pub mod attack;
pub mod experiment;
pub mod funds;
pub mod judge;
pub mod oracle;
pub mod proof;
