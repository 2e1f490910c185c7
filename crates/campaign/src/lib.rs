//! A [`Campaign`] runs the sessions of a project on the threads of a [`Pool`], and carries corpus, coverage and findings from
//! build to build.
//!
//! All campaigns of a server share one pool, which charges each slice by its cost and gives each kind of work its share
//! (`pool/lanes.rs`). `campaign/rebase` moves sessions to a new build and replays their findings. A session whose code is
//! unchanged continues. Any other replays its corpus, adapted to the new interface.
//!
//! This is an inner crate of `bellwether`, with no stable API of its own.

mod campaign;
mod pool;

pub use campaign::Campaign;
pub use campaign::branch_survey::{BranchSurvey, BranchSurveys, add_branches};
pub use campaign::panics::PanickedContract;
pub use campaign::unused_suppressions::IdleIgnore;
pub use pool::MemoryUse;
pub use pool::Pool;
pub use pool::Usage;
pub use pool::focus::Focus;
pub use pool::round::Round;
pub use pool::yield_to_others;
