//! Directed search for [`Objective`](crate::corpus::Objective)s that a run has just missed. It executes transactions
//! through a [`Runner`], and does not depend on fuzzers, sessions or campaigns.
//!
//! The `queue` keeps the closest entries for each objective. An `attempt` replays one of them with
//! each input word changed by a step (`probe`), which measures the effect on the branch operands. A single word's
//! prediction runs at once, and is often enough. Otherwise `solve` computes inputs that reach the objective and
//! preserve the path to it (`follow`, `model`): over the integers, then with wrapping arithmetic, then by the
//! secant method for non-linear cases (HARVEY §IV). A quadratic or cubic equality is solved by fitting a polynomial
//! through four runs. If an earlier branch fixes the sum of several words, one of them compensates for the others,
//! branch by branch (`eliminate`).
//!
//! The first attempt changes only the transaction. Later ones also make two arguments equal, start from other kept
//! states, and probe earlier transactions that changed a relevant slot or balance. They also probe storage values on a
//! scratch state (`storage`, HARVEY's aggressive mode, §V); if that reaches the objective, the runner
//! is asked for a sequence that stores the needed value. If none of this affects the difference, the
//! setup's arguments are probed, each in a newly deployed world (`setup_words`).
//!
//! An attempt has one budget for runs and arithmetic, counted in steps and never in time. Each failure lengthens the
//! objective's backoff by a quarter. The wait ends when an entry gets closer or adds coverage, or when a kept state has
//! a new value in a slot that the last attempt read.

mod approach;
mod attempt;
mod constraint;
mod eliminate;
mod follow;
mod hashes;
mod knowledge;
mod model;
mod objective_search;
mod preimages;
mod probe;
mod queue;
mod runner;
mod setup_words;
mod storage;
mod variable;

pub use attempt::attempt;
pub use knowledge::{PackedSlots, Search, Switches};
pub use objective_search::Reached;
pub use queue::TargetDistance;
pub use runner::{KeepState, Runner, RunnerParts};
