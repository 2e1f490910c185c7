//! Campaigns: the search, shrinking, the stored corpus and what survives an edit.

#[path = "../support/mod.rs"]
mod support;

mod archive;
mod behaviour;
mod choices;
mod deep;
mod enablers;
mod exchange;
mod fast_loop;
mod findings;
mod fixtures;
mod golden;
mod guards;
mod hints;
mod incremental;
mod inheritance;
mod inputs;
mod kept_states;
mod lookahead;
mod open_checks;
mod pool;
mod real_conditions;
mod rebase;
mod rules;
mod scheduling;
mod seeds;
mod session;
mod shrinking;
mod spelling;
mod suite_choice;
mod targets;
mod techniques;
mod traces;
mod unreached;
mod world_sources;
mod wrappers;
