//! The search parameters.

pub use bellwether_search::tuning::Tuning;
