//! Read-only request handlers, one per file. Each computes its response from the newest view, sends no messages, and
//! has no access to events or mutable state.

mod annotation_actions;
mod behaviour_actions;
pub(super) mod code_action;
pub(super) mod code_lens;
pub(super) mod completion;
pub(super) mod coverage;
pub(super) mod debug;
pub(super) mod execute_command;
mod facts;
pub(super) mod finding;
pub(super) mod hover;
mod ignore;
pub(super) mod inlay_hint;
pub(super) mod mutant_actions;
pub(super) mod overview;
pub(super) mod pull_diagnostics;
mod quick_fix;
pub(super) mod record;
pub(super) mod regression_test;
pub(super) mod run_test;
pub(super) mod show_run;
mod slot_actions;
pub(super) mod suggestions;
pub(super) mod test_check;
mod upgrade_actions;
mod world_actions;
pub(super) mod written_test;
