//! Compiling projects, and comparing one build with the next.

#[path = "../support/mod.rs"]
mod support;

mod blame;
mod bounds;
mod change;
mod layouts;
mod processes;
mod projects;
mod random_edits;
