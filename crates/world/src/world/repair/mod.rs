//! To [`repair`] a call is to make it take its known [`Path`] in another state: to pay today's price, wait for this
//! loan's deadline, or come from this token's owner. A [`Renaming`] first gives it the ids of the new sequence. Repair
//! changes only the call. If that needs another state, it says which storage blocks it, and [`unblock`] puts calls that
//! change that storage first. The fuzzer has its own [`Runner`]; the planner, the attacks, the diff and the shrinker
//! use a [`Repairer`].

mod attempts;
mod blocked;
mod byte_formats;
mod distance;
mod enablers;
mod fix;
mod guard;
mod guesses;
mod joint;
mod operation;
mod ordinary;
mod path;
mod permit;
mod place;
mod renaming;
mod repairer;
mod reshape;
mod runner;
mod score;
mod sequence;
mod setup_writes;
mod step;
mod trace;
mod unblock;

pub(crate) use attempts::{Attempts, fails_assertion};
pub use blocked::Blocked;
pub use distance::Distance;
pub use fix::{copy_keys, with_instance};
pub use guard::{GuardId, Guards};
pub use guesses::Guesses;
pub use joint::{repeat_as, solve_with_earlier};
pub use operation::repair;
pub use path::Path;
pub(crate) use permit::Denial;
pub use place::{Place, Variable};
pub use renaming::Renaming;
pub(crate) use repairer::Point;
pub use repairer::{Repairer, Work};
pub use reshape::{with_preimage, with_solved_length};
pub use runner::{Runner, RunnerParts};
pub use score::Score;
pub use step::KnownCall;
pub use trace::{Goal, Trace};
pub use unblock::{EnablerSource, Request, unblock};
