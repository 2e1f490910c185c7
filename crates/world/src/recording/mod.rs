//! A recording holds the transactions that a project's own tests or deployment sent to a local chain. This module owns
//! its file format. It executes nothing.

mod files;
mod format;
mod test_files;

pub use self::{
    files::{FOLDER, RecordingError, files, is_recording},
    format::{Action, Call, Code, Create2, Deploy, FORMAT, RecordedStep, Recording, Segment},
};
