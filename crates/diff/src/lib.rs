//! The behaviour diff: the same calls run on the current build and on a baseline, and what they do is compared.
//!
//! Both sides use the world of the current build. The baseline side deploys the old code of each edited contract at the same
//! address (`substitution.rs`), so its tests need not be compiled and no sequence needs translating.
//!
//! This is an inner crate of `bellwether`, with no stable API of its own.

mod acceptance;

mod breach;
mod builds;
mod cause;
mod change;
mod conditions;
mod confirm;
mod consent;
mod constants;
mod distinction;
mod edits;
mod effects;
mod evidence;
mod fixes;
mod lockstep;
mod needs;
mod old_failure;
mod on_base;
mod ordinary;
mod preparation;
mod report;
mod risk;
mod rule_search;
mod rules;
mod search;
mod setups;
mod storage;
mod substitution;
mod tally;
mod verdict;

pub use acceptance::{Acceptance, Acceptances, Declaration, StaleAcceptance};
pub use builds::SelectedMutant;
pub use change::{Change, ChangeKind, Version};
pub use distinction::{Distinction, Starts, distinguish};
pub use edits::{Edit, files_with_edited_code, focus_on_edits};
pub use on_base::fails_on;
pub use report::Diff;
pub use report::{DiffReport, EditReport};
pub use rule_search::RuleSearch;
pub use search::DiffSearch;
