//! Worlds from a recording of the project's tests or deployment. The recording is replayed once on the current build
//! (`replay`). The steps that concern one instance in one test are a scenario (`scenario`, `choice`). All scenarios of a
//! contract share a call table (`table`), into which they are translated (`translate`).

mod addresses;
mod choice;
mod code;
mod effect;
mod flip;
mod history;
mod plan;
mod replay;
mod replays;
mod scenario;
mod table;
mod translate;

pub use history::{Flip, History, Problem, ProblemKind, StepId};
pub use plan::RecordedWorld;
pub use replay::MutantReplay;
pub use replays::Replays;
pub use translate::{RecordedSeed, SeedStep};
