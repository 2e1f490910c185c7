//! The fuzzing loop in one world: pick, mutate, run, observe, keep. A [`Session`] fuzzes one contract of one build, and
//! [`verdict`] says what it has checked. Nothing here starts a thread.
//!
//! A [`Fuzzer`] is one worker's part of a session. In each step it replays a sequence of an earlier build (`fuzzer/stages/replay.rs`),
//! tries deployments (`stages/deploy.rs`), runs the search within its share (`stages/search.rs`, `stages/shares.rs`), or draws another
//! stage by weight. `execute.rs` is the one place from which a transaction is kept. While targets of the user or of a
//! change are open, the branches that lead to one come first (`steer.rs`).
//!
//! This is an inner crate of `bellwether`, with no stable API of its own.

pub mod coverage;
mod event;
pub mod fuzzer;
mod options;
mod progress;
pub mod session;
pub mod stride;
pub mod target;
mod techniques;
pub mod verdict;
pub mod work;

pub use bellwether_rules::Explored;
pub use bellwether_search::corpus::Share;
pub use coverage::{
    never_succeeded::{FurthestCall, NeverSucceeded},
    survey::{
        AlwaysReverted, BlockState, ContractSurvey, FileSurvey, FunctionSurvey, ProgramSurvey, Survey, file_surveys,
    },
};
pub use event::{Event, EventSink};
pub use fuzzer::{Fuzzer, dictionary_of};
pub use options::{Lines, Options};
pub use progress::{Progress, TargetReport};
pub use session::{Session, Triage, callers::Callers, remarks::Remark, shrinks::shrunk, verdicts::TestVerdict};
pub use target::{Target, TargetState, Targets};
pub use techniques::Techniques;
