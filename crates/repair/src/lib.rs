//! Makes a known call work in another state.
//!
//! An inner crate of `bellwether`, with no stable API of its own.

pub mod repair;

use bellwether_analysis::solve;
use bellwether_evm::evm;
use bellwether_fork::budget;
use bellwether_world::{harness, input};
