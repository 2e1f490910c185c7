//! The repository itself: module layers, generated documents, JavaScript and benchmark statistics.

#[allow(dead_code, reason = "shared with other tests")]
#[path = "../support/cache.rs"]
mod cache;
#[allow(dead_code, reason = "shared with other tests")]
#[path = "../support/files.rs"]
mod files;
#[allow(dead_code, reason = "shared with other tests")]
#[path = "../support/tools.rs"]
mod tools;

mod documents;
mod features;
mod generated;
mod javascript;
mod layers;
mod levels;
mod missing_tools;
mod settings;
mod statistics;
mod writers;
