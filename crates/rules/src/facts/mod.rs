//! The [`Facts`] of a function say what it was seen to do in one ordinary example, and in variations of it. Each is a replayed
//! run, and none is a claim about all runs.

mod access;
mod amounts;
mod books;
mod effects;
mod example;
mod explain;
mod funding;
mod model;
mod names;
mod region;
mod replayer;
mod surprises;
mod survey;
mod switches;
mod time;

pub use explain::{Baseline, Question, explain};
pub use model::{Fact, FactRun, Facts, Topic};
