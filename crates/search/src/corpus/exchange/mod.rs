//! Corpus sync between machines, through an [`Exchange`]. The unit is a [`Record`]: a sequence or a finding in the
//! format of the [corpus store](super::store), named by its content hash. Records are untrusted: the receiver replays
//! each one before it counts. The transports live outside the engine.
//!
//! A [`Mailbox`] is the in-process side. Sessions publish and poll without blocking, and a transport thread sends and
//! receives the records.

mod interface;
mod mailbox;
mod record;

pub use interface::{Exchange, GoalPart};
pub use mailbox::{Counts, Mailbox};
pub use record::{MAX_RECORD, Record, Refusal, Topic};
