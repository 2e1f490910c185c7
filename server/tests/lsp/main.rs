//! The language server, driven by a test client and by real editors.

#[path = "../client/mod.rs"]
mod client;
#[cfg(target_os = "linux")]
#[path = "../metamorphic/mod.rs"]
mod metamorphic;
#[cfg(target_os = "linux")]
#[allow(dead_code, reason = "shared with the benchmarks")]
#[path = "../../benches/edit_loop/process.rs"]
mod process;
#[cfg(target_os = "linux")]
mod pull;
mod raw;
#[path = "../support/mod.rs"]
mod support;

mod agreement;
mod annotations;
mod behaviour;
#[cfg(target_os = "linux")]
mod believable;
// VS Code in a browser is the longest test. Tests start in alphabetical order, so the others run beside it.
mod browser;
mod calm;
mod clients;
mod compilers;
mod configuration;
mod coverage;
mod data_files;
mod edits;
mod facts;
mod findings;
mod generated_tests;
mod hints;
mod ignore_action;
mod kills;
mod lenses;
mod live;
mod mutation;
mod neovim;
mod one_test;
mod overview;
mod panics;
mod problems;
mod properties;
mod protocol;
mod restart;
mod rules;
mod settings;
mod soak;
mod traces;
mod trust;
mod unreached;
mod upgrades;
mod views;
mod wire;
mod workspaces;
mod worlds;
mod wrappers;
