//! Replays a new recording on the code that it was made with. A step that ends differently there, such as one with a hash of a
//! `CREATE2` address, is marked, so that no later edit gets the blame for it.

use bellwether_evm::code::Programs;
use bellwether_source::compile::Build;
use bellwether_world::{recording::Recording, world::recorded::History};
use std::sync::Arc;

/// Marks the steps that do not replay, and returns their number. `None` if the recording could not be replayed.
pub fn verify(recording: &mut Recording, build: &Arc<Build>) -> Option<usize> {
    if !build.failed.is_empty() {
        return None;
    }
    let history = History::new(build, &Arc::new(Programs::of(build)), "", &Arc::new(recording.clone())).ok()?;
    for &(segment, index) in &history.mismatches {
        recording.segments[segment].steps[index].differs = true;
    }
    recording.is_verified = true;
    Some(history.mismatches.len())
}
