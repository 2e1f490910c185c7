//! The world of an Echidna or Medusa harness: it is deployed as its tool deploys it, with cheatcodes, and nothing in its setup varies.

mod arguments;
mod plan;
mod rules;
mod select;

pub(super) use plan::plan;
pub use rules::property_kind;
pub use select::{config_of, is_scaffolding};
pub use select::{unknown_harness_names, unmatched_prefixes};
