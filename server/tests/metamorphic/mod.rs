//! Checks of verdicts that need no labels: a [`sabotage`] must change a verdict, and an [`indifference`] or one of the
//! [`rewrites`] must change none.
//! A test runs them on `project/`, and the ecosystem benchmark on real projects. `docs/ecosystem.md` has the method.

#![allow(clippy::disallowed_macros, reason = "violations are printed as they are found")]

mod edits;
pub(crate) mod indifference;
pub(crate) mod plan;
pub(crate) mod rewrites;
pub(crate) mod sabotage;
mod server;
pub(crate) mod titles;
mod workspace;
