//! Evaluates the annotations in instrumented code (see `spec/hook.rs`), and records each check. An evaluation has gas of its own,
//! is invisible to the oracles, and leaves the frame and the state as they were.

mod expectations;
mod fork;
mod frames;
mod history;
mod hooks;
mod numbers;
mod past;

pub(super) use fork::Running;
pub(super) use frames::{enter, resume};
pub(super) use hooks::answer;
