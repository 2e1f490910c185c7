//! The fuzzing loop in one world: pick, mutate, run, observe, keep. A [`Session`] fuzzes one contract of one build, and
//! [`verdict`] says what it has checked. Nothing here starts a thread.
//!
//! A [`Fuzzer`] is one worker's part of a session. In each step, the scheduler (`fuzzer/stages/scheduler.rs`) picks a stage, which
//! proposes transactions. `fuzzer/execute.rs` runs each, asks the goals and the feedbacks, and stores what is new.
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
