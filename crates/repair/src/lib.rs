//! To [`repair`] a call is to make it take its known [`Path`] in another state: to pay today's price, wait for this
//! loan's deadline, or come from this token's owner. A [`Renaming`] first gives it the ids of the new sequence. Repair
//! changes only the call. If that needs another state, it says which storage blocks it.
//!
//! This is an inner crate of `bellwether`, with no stable API of its own.

mod distance;
mod fix;
mod guard;
mod operation;
mod path;
mod place;
mod renaming;
mod reshape;
mod runner;
mod sequence;
mod setup_writes;
mod step;
mod trace;

pub use distance::Distance;
pub use fix::copy_keys;
pub use guard::{GuardId, Guards};
pub use operation::{Blocked, repair};
pub use path::Path;
pub use place::{Place, Variable};
pub use renaming::Renaming;
pub use reshape::with_solved_length;
pub use runner::{Runner, RunnerParts};
pub use sequence::SequenceRepair;
pub use step::KnownCall;
pub use trace::{Goal, Trace};
