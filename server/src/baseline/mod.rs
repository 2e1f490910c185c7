//! Compares behaviour, rules, storage layouts and findings with a base revision.

mod base;
mod behaviour;
mod differences;
mod findings;
mod layouts;
mod outer;
mod packages;
mod revision;
mod rule_cache;
mod rules;
mod settings;
mod snapshot;

pub(crate) use base::Base;
pub(crate) use differences::Differences;
pub(crate) use findings::OldFindings;
pub(crate) use layouts::LayoutBaseline;
pub(crate) use revision::{Baseline, Texts, commit, commit_before, first_error, first_error_on_disk, without_via_ir};
pub(crate) use rule_cache::RuleCache;
pub(crate) use rules::{BaseRules, Resources, learn_from};
pub(crate) use snapshot::Snapshot;
