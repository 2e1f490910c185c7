//! [`FlippedSteps`] are the proof of a recorded test that now fails.

use bellwether_world::{recording::Recording, world::recorded::StepId};
use std::sync::Arc;

/// The steps of a recording whose success or revert has flipped at one place.
#[derive(Debug, Clone)]
pub struct FlippedSteps {
    /// The recording's file, relative to the project.
    pub file: String,
    pub recording: Arc<Recording>,
    /// The title of the first step's test.
    pub title: String,
    pub steps: Vec<StepId>,
}
