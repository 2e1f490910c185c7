//! Triage decides whether a candidate is a finding, and under which assumptions. It replays the sequence from a clean world, has
//! the oracle prove it, and then tries controls that need fewer assumptions. It makes no words.

mod attack;
mod case;
mod confirmed;
mod controls;
mod deployers;
mod gas;
mod implementation;
mod initializer;
mod mock_helpers;
mod proxy;
mod roles;
mod test_steps;
mod tokens;
mod variation;
mod wallet;
mod wiring;
mod wrapper;

pub use attack::triage;
pub use confirmed::{Confirmed, Unproven};
pub use test_steps::is_possible_step;
