//! The base revision, and what is compared with it: behaviour, storage layouts and findings.

mod behaviour;
mod findings;
mod layouts;
mod revision;
mod settings;

pub(crate) use findings::OldFindings;
pub(crate) use layouts::LayoutBaseline;
pub(crate) use revision::{Baseline, Texts, commit, first_error, without_via_ir};
