//! `fuzz` is the loop: pick, mutate, run, observe, keep. A [`Session`] fuzzes one contract of one build; a [`Campaign`] runs
//! the sessions of a project on the threads of a [`Pool`] and carries corpus, coverage and findings from build to build.
//!
//! A [`Fuzzer`] is one worker's part of a session. In each step it replays a sequence of an earlier build (`fuzzer/stages/replay.rs`),
//! tries deployments (`stages/deploy.rs`), runs the search within its share (`stages/search.rs`, `share.rs`), or draws another
//! stage by weight. `execute.rs` is the one place from which a transaction is kept. While targets of the user or of a
//! change are open, entries are picked by the schedule of the lookahead paper (`schedule.rs`, `steer.rs`).
//!
//! All campaigns of a server share one [`Pool`], which charges each slice by its cost (`work.rs`) and gives each kind of work its
//! share (`pool/lanes.rs`). `campaign/rebase` moves sessions to a new build: findings are replayed; where a contract runs the same
//! code, its session continues; where it does not, its corpus is replayed, adapted to the new interface.

mod campaign;
mod coverage;
mod event;
mod fuzzer;
mod options;
mod pool;
mod progress;
mod schedule;
mod session;
mod target;
mod techniques;
#[doc(hidden)]
pub mod verdict;
mod work;

pub use crate::compat::fuzz::*;

pub use crate::corpus::Share;
pub use campaign::Campaign;
pub use campaign::branch_survey::{BranchSurvey, BranchSurveys, add_branches};
pub use campaign::unused_suppressions::IdleIgnore;
pub(crate) use coverage::explored::Explored;
pub use coverage::never_succeeded::NeverSucceeded;
pub use coverage::survey::{
    AlwaysReverted, BlockState, ContractSurvey, FileSurvey, FunctionSurvey, ProgramSurvey, Survey,
};
pub use event::{Event, EventSink};
pub use fuzzer::Fuzzer;
pub(crate) use fuzzer::dictionary_of;
pub use options::{Lines, Options};
pub use pool::Pool;
#[doc(hidden)]
pub use pool::Usage;
pub use pool::focus::Focus;
pub(crate) use pool::yield_to_others;
pub use progress::{Progress, TargetReport};
pub use schedule::Configuration;
pub use session::Session;
pub(crate) use session::callers::Callers;
pub use session::remarks::Remark;
#[doc(hidden)]
pub use session::shrinks::shrunk;
pub(crate) use session::verdicts::TestVerdict;
pub use target::{Target, TargetState, Targets};
pub use techniques::Techniques;
