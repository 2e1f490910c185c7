//! Compiling projects, and comparing one build with the next.

#[path = "../support/mod.rs"]
mod support;

mod blame;
mod bounds;
mod change;
mod configuration;
mod layouts;
mod parsers;
mod processes;
mod projects;
mod quick_fixes;
mod random_edits;
mod semantics;
