//! Processes that share a corpus through a folder, a bucket or NATS.

#![allow(clippy::duplicate_mod, reason = "helpers that benchmarks also use include their own dependencies")]

#[path = "../client/mod.rs"]
mod client;
mod machines;
#[path = "../servers/mod.rs"]
mod servers;
#[path = "../support/mod.rs"]
mod support;

mod editor_exchange;
mod folders;
mod services;
