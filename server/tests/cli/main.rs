//! The command line and its reports.

#[path = "../client/mod.rs"]
mod client;
#[path = "../support/mod.rs"]
mod support;

mod bad_input;
mod base;
mod budget;
mod causes;
mod changed;
mod check;
mod ci;
mod compatibility;
mod dap;
mod diff;
mod doctor;
mod explain;
mod forks;
mod funds;
mod fuzz;
mod ignores;
mod killed;
mod known;
mod layers;
mod messages;
mod mutate;
mod near_misses;
mod one_file;
mod one_test;
mod order;
mod other_fuzzers;
mod panics;
mod proxies;
mod proxy_life;
mod reach;
mod replay;
mod report_schema;
mod reports;
mod reuse;
mod sarif;
mod saves;
mod secrets;
mod spellings;
mod suggest;
mod toolchains;
mod traces;
mod unearned;
mod upgrade_tests;
mod verdicts;
mod worlds;
