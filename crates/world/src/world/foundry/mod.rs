//! The world of a Foundry test contract. Its `setUp()` runs, the contracts that it creates become instances, and its
//! `target…` functions select the calls of invariant tests. Results are judged elsewhere.

mod after_test;
mod cheat_steps;
mod dummy_keys;
mod failed_setup;
mod foreign_code;
mod inputs;
mod instances;
mod made;
mod plan;
mod proxied;
pub(super) mod run_setup;
mod senders;
mod settings;
mod suite;
mod symbolic;
mod targets;

pub use after_test::as_forge_calls;
pub(super) use cheat_steps::instance as cheatcode_instance;
pub use cheat_steps::{CheatStep, DEPLOY};
pub(crate) use cheat_steps::{DEAL, MARK};
pub use foreign_code::may_cheat;
pub(super) use instances::{Instances, artifact, fitting};
pub use made::SetUpWorld;
pub(super) use plan::plan;
pub(super) use run_setup::set_up;
pub use settings::is_deselected;
pub use suite::{has_tests, is_dedicated_world, is_script, is_suite, only_sets_up};
pub use symbolic::symbolic_tests;
